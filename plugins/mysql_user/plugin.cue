package mysqluser

let client = ["/usr/bin/mariadb", "--no-defaults", "--socket=/run/mysqld/mysqld.sock", "--user=root", "--skip-ssl", "--default-character-set=utf8mb4", "--binary-mode", "-NBr"]

let account = "${name|sql_name}@${host|sql_name}"

// This keeps the hash of a password out of the general log and the slow query log.
let unlogged = "SET sql_log_off = 1, slow_query_log = 0;"

// A session inherits the server's limits, which would silently cut an answer short.
let readOnly = "SET SESSION TRANSACTION READ ONLY; \(unlogged) SET sql_mode = '', default_regex_flags = '', " +
	"sql_select_limit = 18446744073709551615, sql_big_selects = 1, group_concat_max_len = 1048576;\n"

// An account that once had several ways to log in keeps auth_or, with a single element.
let hasOneLogin = "IFNULL(JSON_LENGTH(Priv, '$.auth_or'), 1) = 1"

// Since MariaDB 11.6, the authentication string of unix_socket can name another system user.
let usesSocket = "JSON_VALUE(Priv, '$.plugin') = 'unix_socket' AND \(hasOneLogin) " +
	"/*M!110600 AND BINARY IFNULL(JSON_VALUE(Priv, '$.authentication_string'), '') IN ('', BINARY u.User) */"

// The names that an item of grants cannot have. For example, a table named * would read as its whole database.
let oddDatabase = #"REGEXP '[[:cntrl:]`''"*]'"#
let oddTable = #"REGEXP '[[:cntrl:]`''"*. ]'"#

let lifetime = "IF(JSON_VALUE(Priv, '$.password_lifetime') >= 0, JSON_VALUE(Priv, '$.password_lifetime'), @@default_password_lifetime)"
let lastChanged = "JSON_VALUE(Priv, '$.password_last_changed')"

