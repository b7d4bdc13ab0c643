package hosts

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// bootForLibrary starts a host that can install the packages of all library roles, and has some of them. /c is empty.
func bootForLibrary(t *testing.T, name string, options realhost.Options, installed ...string) *managed {
	t.Helper()
	recipe := realhost.Library(installed...)
	options.Recipe = &recipe
	return bootWithEmptyCatalog(t, name, options)
}

// bootWithEmptyCatalog starts a host that has gyrum, and an empty directory /c.
func bootWithEmptyCatalog(t testing.TB, name string, options realhost.Options) *managed {
	t.Helper()
	m := &managed{t: t, catalog: t.TempDir()}
	if err := os.Chmod(m.catalog, 0o755); err != nil {
		t.Fatal(err)
	}
	options.Hostname = name
	options.Binds = append(options.Binds, realhost.Bind{Outside: m.catalog, Inside: "/c", Writable: true}, ownCache(t), realhost.Bind{Outside: program, Inside: "/opt/gyrum"})
	m.Host = realhost.Boot(t, options)
	return m
}

func (m *managed) rebootCleanly() {
	m.t.Helper()
	m.Try("systemctl reboot") // may be killed by the shutdown
	m.AwaitReboot()
	m.PowerOn()
}

// answers waits until each shell command prints what it should. The pairs are a command and its output.
func (m *managed) answers(pairs ...string) {
	m.t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		m.awaitOutput("("+pairs[i]+") 2>&1 || true", pairs[i+1])
	}
}

// findsAndRepairs breaks something by hand, and asserts that a check lists these resources and that an apply converges.
func (m *managed) findsAndRepairs(by string, ids ...string) {
	m.t.Helper()
	m.Shell(by)
	o := m.check()
	for _, id := range ids {
		if o.code != 2 || o.find(id).Severity != "drift" {
			m.t.Errorf("the check does not report %s: %s", id, o)
		}
	}
	m.converge()
}

// convergeWithoutWarnings asserts that a healthy host has no warning in its first plan, in its apply or in the next check.
func (m *managed) convergeWithoutWarnings() {
	m.t.Helper()
	for _, command := range []string{"check --catalog /c || test $? = 2", "apply --auto-confirm --catalog /c", "check --catalog /c"} {
		m.lacksWarnings(m.Shell("exec 2>&1; gyrum " + command))
	}
}

func (m *managed) lacksWarnings(output string) {
	m.t.Helper()

	// The test host has its own drop-in for apt's two timers. A later apply only counts those notes.
	rest := strings.Replace(output, "\n2 notes about unchanged roles", "", 1)
	if strings.Contains(output, "apt-.timer.d/never.conf") {
		rest = strings.NewReplacer(" 2 notes", "", "warnings:", "").Replace(output)
	}
	if realhost.HasWarning(rest) {
		m.t.Errorf("the library causes a warning:\n%s", output)
	}
}

