package membership

plugin: {
	type:     "membership"
	version:  1
	abi:      1
	verbs:    ["write", "remove"]
	decision: "0074-type-membership"
	render:  "none"
	batch:   "none"
	undo:    "redeclare"
	cleanup: "redeclare"
	interprets: ["group", "user"]
	conflicts: ["accounts", "membership"]
	states: [
		{word: "absent", when: observed: null},
		{word: "present", when: observed: exists: true},
	]
	observe: {
		account: scope: ["group"]
		user_entry: scope: ["user"]
	}
	apply: {
		member_add: scope: ["user"]
		member_remove: scope: ["user"]
	}
}
