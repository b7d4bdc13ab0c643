package postgresgrant

plugin: {
	type:     "postgres_grant"
	version:  1
	abi:      1
	verbs:    ["write", "remove"]
	decision: "0189-type-postgres-grant"
	render:  "none"
	batch:   "none"
	undo:    "redeclare"
	cleanup: "redeclare"
	restores: ["previous"]
	makes: [{kind: "database_grant", field: "role"}]
	states: [
		{word: "absent", when: observed: null},
		{word: "present", when: observed: exists: true},
	]
	observe: {
		postgres_grant: scope: ["id"]
	}
	apply: {
		postgres_grant_revoke: scope: ["id"]
		postgres_grant_write: scope: ["id"]
	}
}
