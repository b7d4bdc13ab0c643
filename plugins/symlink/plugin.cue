package symlink

plugin: {
	type:     "symlink"
	version:  2
	abi:      1
	verbs:    ["write", "chown", "remove"]
	decision: "0016-symlink"
	binds: ["digest", "exists", "group", "kind", "owner", "target"]
	owns: {kind: "file", field: "path"}
	render:  "symlink"
	batch:   "files"
	undo:    "restore"
	cleanup: "restore"
	conflicts: ["accounts"]
	states: [
		{word: "absent", when: observed: null},
		{word: "present", when: observed: kind: "symlink"},
		{word: "wrong-kind", when: observed: exists: true},
	]
	observe: {
		account: scope: ["owner", "group"]
		content_matches: scope: ["id"]
		file_stat: scope: ["path"]
	}
	apply: {
		symlink_make: scope: ["path"]
		symlink_owner: scope: ["path"]
		symlink_remove: scope: ["path"]
	}
}
