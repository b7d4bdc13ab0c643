package hosts

import (
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

const mariadbResources = `
	- {type: systemd_unit, name: mariadb.service, state: started}
	- {type: mysql_database, name: shop, character_set: utf8mb4, collation: utf8mb4_bin}
	- {type: mysql_database, name: "it's; --"}
	- {type: mysql_user, name: app, host: localhost, password: {secret_ref: "file:/root/password"}, grants: ["ALL ON shop.*", "REPLICATION CLIENT ON *.*"]}
	- {type: mysql_user, name: "o'hara", host: "%", password: {secret_ref: "file:/root/password"}, grants: ['SELECT, GRANT OPTION ON my\_db.*']}
	- {type: mysql_user, name: nobody, host: localhost, socket: true, grants: []}
	- {type: alternative, name: awk, choice: /usr/bin/mawk}
`

// bootForMariaDB starts a host that can install the server, and can be its own controller.
func bootForMariaDB(t testing.TB, installed ...string) *managed {
	t.Helper()
	recipe := realhost.Base()
	recipe.Archive = []string{"mariadb-server", "openssh-server", "sudo"}
	recipe.Installed = installed
	return bootSSH(t, "t", recipe, nil)
}

func (m *managed) mariadb(statements string) string {
	m.t.Helper()
	m.Write("/root/statements.sql", statements)
	return m.Shell("mariadb -NB </root/statements.sql")
}

// Security claim: The queries of the MariaDB types run in sessions in which the server refuses to
// change databases, tables, accounts and grants. Neither a MariaDB password nor its hash is in a
// tape or the journal.
func TestMariaDBConfirmsUsersAndDatabases(t *testing.T) {
	t.Parallel()
	m := bootForMariaDB(t, "mariadb-server")
	const password = `p'a"s\s; $x %ü`
	m.Write("/root/password", password+"\n")
	m.Shell("chmod 600 /root/password; systemctl stop mariadb.socket mariadb")
	may := func(statement string) bool {
		return m.RunWith([]string{"MYSQL_PWD=" + password}, statement, "mariadb", "--user=app", "shop").Code == 0
	}
	works := func() bool {
		return may("CREATE OR REPLACE TABLE t (a int); SHOW BINLOG STATUS") && !may("SELECT 1 FROM mysql.db") &&
			m.mariadb("USE shop; SELECT @@collation_database") == "utf8mb4_bin" &&
			m.Try("runuser -u nobody -- mariadb -e 'SELECT 1'").Code == 0 && m.Shell("readlink -f /usr/bin/awk") == "/usr/bin/mawk"
	}

	// One confirmed plan starts the server and fills it.
	m.resources(mariadbResources)
	m.applyOnePass()
	if !works() {
		t.Fatal("after the first apply")
	}
	m.warns(nil)
	for _, change := range []string{
		"DROP DATABASE shop; DROP USER nobody@localhost",
		"ALTER USER app@localhost IDENTIFIED BY 'other'; ALTER DATABASE shop COLLATE utf8mb4_general_ci",
		"REVOKE DROP ON shop.* FROM app@localhost; GRANT SELECT ON mysql.db TO app@localhost; GRANT SELECT ON *.* TO app@localhost WITH GRANT OPTION",
	} {
		m.mariadb(change)
		m.applyOnePass()
		if !works() {
			t.Errorf("not repaired: %s", change)
		}
	}
	m.reverts("undo", "last")
	if !may("SELECT 1 FROM mysql.db") {
		t.Error("the undo did not restore the privileges")
	}
	if plan := m.Run(command("check")...); !strings.Contains(plan.Stdout, "revoke SELECT on mysql.db") || strings.Contains(plan.Stdout, "REVOKE") {
		t.Errorf("the plan does not describe the change in words: %s", plan)
	}
	if plan := m.Run(command("check", "-v")...); !strings.Contains(plan.Stdout, "REVOKE SELECT ON") {
		t.Errorf("the plan lacks the commands: %s", plan)
	}
	m.applyOnePass()

	// The sandbox of the packaged units needs no helper.
	unit, err := readRepository("packaging/units/gyrum-agent.service")
	if err != nil {
		t.Fatal(err)
	}
	_, sandbox, _ := strings.Cut(string(unit), "\nCapabilityBoundingSet=")
	sandbox, _, _ = strings.Cut(sandbox, "[Install]")
	m.unit("sandboxed.service", "[Service]\nType=oneshot\nStateDirectory=gyrum\nStateDirectoryMode=0700\nCacheDirectory=gyrum\nCacheDirectoryMode=0700\n"+
		"ExecStart=/opt/gyrum/gyrum check --catalog /c --host t\nCapabilityBoundingSet="+sandbox)
	if r := m.Try("systemctl start sandboxed || { journalctl -u sandboxed -o cat; exit 1; }"); r.Code != 0 {
		t.Errorf("in the agent's sandbox: %s", r)
	}

	// An ordinary user can run queries, and the server's refusal is never taken for an absent database.
	unprivileged := m.operator(1, "gyrum check -v", "Access denied")
	if strings.Contains(unprivileged, "CREATE ") || strings.Contains(unprivileged, "! alternative") {
		t.Errorf("a check without root: %s", unprivileged)
	}
	m.exits(0, m.Try(`cd /; gyrum rehearse --catalog /c -- mariadb -e 'CREATE DATABASE wiki; CREATE USER wiki@localhost; DROP DATABASE shop'`),
		"+ mysql_database wiki", "+ mysql_user wiki#localhost", "- mysql_database shop")

	// Neither the password nor its hash is recorded.
	m.Shell("gyrum check --catalog /c --record /tmp/tape; gyrum check --catalog /c --replay /tmp/tape")
	hash := m.mariadb("SELECT authentication_string FROM mysql.user WHERE User = 'app'")
	m.Write("/root/patterns", "$x %\n"+hex.EncodeToString([]byte(password))+"\n"+hash+"\n")
	if r := m.Try("find /tmp/tape /var/lib/gyrum -type f -exec zcat -f {} + | grep -aFf /root/patterns"); r.Code != 1 {
		t.Errorf("a secret was recorded: %s", r)
	}

	// The new catalog has its own state, or a check would warn of all that only the first one declares.
	m.Shell("mkdir /root/new; gyrum adopt --catalog /root/new --state-dir /root/state --host t mysql_database:shop mysql_user:app#localhost mysql_user:nobody#localhost alternative:awk")
	m.Shell("gyrum check --catalog /root/new --state-dir /root/state --host t")
	adopted := m.Shell("cat /root/new/host-roles/*.yaml")
	for _, want := range []string{"collation: utf8mb4_bin", "BINLOG MONITOR ON *.*", "ALL PRIVILEGES ON shop.*", "socket: true", "choice: /usr/bin/mawk"} {
		if !strings.Contains(adopted, want) {
			t.Errorf("adopt did not write %s:\n%s", want, adopted)
		}
	}

	m.acceptDroppedAccess()
	m.declines("- {type: mysql_database, name: shop, state: absent}", "add force: true")
	m.declines("- {type: mysql_user, name: root, host: localhost, state: absent}", "needs this account")
	m.resources(`
		- {type: mysql_database, name: shop, state: absent, force: true}
		- {type: mysql_user, name: app, host: localhost, state: absent}
		- {type: alternative, name: awk, choice: auto}`)
	m.applyOnePass()
	if left := m.mariadb("SHOW DATABASES LIKE 'shop'; SELECT User FROM mysql.user WHERE User = 'app'"); left != "" {
		t.Errorf("not dropped: %s", left)
	}
	m.Shell("update-alternatives --query awk | grep -x 'Status: auto'")

	m.mariadbQueriesCannotWrite()
	m.anyMariaDBPasswordWorks()
	m.mariadbGrantsThatOtherToolsRepeat()
	m.cleanupKeepsMariaDBData()
	m.mariadbWithAHistory()
	m.alternativeLinksAreRepaired()
}

// BenchmarkMariaDB measures the whole process of a warm check of 10 users and 5 databases, which may take 100 ms.
func BenchmarkMariaDB(b *testing.B) {
	m := bootForMariaDB(b, "mariadb-server")
	m.Shell("systemctl start mariadb")
	resources := ""
	for i := range 5 {
		resources += fmt.Sprintf("- {type: mysql_database, name: db%d, character_set: utf8mb4}\n", i)
	}
	for i := range 10 {
		m.Shell(fmt.Sprintf("umask 077; echo password-%d >/root/password-%[1]d", i))
		resources += fmt.Sprintf(`- {type: mysql_user, name: user%d, host: localhost, password: {secret_ref: "file:/root/password-%[1]d"}, grants: ["ALL ON db%d.*"]}`+"\n", i, i/2)
	}
	m.resources(resources)
	m.converge()
	m.limitWarmCheck(b, 100)
}

// limitWarmCheck reports the median time of a check, and fails the benchmark unless it is below a number of milliseconds.
func (m *managed) limitWarmCheck(b *testing.B, limit float64) {
	median := m.Shell(`for run in $(seq 21); do
			start=$(date +%s%N)
			gyrum check --catalog /c --host t >/dev/null || echo failed >/root/failed
			echo $(($(date +%s%N) - start))
		done | sort -n | sed -n 11p
		test ! -e /root/failed`)
	nanoseconds, err := strconv.ParseFloat(median, 64)
	if err != nil {
		b.Fatal(err)
	}
	milliseconds := nanoseconds / 1e6
	b.ReportMetric(milliseconds, "check-ms")
	if milliseconds >= limit {
		b.Errorf("a warm check takes %.0f ms", milliseconds)
	}
}
