package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/internal/util/seed"
)

// makePairs creates two certificates with their keys, as /srv/pairs/N/cert and key.
const makePairs = `for n in 1 2; do mkdir -p /srv/pairs/$n; cd /srv/pairs/$n
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=v$n -keyout key -out cert 2>/dev/null; chmod 644 key; done`

// makeHiddenMistakes makes changes that the service's own test accepts as root, although the service would not start or not work.
func makeHiddenMistakes(t *testing.T, m *managed) {
	m.Shell(makePairs + "; echo '10.9.0.1/99 OK' >/etc/postfix/bad.cidr; echo '10.9.0.0/16 OK' >/etc/postfix/good.cidr")
	m.Shell(`ip addr add 198.51.100.7/32 dev lo
		for mode in 600 644; do touch /srv/empty$mode; printf '(snippet) {\n}\n' >/srv/snippet$mode; chmod $mode /srv/*$mode; done`)
	m.Shell("systemctl start unbound; systemctl stop unbound") // its first start creates the trust anchor, without which its test fails
	fpmPool := m.Shell("echo /etc/php/*/fpm/pool.d") + "/t.conf"
	dovecotPair := "ssl_cert = </srv/pairs/1/cert\nssl_key = </srv/pairs/%s/key"
	if strings.HasPrefix(m.Shell("dovecot --version"), "2.4") {
		dovecotPair = "ssl_server_cert_file = /srv/pairs/1/cert\nssl_server_key_file = /srv/pairs/%s/key"
	}
	mistakes := []struct{ file, text, bad, good, says string }{
		{"/etc/postfix/main.cf", "smtpd_tls_cert_file = /srv/pairs/1/cert\nsmtpd_tls_key_file = /srv/pairs/%s/key", "2", "1", "does not have the key"},
		{"/etc/postfix/main.cf", "smtpd_tls_cert_file = /srv/%s\nsmtpd_tls_key_file = /srv/pairs/1/key", "empty644", "pairs/1/cert", "not a certificate"},
		{"/etc/postfix/main.cf", "smtpd_helo_restrictions = check_helo_access hash:/etc/%s", "postfix/helo", "aliases", "does not exist"},
		{"/etc/postfix/main.cf", "smtpd_client_restrictions = check_client_access cidr:/etc/postfix/%s.cidr", "bad", "good", "skipping this rule"},
		{"/etc/postfix/main.cf", "message_size_limit = %s", "20M", "20000000", "bad numerical configuration"},
		{"/etc/dovecot/conf.d/99-t.conf", dovecotPair, "2", "1", "does not have the key"},
		{"/etc/mysql/mariadb.conf.d/99-t.cnf", "[mysqld]\nssl-cert = /srv/pairs/1/cert\nssl-key = /srv/pairs/%s/key", "2", "1", "does not have the key"},
		{"/etc/unbound/unbound.conf.d/t.conf", "server:\n tls-service-pem: /srv/pairs/1/cert\n tls-service-key: /srv/pairs/%s/key", "2", "1", "does not have the key"},
		{"/etc/redis/redis.conf", "include /srv/empty%s", "600", "644", "Permission denied"},
		{"/etc/caddy/Caddyfile", "import /srv/snippet%s", "600", "644", "permission denied"},
		{"/etc/bind/named.conf.local", `include "/srv/empty%s";`, "600", "644", "permission denied"},
		{"/etc/nginx/conf.d/t.conf", "server { listen 198.51.100.%s:8443; }", "8", "7", "Cannot assign requested address"},
		{fpmPool, "[t]\nuser = www-data\npm = static\npm.max_children = 1\nlisten = /run/%s/t.sock", "missing", "php", "directory of a socket"},
	}
	if !seed.Full() {
		seed.Rand(t).Shuffle(len(mistakes), func(i, j int) { mistakes[i], mistakes[j] = mistakes[j], mistakes[i] })
		mistakes = mistakes[:3]
	}
	for _, c := range mistakes {
		m.Shell("touch " + c.file + "; cp -p " + c.file + " /root/before")
		declare := func(value string) {
			m.resources(fmt.Sprintf("- {type: line, path: %s, key: t, comment: %q, block: %q}", c.file, commentOf(c.file), fmt.Sprintf(c.text, value)))
		}
		declare(c.bad)
		expectReport(t, c.text+" with "+c.bad, m.apply(), 1, "would not start", c.says)
		m.Shell("cp -p /root/before " + c.file)
		declare(c.good)
		o := m.apply()
		expectReport(t, c.text+" with "+c.good, o, 0)
		if strings.Contains(o.result.Stdout, "failed before") {
			t.Errorf("the test of %s fails anyway: %s", c.file, o)
		}
		m.Shell("cp -p /root/before " + c.file)
	}
}