// TestLibraryOnABlankServer goes from an empty directory to a hardened server with a site, over SSH.
func TestLibraryOnABlankServer(t *testing.T) {
	t.Parallel()
	network := realhost.Options{Network: realhost.NewNetwork(t)}
	laptop := bootForLibrary(t, "laptop", network, "openssh-server", "curl")
	server := bootForLibrary(t, "web-1", network, "openssh-server", "curl")
	key := laptop.Shell(`ssh-keygen -q -t ed25519 -N '' -C ann -f /root/.ssh/id_ed25519; cat /root/.ssh/id_ed25519.pub
		printf 'StrictHostKeyChecking accept-new\nLogLevel ERROR\nBatchMode yes\nConnectTimeout 20\n' >/root/.ssh/config`)
	server.Write("/root/.ssh/authorized_keys", key+"\n")
	server.Write("/etc/ssh/sshd_config.d/50-cloud-init.conf", "PasswordAuthentication yes\n")
	server.Write("/etc/apt/apt.conf.d/99disable-periodic", "APT::Periodic::Enable \"0\";\n")
	address := server.Address()
	// From the server itself, whose failed logins fail2ban ignores.
	const refusal = "ssh -o BatchMode=yes -o StrictHostKeyChecking=no ops@127.0.0.1 2>&1 | grep -o 'Permission denied.*)'"
	server.prints(refusal, "Permission denied (publickey,password)")

	// Everything that the user does. Writing a file counts as a command.
	steps := []struct{ command, yaml string }{
		{command: "gyrum role add sshd auto_updates caddy --host web-1"},
		{"cat >hosts/web-1.yaml", `name: web-1
ssh: root@` + address + `
roles: [sshd, auto_updates, caddy, site]
values:
  sshd:
    key: ` + key + `
  caddy:
    sites:
      www.example.org: {internal_ca: true}
`},
		{"cat >host-roles/site.yaml", `role: site
version: 1
resources:
  - type: file
    path: /srv/www/www.example.org/index.html
    content: Hello
`},
		{command: "gyrum ssh apply --auto-confirm"},
	}
	lines := 0
	for _, step := range steps {
		r := laptop.RunWith(nil, step.yaml, "env", "-C", "/c", "sh", "-c", step.command)
		laptop.exits(0, r)
		laptop.lacksWarnings(r.Stdout + r.Stderr)
		lines += strings.Count(step.yaml, "\n")
	}
	if t.Logf("%d commands, %d lines of YAML", len(steps), lines); len(steps) > 8 || lines > 20 {
		t.Error("the limits are 8 commands and 20 lines")
	}
	gyrum := func(code int, arguments string, parts ...string) string {
		t.Helper()
		r := laptop.Try("cd /c; gyrum " + arguments)
		laptop.exits(code, r, parts...)
		return r.Stdout + r.Stderr
	}
	const inSync = "1 in sync"
	gyrum(0, "lint")
	laptop.lacksWarnings(gyrum(0, "ssh check", inSync))

	server.answers("test -s /var/lib/caddy/.local/share/caddy/pki/authorities/local/root.crt && echo ok", "ok")
	laptop.Write("/root/ca", server.Shell("cat /var/lib/caddy/.local/share/caddy/pki/authorities/local/root.crt"))
	curl := "curl -sS --cacert /root/ca --connect-to ::" + address + ": "
	server.Shell("echo private >/srv/www/www.example.org/.env")
	version := 0
	ask := func() {
		t.Helper()
		server.answers(refusal, "Permission denied (publickey)")
		laptop.answers("ssh ops@"+address+" sudo id -un 2>/dev/null", "root",
			curl+"https://www.example.org/", "Hello",
			curl+"-w '%{http_code}' https://www.example.org/.env", "404",
			curl+"-w '%{redirect_url}' http://www.example.org/a", "https://www.example.org/a",
			curl+"-w '%{http_code}' http://other.example.org/", "404")
		version++
		server.installsOnlySecurityUpdates(version)
	}
	ask()

	// A second apply adds fail2ban, a proxied site and another key, and closes root's login.
	other := laptop.Shell("ssh-keygen -q -t ed25519 -N '' -C bob -f /root/bob; cat /root/bob.pub")
	gyrum(0, "role add fail2ban --host web-1")
	laptop.replace("hosts/web-1.yaml", "root@", "ops@")
	laptop.replace("hosts/web-1.yaml", "  caddy:\n    sites:\n", "    root_login: false\n    other_keys: {bob: {key: "+other+"}}\n  fail2ban: {max_retry: 4}\n  caddy:\n    sites:\n"+
		"      files.example.org: {https: false, root: /srv/www/www.example.org, aliases: [localhost]}\n"+
		"      app.example.org: {https: false, proxy: '127.0.0.1:80', extra: 'request_header Host localhost'}\n")
	laptop.lacksWarnings(gyrum(0, "ssh apply --auto-confirm"))
	laptop.answers(curl+"http://app.example.org/", "Hello", "ssh -i /root/bob -o IdentitiesOnly=yes ops@"+address+" id -un", "ops")
	server.Write("/root/ann", laptop.Shell("cat /root/.ssh/id_ed25519")+"\n")
	server.prints("chmod 600 /root/ann; for u in ops root; do ssh -i /root/ann -o BatchMode=yes $u@127.0.0.1 id -un 2>&1 | grep -o '^ops$\\|Permission denied'; done", "ops\nPermission denied")
	bans := func() {
		t.Helper()
		server.answers("fail2ban-client status sshd | grep -o 'Currently banned.*'", "Currently banned:\t0")
		laptop.Try("ssh -fNM -S /root/open ops@" + address + " >/dev/null 2>&1; for i in 1 2 3 4; do ssh mistyped@" + address + " true; done")
		server.answers("nft list ruleset | grep -c 'elements.*"+laptop.Address()+"'", "1")
		laptop.answers("ssh ops@"+address+" true 2>&1 | grep -o 'Connection refused'", "Connection refused")
		laptop.prints("ssh -S /root/open ops@"+address+" id -un; ssh -S /root/open -O exit "+address, "ops")
		server.Shell("fail2ban-client unban --all")
		laptop.answers("ssh ops@"+address+" id -un", "ops")
	}

	server.Shell(`echo 'PasswordAuthentication yes' >/etc/ssh/sshd_config.d/00-hardening.conf
		sed -i /^Include/d /etc/ssh/sshd_config
		` + reloadSSHD + `
		echo ':80' >/etc/caddy/Caddyfile; systemctl restart caddy; systemctl disable -q --now apt-daily-upgrade.timer
		echo 'APT::Periodic::Enable "0";' >/etc/apt/apt.conf.d/zz-auto-updates
		printf '[sshd]\nenabled = false\n' >/etc/fail2ban/jail.d/sshd.local; systemctl restart fail2ban`)
	server.answers(refusal, "Permission denied (publickey,password)")
	gyrum(2, "ssh check", "00-hardening.conf", "sshd_config#include", "Caddyfile", "zz-auto-updates", "apt-daily-upgrade.timer", "sshd.local")
	gyrum(0, "ssh apply --auto-confirm")
	ask()
	bans()

	server.rebootCleanly()
	ask()
	gyrum(0, "ssh check", inSync)
	bans()

	// nftables.service flushes the ruleset.
	server.Shell("fail2ban-client set sshd banip 203.0.113.9")
	for _, verb := range []string{"restart", "reload", "stop"} {
		server.await("nft list ruleset | grep -q 203.0.113.9")
		server.Shell("systemctl " + verb + " nftables")
	}
	server.await("nft list ruleset | grep -q 203.0.113.9")

	laptop.replace("hosts/web-1.yaml", "request_header", "no_such_directive")
	laptop.replace("hosts/web-1.yaml", "root_login: false", "port: 2222")
	gyrum(1, "ssh apply --auto-confirm --only caddy", "no_such_directive")
	laptop.answers(curl+"http://app.example.org/", "Hello")
	gyrum(0, "ssh apply --auto-confirm --only sshd")
	laptop.answers("ssh -p 2222 root@"+address+" id -un", "root")

	// An update that crashes makes its service fail.
	server.Write("/etc/apt/apt.conf.d/zzz", "Unattended-Upgrade::Package-Blacklist:: \"*-dev\";\n")
	server.prints("rm -f /var/lib/apt/periodic/*; systemctl start apt-daily-upgrade; systemctl is-failed apt-daily-upgrade", "failed")
	server.Shell("rm /etc/apt/apt.conf.d/zzz; systemctl start apt-daily-upgrade")

	server.Shell("useradd -m -d /srv/deploy deploy")
	server.tryValues(serverValues(key))
	server.refusesASystemAccount(key)
}

