package hosts

import (
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// recoveryPage has the code blocks of the guide that a test has not run yet.
type recoveryPage struct {
	laptop *managed
	blocks []string
}

func newRecoveryPage(laptop *managed, text string) *recoveryPage {
	page := &recoveryPage{laptop: laptop}
	for _, m := range regexp.MustCompile("(?s)```[a-z]+\n(.*?)```").FindAllStringSubmatch(text, -1) {
		page.blocks = append(page.blocks, m[1])
	}
	return page
}

func (p *recoveryPage) next() string {
	p.laptop.t.Helper()
	if len(p.blocks) == 0 {
		p.laptop.t.Fatal("docs/recover.md has too few code blocks")
	}
	block := p.blocks[0]
	p.blocks = p.blocks[1:]
	return block
}

// run runs the next block in the catalog, with some texts replaced. It confirms each plan.
func (p *recoveryPage) run(replacements ...string) string {
	p.laptop.t.Helper()
	script := strings.NewReplacer(append(replacements, "gyrum ssh apply", "gyrum ssh apply --auto-confirm")...).Replace(p.next())
	return p.laptop.Shell("exec 2>&1; set -e; cd /c\n" + script)
}

// alertsOf returns a function that runs the host's scheduled check twice, and asserts that its webhook gets one message with some texts.
// Without texts, it must get none.
func alertsOf(server *managed) func(parts ...string) {
	messages := make(chan string, 10)
	listener := server.Listen("127.0.0.1:8099")
	go http.Serve(listener, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { // it ends with the listener
		body, err := io.ReadAll(r.Body)
		messages <- fmt.Sprint(string(body), err)
	}))
	return func(parts ...string) {
		server.t.Helper()
		server.Shell("systemctl reset-failed gyrum-schedule.service") // systemd allows five starts in ten seconds
		server.Shell("systemctl start gyrum-schedule.service && systemctl start gyrum-schedule.service")
		var got []string
		for len(messages) > 0 {
			got = append(got, <-messages)
		}
		if len(got) != min(1, len(parts)) {
			server.t.Fatalf("want a message with %q, got %q", parts, got)
		}
		for _, part := range parts {
			if !strings.Contains(got[0], part) {
				server.t.Errorf("the message lacks %q: %s", part, got[0])
			}
		}
	}
}