// What the account u has and no field declares, as arguments of CONCAT_WS. The server evaluates each subquery once, unless it has a UNION.
let unmanaged = """
	IF(JSON_EXTRACT(Priv, '$.account_locked') LIKE 'true', 'a lock', NULL),
	IF(\(lastChanged) = '0' OR \(lifetime) > 0 AND UNIX_TIMESTAMP() >= \(lastChanged) + 86400 * \(lifetime), 'an expired password', NULL),
	IF((u.User, u.Host) IN (SELECT User, Host FROM mysql.columns_priv), 'privileges on columns', NULL),
	IF((u.User, u.Host) IN (SELECT User, Host FROM mysql.procs_priv), 'privileges on routines', NULL),
	IF((u.User, u.Host) IN (SELECT User, Host FROM mysql.db WHERE Db \(oddDatabase))
	OR (u.User, u.Host) IN (SELECT User, Host FROM mysql.tables_priv WHERE Db \(oddDatabase) OR Table_name \(oddTable)),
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

// The server gets only the hash, because it copies the statement to the binary log.
let withPassword = "USER \(account) IDENTIFIED VIA mysql_native_password USING '${password|mysql_hash}';"

let isDeclared = "FIND_IN_SET(BINARY HEX(CONCAT('mysql_user:', u.User, '#', u.Host)), @declared)"

// The table mysql.db has a column for each privilege on a database. An account that has all of them has ALL PRIVILEGES.
let setKnown = """
	SET @known = (SELECT GROUP_CONCAT(privilege_type ORDER BY privilege_type SEPARATOR ', ') FROM information_schema.user_privileges
	WHERE BINARY grantee = '''root''@''localhost'''),
	@on_databases = (SELECT COUNT(*) FROM information_schema.columns WHERE table_schema = 'mysql' AND table_name = 'db'
	AND column_name LIKE '%priv' AND column_name <> 'Grant_priv');

	"""

// A grantee is written 'user'@'host'.
let granteeHost = "TRIM(TRAILING '''' FROM SUBSTRING_INDEX(grantee, '''@''', -1))"
let granteeUser = "SUBSTRING(grantee, 2, CHAR_LENGTH(grantee) - CHAR_LENGTH(\(granteeHost)) - 5)"

// The statement for a row for each account, and one for each object on which it has privileges. It finds the account of a row by its
// primary key, since a join of two derived tables takes quadratic time.
let selectAccounts = {
	// filter is a condition on u.User and u.Host, and more is the fifth column.
	filter: string
	more:   string
	sql:    """
		SELECT REGEXP_REPLACE(u.User, '[[:cntrl:]]', '?'), u.Host, IF(\(usesSocket), 'true', ''), IF(\(isSystem), 'system', 'own'), \(more),
		REGEXP_REPLACE(g.privileges, '[[:cntrl:]]', '?') FROM (
		SELECT User, Host, '' AS privileges FROM mysql.global_priv u WHERE \(filter)
		UNION ALL SELECT User, Host, CONCAT(CONCAT_WS(', ',
		IF(COUNT(*) = MAX(complete) OR BINARY GROUP_CONCAT(privilege_type ORDER BY privilege_type SEPARATOR ', ') = BINARY @known,
		'ALL PRIVILEGES', GROUP_CONCAT(NULLIF(privilege_type, 'USAGE') ORDER BY privilege_type SEPARATOR ', ')),
		IF(MAX(is_grantable) = 'YES', 'GRANT OPTION', NULL)), ' ON ', object) FROM (
		SELECT p.*, \(granteeUser) COLLATE utf8mb3_bin AS User, \(granteeHost) COLLATE utf8mb3_bin AS Host FROM (
		SELECT grantee, privilege_type, is_grantable, '*.*' AS object, 0 AS complete FROM information_schema.user_privileges
		UNION ALL SELECT grantee, privilege_type, is_grantable, CONCAT(table_schema, '.*'), @on_databases
		FROM information_schema.schema_privileges WHERE table_schema NOT \(oddDatabase)
		UNION ALL SELECT grantee, privilege_type, is_grantable, CONCAT(table_schema, '.', table_name), 0 FROM information_schema.table_privileges
		WHERE table_schema NOT \(oddDatabase) AND table_name NOT \(oddTable)
		) p WHERE privilege_type <> 'USAGE' OR is_grantable = 'YES'
		) u WHERE \(filter) GROUP BY BINARY grantee, BINARY object
		) g STRAIGHT_JOIN mysql.global_priv u ON u.Host = g.Host AND u.User = g.User WHERE u.Host <> '' ORDER BY 1, 2, 6;

		"""
}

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
	restores: ["grants", "locked", "socket"]
	states: [
		{word: "absent", when: observed: null},
		{word: "present", when: observed: exists: true},
	]
	observe: program_query: scope: ["id"]
	apply: program_change: scope: ["id"]
	programs: {
		// Only the declared accounts and those that could hide one, so that others cannot make the answer too long. The plugin tells
		// the kinds of rows by their number of columns: accounts, logins and settings.
		// The server applies an anonymous account's privileges on databases to every user who connects from its host.
		queries: users: {
			run:    client
			socket: "/run/mysqld/mysqld.sock"
			input:  readOnly + setKnown + """
				SET @declared = BINARY UPPER('${id|hex_list}'), @names = BINARY UPPER('${name|hex_list}'), @public = \(publicHasPrivileges);

				""" + (selectAccounts & {
				filter: isDeclared
				more:   """
					CONCAT_WS(', ', \(unmanaged), IF(@public, 'the privileges of PUBLIC', NULL),
					IF(EXISTS (SELECT 1 FROM mysql.db d WHERE d.User = '' AND (d.Host = '' OR u.Host LIKE d.Host OR d.Host LIKE u.Host)),
					'the privileges of an anonymous account', NULL))
					"""
			}).sql + """
				SELECT 'login', User, Host, 'declared',
				DENSE_RANK() OVER (PARTITION BY User ORDER BY SHA2(JSON_EXTRACT(Priv, '$.plugin', '$.authentication_string', '$.auth_or'), 256)),
				REGEXP_REPLACE(CONCAT_WS(',', IF(JSON_VALUE(Priv, '$.authentication_string') <=> 'invalid', NULL, JSON_VALUE(Priv, '$.plugin')),
				JSON_EXTRACT(Priv, '$.auth_or[*].plugin')), '[^a-z0-9_,]', ''),
				CASE WHEN JSON_VALUE(Priv, '$.ssl_type') > 0 AND @@have_ssl <> 'YES' THEN 'it requires TLS, which the server does not offer'
				WHEN JSON_VALUE(Priv, '$.max_user_connections') < 0 THEN 'its MAX_USER_CONNECTIONS allows no connection' ELSE '' END
				FROM mysql.global_priv u WHERE \(isDeclared) ORDER BY User, Host;
				SELECT 'login', User, REGEXP_REPLACE(Host, '[[:cntrl:]]', '?'), IF(\(isSystem), 'system', 'other'), '', '', '' FROM mysql.global_priv u
				WHERE Host <> '' AND (User = '' OR FIND_IN_SET(BINARY HEX(User), @names)) AND NOT \(isDeclared)
				ORDER BY Host NOT REGEXP '^(localhost|127[.]0[.]0[.]1|::1)$|[%_/]', User, Host LIMIT 1000;
				SELECT 'known', @known;
				SELECT 'skip_name_resolve', @@skip_name_resolve;
				SELECT 'refuses_hashes', @@strict_password_validation AND EXISTS (SELECT 1 FROM information_schema.plugins
				WHERE plugin_type = 'PASSWORD VALIDATION' AND plugin_status = 'ACTIVE');
				SELECT CONCAT('lower_case_table_names=', @@lower_case_table_names);
				"""
		}
		queries: all_users: {
			run:    client
			socket: "/run/mysqld/mysqld.sock"
			input:  readOnly + setKnown + (selectAccounts & {filter: "TRUE", more: "''"}).sql
		}
		// The number of signs that the server is a replica. The rows stay private, because the last error can quote a password.
		queries: replication: {
			run:    ["/bin/bash", "-o", "pipefail", "-c", "\"$@\" | wc -l", "bash", for argument in client {argument}]
			socket: "/run/mysqld/mysqld.sock"
			input:  readOnly + "SHOW ALL SLAVES STATUS; SELECT 1 FROM DUAL WHERE CONCAT(@@read_only) NOT IN ('0', 'OFF');"
		}
		// A row for each database with objects that run as the account, and the names of the first of them. The server matches a
		// definer that is no account with the patterns of those that exist.
		queries: definitions: {
			run:    client
			socket: "/run/mysqld/mysqld.sock"
			input:  readOnly + """
				SET @user = UNHEX('${name|hex}'), @host = UNHEX('${host|hex}');
				SELECT REGEXP_REPLACE(db, '[[:cntrl:]]', '?'), REGEXP_REPLACE(CONCAT(
				GROUP_CONCAT('the ', kind, ' ', db, '.', name ORDER BY kind, name SEPARATOR ', ' LIMIT 20),
				IF(COUNT(*) > 20, CONCAT(' and ', COUNT(*) - 20, ' more'), '')), '[[:cntrl:]]', '?') FROM (
				SELECT trigger_schema AS db, 'trigger' AS kind, trigger_name AS name, definer FROM information_schema.triggers
				UNION ALL SELECT table_schema, 'view', table_name, definer FROM information_schema.views WHERE security_type = 'DEFINER'
				UNION ALL SELECT db, LOWER(type), name, definer FROM mysql.proc WHERE security_type = 'DEFINER'
				UNION ALL SELECT db, 'event', name, definer FROM mysql.event
				) o WHERE BINARY definer = CONCAT(@user, '@', @host)
				OR BINARY definer = CONCAT(@user, '@', SUBSTRING_INDEX(definer, '@', -1)) AND BINARY SUBSTRING_INDEX(definer, '@', -1) LIKE @host
				AND BINARY definer NOT IN (SELECT BINARY CONCAT(User, '@', Host) FROM mysql.global_priv) GROUP BY BINARY db ORDER BY 1;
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
				AND BINARY JSON_VALUE(Priv, '$.authentication_string') = '${password|mysql_hash}';

				"""
			verifier: """
				SELECT SHA2(IFNULL(MAX(CONCAT_WS(':', JSON_VALUE(Priv, '$.plugin'), JSON_EXISTS(Priv, '$.auth_or'),
				JSON_VALUE(Priv, '$.authentication_string'))), ''), 256)
				FROM mysql.global_priv WHERE User = ${name|sql_string} AND Host = ${host|sql_string};

				"""
		}
		changes: {
			create_with_password: {run: client, input: "\(unlogged) CREATE \(withPassword)"}
			create_with_socket: {run: client, input: "CREATE USER \(account) IDENTIFIED VIA unix_socket;"}
			create: {run: client, input: "CREATE USER \(account) IDENTIFIED VIA mysql_native_password USING 'invalid';"}
			set_password: {run: client, input: "\(unlogged) ALTER \(withPassword)"}
			set_socket: {run: client, input: "ALTER USER \(account) IDENTIFIED VIA unix_socket;"}
			lock: {run: client, input: "ALTER USER \(account) ACCOUNT LOCK;"}
			unlock: {run: client, input: "ALTER USER \(account) ACCOUNT UNLOCK;"}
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
			query:   "all_users"
			pattern: #"(?P<name>[^\t]+)\t(?P<host>[^\t]+)\t(?P<socket>\w*)\town\t[^\t]*\t(?P<grants>.*)"#
			name:    "${name|line}#${host|line}"
			omitted: "omitted"
			lists: ["grants"]
			booleans: ["socket"]
			server: "/usr/sbin/mariadbd"
		}
	}
}
