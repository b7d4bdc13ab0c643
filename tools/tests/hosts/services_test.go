package hosts

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/util/seed"
	"gyrum.ai/tools/tests/realhost"
)

// serviceCase is a mistake and a valid change in the configuration of one service.
type serviceCase struct {
	name, unit string
	// file may be a pattern for a directory, followed by the name. The two lines are added to it.
	file, bad, good string
	// load makes the service use the change. Some do that behind systemd's back.
	load string
}

var serviceCases = []serviceCase{
	{"sshd", "ssh", "/etc/ssh/sshd_config.d/t.conf", "MaxAuthTries many", "MaxAuthTries 4", "kill -HUP $(cat /run/sshd.pid)"},
	{"sudo", "", "/etc/sudoers.d/t", "nobody ALL", "nobody ALL=(root) /bin/true", ""},
	{"rsyslog", "rsyslog", "/etc/rsyslog.d/t.conf", "action(type=", "local5.* /var/log/t.log", "systemctl restart rsyslog"},
	{"chrony", "chrony", "/etc/chrony/conf.d/t.conf", "maxdistanc 2", "maxdistance 2", "systemctl restart chrony"},
	{"fail2ban", "fail2ban", "/etc/fail2ban/jail.d/t.local", "maxretry = 3", "[DEFAULT]", "systemctl reload fail2ban"},
	{"logrotate", "", "/etc/logrotate.d/t", "rotate many", "rotate 3", ""},
	{"netfilter-persistent", "netfilter-persistent", "/etc/iptables/rules.v4", "-A NOWHERE -j DROP", "# no rules", "systemctl restart netfilter-persistent"},
	{"nginx", "nginx", "/etc/nginx/conf.d/t.conf", "client_max_body_size 2m", "client_max_body_size 2m;", "nginx -s reload"},
	{"Apache", "apache2", "/etc/apache2/conf-enabled/t.conf", "ServerAdmn a@example.org", "ServerAdmin a@example.org", "apache2ctl graceful"},
	{"in Apache", "apache2", "/etc/php/*/apache2/conf.d/t.ini", "memory_limit = (", "memory_limit = 99M", "systemctl reload apache2"},
	{"PHP-FPM", "php*-fpm", "/etc/php/*/fpm/pool.d/www.conf", "pm.max_childs = 9", "pm.max_children = 9", "systemctl reload 'php*-fpm.service'"},
	{"PHP", "", "/etc/php/*/cli/conf.d/t.ini", "memory_limit = (", "memory_limit = 99M", ""},
	{"Caddy", "caddy", "/etc/caddy/Caddyfile", "import missing", "import none/*", "systemctl reload caddy"},
	{"HAProxy", "haproxy", "/etc/haproxy/haproxy.cfg", "  retrys 2", "  retries 2", "systemctl reload haproxy"},
	{"Postfix", "postfix", "/etc/postfix/main.cf", "message_size_limit 5000000", "message_size_limit = 5000000", "postfix reload"},
	{"Dovecot", "dovecot", "/etc/dovecot/conf.d/99-t.conf", "login_greting = hello", "login_greeting = hello", "systemctl restart dovecot"},
	{"MariaDB", "mariadb", "/etc/mysql/mariadb.conf.d/50-server.cnf", "max_conections = 77", "max_connections = 77", "systemctl restart mariadb"},
	{"PostgreSQL", "postgresql@*-main", "/etc/postgresql/*/main/postgresql.conf", "work_mem = much", "work_mem = 8MB", "systemctl reload 'postgresql@*'"},
	{"PostgreSQL", "postgresql@*-main", "/etc/postgresql/*/main/pg_hba.conf", "host all all 10.0.0.0/8 trusted", "host all all 10.0.0.0/8 reject", "systemctl reload 'postgresql@*'"},
	{"Redis", "redis-server", "/etc/redis/redis.conf", "maxmemry 64mb", "maxmemory 64mb", "systemctl restart redis-server"},
	{"BIND", "named", "/etc/bind/named.conf.local", "acl t { 10.0.0.0/8 };", "acl t { 10.0.0.0/8; };", "systemctl reload named"},
	{"Unbound", "unbound", "/etc/unbound/unbound.conf.d/t.conf", "server: verbosty: 1", "server: verbosity: 1", "systemctl restart unbound"},
	{"Samba", "smbd", "/etc/samba/smb.conf", "browseable = perhaps", "comment = drivers", "systemctl reload smbd"},
}

