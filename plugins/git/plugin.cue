package git

plugin: {
	type:     "git"
	version:  2
	abi:      1
	verbs:    ["write", "remove"]
	decision: "0162-type-git"
	owns: {kind: "directory", field: "path"}
	render:  "git"
	batch:   "none"
	undo:    "redeclare"
	cleanup: "redeclare"
	conflicts: ["accounts"]
	restores: ["commit", "group", "mode", "owner", "unmanaged", "url"]
	states: [
		{word: "absent", when: observed: null},
		{word: "absent", when: facts: checkout: found: "empty"},
		{word: "present", when: {observed: kind: "directory", facts: checkout: found: "repository"}},
		{word: "wrong-kind", when: observed: exists: true},
	]
	observe: {
		account: scope: ["owner", "group"]
		file_stat: scope: ["path"]
		git_state: scope: ["id"]
	}
	apply: {
		git_checkout: scope: ["id"]
		git_remove: scope: ["id"]
	}
}
