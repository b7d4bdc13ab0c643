package postgresrole

plugin: {
	type:     "postgres_role"
	version:  2
	abi:      1
	verbs:    ["write", "remove"]
	decision: "0160-type-postgres-role"
	render:  "none"
	batch:   "none"
	undo:    "redeclare"
	cleanup: "redeclare"
	interprets: ["password"]
	restores: ["bypassrls", "connection_limit", "createdb", "createrole", "expires", "inherit", "login", "member_of", "replication", "superuser"]
	makes: [{kind: "database_role", field: "name"}]
	states: [
		{word: "absent", when: observed: null},
		{word: "present", when: observed: exists: true},
	]
	observe: {
		postgres_role: scope: ["id"]
	}
	apply: {
		postgres_role_drop: scope: ["id"]
		postgres_role_write: scope: ["id"]
	}
}