// bootWithServices starts a host that has every service of the table. None of them runs.
func bootWithServices(t *testing.T) *managed {
	recipe := realhost.Base()
	recipe.Archive = strings.Fields(`openssh-server sudo nginx apache2 libapache2-mod-php php-fpm caddy haproxy postfix dovecot-imapd mariadb-server
		postgresql redis-server bind9 unbound samba rsyslog chrony fail2ban python3-systemd logrotate iptables-persistent nftables curl openssl`)
	recipe.Installed = slices.DeleteFunc(slices.Clone(recipe.Archive), func(name string) bool {
		return name == "postfix" && recipe.Suite == "bookworm" // it cannot be configured before the host has booted
	})
	m := bareWith(t, &recipe, ownCache(t), realhost.Bind{Outside: t.TempDir(), Inside: "/etc/systemd/system/multi-user.target.wants", Writable: true})
	m.Shell(`test -e /usr/sbin/postfix || DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends postfix
		newaliases # the installation leaves that out while no systemd runs
		echo 'DAEMON_OPTS="-x"' >/etc/default/chrony
		mkdir /etc/systemd/system/chrony.service.d
		printf '[Unit]\nConditionCapability=\n' >/etc/systemd/system/chrony.service.d/container.conf
		systemctl daemon-reload
		printf '[sshd]\nenabled = false\n' >/etc/fail2ban/jail.d/off.local`)
	return m
}

// expectReport reports a wrong exit code, or a report that lacks a text.
func expectReport(t testing.TB, what string, o outcome, code int, texts ...string) {
	t.Helper()
	lacks := slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(o.result.Stdout+o.result.Stderr, text) })
	if o.code != code || lacks {
		t.Errorf("%s: want exit code %d and %q: %s", what, code, texts, o)
	}
}

// awaitNoWarning waits for a check without items, because a service may load its files some time after it was told to.
func (m *managed) awaitNoWarning() {
	m.t.Helper()
	m.await(strings.Join(command("check", "-o", "json"), " ") + ` >/tmp/report && ! grep -E 'not-(loaded|compiled)' /tmp/report`)
}

func TestServicesTestAndLoadTheirFiles(t *testing.T) {
	t.Parallel()
	m := bootWithServices(t)
	cases := slices.Clone(serviceCases)
	if !seed.Full() {
		seed.Rand(t).Shuffle(len(cases), func(i, j int) { cases[i], cases[j] = cases[j], cases[i] })
		cases = cases[:3]
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) { c.run(t, m.in(t)) })
	}
	t.Run("what the program's test misses", func(t *testing.T) { makeHiddenMistakes(t, m.in(t)) })
	t.Run("fstab", func(t *testing.T) { tryFstabEntries(t, m.in(t)) })
	t.Run("a table", func(t *testing.T) { compileATable(t, m.in(t)) })
	t.Run("a command line", func(t *testing.T) { changeAnArgument(t, m.in(t)) })
	if realhost.Base().Suite == "bookworm" || seed.Full() {
		t.Run("modes and owners", func(t *testing.T) { changeAccess(t, m.in(t)) })
		t.Run("a package's directory", func(t *testing.T) { changeAPackagesDirectory(t, m.in(t)) })
		t.Run("a link on the way", func(t *testing.T) { changeALink(t, m.in(t)) })
		t.Run("a setting that needs a restart", func(t *testing.T) { changeStartSettings(t, m.in(t)) })
		t.Run("certificates", func(t *testing.T) { changeCertificates(t, m.in(t)) })
	}
}

func (c serviceCase) run(t *testing.T, m *managed) {
	at := strings.LastIndexByte(c.file, '/')
	file := m.Shell("echo "+c.file[:at]) + c.file[at:]
	unit := c.unit
	if before, after, hasVersion := strings.Cut(unit, "*"); hasVersion {
		unit = before + strings.Split(file, "/")[3] + after
	}
	if unit != "" {
		m.Shell("systemctl start " + unit)
		defer m.Shell("systemctl stop " + unit)
	}
	m.Shell("test -e " + file + " || touch " + file)
	before := m.Shell("cat " + file)
	declare := func(line string) { m.resources(fmt.Sprintf("- {type: line, path: %s, key: t, line: %q}", file, line)) }

	declare(c.bad)
	expectReport(t, "a mistake", m.apply(), 1, c.name, " would ")
	if m.Shell("cat "+file) != before {
		t.Fatal("the mistake is in the file")
	}

	declare(c.good)
	if unit == "" {
		m.converge()
		return
	}
	expectReport(t, "the plan", m.check(), 2, "nothing makes "+unit+".service load this change")
	expectReport(t, "the apply", m.apply(), 2)
	expectReport(t, "the check", m.check(), 2, unit+".service has not loaded the change of "+file)
	m.Shell(c.load)
	m.awaitNoWarning()
}

func tryFstabEntries(t *testing.T, m *managed) {
	m.Shell("touch /etc/fstab")
	m.resources(`- {type: line, path: /etc/fstab, key: t, line: "tmpfs /var/cache/app tmpfs size=2GB 0 0"}`)
	expectReport(t, "a wrong size", m.apply(), 1, "the next boot would fail")
	m.Shell("! grep 2GB /etc/fstab")
	m.resources(`- {type: line, path: /etc/fstab, key: t, line: "tmpfs /var/cache/app tmpfs size=2G 0 0"}`)
	m.converge()
}