func commentOf(file string) string {
	if strings.HasPrefix(file, "/etc/php/") {
		return ";"
	}
	return "#"
}

// changeALink points a directory on the way to nginx's certificate elsewhere. The configuration names only another link.
func changeALink(t *testing.T, m *managed) {
	m.Shell(makePairs + `; mkdir /srv/pairs/3; ln -s 1 /srv/pairs/live; ln -s pairs/live /srv/tls
		echo 'server { listen 8444 ssl; ssl_certificate /srv/tls/cert; ssl_certificate_key /srv/tls/key; }' >/etc/nginx/conf.d/link.conf
		systemctl start nginx`)
	defer m.Shell("systemctl stop nginx; rm /etc/nginx/conf.d/link.conf")
	m.resources(`- {type: symlink, path: /srv/pairs/live, target: "3"}`)
	expectReport(t, "an empty directory", m.apply(), 1, "nginx would not start")
	m.resources(`- {type: symlink, path: /srv/pairs/live, target: "2"}`)
	expectReport(t, "the plan", m.check(), 2, "nothing makes nginx.service load this change")
	expectReport(t, "the apply", m.apply(), 2)
	expectReport(t, "the check", m.check(), 2, "nginx.service has not loaded the change of /srv/pairs/live")
	m.Shell("systemctl reload nginx")
	m.awaitNoWarning()
	m.await("openssl s_client -connect 127.0.0.1:8444 </dev/null 2>&1 | grep 'CN *= *v2'")
}

// changeStartSettings changes settings that the declared reload does not apply.
func changeStartSettings(t *testing.T, m *managed) {
	version := m.Shell("ls /etc/postgresql")
	for _, c := range []struct{ unit, file, setting, value, ask, answer string }{
		{"postgresql@" + version + "-main", "/etc/postgresql/" + version + "/main/postgresql.conf", "max_connections", "44",
			"runuser -u postgres -- psql -XAtc 'SHOW max_connections' 2>/dev/null", "44"},
		{"postfix", "/etc/postfix/main.cf", "inet_interfaces", "127.0.0.1", "ss -Hltn 'sport = 25' | awk '{print $4}'", "127.0.0.1:25"},
	} {
		m.Shell("systemctl start " + c.unit)
		m.resources(fmt.Sprintf(`- {type: line, path: %[1]s, key: s, line: "%[2]s = %[3]s", match: "^%[2]s"}
			- {type: systemd_unit, name: %[4]s.service, state: started, reload_on: ["line:%[1]s#s"]}`, c.file, c.setting, c.value, c.unit))
		expectReport(t, "the apply", m.apply(), 2)
		expectReport(t, "the check", m.check(), 2, c.setting+" needs a restart")
		m.Shell("systemctl restart " + c.unit)
		m.awaitNoWarning()
		m.answers(c.ask, c.answer)
		m.Shell("systemctl stop " + c.unit)
	}

	// Without a list, Postfix is only reloaded too.
	m.Shell("systemctl start postfix")
	m.resources(`- {type: line, path: /etc/postfix/main.cf, key: s, line: "inet_interfaces = all", match: "^inet_interfaces"}
		- {type: line, path: /etc/postfix/main.cf, key: b, line: "smtpd_banner = t ESMTP reloaded", match: "^smtpd_banner"}
		- {type: systemd_unit, name: postfix.service, state: started}`)
	m.keepsRunning("postfix", func() { expectReport(t, "the apply", m.apply(), 2, "inet_interfaces needs a restart") })
	m.await(`bash -c 'head -1 </dev/tcp/127.0.0.1/25' | grep reloaded`)
	m.Shell("systemctl restart postfix")
	m.converge()
	m.Shell("systemctl stop postfix")
}
