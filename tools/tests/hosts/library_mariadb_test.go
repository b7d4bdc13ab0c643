package hosts

import (
	"strings"
	"testing"
)

const mariadbHost = `name: t
ssh: nopw@t
roles: [mariadb]
values:
  mariadb:
    settings: {max_connections: 50}
    databases: {shop: {collation: utf8mb4_bin}, "-it's a/b%": {}}
    users:
      shop: {password: {secret_ref: "file:/root/password"}, grants: ["ALL ON shop.*"], hosts: [localhost, "127.0.0.%"]}
`

const (
	asShop       = "MYSQL_PWD=open-sesame mariadb -NB --default-character-set=utf8mb4 -h 127.0.0.1 -u shop shop -e "
	mariadbDumps = "/var/backups/mariadb-dumps"
)

// TestLibraryMariaDB installs and fills the server with one apply over SSH, and loses and restores its data.
func TestLibraryMariaDB(t *testing.T) {
	t.Parallel()
	m := bootForMariaDB(t)
	m.Write("/root/t.yaml", mariadbHost)
	m.Shell("(umask 077; echo open-sesame >/root/password); install -D -m 644 -t /v/hosts /root/t.yaml; gyrum role add mariadb --catalog /v")
	m.lacksWarnings(m.operator(0, "cd /v; gyrum lint && gyrum ssh apply --auto-confirm >~/applied; cat ~/applied; gyrum ssh check", "1 host converged", "1 in sync"))
	m.Shell(asShop + `"CREATE TABLE t (a text, b blob); INSERT t VALUES ('😀', X'00FF0D0A'); CREATE PROCEDURE p() SELECT a, HEX(b) FROM t"`)
	m.Shell("systemctl restart mariadb")
	m.prints(asShop+"'SELECT @@max_connections, @@collation_database'", "50\tutf8mb4_bin")

	m.Shell("mariadb -e 'REVOKE INSERT ON shop.* FROM shop@localhost'")
	m.operator(2, "cd /v; gyrum ssh check", "grant ALL PRIVILEGES on shop.*")
	m.operator(2, "cd /v; gyrum ssh check -v", "GRANT ALL PRIVILEGES ON `shop`.*")

	m.prints("ls -A "+mariadbDumps+"; systemctl start mariadb-backup; ls "+mariadbDumps+" | cut -d. -f2-", "-it's a%2Fb%25.sql.gz\naccounts.gz\nshop.sql.gz")
	m.restoresMariaDBAsDocumented()
	m.mariadbBackupSurvivesADamagedDatabase()
	m.doctorReportsTheMariaDBBackup()
	m.tryValues(mariadbValues())
}

func (m *managed) restoresMariaDBAsDocumented() {
	m.t.Helper()
	stamp := m.Shell("cd " + mariadbDumps + "; ls *.accounts.gz | cut -d. -f1")
	commands := m.dumpRecipe("Replace a MariaDB database", 0, stamp) + " " + mariadbDumps + "/*.accounts.gz"
	m.mariadb("DROP DATABASE shop; DROP USER shop@localhost, shop@'127.0.0.%'")
	m.Shell(commands)
	m.exits(1, m.Try(asShop+"'CALL p'"), "Access denied")
	m.operator(0, "cd /v; gyrum ssh apply --auto-confirm", "1 host converged")
	m.prints(asShop+"'CALL p'", "😀\t00FF0D0A")

	m.Shell(commands) // over the existing database
	m.prints(asShop+"'CALL p'", "😀\t00FF0D0A")

	m.Shell("cd " + mariadbDumps + "; head -c -200 " + stamp + ".shop.sql.gz >20200101T000000Z.shop.sql.gz")
	if cut := m.Try(strings.ReplaceAll(commands, stamp, "20200101T000000Z")); cut.Code == 0 {
		m.t.Errorf("an incomplete dump is restored: %s", cut)
	}
	m.prints(asShop+"'CALL p'", "😀\t00FF0D0A")
}

func (m *managed) mariadbBackupSurvivesADamagedDatabase() {
	m.t.Helper()
	m.mariadb("CREATE DATABASE damaged; CREATE TABLE damaged.x ENGINE=MyISAM AS SELECT 1; FLUSH TABLES")
	m.prints("cd "+mariadbDumps+`; rm ./* /var/lib/mysql/damaged/x.MYD; touch -d '20 days ago' 20200101T000000Z.damaged.sql.gz
		/usr/local/sbin/mariadb-dump-all . 14 2>&1 | tail -1
		ls *.damaged.sql.gz; ls *.shop.sql.gz | cut -d. -f2; mariadb -e 'DROP DATABASE damaged'`,
		"No dump was made of \"damaged\". All other databases were dumped.\n20200101T000000Z.damaged.sql.gz\nshop")
	for _, directory := range []string{"/run/dumps", "/tmp/dumps"} {
		m.exits(1, m.Try("mkdir "+directory+"; /usr/local/sbin/mariadb-dump-all "+directory+" test"), "would be lost")
	}
}

