package command

plugin: {
	type:     "command"
	version:  1
	abi:      1
	verbs:    ["run"]
	decision: "0015-command"
	binds: ["has_run"]
	makes: [{kind: "file", field: "creates"}]
	wide: true
	render:  "none"
	batch:   "none"
	undo:    "never"
	cleanup: "never"
	interprets: ["idempotent", "run_on", "user"]
	conflicts: ["accounts"]
	states: [
		{word: "done", when: observed: has_run: true},
		{word: "due"},
	]
	observe: {
		account: scope: ["user"]
		command_inputs: scope: ["id"]
		path_exists: scope: ["creates", "removes"]
	}
	apply: {
		command_run: scope: ["id"]
		path_exists: scope: ["creates", "removes"]
	}
}
