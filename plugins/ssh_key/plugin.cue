package sshkey

plugin: {
	type:     "ssh_key"
	version:  2
	abi:      1
	verbs:    ["write", "remove"]
	decision: "0075-type-ssh-key"
	render:  "none"
	batch:   "none"
	undo:    "restore"
	cleanup: "redeclare"
	interprets: ["user"]
	conflicts: ["accounts", "ssh_key"]
	states: [
		{word: "absent", when: observed: null},
		{word: "present", when: observed: exists: true},
	]
	observe: {
		ssh_key_state: scope: ["user"]
		user_entry: scope: ["user"]
	}
	apply: {
		ssh_key_remove: scope: ["user"]
		ssh_key_write: scope: ["user"]
	}
}
