package mysqldatabase

let client = ["/usr/bin/mariadb", "--no-defaults", "--socket=/run/mysqld/mysqld.sock", "--user=root", "--skip-ssl", "--default-character-set=utf8mb4", "--binary-mode", "-NBr"]

// A session inherits the server's limits, which would silently cut an answer short.
let readOnly = "SET SESSION TRANSACTION READ ONLY; SET sql_mode = '', sql_select_limit = 18446744073709551615, sql_big_selects = 1;\n"

let selectDatabases = """
	SELECT REGEXP_REPLACE(schema_name, '[[:cntrl:]]', '?'), default_character_set_name, default_collation_name,
	IF(BINARY schema_name IN ('information_schema', 'mysql', 'performance_schema', 'sys'), 'system', 'own')
	FROM information_schema.schemata
	"""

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
	states: [
		{word: "absent", when: observed: null},
		{word: "present", when: observed: exists: true},
	]
	observe: program_query: scope: ["id"]
	apply: program_change: scope: ["id"]
	programs: {
		// Only the declared databases, so that others cannot make the answer too long.
		queries: databases: {
			run:    client
			socket: "/run/mysqld/mysqld.sock"
			input:  readOnly + selectDatabases + """
				 WHERE FIND_IN_SET(HEX(schema_name), '${name|hex_list}') ORDER BY 1;
				SELECT CONCAT('lower_case_table_names=', @@lower_case_table_names);
				"""
		}
		queries: all_databases: {
			run:    client
			socket: "/run/mysqld/mysqld.sock"
			input:  readOnly + selectDatabases + " ORDER BY 1;"
		}
		// The number of signs that the server is a replica. The rows stay private, because the last error can quote a password.
		queries: replication: {
			run:    ["/bin/bash", "-o", "pipefail", "-c", "\"$@\" | wc -l", "bash", for argument in client {argument}]
			socket: "/run/mysqld/mysqld.sock"
			input:  readOnly + "SHOW ALL SLAVES STATUS; SELECT 1 FROM DUAL WHERE CONCAT(@@read_only) NOT IN ('0', 'OFF');"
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
			query:   "all_databases"
			pattern: #"(?P<name>[^\t]+)\t(?P<character_set>\w+)\t(?P<collation>\w+)\town"#
			name:    "${name|line}"
			server:  "/usr/sbin/mariadbd"
		}
	}
}
