package hosts

import (
	"encoding/hex"
	"fmt"
	"strings"

	"gyrum.ai/engine/plugin"
)

// mariadbQueriesCannotWrite appends statements that write to each query of the built modules, and has the server refuse them.
func (m *managed) mariadbQueriesCannotWrite() {
	m.t.Helper()
	m.mariadb("CREATE DATABASE kept; CREATE TABLE kept.t (a int) ENGINE=Aria")
	for _, typ := range []string{"mysql_database", "mysql_user"} {
		raw, err := readRepository("plugins/dist/" + typ + ".json")
		if err != nil {
			m.t.Fatal(err)
		}
		manifest, err := plugin.ParseManifest(raw)
		if err != nil || len(manifest.Programs.Queries) == 0 {
			m.t.Fatalf("%s has no queries: %v", typ, err)
		}
		for name, query := range manifest.Programs.Queries {
			if !strings.HasPrefix(query.Input, "SET SESSION TRANSACTION READ ONLY;") {
				m.t.Errorf("the query %s of %s has a statement before its session is read-only", name, typ)
			}
			for _, write := range []string{"CREATE DATABASE w", "DROP DATABASE kept", "CREATE USER w", "GRANT SELECT ON kept.* TO nobody@localhost", "INSERT kept.t VALUES (1)"} {
				if r := m.RunWith(nil, query.Input+"\n"+write+";", query.Run...); !strings.Contains(r.Stderr, "ERROR 1792") {
					m.t.Errorf("the session of the query %s of %s does not refuse %s: %s", name, typ, write, r)
				}
			}
		}
	}
}

