package directory

plugin: {
	type:     "directory"
	version:  3
	abi:      1
	verbs:    ["write", "chmod", "chown", "remove"]
	decision: "0012-directory"
	binds: ["digest", "exists", "group", "kind", "mode", "owner", "target", "undeclared"]
	owns: {kind: "directory", field: "path"}
	render:  "directory"
	batch:   "files"
	undo:    "restore"
	cleanup: "restore"
	interprets: ["recursive", "source"]
	conflicts: ["accounts"]
	states: [
		{word: "absent", when: observed: null},
		{word: "present", when: observed: kind: "directory"},
		{word: "symlink", when: observed: kind: "symlink"}, // an implied parent may be one
		{word: "wrong-kind", when: observed: exists: true},
	]
	observe: {
		account: scope: ["owner", "group"]
		directory_entries: scope: ["path"]
		file_stat: scope: ["path"]
		tree_owners: scope: ["id"]
		undeclared_entries: scope: ["path"]
	}
	apply: {
		directory_clean: scope: ["path"]
		directory_make: scope: ["path"]
		directory_remove: scope: ["path"]
		file_mode: scope: ["path"]
		file_owner: scope: ["path"]
		tree_chown: scope: ["path"]
	}
}
