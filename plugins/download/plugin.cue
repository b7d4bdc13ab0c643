package download

plugin: {
	type:     "download"
	version:  1
	abi:      1
	verbs:    ["write", "chmod", "chown", "remove"]
	decision: "0077-type-download"
	binds: ["content", "exists", "group", "kind", "mode", "owner", "target"]
	owns: {kind: "directory", field: "path"}
	render:  "download"
	batch:   "files"
	undo:    "restore"
	cleanup: "never"
	conflicts: ["accounts"]
	states: [
		{word: "absent", when: observed: null},
		{word: "present", when: observed: kind: "file"},
		{word: "wrong-kind", when: facts: download: found: "foreign"},
		{word: "present", when: observed: kind: "directory"},
		{word: "wrong-kind", when: observed: exists: true},
	]
	observe: {
		account: scope: ["owner", "group"]
		download_state: scope: ["id"]
		file_stat: scope: ["path"]
	}
	apply: {
		download: scope: ["path"]
		download_remove: scope: ["path"]
		file_mode: scope: ["path"]
		file_owner: scope: ["path"]
	}
}
