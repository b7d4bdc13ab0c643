package hosts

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

// oneNameHoldsBackNoOther asks for two certificates, of which the first has a name that does not resolve. Then it deletes the second.
func (m *managed) oneNameHoldsBackNoOther() {
	m.t.Helper()
	const one, three = "certificates: {acme", "certificates: {absent.example.org: {}, www.example.org: {aliases: [example.org]}, acme"
	const served = "curl -sS --cacert /srv/pebble/root.pem https://www.example.org/"
	m.Shell("echo '127.0.0.1 www.example.org example.org' >>/etc/hosts")
	m.replace("hosts/t.yaml", one, three)
	m.exits(1, m.apply().result, "certbot-obtain-absent.example.org.service")
	m.prints(served+"; nginx -tq", "Hello")

	m.Shell("certbot delete -n --cert-name www.example.org")
	m.exits(1, m.apply().result, "certbot-obtain-absent.example.org.service")
	m.servesCertificate("www.example.org", "/etc/letsencrypt/live/www.example.org/cert.pem")

	m.replace("hosts/t.yaml", three, one)
	m.exits(0, m.gyrum("cleanup", "--auto-confirm").result)
	m.exits(0, m.apply().result)
	m.answers("curl -sS http://www.example.org/", "Hello")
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
	stamp := m.Shell("cd /var/backups/postgresql-dumps; ls *.globals.sql | cut -d. -f1")
	m.Shell("runuser -u postgres -- sh -ec 'dropdb copy; dropdb shop; dropuser shop'")
	commands := m.dumpRecipe("Replace a PostgreSQL database", 0, stamp) + " /var/backups/postgresql-dumps/*.globals.sql"
	for range 2 { // the second time over the existing database
		m.Shell(commands)
		m.exits(0, m.apply().result) // the owner gets its login back
		m.prints("PGPASSWORD=open-sesame psql -XAtq -h 127.0.0.1 -U shop shop -c 'TABLE t'", "ü")
	}

	m.Shell("cd /var/backups/postgresql-dumps; head -c -20 " + stamp + ".shop.dump >20200101T000000Z.shop.dump")
	if cut := m.Try(strings.ReplaceAll(commands, stamp, "20200101T000000Z")); cut.Code == 0 {
		m.t.Errorf("an incomplete dump is restored: %s", cut)
	}
	m.prints("PGPASSWORD=open-sesame psql -XAtq -h 127.0.0.1 -U shop shop -c 'TABLE t'", "ü")
	m.Shell(strings.ReplaceAll(commands, ".shop.", ".postgres."))
}

func (m *managed) backupSurvivesADamagedDatabase() {
	m.t.Helper()
	m.prints(`cd /var/backups/postgresql-dumps; rm ./*; touch -d '20 days ago' 20200101T000000Z.damaged.dump
		as="runuser -u postgres --"; $as createdb damaged; $as createdb later
		file=$($as psql -XAtq damaged -c 'CREATE TABLE x AS SELECT 1' -c CHECKPOINT -c "SELECT pg_relation_filepath('x')")
		rm /var/lib/postgresql/*/main/"$file"
		$as /usr/local/sbin/postgresql-backup . 14 2>&1 | tail -1
		ls *.damaged.dump; ls *.later.dump | cut -d. -f2; $as dropdb damaged; $as dropdb later`,
		"No dump was made of \"damaged\". All other databases were dumped.\n20200101T000000Z.damaged.dump\nlater")

	for _, directory := range []string{"/run/dumps", "/tmp/dumps"} {
		m.Shell("install -d -o postgres " + directory)
		m.exits(1, m.Try("runuser -u postgres -- /usr/local/sbin/postgresql-backup "+directory+" test"), "would be lost")
	}
}

// keepsPostgresSettings removes the link to the role's settings, overrides one of them, and undoes a setting with which the server cannot start.
func (m *managed) keepsPostgresSettings() {
	m.t.Helper()
	const show = "runuser -u postgres -- psql -XAtc 'SHOW max_connections' 2>/dev/null"
	m.findsAndRepairs("rm /etc/postgresql/*/main/conf.d/gyrum.conf; systemctl restart postgresql", "command:postgresql-settings")
	m.prints(show, "50")

	const psql = "runuser -u postgres -- psql -XAt "
	m.findsAndRepairs(psql+`-c 'ALTER SYSTEM SET max_connections = 60' -c 'ALTER SYSTEM SET work_mem = 5120'; systemctl restart postgresql`,
		"line:/etc/postgresql-common/gyrum/data/postgresql.auto.conf#no-override-of-max_connections")
	m.prints(psql+"-c 'SHOW max_connections' -c 'SHOW work_mem' 2>/dev/null", "50\n5MB")

	m.replace("hosts/t.yaml", "max_connections: 50", "shared_preload_libraries: misspelled")
	m.exits(1, m.apply("--only", "postgresql").result)
	m.undo()
	m.answers(show, "50")
	m.replace("hosts/t.yaml", "shared_preload_libraries: misspelled", "max_connections: 50")
	m.converge()
}

// servesOnlyItsNames asks over HTTPS for an unknown name and for a site without a certificate. curl exits with 35 if the handshake fails.
func (m *managed) servesOnlyItsNames() {
	m.t.Helper()
	for _, name := range []string{"other.example.org", "www.example.org"} {
		m.prints("curl -sk --connect-to ::127.0.0.1: https://"+name+"/ || echo $?", "35")
	}
}

// refusesWrongNamesAndRetires gives a name to two sites and an alias only to a site. Then it retires all certificates.
func (m *managed) refusesWrongNamesAndRetires() {
	m.t.Helper()
	m.replace("hosts/t.yaml", "alias.example.org], root", "alias.example.org, example.org], root")
	m.exits(1, m.apply("--only", "nginx").result, "only one site")
	m.replace("hosts/t.yaml", " example.org], root", " new.example.org], root")
	m.exits(1, m.apply().result, "lacks new.example.org")
	m.exits(1, m.Try("echo 'domains = example.org' >/etc/letsencrypt/requests/example.org.ini; /usr/local/sbin/certbot-check-names example.org"), "is an alias of the site")

	m.replace("hosts/t.yaml", ", certificate: /etc/ssl/shop.pem, certificate_key: /etc/ssl/shop.key", "")
	m.replace("hosts/t.yaml", "{acme.example.org: {aliases: [alias.example.org]}}", "{}")
	m.exits(0, m.apply().result)
	m.servesOnlyItsNames()
	m.exits(0, m.gyrum("cleanup", "--auto-confirm").result)
	m.answers("curl -sS http://acme.example.org/", "Hello")
}

func (m *managed) refusesASystemAccount(key string) {
	m.t.Helper()
	m.Write("/v/hosts/"+m.Name()+".yaml", "name: "+m.Name()+"\nroles: [sshd]\nvalues: {sshd: {admin: www-data, key: "+key+"}}\n")
	m.exits(1, m.Try("gyrum apply --catalog /v --auto-confirm"), "system account")
	m.prints("getent passwd www-data | cut -d: -f7; grep -c www-data /etc/sudoers.d/sshd-admin; ls -d /var/www/.ssh 2>/dev/null; true", "/usr/sbin/nologin\n0")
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
