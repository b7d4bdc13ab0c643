package ufwrule

plugin: {
	type:     "ufw_rule"
	version:  2
	abi:      1
	verbs:    ["write", "remove"]
	decision: "0166-type-ufw-rule"
	render:  "none"
	batch:   "none"
	undo:    "redeclare"
	cleanup: "redeclare"
	restores: ["previous", "state"]
	conflicts: ["ufw"]
	makes: [{kind: "kernel", field: "name"}]
	states: [
		{word: "absent", when: observed: null},
		{word: "present", when: observed: state: "present"},
		{word: "absent", when: observed: state: "absent"},
	]
	observe: {
		ufw_state: scope: ["id"]
	}
	apply: {
		ufw_remove: scope: ["id"]
		ufw_write: scope: ["id"]
	}
}