// TestRecoverALostServer follows docs/recover.md. The laptop also stores the repository.
func TestRecoverALostServer(t *testing.T) {
	t.Parallel()
	text, err := readRepository("docs/recover.md")
	if err != nil {
		t.Fatal(err)
	}
	network := realhost.Options{Network: realhost.NewNetwork(t)}
	laptop := bootForBackups(t, "laptop", network, backupClient...)
	laptop.Allow(3 * realhost.Timeout) // one apply installs three servers
	ofServer, _, _ := strings.Cut(string(text), composeSection)
	page := newRecoveryPage(laptop, ofServer)
	key := laptop.Shell(`ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519; cat /root/.ssh/id_ed25519.pub
		printf 'StrictHostKeyChecking accept-new\nLogLevel ERROR\nBatchMode yes\n' >/root/.ssh/config`)
	bootServer := func(installed ...string) *managed {
		server := bootForBackups(t, "web-1", network, installed...)
		server.Write("/root/.ssh/authorized_keys", key+"\n")
		server.Shell("systemctl mask -q --now systemd-timedated") // the test host's clock has no time source
		laptop.Write("/etc/hosts", "127.0.0.1 localhost\n"+server.Address()+" web-1 www.example.org\n")
		return server
	}
	server := bootServer(append([]string{"nginx", "postgresql", "mariadb-server", "sudo"}, backupClient...)...)

	laptop.Shell(`cd /c; gyrum init . --host web-1; gyrum role add sshd nginx postgresql mariadb firewall notify >/dev/null
		gyrum secret generate db; printf http://127.0.0.1:8099/ | gyrum secret set webhook`)
	page.run()
	laptop.Shell(`cd /c; sed -i '/^check_schedule:/d; /^notify:/d' catalog.yaml; printf 'check_schedule: weekly\nnotify: /usr/local/sbin/gyrum-notify\n' >>catalog.yaml`)
	laptop.Shell("useradd -m nas; install -D -o nas /root/backup-key.pub ~nas/.ssh/authorized_keys; install -d -o nas /srv/restic")
	hostKey := laptop.Shell("cut -d' ' -f2 /etc/ssh/ssh_host_ed25519_key.pub")
	laptop.put("host-roles/app.yaml", `role: app
version: 1
resources:
  - {type: user, name: app, system: true}
  - {type: user, name: ann}
  - {type: directory, path: /var/lib/app, owner: app, group: app, mode: "0750"}
  - {type: directory, path: /var/lib/app/uploads, owner: app, group: app, mode: "0750"}
`)
	laptop.Shell(`sed -i 's/^roles: \[/&app, /' /c/catalog.yaml`)
	values := strings.NewReplacer("nas.example.org", laptop.Address(), "AAAA…", hostKey, "/srv/www]", "/srv/www, /var/lib/app/uploads]").Replace(page.next())
	laptop.put("hosts/web-1.yaml", "name: web-1\nssh: root@web-1\nroles: [sshd, firewall, nginx, postgresql, mariadb, app, restic, notify]\n"+values+
		`  sshd: {key: `+key+`}
  firewall: {ports: {http: {port: 80}}}
  nginx: {sites: {www.example.org: {}}}
  notify: {webhook_url: {secret_ref: "age:secrets/webhook.age"}}
  postgresql: {users: {shop: {password: {secret_ref: "age:secrets/db.age"}}}, databases: {shop: {owner: shop}}}
  mariadb: {users: {blog: {password: {secret_ref: "age:secrets/db.age"}, grants: ["ALL ON blog.*"]}}, databases: {blog: {}}}
accepted_differences: {"data:/srv/repo": the packages of the test host, "data:/opt/gyrum": its program}
`)
	laptop.lacksWarnings(page.run())

	server.Shell(oldData)
	server.Shell("mkdir /srv/forgotten; head -c 2M /dev/zero >/srv/forgotten/a")
	uncovered := laptop.Try("cd /c; " + page.next())
	laptop.exits(1, uncovered, "/srv/forgotten")
	if regexp.MustCompile(`/srv/www|/srv/repo|/home|uploads|PostgreSQL|/var/lib/(postgresql|mysql)|-dumps|/restic`).MatchString(uncovered.Stdout) {
		t.Errorf("doctor lists data that is backed up or accepted:\n%s", uncovered.Stdout)
	}

	alerts := alertsOf(server)
	alerts()
	laptop.Shell("mv /srv/restic/web-1 /srv/restic/away")
	server.Shell("! systemctl start restic-backup")
	alerts("1 new", "restic-backup.service has failed")
	laptop.Shell("mv /srv/restic/away /srv/restic/web-1")
	server.Shell("systemctl start restic-backup")
	alerts("1 ended", "restic-backup.service")

	page.run()
	server.prints("cat /var/tmp/drill/srv/www/www.example.org/index.html", "old content")

	server.PowerCut()
	server = bootServer("openssh-server")
	// The image has accounts of its own, and ann gets the number that ops had.
	server.Shell("useradd --system image; useradd --uid 1000 ann; useradd --uid 1001 --no-create-home ops")
	laptop.Shell("cd /c; printf new-password | gyrum secret set db")
	page.run()
	laptop.exits(1, laptop.Try("cd /c; gyrum ssh doctor web-1"), "that this machine did not make")
	server.Shell("! systemctl start restic-backup")
	laptop.prints("ls /srv/restic/web-1/snapshots | wc -l", "2")

	// restic 0.14 would delete this file instead of linking it.
	server.Shell("touch /var/lib/app/uploads/second")

	const renaming = "runuser *-o /dev/null -v name=*"
	for _, step := range []string{
		"restic * backup *", "restic * restore *", "chown -h -- *", "awk *INSERT*", renaming, "runuser *--dbname=*",
	} {
		server.killsRestoreAfter(step)
		server.await("! systemctl is-active -q restic-restore-logins")
		laptop.prints("ssh ops@web-1 sudo whoami", "root")
	}
	laptop.exits(1, laptop.Try("cd /c; gyrum ssh doctor web-1"), "has yet to load the databases of postgresql")
	page.run()
	page.run()
	if len(page.blocks) > 0 {
		t.Errorf("these blocks were not run: %q", page.blocks)
	}

	laptop.prints("curl -sS http://www.example.org/", "old content")
	laptop.prints("ssh ops@web-1 'echo new >>notes; cat notes; grep -c revoked .ssh/authorized_keys || true'", "old\nnew\n0")
	server.hasItsOldData()
	server.prints("getfacl -cp /var/lib/app/uploads/shared | grep '^user:[^:]'", "user:ops:r--")
	server.exits(1, server.Try("/usr/local/sbin/restic-backup restore"), `"wiki" (mariadb)`, `"legacy" (postgresql)`, "--replace-databases")
}

