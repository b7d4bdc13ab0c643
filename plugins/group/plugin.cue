package group

plugin: {
	type:     "group"
	version:  1
	abi:      1
	verbs:    ["write", "remove"]
	decision: "0017-group"
	binds: ["exists", "gid"]
	owns: {kind: "group", field: "name"}
	render:  "none"
	batch:   "none"
	undo:    "restore"
	cleanup: "never"
	conflicts: ["account_id"]
	states: [
		{word: "absent", when: {observed: null, facts: unconfirmed: null}},
		{word: "present", when: observed: exists: true},
	]
	observe: {
		group_entry: scope: ["name"]
	}
	apply: {
		group_add: scope: ["name"]
		group_change: scope: ["name"]
		group_remove: scope: ["name"]
	}
}
