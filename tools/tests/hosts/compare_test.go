package hosts

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/util/poll"
	"gyrum.ai/tools/tests/realhost"
)

// comparison is the part of a fresh rehearsal's JSON that --compare adds.
type comparison struct {
	Differences, Accepted []compared
}

type compared struct {
	ID, Application, Detail, Command, Reason string
	Size                                     int64
}

// bootForComparison starts a host that has a root file system in /base.
func bootForComparison(t *testing.T, recipe, base realhost.Recipe) *managed {
	t.Helper()
	m := &managed{t: t, catalog: t.TempDir()}
	root, err := base.Build(t.Context())
	if err = errors.Join(err, os.Chmod(m.catalog, 0o755)); err != nil {
		t.Fatal(err)
	}
	m.Host = realhost.Boot(t, realhost.Options{Recipe: &recipe, Hostname: "t", Fanotify: true, Binds: []realhost.Bind{
		{Outside: m.catalog, Inside: "/c"}, ownCache(t), {Outside: program, Inside: "/opt/gyrum"}, {Outside: root, Inside: "/base"},
	}})
	return m
}

func TestCompareFindsPlantedChanges(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := bootForComparison(t, realhost.WithArchive(), realhost.WithArchive())
	m.put("hosts/t.yaml", "name: t\nroles: [t]\n")
	m.resources(serviceFile("app", "[Service]\nUser=app\nExecStart=/bin/sleep infinity") + `
		- {type: package, name: nginx}
		- {type: package, name: ufw}
		- {type: package, name: postgresql-15, recommends: false}
		- {type: user, name: app, system: true}
		- {type: directory, path: /var/www/shop}
		- {type: file, path: /var/www/shop/index.html, content: shop}
		- {type: file, path: /etc/nginx/conf.d/shop.conf, content: "server { listen 81; root /var/www/shop; }"}
		- {type: systemd_unit, name: nginx.service, state: started, enabled: true, restart_on: ["file:/etc/nginx/**"]}
		- {type: systemd_unit, name: app.service, state: started, enabled: true}
		- {type: ufw_rule, name: ssh, port: 22, proto: tcp}
		- {type: ufw_rule, name: default, policy: deny, only_declared: false}
		- {type: postgres_role, name: app}
		- {type: postgres_database, name: shop, owner: app}`)
	m.mustApply()

	planted := map[string]string{
		"file:/etc/nginx/nginx.conf":                       "sed -i 's/768/2048/; $a include /srv/*.inc;' /etc/nginx/nginx.conf",
		"data:/srv/extra.inc":                              "echo '# read by nginx' >/srv/extra.inc",
		"file:/etc/ssl/certs/shop.crt":                     "echo certificate >/etc/ssl/certs/shop.crt",
		"symlink:/etc/nginx/sites-enabled/default":         "rm /etc/nginx/sites-enabled/default",
		"file:/usr/bin/chfn":                               "chmod u-s /usr/bin/chfn",
		"directory:/etc/cron.d":                            "chmod 700 /etc/cron.d",
		"file:/usr/lib/dbus-1.0/dbus-daemon-launch-helper": "chmod u-s /usr/lib/dbus-1.0/dbus-daemon-launch-helper",
		"sysctl:net.core.somaxconn":                        "sysctl -w net.core.somaxconn=999",
		"package:make":                                     "apt-get install -qq make",
		"user:ann":                                         "useradd -m -g users ann",
		"systemd_unit:apt-daily.timer":                     "systemctl disable apt-daily.timer",
		"port:9000/tcp":                                    `systemd-run --unit=listener perl -MIO::Socket::INET -e 'my $s = IO::Socket::INET->new(LocalPort => 9000, Listen => 1); sleep'`,
		"ufw:allow in port 8080 proto tcp":                 "ufw allow 8080/tcp",
		"postgres_database:wiki":                           "runuser -u postgres -- createdb wiki",
		"directory:/var/log/app":                           "mkdir /var/log/app; setfacl -m u:www-data:rwx /var/log/app",
		"data:/var/www/shop":                               "head -c 3000000 /dev/zero >/var/www/shop/upload",
	}
	for _, change := range planted {
		m.Shell(change)
	}
	if !poll.Until(func() bool { return m.Try("grep -q :2328 /proc/net/tcp").Code == 0 }) {
		t.Fatal("nothing listens on port 9000")
	}
	m.Shell("echo kept >/etc/by-hand; echo 'password=hunter22' >>/etc/nginx/nginx.conf.note")
	m.put("hosts/t.yaml", "name: t\nroles: [t]\naccepted_differences: {\"file:/etc/by-*\": written by the provider, \"file:*.note\": notes}\n")

	r := m.Run(command("rehearse", "--compare", "--base", "/base", "-o", "json")...)
	var got struct {
		Comparison comparison
		Reads      readFiles
	}
	if err := json.Unmarshal([]byte(r.Stdout), &got); err != nil || r.Code != 2 || strings.Contains(r.Stdout, "hunter22") {
		t.Fatalf("want exit code 2 and no content: %v: %s", err, r)
	}
	if want := "{ [] [{nginx.service [/srv/extra.inc]}] []}"; fmt.Sprint(got.Reads) != want {
		t.Errorf("what the services read: %v, want %s", got.Reads, want)
	}
	found, others := map[string]compared{}, []compared{}
	for _, d := range got.Comparison.Differences {
		if found[d.ID] = d; planted[d.ID] == "" {
			others = append(others, d)
		}
	}
	for id := range planted {
		if found[id].ID == "" {
			t.Errorf("%s was not found", id)
		}
	}
	if t.Logf("other entries: %+v", others); len(others) > 5 {
		t.Errorf("%d other entries, want at most 5", len(others))
	}
	if a := got.Comparison.Accepted; len(a) != 2 || !slices.ContainsFunc(a, func(d compared) bool { return d.ID == "file:/etc/by-hand" && d.Reason == "written by the provider" }) {
		t.Errorf("accepted: %+v", a)
	}
	if conf, data := found["file:/etc/nginx/nginx.conf"], found["data:/var/www/shop"]; conf.Application != "nginx" || data.Size != 3000004 {
		t.Errorf("want the application nginx and the size 3000004: %+v, %+v", conf, data)
	}
	for id, declaration := range map[string]string{"file:/etc/nginx/nginx.conf": "/etc/nginx/nginx.conf", "package:make": "name: make", "user:ann": "name: ann",
		"directory:/etc/cron.d":            "0700",
		"ufw:allow in port 8080 proto tcp": "port: 8080", "postgres_database:wiki": "name: wiki"} {
		m.Shell("cp -r /c /root/c; " + strings.Replace(found[id].Command, "=/c", "=/root/c", 1) + "; grep -rq '" + declaration + "' /root/c/host-roles; rm -r /root/c")
	}
}

