package user

plugin: {
	type:     "user"
	version:  4
	abi:      1
	verbs:    ["write", "remove"]
	decision: "0018-user"
	binds: ["comment", "exists", "expires", "group", "groups", "home", "locked", "password", "shell", "uid"]
	owns: {kind: "user", field: "name"}
	makes: [{kind: "group", field: "name", unless: "group"}]
	render:  "none"
	batch:   "none"
	undo:    "restore"
	cleanup: "never"
	interprets: ["group"]
	conflicts: ["account_id", "accounts"]
	states: [
		{word: "absent", when: {observed: null, facts: user: unconfirmed: null}},
		{word: "present", when: observed: exists: true},
	]
	observe: {
		account: scope: ["group", "groups"]
		shadow_entry: scope: ["name"]
		user_entry: scope: ["name"]
	}
	apply: {
		user_add: scope: ["name"]
		user_change: scope: ["name"]
		user_remove: scope: ["name"]
	}
}