// installsOnlySecurityUpdates offers new versions in a security archive and in backports, and runs the services of apt's timers.
func (m *managed) installsOnlySecurityUpdates(version int) {
	m.t.Helper()
	for suite, name := range map[string]string{"security": "plain", "backports": "base-part"} {
		m.Repository("/srv/"+suite, realhost.Deb{Name: name, Version: fmt.Sprint("2.", version)})
		m.Shell(fmt.Sprintf(`cd /srv/%s; . /etc/os-release; echo 'deb [trusted=yes] file:/srv/%[1]s ./' >/etc/apt/sources.list.d/%[1]s.list
			printf 'Origin: Debian\nCodename: %%s-%[1]s\nDate: %%s\nSHA256:\n %%s %%s Packages\n' $VERSION_CODENAME "$(date -Ru)" $(sha256sum <Packages | cut -c-64) $(wc -c <Packages) >Release`, suite))
	}
	if version == 1 {
		m.Shell("dpkg -i /srv/repo/plain_*.deb /srv/repo/base-part_*.deb")
	}
	m.Shell("rm -f /var/lib/apt/periodic/*; systemctl start apt-daily.service; systemctl start apt-daily-upgrade.service")
	m.prints("systemctl is-active apt-daily.timer apt-daily-upgrade.timer; dpkg-query -W base-part plain", fmt.Sprint("active\nactive\nbase-part\t1.0\nplain\t2.", version))
}

