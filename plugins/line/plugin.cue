package line

plugin: {
	type:     "line"
	version:  3
	abi:      1
	verbs:    ["write", "remove"]
	decision: "0019-line"
	binds: ["exists", "lines", "same"]
	owns: {kind: "file", field: "path"}
	shared: true
	render:  "lines"
	batch:   "files"
	undo:    "restore"
	cleanup: "restore"
	interprets: ["secrets", "validate"]
	states: [
		{word: "present", when: observed: exists: true},
		{word: "absent", when: facts: stat: exists: false},
		{word: "absent", when: facts: line: too_large: false},
	]
	observe: {
		file_stat: scope: ["path"]
		line_state: scope: ["id"]
	}
	apply: {
		line_remove: scope: ["path"]
		line_write: scope: ["path"]
	}
}
