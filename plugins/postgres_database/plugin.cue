package postgresdatabase

plugin: {
	type:     "postgres_database"
	version:  2
	abi:      1
	verbs:    ["write", "remove"]
	decision: "0161-type-postgres-database"
	render:  "none"
	batch:   "none"
	undo:    "alter"
	cleanup: "never"
	restores: ["allow_connections", "connection_limit", "extensions", "owner"]
	makes: [{kind: "database", field: "name"}]
	states: [
		{word: "absent", when: observed: null},
		{word: "present", when: observed: exists: true},
	]
	observe: {
		postgres_database: scope: ["id"]
	}
	apply: {
		postgres_database_drop: scope: ["id"]
		postgres_database_write: scope: ["id"]
	}
}
