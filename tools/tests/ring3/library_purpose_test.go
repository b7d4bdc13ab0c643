package ring3

import (
	"strings"
)

// startPebble runs a certificate authority that validates names of this host on port 80, and saves its root as /srv/pebble/root.pem.
func (m *managed) startPebble() {
	m.t.Helper()
	m.Write("/srv/pebble/config.json", `{"pebble": {"listenAddress": "127.0.0.1:14000", "managementListenAddress": "127.0.0.1:15000",
		"certificate": "/usr/local/share/ca-certificates/pebble.crt", "privateKey": "/srv/pebble/key.pem", "httpPort": 80, "tlsPort": 443}}`)
	m.Shell(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -addext subjectAltName=DNS:localhost \
			-keyout /srv/pebble/key.pem -out /usr/local/share/ca-certificates/pebble.crt
		update-ca-certificates
		echo '127.0.0.1 acme.example.org alias.example.org' >>/etc/hosts`)
	m.unit("pebble.service", `[Service]
Environment=PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 PEBBLE_AUTHZREUSE=0
ExecStart=/usr/bin/pebble -config /srv/pebble/config.json
`)
	m.Shell("systemctl start pebble")
	m.await("curl -sf -o /srv/pebble/root.pem https://localhost:15000/roots/0")
}

// servesCertificate waits until nginx presents the certificate of a file for a name.
func (m *managed) servesCertificate(name, file string) {
	m.t.Helper()
	served := "openssl s_client -connect 127.0.0.1:443 -servername " + name + " </dev/null 2>/dev/null | openssl x509 -noout -fingerprint"
	m.answers(served, m.Shell("openssl x509 -noout -fingerprint -in "+file))
}

// renewsAndReloads replaces a certificate with certbot, and another one as a different role would.
func (m *managed) renewsAndReloads() {
	m.t.Helper()
	m.Shell("certbot renew -q --force-renewal --no-random-sleep-on-renew")
	m.servesCertificate("acme.example.org", "/etc/letsencrypt/archive/acme.example.org/cert2.pem")

	m.Shell(`cd /etc/ssl; openssl req -x509 -key shop.key -days 90 -subj /CN=shop -addext subjectAltName=DNS:shop.example.org -out new.pem
		mv new.pem shop.pem`)
	m.servesCertificate("shop.example.org", "/etc/ssl/shop.pem")
}

// sqlFiltersKeepText has PostgreSQL read a value through both filters.
func (m *managed) sqlFiltersKeepText() {
	m.t.Helper()
	const value = "it's \"5%\" \\d\n'); SELECT 1; -- \\"
	m.Write("/sql/host-roles/q.yaml", `role: q
version: 1
values: {text: ~}
resources:
  - type: file
    path: /tmp/q.sql
    content: SELECT E'${value:text|sql}', '${value:text|standard_sql}';
`)
	m.Write("/sql/hosts/t.yaml", "name: t\nroles: [q]\nvalues: {q: {text: "+asYAML(value)+"}}\n")
	m.Shell("gyrum apply --catalog /sql --state-dir /sql/state --auto-confirm")
	m.prints("runuser -u postgres -- psql -XAt -f /tmp/q.sql", value+"|"+value)
}

// restoresAsDocumented loses a database and its owner, and runs the commands of the manual.
func (m *managed) restoresAsDocumented() {
	m.t.Helper()
	page, err := readRepository("docs/roles.md")
	if err != nil {
		m.t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(page), "### Restore a dump")
	_, rest, _ = strings.Cut(rest, "```sh\n")
	commands, _, found := strings.Cut(rest, "```")
	if !found {
		m.t.Fatal("docs/roles.md has no commands for a restore")
	}
	stamp := m.Shell("cd /var/backups/postgresql-dumps; ls *.globals.sql | cut -d. -f1")
	m.Shell("runuser -u postgres -- sh -ec 'dropdb copy; dropdb shop; dropuser shop'")
	commands = strings.ReplaceAll(commands, "20261227T023000Z", stamp)
	for range 2 { // the second time over the existing database
		m.Shell(commands)
		m.prints("PGPASSWORD=open-sesame psql -XAtq -h 127.0.0.1 -U shop shop -c 'TABLE t'", "ü")
	}
}

func (m *managed) doctorReportsTheBackup() {
	m.t.Helper()
	doctor := func() string { return m.Try("gyrum doctor --catalog /c").Stdout }
	m.Shell("systemctl stop postgresql-backup.timer; chown root /var/backups/postgresql-dumps; ! systemctl start postgresql-backup")
	report := doctor()
	for _, want := range []string{"postgresql-backup.service has failed", "postgresql-backup.timer is declared as started, but is not running"} {
		if !strings.Contains(report, want) {
			m.t.Errorf("doctor does not report %q: %s", want, report)
		}
	}
	m.Shell("chown postgres /var/backups/postgresql-dumps; systemctl start postgresql-backup.timer postgresql-backup")
	if report := doctor(); strings.Contains(report, "postgresql-backup") {
		m.t.Errorf("doctor reports a backup that works: %s", report)
	}
}