func compileATable(t *testing.T, m *managed) {
	m.Shell("postconf -e transport_maps=hash:/etc/postfix/transport")
	m.resources(`- {type: file, path: /etc/postfix/transport, content: "example.org smtp:relay\n"}`)
	expectReport(t, "the plan", m.check(), 2, "nothing compiles this table")
	expectReport(t, "the apply", m.apply(), 2)
	expectReport(t, "the check", m.check(), 2, "run postmap hash:/etc/postfix/transport")
	m.Shell("postmap hash:/etc/postfix/transport")
	m.awaitNoWarning()

	m.resources(`
		- {type: file, path: /etc/postfix/transport, content: "example.org smtp:other\n"}
		- {type: command, id: "command:postmap", run: postmap /etc/postfix/transport, run_on: ["file:/etc/postfix/transport"]}
	`)
	m.converge()
	m.Shell("postmap -q example.org hash:/etc/postfix/transport | grep other")
}

func changeAnArgument(t *testing.T, m *managed) {
	m.Write("/srv/app.conf", "first\n")
	m.unit("app.service", "[Service]\nExecStart=/bin/sh -c 'exec sleep infinity' --config=/srv/app.conf\n")
	m.Shell("systemctl start app")
	m.resources(`- {type: file, path: /srv/app.conf, content: "second\n"}`)
	if r := m.Run(command("apply", "--auto-confirm")...); r.Code != 0 || !strings.Contains(r.Stdout, "app.service may not have loaded") {
		t.Errorf("the summary does not name the service: %s", r)
	}
	expectReport(t, "the check", m.check(), 0, "app.service may not have loaded the change of /srv/app.conf")

	// The service has the first content, so nothing is due once that is back.
	m.resources(`- {type: file, path: /srv/app.conf, content: "first\n"}`)
	m.converge()
}

func changeCertificates(t *testing.T, m *managed) {
	const makeCertificate = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=t -keyout /srv/t.key -out /srv/t.pem"
	const site = `- {type: file, path: /etc/nginx/conf.d/tls.conf, content: "server { listen 443 ssl; ssl_certificate /srv/t.pem; ssl_certificate_key /srv/t.key; }\n"}` + "\n"
	later := func(run string) string {
		return fmt.Sprintf("- {type: command, id: \"command:later\", run: %q, creates: /srv/later}\n", run+" && touch /srv/later")
	}

	m.resources(site + later("true"))
	expectReport(t, "a later action that repairs nothing", m.apply(), 1, "nginx would not start", "the old files were restored")
	m.Shell("test ! -e /etc/nginx/conf.d/tls.conf; rm /srv/later")
	m.resources(site + later(makeCertificate))
	m.converge()

	m.resources(site + `- {type: file, path: /srv/t.pem, content: "no certificate\n"}`)
	expectReport(t, "check --validate", m.check("--validate"), 1, "nginx would not start")
	expectReport(t, "a broken certificate", m.apply(), 1, "nginx would not start")
	m.resources(site + `- {type: file, path: /srv/t.pem, state: absent}`)
	expectReport(t, "a removed certificate", m.apply(), 1, "nginx would not start")
	m.resources(site + `- {type: symlink, path: /etc/nginx/sites-enabled/gone, target: /srv/gone}`)
	expectReport(t, "a dangling link", m.apply(), 1, "nginx would not start")

	testADownload(t, m, site)

	m.resources(site + `- {type: file, path: /etc/nginx/conf.d/format.conf, content: "log_format own '$status';\n"}`)
	m.converge()
	m.Shell("echo 'access_log /var/log/nginx/own.log own;' >/etc/nginx/conf.d/uses.conf")
	m.resources(site)
	r := m.Run(command("cleanup", "--auto-confirm")...)
	if r.Code != 1 || !strings.Contains(strings.Join(strings.Fields(r.Stdout+r.Stderr), " "), "nginx would not start") {
		t.Errorf("the cleanup of a file that another one needs: %s", r)
	}
	m.Shell("nginx -t")

	m.resources(site + `- {type: file, path: /srv/t.pem, content: "no certificate\n", test_readers: false}`)
	m.converge()
	m.resources(site + `- {type: file, path: /etc/nginx/conf.d/more.conf, content: "# more\n"}`)
	expectReport(t, "a test that failed before", m.apply(), 0, "the test failed before this change too")
}

func testADownload(t *testing.T, m *managed, site string) {
	const text = "no certificate\n"
	go http.Serve(m.Listen("127.0.0.1:8099"), http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, text) }))
	m.resources(site + fmt.Sprintf(`- {type: download, path: /srv/t.pem, url: "http://127.0.0.1:8099/t.pem", sha256: "%x"}`, sha256.Sum256([]byte(text))))
	expectReport(t, "a downloaded certificate", m.apply(), 1, "nginx would not start")
	m.Shell("nginx -t")
}
