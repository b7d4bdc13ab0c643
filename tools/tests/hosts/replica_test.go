package hosts

import (
	"encoding/hex"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// startPrimary starts a second server with every log, and lets the host's own server replicate it. on-primary runs a command that
// finds the second server at the usual socket.
const startPrimary = `install -d -o mysql /srv/primary /srv/primary/run
	mariadb-install-db --no-defaults --user=mysql --datadir=/srv/primary/data --skip-test-db --innodb-log-file-size=8M >/dev/null
	systemd-run -q -u primary -p Type=notify -p User=mysql mariadbd --no-defaults --datadir=/srv/primary/data --innodb-log-file-size=8M \
		--socket=/srv/primary/run/mysqld.sock --bind-address=127.0.0.1 --port=3307 --server-id=2 --log-bin=bin --general-log --slow-query-log \
		--long-query-time=0 --log-error=error.log --plugin-load-add=server_audit --server-audit-logging=ON
	printf '#!/bin/sh\nexec unshare -m sh -c '"'"'mount --bind /srv/primary/run /run/mysqld && exec "$@"'"'"' sh "$@"\n' >/usr/local/bin/on-primary
	chmod +x /usr/local/bin/on-primary
	systemctl start mariadb
	on-primary mariadb -e "SET sql_log_bin = 0; GRANT REPLICATION SLAVE ON *.* TO copy@localhost IDENTIFIED BY 'copy'"
	mariadb -e "CHANGE MASTER 'a' TO master_host = '127.0.0.1', master_port = 3307, master_user = 'copy', master_password = 'copy'; START ALL SLAVES"`

// Security claim: MariaDB receives only the hash of a password, and a replica is never written to.
func TestMariaDBOnARealServer(t *testing.T) {
	t.Parallel()
	m := bootForMariaDB(t, "mariadb-server")
	m.Shell(startPrimary)
	m.mariadbReplicaWaits()
	m.mariadbAccountsThatDoNotWork()
	m.anyResourceIsAnInput()
}

func (m *managed) mariadbReplicaWaits() {
	m.t.Helper()
	const app = "mysql_user:app#localhost"
	passwords := []string{"first-Sesame", "second-Sesame"}
	onPrimary := func(args ...string) {
		m.t.Helper()
		m.exits(0, m.Run(append([]string{"on-primary"}, command(args[0], append(args[1:], "--state-dir", "/var/lib/primary")...)...)...))
	}
	m.Shell("umask 077; echo " + passwords[0] + " >/root/password")
	m.resources(`
		- {type: mysql_database, name: shop}
		- {type: mysql_user, name: app, host: localhost, password: {secret_ref: "file:/root/password"}, grants: ["SELECT,INSERT ON shop.*"]}`)
	waiting := map[string]string{"mysql_database:shop": "replica", app: "replica"}
	m.exits(2, m.Run(command("apply", "--auto-confirm")...), "waits for the primary")
	m.mariadb("STOP ALL SLAVES")
	m.warns(waiting)
	m.mariadb("START ALL SLAVES")
	confirmed := m.check().last().PlanHash
	for _, password := range passwords {
		m.Shell("echo " + password + " >/root/password")
		onPrimary("apply", "--auto-confirm")
		m.Await("mariadb -uapp -p" + password + " shop -e 'SELECT 1'")
		m.warns(nil)
	}
	if m.check().last().PlanHash != confirmed {
		m.t.Error("the primary's change has invalidated the replica's plan")
	}
	onPrimary("check")

	m.Shell("on-primary mariadb -e 'FLUSH LOGS'; grep -q 'CREATE USER .app' /srv/primary/data/bin.0*; journalctl >/srv/primary/journal")
	for _, password := range passwords {
		r := m.Try("grep -rliF -e " + password + " -e " + hex.EncodeToString([]byte(password)) + " /srv/primary /var/lib/mysql/*relay* /var/lib/primary")
		if r.Code != 1 {
			m.t.Errorf("the password is logged: %s", r)
		}
	}

	// A server takes changes once it is promoted.
	m.mariadb("STOP ALL SLAVES; RESET SLAVE 'a' ALL; DROP USER app@localhost; SET GLOBAL read_only = 1")
	m.Shell("systemctl stop primary")
	m.warns(map[string]string{app: "replica"})
	m.mariadb("SET GLOBAL read_only = 0")
	m.Shell("chown mysql:mysql /run/mysqld/mysqld.sock; chmod 770 /run/mysqld/mysqld.sock")
	m.applyOnePass()
}

func (m *managed) mariadbAccountsThatDoNotWork() {
	m.t.Helper()
	m.mariadb(`CREATE USER moved@localhost IDENTIFIED BY 'old', both_ways@localhost IDENTIFIED VIA unix_socket OR mysql_native_password USING PASSWORD('old');
		CREATE USER ann@'%'; CREATE TABLE shop.t (a int); CREATE DEFINER = ann@'%' TRIGGER shop.audit BEFORE INSERT ON shop.t FOR EACH ROW SET NEW.a = 1;
		CREATE DEFINER = ann@localhost VIEW shop.v AS SELECT 1; CREATE DEFINER = ann@'%' SQL SECURITY INVOKER VIEW shop.harmless AS SELECT 1;
		CREATE DEFINER = ann@'%' PROCEDURE shop.p() SELECT 1; CREATE DEFINER = ann@'%' EVENT shop.e ON SCHEDULE EVERY 1 DAY DO SELECT 1`)
	accounts := map[string]struct{ host, warning string }{
		"both_ways": {"localhost", ""}, "network": {"127.0.0.0/255.0.0.0", ""}, "moved": {"%", "overridden"}, "cidr": {"127.0.0.0/8", "overridden"},
		"limited": {"%", "overridden"}, "expired": {"%", "overridden"},
	}
	resources, warnings := "", map[string]string{}
	for name, a := range accounts {
		resources += `- {type: mysql_user, name: ` + name + `, host: "` + a.host + `", password: {secret_ref: "file:/root/password"}}` + "\n"
		if a.warning != "" {
			warnings["mysql_user:"+name+"#"+a.host] = a.warning
		}
	}
	m.resources(resources)
	m.exits(2, m.Run(command("check")...), "takes away the login unix_socket", "'moved'@'localhost' hides it")
	m.exits(2, m.Run(command("apply", "--auto-confirm")...), "problem:overridden:mysql_user:moved#%")
	m.mariadb(`ALTER USER limited@'%' WITH MAX_USER_CONNECTIONS -1; SET GLOBAL disconnect_on_expired_password = 1;
		SET timestamp = UNIX_TIMESTAMP() - 2 * 86400; ALTER USER expired@'%' IDENTIFIED BY 'second-Sesame' PASSWORD EXPIRE INTERVAL 1 DAY`)
	m.warns(warnings)
	for name, a := range accounts {
		if r := m.Try("mariadb -h127.0.0.1 -u" + name + " -psecond-Sesame -e 'SELECT 1'"); (r.Code == 0) != (a.warning == "") {
			m.t.Errorf("the server disagrees about %s: %s", name, r)
		}
	}
	m.exits(0, m.Run(command("undo", "last", "--auto-confirm")...), "the login unix_socket")

	const moved = `- {type: mysql_user, name: moved, host: "%", password: {secret_ref: "file:/root/password"}}` + "\n"
	m.Shell(forget)
	m.endsWith(moved, 2, "overridden")
	m.resources(moved + "- {type: mysql_user, name: moved, host: localhost, state: absent}")
	m.applyOnePass()
	m.Shell("mariadb -h127.0.0.1 -umoved -psecond-Sesame -e 'SELECT 1'; " + forget)

	const ann = `- {type: mysql_user, name: ann, host: "%", state: absent}` + "\n"
	m.declines(ann, "the event shop.e, the procedure shop.p, the trigger shop.audit, the view shop.v, which")
	m.resources(ann + "- {type: mysql_database, name: shop, state: absent, force: true}")
	m.applyOnePass()
}

// anyResourceIsAnInput lets services and a command follow resources without content.
func (m *managed) anyResourceIsAnInput() {
	m.t.Helper()
	for _, name := range []string{"first", "second"} {
		m.unit(name+".service", "[Unit]\nStartLimitBurst=99\n[Service]\nType=oneshot\nRemainAfterExit=yes\n"+
			"ExecStart=sh -c 'echo "+name+" >>/root/events'\nExecReload=sh -c 'echo reload >>/root/events'\n")
	}
	m.Shell("for p in true false; do update-alternatives --install /usr/bin/tool tool /usr/bin/$p 1; done")
	const resources = `
		- {type: systemd_unit, name: second.service, state: started, restart_on: ["systemd_unit:first.service"], reload_on: ["group:staff2"]}
		- {type: systemd_unit, name: first.service, state: started, restart_on: ["alternative:tool"]}
		- {type: command, id: "command:load", run: "echo load >>/root/events", run_on: ["mysql_database:*"]}
		- {type: alternative, name: tool, choice: /usr/bin/true}
		- {type: mysql_database, name: wiki}
		- {type: group, name: staff2}`
	expect := func(want string) {
		m.t.Helper()
		if got := m.Shell("xargs </root/events; : >/root/events"); got != want {
			m.t.Errorf("got the events %q, want %q", got, want)
		}
	}
	m.resources(resources)
	m.converge()
	m.Shell(": >/root/events")
	for _, c := range []struct{ damage, events string }{
		{"mariadb -e 'DROP DATABASE wiki'", "load"},
		{"groupdel staff2", "reload"},
		{"update-alternatives --set tool /usr/bin/false", "first second"},
	} {
		m.Shell(c.damage)
		m.applyOnePass()
		expect(c.events)
	}
	m.reverts("undo", "last")
	expect("first second")

	// The restart stays due after an apply that leaves the unit out.
	m.exits(0, m.Run(command("apply", "--auto-confirm", "--only", "alternative:tool")...))
	expect("")
	m.converge()
	expect("first second")

	m.declines(strings.Replace(resources, `"alternative:tool"`, `"systemd_unit:*"`, 1), "leads back to this unit")
}

func TestAPostgreSQLStandbyWaits(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := bootInstalled(t, "postgresql-15")
	m.Shell(`umask 077; echo open-Sesame >/root/password; umask 022; cd /; systemctl start postgresql@15-main
		runuser -u postgres -- psql -qc 'ALTER SYSTEM SET log_statement = "all"' -c 'ALTER SYSTEM SET log_min_duration_statement = 0' -c 'SELECT pg_reload_conf()'
		runuser -u postgres -- pg_basebackup -R -N -c fast -D /var/lib/postgresql/standby
		touch /var/lib/postgresql/standby/postgresql.conf; echo 'local all all peer' >/var/lib/postgresql/standby/pg_hba.conf
		systemd-run -q -u standby -p Type=notify -p User=postgres /usr/lib/postgresql/15/bin/postgres -D /var/lib/postgresql/standby -p 5433`)
	declare := func(port string) {
		m.resources(strings.ReplaceAll(`
			- {type: postgres_role, name: app, password: {secret_ref: "file:/root/password"}, port: PORT}
			- {type: postgres_database, name: shop, owner: postgres, port: PORT}
			- {type: postgres_grant, role: app, database: shop, objects: database, privileges: [CREATE], port: PORT}`, "PORT", port))
	}
	declare("5433")
	m.exits(2, m.Run(command("apply", "--auto-confirm")...), "waits for the primary")
	m.warns(map[string]string{"postgres_role:app": "replica", "postgres_database:shop": "replica", "postgres_grant:app#shop.database": "replica"})
	declare("5432")
	m.converge()
	m.Await(`cd /; runuser -u postgres -- psql -p 5433 -Atc "SELECT has_database_privilege('app', 'shop', 'CREATE')" | grep -x t`)
	declare("5433")
	m.warns(nil)
	m.Shell("grep -q 'CREATE ROLE' /var/log/postgresql/*.log; journalctl >/var/log/postgresql/journal")
	if r := m.Try("grep -r -e Sesame -e 'SCRAM-SHA-256.4096' /var/log/postgresql"); r.Code != 1 {
		m.t.Errorf("the password is logged: %s", r)
	}
}

// BenchmarkMariaDBWithManyAccounts measures a warm check of one account beside 2,000 others, which may take 500 ms.
func BenchmarkMariaDBWithManyAccounts(b *testing.B) {
	m := bootForMariaDB(b, "mariadb-server")
	m.Shell(`systemctl start mariadb; umask 077; echo password >/root/password
		for i in $(seq 2000); do
			name=customer_with_a_name_that_makes_the_list_long_$i
			echo "GRANT ALL ON $name.* TO $name@localhost IDENTIFIED BY 'x';"
		done | mariadb`)
	m.resources(`- {type: mysql_user, name: app, host: "%", password: {secret_ref: "file:/root/password"}, grants: ["ALL ON shop.*"]}`)
	m.converge()
	m.limitWarmCheck(b, 500)
}
