package hosts

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/internal/util/poll"
	"gyrum.ai/internal/util/seed"
	"gyrum.ai/tools/tests/realhost"
)

// adoptedSetting is a value in one file of testdata/adopt-lamp.sh, and the question to which the service answers with it.
type adoptedSetting struct {
	file, old, new string
	ask            string
	// secret is the name under which adopt stores the value, if it does, and content the new one.
	secret, content string
}

const (
	askApache  = `curl -si http://127.0.0.1/ini.php -H 'Connection: keep-alive'`
	askGreeter = `curl -s http://127.0.0.1:8000/`
	// askSMTP prints the dialogue of a session with the commands in its arguments, on the port in $PORT.
	askSMTP = `bash -c 'exec 3<>/dev/tcp/127.0.0.1/${PORT:-25}; read -r line <&3; echo "$line"
		for say in "$@" QUIT; do printf "%b\r\n" "$say" >&3; read -r line <&3; echo "$line"; done' smtp`
)

var lampSettings = []adoptedSetting{
	{file: "/etc/php/8.2/apache2/php.ini", old: "201M", new: "202M", ask: `curl -s http://127.0.0.1/ini.php?name=memory_limit`},
	{file: "/etc/php/8.2/apache2/conf.d/90-shop.ini", old: "2001", new: "2002", ask: `curl -s http://127.0.0.1/ini.php?name=max_input_vars`},
	{file: "/var/www/shop/cached.php", old: "cached1", new: "cached2", ask: `curl -s http://127.0.0.1/cached.php`},
	{file: "/etc/apache2/apache2.conf", old: "Timeout 11", new: "Timeout 12", ask: askApache + ` | sed 's/timeout=/Timeout /'`},
	{file: "/etc/apache2/conf-available/shop.conf", old: "conf1", new: "conf2", ask: askApache},
	{file: "/etc/apache2/sites-available/shop.conf", old: "site1", new: "site2", ask: askApache},
	{file: "/etc/apache2/.htpasswd", old: "sesame", new: "simsim", secret: "apache2-user1-hash", content: "{SHA}FY9P5WKjWHrfNwCN/6ZIWv9bFTo=",
		ask: `for word in sesame simsim; do curl -sfo /dev/null -u user1:$word http://127.0.0.1/staff/ && echo $word; done`},
	{file: "/var/www/shop/staff/index.html", old: "page1", new: "page2",
		ask: `for word in sesame simsim; do curl -sf -u user1:$word http://127.0.0.1/staff/; done`},
	{file: "/etc/postfix/main.cf", old: "banner1", new: "banner2", ask: askSMTP},
	{file: "/etc/postfix/master.cf", old: "2521", new: "2522", ask: `for port in 2521 2522; do PORT=$port ` + askSMTP + ` | grep -q ^220 && echo $port; done`},
	{file: "/etc/postfix/header_checks", old: "header1", new: "header2",
		ask: askSMTP + ` 'HELO a' 'MAIL FROM:<>' 'RCPT TO:<info@shop.test>' DATA 'Subject: spam\r\n\r\n.'`},
	{file: "/etc/postfix/virtual", old: "virtual1", new: "virtual2", ask: `postmap -q info@shop.test hash:/etc/postfix/virtual`},
	{file: "/etc/postfix/transport", old: "transport1", new: "transport2", ask: `postmap -q partner.test btree:/etc/postfix/transport`},
	{file: "/etc/postfix/sasl_passwd", old: "relay1", new: "relay2", secret: "postfix-shop", content: "needle-of-the-relay2",
		ask: `postmap -q '[relay.test]:587' hash:/etc/postfix/sasl_passwd`},
	{file: "/etc/aliases", old: "alias1", new: "alias2", ask: `postalias -q sales hash:/etc/aliases`},
	{file: "/etc/mailname", old: "mail1.test", new: "mail2.test",
		ask: `printf 'request\0rewrite\0rule\0local\0address\0ann\0\0' |
			perl -MIO::Socket::UNIX -e '$s = IO::Socket::UNIX->new("/var/spool/postfix/private/rewrite"); print $s <STDIN>; shutdown $s, 1; print <$s>' | tr '\0' ' '`},
	{file: "/etc/mysql/mariadb.conf.d/50-server.cnf", old: "= 71", new: "= 72", ask: `mariadb -Ne "SELECT CONCAT('= ', @@max_connections)"`},
	{file: "/etc/mysql/mariadb.conf.d/90-shop.cnf", old: "= 601", new: "= 602", ask: `mariadb -Ne "SELECT CONCAT('= ', @@GLOBAL.wait_timeout)"`},
	{file: "/etc/greeter/greeter.conf", old: "greeting1", new: "greeting2", ask: askGreeter},
	{file: "/etc/default/greeter", old: "stage1", new: "stage2", ask: askGreeter},
	{file: "/etc/systemd/system/greeter.service", old: "unit1", new: "unit2", ask: askGreeter},
	{file: "/opt/greeter/greeter", old: "program1", new: "program2", ask: askGreeter},
	{file: "/etc/waiter/answer", old: "waiter1", new: "waiter2", ask: `curl -s http://127.0.0.1:8001/`},
	{file: "/opt/report/report.sh", old: "report1", new: "report2", ask: `/opt/report/report.sh`},
	{file: "/var/spool/cron/crontabs/root", old: "job1", new: "job2", ask: `crontab -l`},
	{file: "/etc/systemd/journald.conf", old: "=51M", new: "=52M",
		ask: `journalctl --flush; journalctl -u systemd-journald -o cat | sed -n 's/^System Journal.* max \(5.\)\.0M.*/=\1M/p' | tail -1`},
	{file: "/etc/iptables/rules.v4", old: "dport 9001", new: "dport 9002", ask: `iptables -S INPUT`},
}

