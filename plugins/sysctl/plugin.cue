package sysctl

plugin: {
	type:     "sysctl"
	version:  2
	abi:      1
	verbs:    ["write", "remove"]
	decision: "0164-type-sysctl"
	render:  "none"
	batch:   "none"
	undo:    "redeclare"
	cleanup: "redeclare"
	restores: ["running", "state", "value"]
	conflicts: ["sysctl"]
	makes: [{kind: "file", field: "file"}, {kind: "kernel", field: "name"}]
	states: [
		{word: "present", when: observed: state: "present"},
		{word: "absent", when: facts: boot_file: ""},
		{word: "set-elsewhere"},
	]
	observe: {
		sysctl_state: scope: ["id"]
	}
	apply: {
		sysctl_remove: scope: ["id"]
		sysctl_write: scope: ["id"]
	}
}
