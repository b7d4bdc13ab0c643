package env

plugin: {
	type:     "env"
	version:  1
	abi:      1
	verbs:    ["write", "chmod", "chown", "remove"]
	decision: "0014-env"
	binds: ["digest", "exists", "group", "kind", "mode", "owner", "target", "vars"]
	owns: {kind: "file", field: "path"}
	render:  "env"
	batch:   "files"
	undo:    "restore"
	cleanup: "restore"
	interprets: ["validate"]
	conflicts: ["accounts"]
	states: [
		{word: "absent", when: observed: null},
		{word: "present", when: observed: kind: "file"},
		{word: "wrong-kind", when: observed: exists: true},
	]
	observe: {
		account: scope: ["owner", "group"]
		env_file: scope: ["id"]
	}
	apply: {
		env_replace: scope: ["path"]
		file_mode: scope: ["path"]
		file_owner: scope: ["path"]
		file_remove: scope: ["path"]
	}
}
