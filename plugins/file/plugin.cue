package file

plugin: {
	type:     "file"
	version:  3
	abi:      1
	verbs:    ["write", "chmod", "chown", "remove"]
	decision: "0011-file"
	binds: ["digest", "exists", "group", "kind", "mode", "owner", "sha256", "target"]
	owns: {kind: "file", field: "path"}
	render:  "content"
	batch:   "files"
	undo:    "restore"
	cleanup: "restore"
	interprets: ["once", "secrets", "source", "validate"]
	conflicts: ["accounts"]
	states: [
		{word: "absent", when: observed: null},
		{word: "present", when: observed: kind: "file"},
		{word: "wrong-kind", when: observed: exists: true},
	]
	observe: {
		account: scope: ["owner", "group"]
		content_matches: scope: ["id"]
		file_digest: scope: ["path"]
		file_stat: scope: ["path"]
	}
	apply: {
		file_mode: scope: ["path"]
		file_owner: scope: ["path"]
		file_remove: scope: ["path"]
		file_replace: scope: ["path"]
	}
}
