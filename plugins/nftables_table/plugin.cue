package nftablestable

plugin: {
	type:     "nftables_table"
	version:  2
	abi:      1
	verbs:    ["write", "remove"]
	decision: "0165-type-nftables-table"
	render:  "none"
	batch:   "none"
	undo:    "redeclare"
	cleanup: "redeclare"
	restores: ["rules"]
	conflicts: ["nftables"]
	makes: [{kind: "file", field: "path"}, {kind: "ruleset", field: "name"}]
	binds: ["digest"]
	states: [
		{word: "absent", when: observed: null},
		{word: "present"},
	]
	observe: {
		nftables_state: scope: ["id"]
	}
	apply: {
		nftables_remove: scope: ["id"]
		nftables_write: scope: ["id"]
	}
}