func TestADryRunAndAdoptReadDatabasesAlike(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := bootInstalled(t, "postgresql-15")
	m.Shell(realhost.QuietPostgres)
	m.await("runuser -u postgres -- pg_isready -q")
	m.Shell(`cd /; runuser -u postgres -- psql -qc "ALTER ROLE postgres PASSWORD 'open'"; mkdir /var/log/app; setfacl -m u:www-data:rwx /var/log/app`)
	const dryRun = `cd /; gyrum rehearse --catalog /root/catalog %s -- env PGPASSWORD=open psql -qh 127.0.0.1 -U postgres ` +
		`-c 'CREATE ROLE x SUPERUSER' -c 'GRANT CREATE ON DATABASE postgres TO x'`

	r := m.Try(fmt.Sprintf(dryRun, ""))
	m.exits(0, r, "+ postgres_role x", "~ postgres_database postgres: privileges")
	if strings.Contains(r.Stderr, "could not be read") {
		t.Errorf("a healthy host has unknowns: %s", r)
	}

	m.Shell("sed -i '1i local all postgres scram-sha-256' /etc/postgresql/15/main/pg_hba.conf; systemctl reload postgresql@15-main")
	m.await("! runuser -u postgres -- psql -wc ''")
	r = m.Try(fmt.Sprintf(dryRun, "-o json"))
	m.exits(0, r, `"unknown":[{"kind":"database","detail":"PostgreSQL cluster 15/main: `)
	if strings.Contains(r.Stderr, `"postgres_`) {
		t.Errorf("what cannot be read is taken for a change: %s", r)
	}

	r = m.Try("gyrum adopt --catalog /root/catalog")
	if want := "PostgreSQL cluster 15/main: "; strings.Count(r.Stdout+r.Stderr, want) != 1 {
		t.Errorf("want %q once: %s", want, r)
	}
	m.prints("cat /root/catalog/host-roles/*.yaml | grep -c user:www-data:rwx", "1")
	if strings.Contains(r.Stdout+r.Stderr, "of /var/log/app") {
		t.Errorf("a declared ACL is listed as omitted: %s", r)
	}
	if strings.Contains(r.Stdout+r.Stderr, "what could not be read") {
		t.Errorf("another query failed: %s", r)
	}

	// The adopted roles declare the cluster's unit.
	m.exits(0, m.Try(`cd /; gyrum rehearse --catalog /root/catalog --save late -- sh -c 'echo work_mem=8MB >/etc/postgresql/15/main/conf.d/late.conf; systemctl reload postgresql@15-main'`),
		"~ unit postgresql@15-main.service: reloaded", "equivalent")
	m.Shell(`grep -q 'try-reload-or-restart .*postgresql@15-main' /root/catalog/host-roles/late.yaml; grep -q late /root/catalog/hosts/*.yaml
		grep -q requires /root/catalog/host-roles/late.yaml; gyrum validate --catalog /root/catalog`)
}

