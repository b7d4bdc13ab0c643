package setting

plugin: {
	type:     "setting"
	version:  1
	abi:      1
	verbs:    ["write", "remove"]
	decision: "0156-type-setting"
	binds: ["count", "exists", "same"]
	owns: {kind: "file", field: "path"}
	shared: true
	render:  "entry"
	batch:   "files"
	undo:    "restore"
	cleanup: "redeclare"
	interprets: ["dialect", "secrets", "validate"]
	states: [
		{word: "present", when: observed: exists: true},
		{word: "absent", when: facts: stat: exists: false},
		{word: "absent", when: facts: line: too_large: false},
	]
	observe: {
		file_stat: scope: ["path"]
		entry_state: scope: ["id"]
	}
	apply: {
		entry_remove: scope: ["path"]
		entry_write: scope: ["path"]
	}
}