// oldData has what the catalog does not declare. The view in blog needs the later database wiki, and a view of wiki needs blog.
const oldData = `set -e; cd /
echo old content >/srv/www/www.example.org/index.html
test "$(id -u ops):$(id -u ann)" = 1000:1001
runuser -u ops -- sh -c 'cd; echo old >notes; echo "# revoked" >>.ssh/authorized_keys'
runuser -u app -- sh -c 'cd /var/lib/app/uploads; echo old >"$(printf "caf\351 [1]")"; touch tool; chmod 4755 tool; echo linked >first; ln first second'
install -o ann -g app /dev/null /var/lib/app/uploads/shared
setfacl -m u:ops:r /var/lib/app/uploads/shared
runuser -u postgres -- psql -Xq -v ON_ERROR_STOP=1 <<'END'
CREATE ROLE report LOGIN PASSWORD 'by-hand';
CREATE DATABASE legacy OWNER report;
\c legacy
SET ROLE report;
CREATE TABLE totals AS SELECT 'old total' AS t;
GRANT SELECT ON totals TO shop;
\c shop
SET ROLE shop;
CREATE TABLE orders AS SELECT 'old order' AS o;
END
mariadb <<'END'
CREATE DATABASE wiki;
CREATE USER wiki@localhost IDENTIFIED BY 'by-hand';
GRANT ALL ON wiki.* TO wiki@localhost;
CREATE TABLE wiki.pages (p text);
INSERT wiki.pages VALUES ('old page'), ('second page');
CREATE TABLE blog.posts (p text) WITH SYSTEM VERSIONING;
INSERT blog.posts VALUES ('draft');
UPDATE blog.posts SET p = 'old post';
CREATE DEFINER=wiki@localhost VIEW wiki.visible AS SELECT p FROM wiki.pages;
CREATE VIEW blog.pages AS SELECT p FROM wiki.visible;
CREATE VIEW wiki.posts AS SELECT p FROM blog.posts;
GRANT SELECT ON blog.posts TO wiki@localhost;
END`

// hasItsOldData reads and writes oldData as the applications would. The declared accounts have a new password.
func (m *managed) hasItsOldData() {
	m.t.Helper()
	m.prints("cd /var/lib/app/uploads; runuser -u app -- sh -c 'echo new | tee -a caf* >more; cat caf*'; stat -c '%U:%G %a' tool shared", "old\nnew\napp:app 4755\nann:app 755")
	m.prints("cd /var/lib/app/uploads; test first -ef second && cat second", "linked")
	const psql, mariadb = " psql -XAtq -h 127.0.0.1 ", " mariadb -NB -h localhost "
	m.prints("PGPASSWORD=new-password"+psql+`shop shop -c "INSERT INTO orders VALUES ('new')" -c 'TABLE orders' -c '\c legacy' -c 'TABLE totals'`, "old order\nnew\nold total")
	m.prints("PGPASSWORD=by-hand"+psql+`legacy report -c "INSERT INTO totals VALUES ('new')" -c 'TABLE totals'`, "old total\nnew")
	m.prints("MYSQL_PWD=new-password"+mariadb+`-u blog blog -e "INSERT posts VALUES ('new'); SELECT * FROM pages"`, "old page\nsecond page")
	m.prints("MYSQL_PWD=by-hand"+mariadb+`-u wiki wiki -e "INSERT pages VALUES ('new'); SELECT * FROM posts; SELECT COUNT(*) FROM blog.posts FOR SYSTEM_TIME ALL"`, "old post\nnew\n3")
}

// killsRestoreAfter starts a restore, and kills it with all its processes after the first command that matches a pattern of the shell.
func (m *managed) killsRestoreAfter(pattern string) {
	m.t.Helper()
	program, _, _ := strings.Cut(pattern, " ")
	m.Shell("rm -rf /root/wrappers; mkdir /root/wrappers")
	m.Write("/root/wrappers/"+program, fmt.Sprintf(`#!/bin/sh
PATH=${PATH#*:} %[1]s "$@" || exit
case "%[1]s $*" in $KILL_AFTER) touch /root/wrappers/killed; kill -KILL 0 ;; esac
`, program))
	m.Shell(fmt.Sprintf(`chmod +x /root/wrappers/*
		systemd-run -q --wait --pipe --collect -E PATH=/root/wrappers:/usr/sbin:/usr/bin -E 'KILL_AFTER=%s' /usr/local/sbin/restic-backup restore || true
		test -e /root/wrappers/killed`, pattern))
}