// anyMariaDBPasswordWorks creates accounts, exchanges their passwords, and logs in to each. The server's mode must not matter.
func (m *managed) anyMariaDBPasswordWorks() {
	m.t.Helper()
	passwords := []string{
		"Aa~`!@#$%^&*()_-+={[}]|\\:;\"'<,>. ?/", `ends with \`, " spaces ", "two\nlines\r\x1a\t", "😀 ü", "latin-1 \xfc\xff", "'; DROP DATABASE kept; --",
		"*06E3FDB83F907DC2FC3C80EFFD687ACB55F8BCBC", "${name|line}", "0", strings.Repeat("long", 100),
	}
	resources := ""
	for i := range passwords {
		resources += fmt.Sprintf(`- {type: mysql_user, name: p%d, host: localhost, password: {secret_ref: "file:/root/p%[1]d"}}`+"\n", i)
	}
	m.resources(resources)
	for shift, mode := range []string{"'ANSI,NO_BACKSLASH_ESCAPES'", "DEFAULT"} {
		m.mariadb("SET GLOBAL sql_mode = " + mode)
		script := "umask 077\n"
		for i := range passwords {
			encoded := strings.ToUpper(hex.EncodeToString([]byte(passwords[(i+shift)%len(passwords)])))
			script += fmt.Sprintf("echo %s | basenc -d --base16 >/root/p%d\n", encoded, i)
		}
		m.Shell(script)
		m.converge()
		for i := range passwords {
			password := passwords[(i+shift)%len(passwords)]
			if r := m.RunWith([]string{"MYSQL_PWD=" + password}, "", "mariadb", fmt.Sprintf("--user=p%d", i), "-e", "SELECT 1"); r.Code != 0 {
				m.t.Errorf("with sql_mode %s, the password %q does not work: %s", mode, password, r)
			}
		}
	}
}

// mariadbGrantsThatOtherToolsRepeat declares what users of Ansible, Puppet and Salt have reported as failing or as changed in every run.
func (m *managed) mariadbGrantsThatOtherToolsRepeat() {
	m.t.Helper()
	m.mariadb(`CREATE USER near@'10.0.0.%'; GRANT SELECT ON kept.* TO near@'10.0.0.%';
		CREATE USER tls@localhost REQUIRE SSL; CREATE USER narrowed@localhost; GRANT ALL ON kept.* TO narrowed@localhost WITH GRANT OPTION;
		CREATE USER Cased@localhost; GRANT DROP ON kept.* TO Cased@localhost; CREATE USER ''@localhost`)
	cases := []struct{ name, host, grants, shown string }{
		{"admin", "localhost", `"ALL, GRANT OPTION ON *.*"`, "ALL PRIVILEGES ON *.* TO `admin`@`localhost` IDENTIFIED BY PASSWORD 'invalid' WITH GRANT OPTION"},
		{"monitor", "%", `"SHOW DATABASES, REPLICATION CLIENT ON *.*", "SELECT ON mysql.db"`, "GRANT SHOW DATABASES, BINLOG MONITOR ON *.*"},
		{"long-list", "10.93.2.%", `"SELECT, RELOAD, SHUTDOWN, PROCESS, FILE, SUPER, EXECUTE, REPLICATION SLAVE, CREATE USER ON *.*"`, "SUPER"},
		{"wildcard", "::1", `"ALL ON web%.*", "SELECT ON %.*"`, "ALL PRIVILEGES ON `web%`.*"},
		{"escaped", "192.0.2.0/255.255.255.0", `'ALL ON the\_db.*', 'SELECT ON 5\%.*'`, "ALL PRIVILEGES ON `the\\_db`.*"},
		{"a@b.c", "localhost", `"CREATE TEMPORARY TABLES ON my-db.v2.*", "ALL ON kept.t"`, "ALL PRIVILEGES ON `kept`.`t`"},
		{"twice", "localhost", `"ALL ON kept.*", "SELECT ON kept.*", "USAGE ON *.*"`, "ALL PRIVILEGES ON `kept`.*"},
		{"near", "10.0.0.4", `"INSERT ON kept.*"`, "GRANT INSERT ON `kept`.*"},
		{"tls", "localhost", `"ALL ON kept.*"`, "REQUIRE SSL"},
		{"narrowed", "localhost", `"SELECT ON kept.*"`, "GRANT SELECT ON `kept`.* TO `narrowed`@`localhost`\n"},
		{"cased", "localhost", `"SELECT ON Kept.*"`, "GRANT SELECT ON `Kept`.*"},
	}
	resources := "- {type: mysql_database, name: old, character_set: utf8mb3, collation: utf8mb3_general_ci}\n"
	for _, c := range cases {
		resources += fmt.Sprintf("- {type: mysql_user, name: %q, host: %q, grants: [%s]}\n", c.name, c.host, c.grants)
	}
	m.resources(resources)
	m.applyOnePass()
	m.warns(nil)
	grantsOf := func(name, host string) string {
		return m.Shell(fmt.Sprintf(`mariadb -NBr -e "SHOW GRANTS FOR '%s'@'%s'"`, name, host)) + "\n"
	}
	for _, c := range cases {
		if got := grantsOf(c.name, c.host); !strings.Contains(got, c.shown) {
			m.t.Errorf("%s lacks %q:\n%s", c.name, c.shown, got)
		}
	}
	if !strings.Contains(grantsOf("near", "10.0.0.%"), "GRANT SELECT") || !strings.Contains(grantsOf("Cased", "localhost"), "GRANT DROP") {
		m.t.Error("an account with a similar name or host has lost a privilege")
	}
}

// cleanupKeepsMariaDBData drops all resources from the catalog. An account that gyrum has created goes, and all else stays.
func (m *managed) cleanupKeepsMariaDBData() {
	m.t.Helper()
	m.resources("- {type: systemd_unit, name: mariadb.service, state: started}")
	r := m.Run(command("cleanup", "--auto-confirm")...)
	left := m.mariadb("SHOW DATABASES LIKE 'old'; SELECT CONCAT(User, '@', Host) FROM mysql.user WHERE User IN ('admin', 'p0', 'near', 'tls') ORDER BY 1")
	if r.Code != 0 || left != "old\nnear@10.0.0.%\ntls@localhost" {
		m.t.Errorf("the cleanup has left %q: %s", left, r)
	}
}
