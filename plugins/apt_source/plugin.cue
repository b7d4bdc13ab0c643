package apt_source

plugin: {
	type:     "apt_source"
	version:  1
	abi:      1
	verbs:    ["write", "chmod", "chown", "remove"]
	decision: "0023-type-apt-source"
	binds: ["digest", "exists", "group", "kind", "mode", "owner", "sha256", "target"]
	owns: {kind: "file", field: "path"}
	render:  "apt_source"
	batch:   "files"
	undo:    "restore"
	cleanup: "restore"
	conflicts: ["accounts", "apt_repository"]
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