func TestADryRunOfAScript(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := bootSSH(t, "t", realhost.WithArchive(), nil)
	m.Write("/root/setup.sh", `set -e
		echo 'before = apt' >/etc/early.conf
		apt-get install -qq eager-daemon >/dev/null 2>&1
		useradd --uid 1500 app
		printf 'size = 2\npassword = hunter22\n' >/etc/app.conf
		(umask 077; echo hunter33 >/etc/private)
		rm /etc/issue.net
		echo '10.0.0.9 db' >>/etc/hosts; echo 99 >/proc/sys/net/ipv4/ip_default_ttl
		echo 'Port 2222' >/etc/ssh/sshd_config.d/port.conf; systemctl restart ssh
		printf '[Service]\nUser=app\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n' >/etc/systemd/system/app.service
		systemctl -q enable --now app
		printf 'a\tb'; echo warning >&2
`)
	m.Shell("echo 'size = 1' >/etc/app.conf; install -d -m 700 /etc/gyrum /etc/gyrum/secrets")
	before := m.Snapshot("/etc", "/usr/bin", "/home")

	r := m.Try("cd /root; gyrum rehearse --catalog /root/catalog --diff --save web -- sh setup.sh")
	m.exits(0, r, "warning\n", "+ package eager-daemon", "+ user app", "+ file /etc/early.conf", "~ file /etc/app.conf", "-size = 1", "+size = 2",
		"- file /etc/issue.net", "+ unit app.service: enabled, active", "~ unit ssh.service: restarted", "+ port 2222/tcp", "- port 22/tcp", "equivalent: the command",
		"~ sysctl net.ipv4.ip_default_ttl: 64 before, 99 after")
	if r.Stdout != "a\tb" || strings.Contains(r.Stderr, "hunter") {
		t.Errorf("want the command's output and no secret: %s", r)
	}
	m.Shell("! grep -r hunter /root/catalog")
	isSecret := func(change string) bool { return strings.HasPrefix(change, "/etc/gyrum/secrets") }
	if changes := slices.DeleteFunc(before.Changes(m.Snapshot("/etc", "/usr/bin", "/home")), isSecret); len(changes) > 0 {
		t.Errorf("the machine has changed: %q", changes)
	}

	m.operator(7, `echo 'touch /etc/failed; echo out; exit 7' >~/s; gyrum ssh rehearse t --save failed -- sh <~/s`, "t | out", "+ file /etc/failed", "was not written")
	m.Shell("cp -r /c /home/op/c; chown -R op /home/op/c")
	m.operator(0, `cd ~/c; gyrum ssh rehearse t --save banner -- sh -c 'echo hello >/etc/banner' && cat host-roles/banner.yaml hosts/t.yaml`, "equivalent", "path: /etc/banner", "t, banner")
	m.operator(0, `cd ~/c; echo 'umask 77; echo hunter44 >/etc/vault' >~/s; gyrum ssh rehearse t --save vault -- sh <~/s && cat host-roles/vault.yaml`, "equivalent", "age:secrets/t/")
	m.Shell("! grep -r hunter44 /home/op/c /etc/gyrum")
	m.operator(0, "cd ~/c; gyrum ssh apply t --only vault --auto-confirm")
	m.prints("cat /etc/vault", "hunter44")
	m.operator(64, `gyrum ssh rehearse t --save t -- true`, "the catalog has this role")
	m.Shell("test ! -e /etc/banner -a ! -e /etc/failed")

	m.Shell(`echo '10.0.0.8 other' >>/etc/hosts; gyrum apply --auto-confirm --catalog /root/catalog
		systemctl is-active app; grep -q hunter33 /etc/private; getent hosts db; getent hosts other`)
}

func TestCompareOverSSH(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	recipe := realhost.WithArchive()
	recipe.Installed = []string{"openssh-server", "sudo"}
	m := bootForComparison(t, recipe, realhost.Base())
	m.Shell(sshSetup)
	m.resources("")
	m.put("hosts/t.yaml", "name: t\nssh: nopw@t\nroles: [t]\naccepted_differences: {\"user:op\": the operator}\n")
	m.operator(2, "gyrum ssh rehearse t --compare --base /base", "t | openssh\n", "gyrum ssh adopt t package:openssh-server", "port:22/tcp", "accepted user:op: the operator")

	m.resources(`- {type: command, id: "command:needs-sshd", run: test -e /usr/sbin/sshd, creates: /never}`)
	m.operator(1, "gyrum ssh rehearse t --compare --base /base", "the system that the failed apply left", "gyrum ssh adopt t package:openssh-server")
}