// edit returns the shell command that gives the setting its new value in the catalog.
func (s adoptedSetting) edit() string {
	if s.secret != "" {
		return fmt.Sprintf("echo '%s' | gyrum secret set secrets/old/%s.age", s.content, s.secret)
	}

	// The answer to debconf keeps its value, because the installed package would not read a new one.
	return fmt.Sprintf("sed -i '/value: /!s/%s/%s/g' $(grep -rlF -e '%[1]s' host-roles)", s.old, s.new)
}

// expect asserts that the service answers with a value. Services finish a reload in the background.
func (s adoptedSetting) expect(t *testing.T, server *realhost.Host, want string) {
	t.Helper()
	var answer realhost.Result
	answers := func() bool {
		answer = server.Try(s.ask)
		return strings.Contains(answer.Stdout, want)
	}
	if !poll.Until(answers) {
		t.Fatalf("%s: the service does not have %q from %s: %s", server.Name(), want, s.file, answer)
	}
}

// TestAdoptedRolesAreRightOnTheSecondDay adopts a server that was set up by hand, changes each adopted file, and asks the service for
// the new value. CI changes the files in two groups that the seed chooses; a full run changes one at a time.
func TestAdoptedRolesAreRightOnTheSecondDay(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	network, recipe := realhost.NewNetwork(t), realhost.Base()
	recipe.Archive = []string{"openssh-server", "sudo", "curl", "cron", "apache2", "libapache2-mod-php", "postfix", "mariadb-server", "iptables-persistent"}
	recipe.Installed = []string{"curl"}
	m := bootSSH(t, "t", recipe, network)
	bootServer := func(name string, installed ...string) *realhost.Host {
		recipe.Installed = installed
		h := realhost.Boot(t, realhost.Options{Recipe: &recipe, Hostname: name, Network: network, Binds: []realhost.Bind{ownCache(t)}})
		h.Shell("mkdir -p -m 700 /root/.ssh; echo '" + m.Shell("cat /etc/ssh/keys") + "' >/root/.ssh/authorized_keys")
		m.Shell("echo " + h.Address() + " " + name + " >>/etc/hosts")
		return h
	}
	old := bootServer("old", "openssh-server", "sudo", "curl", "cron", "apache2", "libapache2-mod-php", "mariadb-server", "iptables-persistent")
	setup, err := readRepository("tools/tests/hosts/testdata/adopt-lamp.sh")
	if err != nil {
		t.Fatal(err)
	}
	old.Shell(string(setup))

	listed := m.operator(0, "mkdir ~/new; cd ~/new; gyrum ssh adopt root@old", "this machine is in sync with the new roles")
	m.operator(0, "cat ~/new/host-roles/*.yaml", "user:greeter:", "question: postfix/mailname")
	t.Log(listed)
	m.operator(0, "cd ~/new; gyrum ssh adopt old --plain file:/opt/greeter/greeter file:/opt/report/report.sh")
	m.operator(0, "cd ~/new; gyrum lint")
	m.operator(0, "cd ~/new; gyrum ssh adopt old --machine >/dev/null; cat hosts/old.yaml", "codename: bookworm")
	m.operator(0, "cd ~/new; gyrum ssh check old")
	m.prints(`cd /home/op/new; grep -rl needle-of .; find . -name '*.db*'`, "")
	m.prints(`cd /home/op/new; grep -h 'tcp:' host-roles/*.yaml | grep -o '[0-9]\+' | sort -n | xargs`, "22 25 80 3306 8000")
	expectEachFileIsChanged(t, m.Shell("cat /home/op/new/host-roles/*.yaml"))

	m.operator(1, `cp -r ~/new ~/typo; cd ~/typo; sed -i 's/Header always/Haeder always/' host-roles/apache2/files/shop.conf
		gyrum ssh apply old --auto-confirm`, "Haeder")
	old.Shell("apache2ctl configtest")

	for _, group := range changeGroups(t) {
		script := "set -e; cd ~/new\n"
		for _, s := range group {
			s.expect(t, old, s.old)
			script += s.edit() + "\n"
		}
		if out := m.operator(0, script+"gyrum ssh apply old --auto-confirm", "1 host converged"); strings.Contains(out, "a hub") {
			t.Errorf("a user of SSH gets advice about a hub: %s", out)
		}
		for _, s := range group {
			s.expect(t, old, s.new)
		}
	}

	blank := bootServer("blank", "openssh-server")
	out := m.operator(0, "cd ~/new; sed s/old/blank/ hosts/old.yaml >hosts/blank.yaml; gyrum ssh apply blank --auto-confirm", "1 host converged")
	if strings.Count(out, "/var/www/shop/ini.php") != 1 || strings.Contains(out, "warnings:") {
		t.Errorf("the first apply repeats a resource, or warns: %s", out)
	}
	for _, s := range lampSettings {
		s.expect(t, blank, s.new)
	}
}