func (m *managed) doctorReportsTheMariaDBBackup() {
	m.t.Helper()
	doctor := func() string { return m.Try("gyrum doctor --catalog /v").Stdout }
	m.Shell("systemctl stop mariadb-backup.timer; chown nobody " + mariadbDumps + "; ! systemctl start mariadb-backup")
	report := doctor()
	for _, want := range []string{"mariadb-backup.service has failed", "mariadb-backup.timer is declared as started, but is not running"} {
		if !strings.Contains(report, want) {
			m.t.Errorf("doctor does not report %q: %s", want, report)
		}
	}
	m.Shell("chown root " + mariadbDumps + "; systemctl start mariadb-backup.timer mariadb-backup")
	if report := doctor(); strings.Contains(report, "mariadb-backup") {
		m.t.Errorf("doctor reports a backup that works: %s", report)
	}
}

func mariadbValues() []roleValue {
	const (
		sql      = "mariadb -NBr --default-character-set=utf8mb4 "
		password = `password: {secret_ref: "file:/root/password"}`
	)
	return []roleValue{
		{role: "mariadb", values: "{keep_days: VALUE}", works: 1, always: []any{-1},
			holds: "cd " + mariadbDumps + `; rm -f ./*
				touch -d "$V days ago 1 hour ago" 20200101T000000Z.old.sql.gz; touch -d "$V days ago 1 hour" 20200101T000000Z.kept.sql.gz
				systemctl start mariadb-backup; ls *.shop.sql.gz *.kept.sql.gz; test ! -e 20200101T000000Z.old.sql.gz`},
		{role: "mariadb", values: "{backup_directory: VALUE}", prefix: "/srv/v/", works: `/srv/v/it's "5%d" \d $HOME`, always: []any{"/proc"},
			holds: `systemctl start mariadb-backup; cd "$V"; gzip -t ./*.shop.sql.gz`},
		{role: "mariadb", values: "{backup_at: VALUE}", works: "Mon 03:15", holds: `systemctl show -P NextElapseUSecRealtime mariadb-backup.timer | grep -q 20`},
		{role: "mariadb", values: "{settings: {max_connections: VALUE}}", works: 60, always: []any{0, 70000}, holds: `test "$(` + sql + `-e 'SELECT @@max_connections')" = "$V"`},
		{role: "mariadb", values: "{settings: {report_host: VALUE}}", works: `it's 5%d # $HOME`, holds: `test "$(` + sql + `-e 'SELECT @@report_host')" = "$V"`},
		{role: "mariadb", values: "{settings: {bind_address: VALUE}}", works: "127.0.0.1,127.0.0.2", holds: sql + `-h 127.0.0.2 -e '' 2>&1 | grep -v 'ERROR 2002' || test -z "$V"`},
		{role: "mariadb", values: "{databases: {VALUE: {}}}", works: `it's "5%d"`,
			holds: `test "$(` + sql + `--database="$V" -e 'SELECT DATABASE()')" = "$V"; systemctl start mariadb-backup`},
		{role: "mariadb", values: "{databases: {v: {character_set: VALUE}}}", works: "latin1", holds: `test "$(` + sql + `v -e 'SELECT @@character_set_database')" = "$V"`},
		{role: "mariadb", values: "{databases: {w: {collation: VALUE}}}", works: "utf8mb4_bin", holds: `test -z "$V" || test "$(` + sql + `w -e 'SELECT @@collation_database')" = "$V"`},
		{role: "mariadb", values: "{users: {VALUE: {" + password + "}}}", works: "it's", always: []any{"root"},
			holds: `test "$(MYSQL_PWD=open-sesame ` + sql + `--user="$V" -e 'SELECT CURRENT_USER()')" = "$V@localhost"`},
		{role: "mariadb", values: "{users: {h: {" + password + ", hosts: [VALUE]}}}", works: "192.0.2.%", holds: sql + `-e "SELECT Host FROM mysql.user WHERE User = 'h'" | grep -qxF -- "$V"`},
		{role: "mariadb", values: "{users: {g: {" + password + ", grants: [VALUE]}}}", works: "SELECT ON shop.*", holds: "MYSQL_PWD=open-sesame " + sql + `-u g shop -e 'SELECT * FROM t'`},
	}
}
