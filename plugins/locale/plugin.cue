package locale

plugin: {
	type:     "locale"
	version:  1
	abi:      1
	verbs:    ["write", "remove"]
	decision: "0187-type-locale"
	binds: ["state"]
	render:  "none"
	batch:   "none"
	undo:    "redeclare"
	cleanup: "redeclare"
	restores: ["default", "state", "successor"]
	makes: [{kind: "kernel", field: "name"}] // other locales of the plan can change the default
	states: [
		{word: "present", when: observed: state: "present"},
		{word: "absent", when: observed: state: "absent"},
	]
	observe: {
		locale_state: scope: ["id"]
	}
	apply: {
		locale_remove: scope: ["id"]
		locale_write: scope: ["id"]
	}
}