// changeGroups returns the settings that each apply changes.
func changeGroups(t *testing.T) [][]adoptedSetting {
	groups := make([][]adoptedSetting, 2)
	if seed.Full() {
		groups = make([][]adoptedSetting, len(lampSettings))
	}
	for i, at := range seed.Rand(t).Perm(len(lampSettings)) {
		groups[i%len(groups)] = append(groups[i%len(groups)], lampSettings[at])
	}
	return groups
}

// expectEachFileIsChanged asserts that lampSettings has exactly the files that the manifests declare.
func expectEachFileIsChanged(t *testing.T, manifests string) {
	declared := map[string]bool{}
	for _, found := range regexp.MustCompile(`type: (?:file|line|env),?\s+path: ([^\s,}]+)`).FindAllStringSubmatch(manifests, -1) {
		declared[found[1]] = true
	}
	for _, s := range lampSettings {
		if !declared[s.file] {
			t.Errorf("%s was not adopted", s.file)
		}
		delete(declared, s.file)
	}
	// These have no setting, or belong to the test host.
	for _, path := range []string{"/var/www/shop/ini.php", "/etc/iptables/rules.v6", "/etc/systemd/system.conf.d/timeouts.conf",
		"/usr/local/bin/waiter", "/etc/systemd/system/waiter.socket", "/etc/systemd/system/waiter.service"} {
		delete(declared, path)
	}
	if len(declared) > 0 {
		t.Errorf("the test does not change %v", declared)
	}
}
