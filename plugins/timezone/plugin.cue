package timezone

plugin: {
	type:     "timezone"
	version:  1
	abi:      1
	verbs:    ["write"]
	decision: "0186-type-timezone"
	owns: {kind: "file", field: "path"}
	render:  "none"
	batch:   "none"
	undo:    "redeclare"
	cleanup: "never"
	restores: ["name"]
	states: [
		{when: observed: name: "(unknown)"},
		{word: "set"},
	]
	observe: {
		timezone_state: scope: ["id"]
	}
	apply: {
		timezone_write: scope: ["id"]
	}
}
