package mysqluser

let client = ["/usr/bin/mariadb", "--no-defaults", "--socket=/run/mysqld/mysqld.sock", "--user=root", "--skip-ssl", "--default-character-set=utf8mb4", "--binary-mode", "-NBr"]

let account = "${name|sql_name}@${host|sql_name}"

// A session inherits the server's limits, which would silently cut an answer short.
let readOnly = "SET SESSION TRANSACTION READ ONLY; SET sql_mode = '', sql_log_off = 1, slow_query_log = 0, default_regex_flags = '', " +
	"sql_select_limit = 18446744073709551615, sql_big_selects = 1, group_concat_max_len = 1048576;\n"

// An account that once had several ways to log in keeps auth_or, with a single element.
let hasOneLogin = "IFNULL(JSON_LENGTH(Priv, '$.auth_or'), 1) = 1"

// Since MariaDB 11.6, the authentication string of unix_socket can name another system user.
let usesSocket = "JSON_VALUE(Priv, '$.plugin') = 'unix_socket' AND \(hasOneLogin) " +
	"/*M!110600 AND BINARY IFNULL(JSON_VALUE(Priv, '$.authentication_string'), '') IN ('', BINARY u.User) */"

// The names that an item of grants cannot have. For example, a table named * would read as its whole database.
let oddDatabase = #"REGEXP '[[:cntrl:]`''"*]'"#
let oddTable = #"REGEXP '[[:cntrl:]`''"*. ]'"#

// What the account u has and no field declares, as arguments of CONCAT_WS.
let unmanaged = """
	IF(JSON_EXTRACT(Priv, '$.account_locked') LIKE 'true', 'a lock', NULL),
	IF(JSON_VALUE(Priv, '$.password_last_changed') = '0', 'an expired password', NULL),
	IF((u.User, u.Host) IN (SELECT User, Host FROM mysql.columns_priv), 'privileges on columns', NULL),
	IF((u.User, u.Host) IN (SELECT User, Host FROM mysql.procs_priv), 'privileges on routines', NULL),
	IF((u.User, u.Host) IN (SELECT User, Host FROM mysql.db WHERE Db \(oddDatabase)
	UNION ALL SELECT User, Host FROM mysql.tables_priv WHERE Db \(oddDatabase) OR Table_name \(oddTable)),
	'privileges on objects with special characters in their names', NULL),
	IF((u.User, u.Host) IN (SELECT User, Host FROM mysql.proxies_priv), 'the privilege PROXY', NULL),
	IF((u.User, u.Host) IN (SELECT User, Host FROM mysql.roles_mapping), 'roles', NULL)
	"""

let publicHasPrivileges = """
	('PUBLIC', '') IN (SELECT User, Host FROM mysql.global_priv WHERE JSON_VALUE(Priv, '$.access') <> '0'
	UNION ALL SELECT User, Host FROM mysql.db UNION ALL SELECT User, Host FROM mysql.tables_priv
	UNION ALL SELECT User, Host FROM mysql.procs_priv UNION ALL SELECT User, Host FROM mysql.roles_mapping)
	"""

let isSystem = "u.Host = 'localhost' AND u.User IN ('root', 'mysql', 'mariadb.sys', 'debian-sys-maint')"

// The statement is prepared in the server, so the password is never parsed as SQL.
let withPassword = " USER ', QUOTE(${name|sql_string}), '@', QUOTE(${host|sql_string}), ' IDENTIFIED BY ', QUOTE(@password));"
let prepare = "SET sql_mode = '', sql_log_off = 1, old_passwords = 0; SET @password = X'${password|hex}'; EXECUTE IMMEDIATE CONCAT('"

let privilegeNames = "ALL PRIVILEGES|GRANT OPTION|SELECT|INSERT|UPDATE|DELETE( HISTORY)?|DROP|REFERENCES|INDEX|EXECUTE|EVENT|TRIGGER|LOCK TABLES|" +
	"CREATE( (TEMPORARY TABLES|VIEW|ROUTINE|USER|TABLESPACE))?|ALTER( ROUTINE)?|SHOW (VIEW|DATABASES|CREATE ROUTINE)|RELOAD|SHUTDOWN|PROCESS|FILE|" +
	"SUPER|SET USER|BINLOG (MONITOR|REPLAY)|SLAVE MONITOR|REPLICATION SLAVE|(BINLOG|FEDERATED|CONNECTION|READ_ONLY|REPLICATION (SLAVE|MASTER)) ADMIN"