// pythonRepository commits an application whose only requirement is a wheel in the repository, and prints the commit.
const pythonRepository = `mkdir -p /srv/app.git /tmp/wheel/greeting-$V.dist-info; cd /tmp/wheel; echo "text = 'version $V'" >greeting.py; cd greeting-$V.dist-info
printf 'Metadata-Version: 2.1\nName: greeting\nVersion: %s\n' $V >METADATA; printf 'Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n' >WHEEL; touch RECORD
cd ..; python3 -m zipfile -c /srv/app.git/greeting-$V-py3-none-any.whl greeting.py greeting-$V.dist-info
cd /srv/app.git; printf -- '--no-index\n./greeting-%s-py3-none-any.whl\n' $V >requirements.txt
cat >app.py <<'END'
import getpass, greeting, os, wsgiref.simple_server
def app(environ, respond):
    respond("200 OK", [])
    return [f"{greeting.text} {getpass.getuser()} {os.environ['TOKEN']} {os.access('.', os.W_OK)}".encode()]
wsgiref.simple_server.make_server("127.0.0.1", 8000, app).serve_forever()
END
git init -q; git add .; git -c user.name=a -c user.email=a@example.org commit -qm $V; git config --system safe.directory '*'; git rev-parse HEAD`

func TestLibraryServices(t *testing.T) {
	t.Parallel()
	m := bootForLibrary(t, "t", realhost.Options{}, "curl", "ca-certificates", "nginx", "postgresql", "git", "python3-venv", "certbot", "pebble")
	m.Shell("install -d -m 700 /etc/gyrum /etc/gyrum/secrets; gyrum role add chrony node_exporter postgresql python_app nginx certbot --catalog /c --host t")
	m.secret("db", "open-sesame")
	certificate, key := pair(t, 30, "shop.example.org")
	m.Write("/etc/ssl/shop.pem", certificate)
	m.Write("/etc/ssl/shop.key", key)
	m.Write("/srv/time.conf", "port 1123\ncmdport 0\nbindcmdaddress /\nlocal stratum 7\nallow 127.0.0.1\npidfile /run/time-server.pid\n")
	m.unit("time-server.service", "[Service]\nExecStart=/usr/sbin/chronyd -d -x -f /srv/time.conf\n[Install]\nWantedBy=multi-user.target\n")
	m.Repository("/srv/stand-in", realhost.Deb{Name: "systemd-timesyncd", Version: "999", Control: []string{"Provides: time-daemon", "Conflicts: time-daemon"}})
	m.Shell("dpkg -i /srv/stand-in/*.deb")
	m.startPebble()
	commit := m.Shell("V=1; " + pythonRepository)
	m.put("hosts/t.yaml", `name: t
roles: [chrony, node_exporter, postgresql, python_app, certbot, nginx]
values:
  chrony: {set_clock: false, sources: [server 127.0.0.1 port 1123 iburst minpoll -2]}
  node_exporter: {arguments: '--collector.filesystem.mount-points-exclude=^/run/user/\d+', port: 9101}
  certbot: {agree_to_terms: true, server: "https://localhost:14000/dir", certificates: {acme.example.org: {aliases: [alias.example.org]}}}
  postgresql:
    users: {shop: {password: {secret_ref: "file:/etc/gyrum/secrets/db"}}}
    databases: {shop: {owner: shop, extensions: [pgcrypto]}, "a/b=c": {}}
    settings: {max_connections: 50}
    clients: [{network: 127.0.0.0/8, database: shop, user: shop}]
  python_app:
    apps:
      shop:
        url: /srv/app.git
        commit: "`+commit+`"
        command: python app.py
        migrate: python -c "open('/var/lib/shop/migrated', 'w')"
        health: http://127.0.0.1:8000/
        env: {TOKEN: {secret_ref: "file:/etc/gyrum/secrets/db"}}
  nginx:
    sites:
      www.example.org: {aliases: [example.org]}
      acme.example.org: {aliases: [alias.example.org], root: /srv/www/www.example.org}
      `+strings.Repeat("a-long-name.", 10)+`org: {}
      shop.example.org: {proxy: "http://127.0.0.1:8000", certificate: /etc/ssl/shop.pem, certificate_key: /etc/ssl/shop.key}
`)
	m.Shell("gyrum lint --catalog /c")
	m.convergeWithoutWarnings()
	m.Shell("systemctl enable -q --now time-server; chronyc burst 4/4")
	const (
		curl = "curl -sS --cacert /etc/ssl/shop.pem --connect-to ::127.0.0.1: "
		psql = "PGPASSWORD=open-sesame psql -XAtq -h 127.0.0.1 -U shop shop -c "
	)
	m.Shell(psql + `"CREATE TABLE t AS SELECT 'ü' AS c"; echo Hello | tee /srv/www/www.example.org/index.html >/srv/www/www.example.org/.env`)
	ask := func(version string) {
		t.Helper()
		m.answers("chronyc -c tracking | cut -d, -f2,3", "127.0.0.1,8",
			"curl -sS 127.0.0.1:9101/metrics | grep -c '^node_load1 '", "1",
			"curl -s 127.0.0.2:9101; echo $?", "7",
			psql+"'SELECT length(c), length(gen_random_bytes(4)) FROM t'", "1|4",
			"xargs -0 -n1 printf '%s\\n' </proc/$(systemctl show -P MainPID prometheus-node-exporter)/cmdline | grep -o '/run/user.*'", `/run/user/\d+`,
			"PGPASSWORD=open-sesame psql -XAtq -h 127.0.0.2 -U shop shop -c 'SHOW max_connections'", "50",
			"ls /var/lib/shop", "migrated",
			"curl -sSL --cacert /srv/pebble/root.pem http://alias.example.org/", "Hello",
			"systemctl is-active postgresql-backup.timer", "active",
			curl+"http://example.org/", "Hello",
			curl+"-o /dev/null -w '%{http_code}' http://example.org/.env", "404",
			curl+"-L http://shop.example.org/", "version "+version+" shop open-sesame False")
	}
	ask("1")

	m.renewsAndReloads()
	m.oneNameHoldsBackNoOther()
	m.servesOnlyItsNames()
	m.sqlFiltersKeepText()

	// A dump restores, and only old dumps are deleted.
	m.prints(`set -e; cd /var/backups/postgresql-dumps; touch -d '20 days ago' 20200101T000000Z.shop.dump mine.dump; systemctl start postgresql-backup
		ls -A | sed 's/^[0-9TZ]*\.//' | sort; runuser -u postgres -- sh -ec 'createdb copy; pg_restore -d copy *.shop.dump; psql -XAtc "TABLE t" copy'`,
		"a%2Fb=c.dump\nglobals.sql\nmine.dump\npostgres.dump\nshop.dump\nü")

	m.restoresAsDocumented()
	m.doctorReportsTheBackup()
	m.backupSurvivesADamagedDatabase()

	m.replace("hosts/t.yaml", commit, m.Shell("V=2; "+pythonRepository))
	m.converge()
	ask("2")

	m.findsAndRepairs(`: >/etc/chrony/chrony.conf; echo ARGS= >/etc/default/prometheus-node-exporter; : >/etc/nginx/conf.d/sites.conf
		systemctl restart chrony prometheus-node-exporter nginx; systemctl disable -q --now postgresql-backup.timer; rm -r /srv/shop/venv
		runuser -u postgres -- psql -qc "ALTER ROLE shop PASSWORD 'other'"`,
		"file:/etc/chrony/chrony.conf", "env:/etc/default/prometheus-node-exporter", "file:/etc/nginx/conf.d/sites.conf",
		"systemd_unit:postgresql-backup.timer", "command:venv-shop", "postgres_role:shop")
	ask("2")
	m.findsAndRepairs("systemctl stop 'postgresql@*'", "systemd_unit:postgresql.service")
	m.keepsPostgresSettings()

	m.rebootCleanly()
	ask("2")
	if o := m.check(); o.code != 0 || o.drifted() != "" {
		t.Errorf("after a reboot: %s", o)
	}

	m.replace("hosts/t.yaml", "port: 9101", "port: 9101, all_addresses: true")
	m.exits(0, m.apply("--only", "node_exporter").result)
	m.prints("curl -sS 127.0.0.2:9101/metrics | grep -c '^node_load1 '", "1")

	m.refusesWrongNamesAndRetires()

	m.replace("hosts/t.yaml", "{aliases: [example.org]}", "{extra: 'no_such_directive;'}")
	m.exits(1, m.apply("--only", "nginx").result, "no_such_directive")
	m.replace("hosts/t.yaml", "iburst", "no_such_option")
	m.exits(1, m.apply("--only", "chrony").result, "chronyd -p")
	m.prints(curl+"http://example.org/; chronyc -c tracking | cut -d, -f2", "Hello\n127.0.0.1")

	m.tryValues(serviceValues(commit))
}
