package mysqldatabase

let client = ["/usr/bin/mariadb", "--no-defaults", "--socket=/run/mysqld/mysqld.sock", "--user=root", "--skip-ssl", "--default-character-set=utf8mb4", "--binary-mode", "-NBr"]

let defaults = {
	character_set: "CHARACTER SET ${character_set|sql_string}"
	collation:     "COLLATE ${collation|sql_string}"
	both:          "\(character_set) \(collation)"
}

plugin: {
	type:     "mysql_database"
	version:  1
	abi:      1
	verbs:    ["write", "remove"]
	decision: "0205-type-mysql-database"
	render:  "none"
	batch:   "none"
	undo:    "alter"
	cleanup: "never"
	restores: ["character_set", "collation"]
	observe: program_query: scope: ["id"]
	apply: program_change: scope: ["id"]
	programs: {
		// A session inherits the server's limits, which would silently cut the answer short.
		queries: databases: {
			run:    client
			socket: "/run/mysqld/mysqld.sock"
			input: """
				SET SESSION TRANSACTION READ ONLY;
				SET sql_mode = '', sql_select_limit = 18446744073709551615, sql_big_selects = 1;
				SELECT REGEXP_REPLACE(schema_name, '[[:cntrl:]]', '?'), default_character_set_name, default_collation_name,
				IF(BINARY schema_name IN ('information_schema', 'mysql', 'performance_schema', 'sys'), 'system', 'own')
				FROM information_schema.schemata ORDER BY 1;
				SELECT CONCAT('lower_case_table_names=', @@lower_case_table_names);
				"""
		}
		changes: {
			create: {run: client, input: "CREATE DATABASE ${name|sql_name};"}
			for name, clause in defaults {
				"create_with_\(name)": {run: client, input: "CREATE DATABASE ${name|sql_name} \(clause);"}
				"set_\(name)": {run: client, input: "ALTER DATABASE ${name|sql_name} \(clause);"}
			}
			drop: {run: client, input: "DROP DATABASE ${name|sql_name};", requires: {state: "absent", force: true}}
		}
		list: {
			query:   "databases"
			pattern: #"(?P<name>[^\t]+)\t(?P<character_set>\w+)\t(?P<collation>\w+)\town"#
			name:    "${name|line}"
			server:  "/usr/sbin/mariadbd"
		}
	}
}
