package hosts

import "strings"

// mariadbWithAHistory manages a server on which somebody has changed defaults, logins and grants by hand.
func (m *managed) mariadbWithAHistory() {
	m.t.Helper()
	m.Shell("umask 077; echo right >/root/right")
	m.mariadb(`DROP USER IF EXISTS ''@localhost;
		CREATE USER two@localhost IDENTIFIED VIA mysql_native_password USING PASSWORD('right') OR mysql_native_password USING PASSWORD('second');
		CREATE USER daemon@localhost IDENTIFIED VIA unix_socket OR mysql_native_password USING PASSWORD('second');
		CREATE USER games@localhost IDENTIFIED VIA unix_socket AS 'daemon';
		SET GLOBAL sql_select_limit = 1, GLOBAL max_join_size = 1, GLOBAL group_concat_max_len = 4, GLOBAL old_passwords = 1`)
	m.resources(`
		- {type: mysql_database, name: zoo, collation: latin1_bin}
		- {type: mysql_user, name: two, host: localhost, password: {secret_ref: "file:/root/right"}, grants: ["SELECT ON zoo.*"]}
		- {type: mysql_user, name: daemon, host: localhost, socket: true}
		- {type: mysql_user, name: games, host: localhost, socket: true}`)
	m.applyOnePass()
	m.warns(nil)

	m.Shell("systemctl stop mariadb.socket mariadb")
	r := m.Run(command("check")...)
	if strings.Contains(r.Stdout, "edited on the host") || !strings.Contains(r.Stdout, "mariadb does not listen") {
		m.t.Errorf("with a stopped server: %s", r)
	}
	m.Shell("systemctl start mariadb")
	for login, works := range map[string]bool{
		"mariadb -utwo -pright zoo":            true,
		"mariadb -utwo -psecond":               false,
		"mariadb -udaemon -psecond":            false,
		"runuser -u daemon -- mariadb":         true,
		"runuser -u games -- mariadb":          true,
		"runuser -u daemon -- mariadb -ugames": false,
	} {
		if r := m.Try(login + " -e 'SELECT 1'"); (r.Code == 0) != works {
			m.t.Errorf("%s: %s", login, r)
		}
	}

	const oddNames = "privileges on objects with special characters"
	for _, c := range []struct{ change, revert, warning string }{
		{"GRANT DROP ON zoo.* TO PUBLIC", "REVOKE DROP ON zoo.* FROM PUBLIC", "the privileges of PUBLIC"},
		{"CREATE USER ''@'%'; GRANT DROP ON kept.* TO ''@'%'", "DROP USER ''@'%'", "the privileges of an anonymous account"},
		{"GRANT CREATE ON zoo.`t.1` TO two@localhost", "REVOKE CREATE ON zoo.`t.1` FROM two@localhost", oddNames},
		{"GRANT SELECT ON `*`.* TO two@localhost", "REVOKE SELECT ON `*`.* FROM two@localhost", oddNames},
	} {
		m.mariadb(c.change)
		if r := m.Run(command("check")...); r.Code != 0 || !strings.Contains(r.Stdout, "also has "+c.warning) {
			m.t.Errorf("after %s: %s", c.change, r)
		}
		m.mariadb(c.revert)
	}
	m.mariadb("ALTER USER daemon@localhost ACCOUNT LOCK")
	m.exits(2, m.Run(command("check")...), "the account has a lock")
	m.mariadb("ALTER USER daemon@localhost ACCOUNT UNLOCK")
	m.warns(nil)

	// A table named * is not the whole database.
	m.mariadb("CREATE TABLE zoo.`*` (a int); CREATE TABLE zoo.t (a int); REVOKE SELECT ON zoo.* FROM two@localhost; GRANT SELECT ON zoo.`*` TO two@localhost")
	m.Run(command("apply", "--auto-confirm")...)
	if r := m.Try("mariadb -utwo -pright -e 'SELECT * FROM zoo.t'"); r.Code != 0 {
		m.t.Errorf("the grant on the database was not restored: %s", r)
	}

	m.mariadb(`CREATE ROLE reader; CREATE USER ''@localhost; GRANT SELECT ON zoo.* TO PUBLIC; CREATE USER boss@localhost; GRANT ALL ON *.* TO boss@localhost;
		ALTER USER games@localhost WITH MAX_USER_CONNECTIONS 3 ACCOUNT LOCK`)
	adopted := m.Try("mkdir /root/whole; gyrum adopt --catalog /root/whole --host t 2>&1; cat /root/whole/host-roles/mariadb.yaml")
	for _, want := range []string{
		"the MariaDB role reader", "the anonymous MariaDB account at localhost", "grants to PUBLIC", "mysql_user:tls#localhost (a TLS requirement)",
		"mysql_user:games#localhost (a lock, resource limits)", "ALL PRIVILEGES ON *.*",
	} {
		if !strings.Contains(adopted.Stdout, want) {
			m.t.Errorf("adopt does not mention %s: %s", want, adopted)
		}
	}

	m.resources("- {type: mysql_database, name: misfit, character_set: latin1, collation: utf8mb4_bin}")
	if r := m.Run(command("apply", "--auto-confirm")...); r.Code != 1 || m.mariadb("SHOW DATABASES LIKE 'misfit'") != "" {
		m.t.Errorf("defaults that the server refuses must not leave a database: %s", r)
	}
}

// alternativeLinksAreRepaired breaks the links of a group in ways that update-alternatives --query does not show.
func (m *managed) alternativeLinksAreRepaired() {
	m.t.Helper()
	m.Shell("update-alternatives --install /usr/bin/main main /usr/bin/true 1 --slave /usr/bin/other other /usr/bin/true --slave /usr/bin/lost lost /nowhere")
	m.resources("- {type: alternative, name: main, choice: /usr/bin/true}")
	m.applyOnePass()
	for _, damage := range []string{"rm /usr/bin/main", "ln -sf false /usr/bin/main", "ln -sf /usr/bin/false /etc/alternatives/other"} {
		m.Shell(damage)
		m.applyOnePass()
		if r := m.Try("/usr/bin/main && /usr/bin/other"); r.Code != 0 {
			m.t.Errorf("not repaired: %s", damage)
		}
	}
}