let levels = {
	server: {on: "*.*", slots: {}}
	database: {on: "${database|sql_name}.*", slots: database: ".+"}
	table: {on: "${database|sql_name}.${table|sql_name}", slots: {database: ".+", table: ".+"}}
}

plugin: {
	type:     "mysql_user"
	version:  1
	abi:      1
	verbs:    ["write", "remove"]
	decision: "0206-type-mysql-user"
	render:  "none"
	batch:   "none"
	undo:    "redeclare"
	cleanup: "redeclare"
	interprets: ["password"]
	restores: ["grants", "socket"]
	observe: program_query: scope: ["id"]
	apply: program_change: scope: ["id"]
	programs: {
		// A row for each account and each object on which it has privileges, one with all privileges that the server knows, and one with how it treats names.
		// The table mysql.db has a column for each privilege on a database. An account that has all of them has ALL PRIVILEGES.
		// The server applies an anonymous account's privileges on databases to every user who connects from its host.
		queries: users: {
			run:    client
			socket: "/run/mysqld/mysqld.sock"
			input:  readOnly + """
				SET @known = (SELECT GROUP_CONCAT(privilege_type ORDER BY privilege_type SEPARATOR ', ') FROM information_schema.user_privileges
				WHERE BINARY grantee = '''root''@''localhost''');
				SELECT REGEXP_REPLACE(u.User, '[[:cntrl:]]', '?'), u.Host,
				IF(\(usesSocket), 'true', ''),
				IF(\(isSystem), 'system', 'own'),
				CONCAT_WS(', ', \(unmanaged),
				IF(\(publicHasPrivileges), 'the privileges of PUBLIC', NULL),
				IF(EXISTS (SELECT 1 FROM mysql.db d WHERE d.User = '' AND (d.Host = '' OR u.Host LIKE d.Host OR d.Host LIKE u.Host)),
				'the privileges of an anonymous account', NULL)),
				IFNULL(REGEXP_REPLACE(g.privileges, '[[:cntrl:]]', '?'), '')
				FROM mysql.global_priv u LEFT JOIN (
				SELECT BINARY grantee AS account, CONCAT(CONCAT_WS(', ',
				IF(COUNT(*) = MAX(complete) OR BINARY GROUP_CONCAT(privilege_type ORDER BY privilege_type SEPARATOR ', ') = BINARY @known,
				'ALL PRIVILEGES', GROUP_CONCAT(NULLIF(privilege_type, 'USAGE') ORDER BY privilege_type SEPARATOR ', ')),
				IF(MAX(is_grantable) = 'YES', 'GRANT OPTION', NULL)), ' ON ', object) AS privileges FROM (
				SELECT grantee, privilege_type, is_grantable, '*.*' AS object, 0 AS complete FROM information_schema.user_privileges
				UNION ALL SELECT grantee, privilege_type, is_grantable, CONCAT(table_schema, '.*'),
				(SELECT COUNT(*) FROM information_schema.columns WHERE table_schema = 'mysql' AND table_name = 'db'
				AND column_name LIKE '%priv' AND column_name <> 'Grant_priv') FROM information_schema.schema_privileges
				WHERE table_schema NOT \(oddDatabase)
				UNION ALL SELECT grantee, privilege_type, is_grantable, CONCAT(table_schema, '.', table_name), 0 FROM information_schema.table_privileges
				WHERE table_schema NOT \(oddDatabase) AND table_name NOT \(oddTable)
				) p WHERE privilege_type <> 'USAGE' OR is_grantable = 'YES' GROUP BY BINARY grantee, BINARY object
				) g ON g.account = BINARY CONCAT('''', u.User, '''@''', u.Host, '''')
				WHERE u.Host <> '' ORDER BY 1, 2, 6;
				SELECT 'known', @known;
				SELECT CONCAT('lower_case_table_names=', @@lower_case_table_names);
				"""
		}
		// A line for each role and anonymous account, and for each account that has more than its fields can declare.
		queries: omitted: {
			run:    client
			socket: "/run/mysqld/mysqld.sock"
			input:  readOnly + """
				SELECT REGEXP_REPLACE(CASE
				WHEN Host = '' AND User = 'PUBLIC' THEN 'the privileges that MariaDB grants to PUBLIC'
				WHEN Host = '' THEN CONCAT('the MariaDB role ', User)
				WHEN User = '' THEN CONCAT('the anonymous MariaDB account at ', Host)
				ELSE CONCAT('a part of mysql_user:', User, '#', Host, ' (', more, ')') END, '[[:cntrl:]]', '?')
				FROM (SELECT u.User, u.Host, CONCAT_WS(', ', \(unmanaged),
				IF(JSON_VALUE(Priv, '$.ssl_type') > 0, 'a TLS requirement', NULL),
				IF(JSON_EXTRACT(Priv, '$.max_questions', '$.max_updates', '$.max_connections', '$.max_user_connections', '$.max_statement_time')
				REGEXP '[1-9]', 'resource limits', NULL),
				IF(JSON_VALUE(Priv, '$.password_lifetime') > 0, 'a password lifetime', NULL),
				IF((\(usesSocket)) OR (JSON_VALUE(Priv, '$.plugin') = 'mysql_native_password' AND \(hasOneLogin)), NULL, 'its way of logging in')) AS more
				FROM mysql.global_priv u WHERE NOT (\(isSystem))) a
				WHERE IF(Host = '' AND User = 'PUBLIC', \(publicHasPrivileges), Host = '' OR User = '' OR more <> '')
				ORDER BY User, Host;
				"""
		}
		// The server compares the hashes, so none leaves it.
		queries: password: {
			run:    client
			socket: "/run/mysqld/mysqld.sock"
			input:  readOnly
			match: """
				SELECT COUNT(*) FROM mysql.global_priv WHERE User = ${name|sql_string} AND Host = ${host|sql_string}
				AND JSON_VALUE(Priv, '$.plugin') = 'mysql_native_password' AND \(hasOneLogin)
				AND BINARY JSON_VALUE(Priv, '$.authentication_string') = CONCAT('*', UPPER(SHA1(UNHEX(SHA1(X'${password|hex}')))));

				"""
			verifier: """
				SELECT SHA2(IFNULL(MAX(CONCAT_WS(':', JSON_VALUE(Priv, '$.plugin'), JSON_EXISTS(Priv, '$.auth_or'),
				JSON_VALUE(Priv, '$.authentication_string'))), ''), 256)
				FROM mysql.global_priv WHERE User = ${name|sql_string} AND Host = ${host|sql_string};

				"""
		}
		changes: {
			create_with_password: {run: client, input: prepare + "CREATE" + withPassword}
			create_with_socket: {run: client, input: "CREATE USER \(account) IDENTIFIED VIA unix_socket;"}
			create: {run: client, input: "CREATE USER \(account) IDENTIFIED VIA mysql_native_password USING 'invalid';"}
			set_password: {run: client, input: prepare + "ALTER" + withPassword}
			set_socket: {run: client, input: "ALTER USER \(account) IDENTIFIED VIA unix_socket;"}
			drop: {run: client, input: "DROP USER \(account);", requires: state: "absent"}
			for name, level in levels {
				"grant_on_\(name)": {
					run:   client
					input: "GRANT ${privilege|keyword} ON \(level.on) TO \(account);"
					chosen: level.slots & {privilege: privilegeNames}
				}
				"revoke_on_\(name)": {
					run:   client
					input: "REVOKE ${privilege|keyword} ON \(level.on) FROM \(account);"
					chosen: level.slots & {privilege: privilegeNames}
				}
			}
		}
		list: {
			query:   "users"
			pattern: #"(?P<name>[^\t]+)\t(?P<host>[^\t]+)\t(?P<socket>\w*)\town\t[^\t]*\t(?P<grants>.*)"#
			name:    "${name|line}#${host|line}"
			omitted: "omitted"
			lists: ["grants"]
			booleans: ["socket"]
			server: "/usr/sbin/mariadbd"
			note:   "A password cannot be adopted. If the account has one, add it as a secret, or a new host refuses the login."
		}
	}
}
