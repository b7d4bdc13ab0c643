package hostname

plugin: {
	type:     "hostname"
	version:  1
	abi:      1
	verbs:    ["write"]
	decision: "0185-type-hostname"
	owns: {kind: "file", field: "path"}
	render:  "none"
	batch:   "none"
	undo:    "redeclare"
	cleanup: "never"
	restores: ["name", "running", "transient"]
	states: [{word: "set"}]
	observe: {
		hostname_state: scope: ["id"]
	}
	apply: {
		hostname_write: scope: ["id"]
	}
}
