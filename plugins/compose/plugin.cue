package compose

plugin: {
	type:     "compose"
	version:  1
	abi:      1
	verbs:    ["start", "stop", "remove", "noop"]
	decision: "0218-type-compose"
	render:  "none"
	batch:   "none"
	undo:    "redeclare"
	cleanup: "redeclare"
	// health is never observed, so an undo drops the probe, which was written for the new version.
	restores: ["env_file", "exports", "files", "health", "profiles", "state"]
	interprets: ["health"]
	makes: [{kind: "compose_project", field: "path"}]
	states: [
		{when: facts: lacks: "daemon"},
		{word: "running", when: observed: state: "up"},
		{word: "stopped", when: observed: state: "stopped"},
		{word: "absent", when: observed: state: "absent"},
	]
	observe: {
		compose_state: scope: ["id"]
	}
	apply: {
		compose_change: scope: ["id"]
	}
}
