package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// Each case asks the program concerned, finds the problem, and ends it as its text says.
func TestADeclarationWithoutEffectIsNotInSync(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := bootInstalled(t, "cron git nginx curl nftables postgresql-15 iproute2")

	t.Run("command", func(t *testing.T) { m.in(t).endsAnUnfinishedRun() })
	t.Run("cron", func(t *testing.T) { m.in(t).endsJobsThatDoNotRun() })
	t.Run("cluster", func(t *testing.T) { m.in(t).endsAClusterThatIsDown() })
	t.Run("placeholder", func(t *testing.T) { m.in(t).endsAPlaceholder() })
	t.Run("nginx", func(t *testing.T) { m.in(t).endsASkippedSite() })
	t.Run("overrides", func(t *testing.T) { m.in(t).endsOverrides() })
	t.Run("submodule", func(t *testing.T) { m.in(t).endsAnEmptySubmodule() })
	t.Run("mount", func(t *testing.T) { m.in(t).endsADeletedMountOption() })
	t.Run("table", func(t *testing.T) { m.in(t).endsADroppedPort() })
}

// hasProblem applies, and asserts that a resource then has a problem with a remedy.
func (m *managed) hasProblem(id, code, remedy string) {
	m.t.Helper()
	for _, o := range []outcome{m.apply(), m.check()} {
		if o.code != 2 {
			m.t.Fatalf("want the problem %s of %s: %s", code, id, o)
		}
	}

	reason := m.check().find(id).Reason
	_, advice, _ := strings.Cut(reason.Text, "; ")
	if reason.Code != code || !strings.Contains(advice, remedy) {
		m.t.Fatalf("%s: want %s with the remedy %q, got %+v", id, code, remedy, reason)
	}
}

func (m *managed) endsAnUnfinishedRun() {
	m.resources(`
		- {type: command, id: "command:venv", run: "mkdir -p /srv/venv; cp /srv/wheel /srv/venv", creates: /srv/venv}
		- {type: file, path: /srv/after, content: x}`)
	m.exits(1, m.apply().result, "")
	m.hasProblem("command:venv", "run-unfinished", "apply with --rerun command:venv")
	m.Shell("test ! -e /srv/venv/wheel; test -e /srv/after; touch /srv/wheel")

	m.exits(0, m.apply("--rerun", "command:venv").result, "")
	m.Shell("test -e /srv/venv/wheel")
	m.warns(nil)
}

func (m *managed) endsJobsThatDoNotRun() {
	const restart = "systemctl stop cron; rm -f /run/crond.reboot; systemctl start cron"
	file := func(name, mark string) string {
		return fmt.Sprintf("- {type: file, path: /etc/cron.d/%s, content: \"@reboot root touch /run/%s\\n\"}\n",
			name, mark)
	}
	const job = "- {type: cron_job, name: zz, schedule: '@reboot', command: touch /run/job}\n"

	m.resources(file("backup.cron", "backup") + job)
	m.hasProblem("file:/etc/cron.d/backup.cron", "skipped-file", "without a dot")
	m.Shell(restart)
	m.await("test -e /run/job")
	m.Shell("test ! -e /run/backup")

	m.resources(file("backup", "backup") + file("backup.bak", "copy") + file("README", "readme") +
		"# lint:allow skipped-file\n" + file("backup.cron", "backup") + job)
	m.convergeWith("file:/etc/cron.d/backup.bak", "effect-uncertain")
	m.Shell(restart)
	m.await("test -e /run/backup")

	m.Shell("systemctl stop cron")
	m.resources(job)
	m.hasProblem("cron_job:zz", "job-blocked", "cron.service with state: started")
	m.resources(job + "- {type: systemd_unit, name: cron.service, state: stopped}")
	m.convergeWith("cron_job:zz", "overruled")
	m.Shell("rm /run/job /run/crond.reboot")
	m.resources(job + "- {type: systemd_unit, name: cron.service, state: started}")
	m.converge()
	m.await("test -e /run/job")

	m.resources("- {type: cron_job, name: zz, schedule: '@daily', command: /opt/later}")
	m.convergeWith("cron_job:zz", "job-ignored")
}

func (m *managed) endsAClusterThatIsDown() {
	const (
		whole = "- {type: systemd_unit, name: postgresql.service, state: started}\n"
		part  = "- {type: systemd_unit, name: postgresql@15-main.service, state: %s}"
	)
	m.Shell("pg_createcluster --start-conf=manual 15 spare; systemctl daemon-reload; systemctl start postgresql")
	m.resources(whole)
	m.converge()

	m.Shell("systemctl stop postgresql@15-main")
	m.hasProblem("systemd_unit:postgresql.service", "part-down", "state: started")
	m.prints("pg_isready -q || echo down", "down")
	m.resources(whole + fmt.Sprintf(part, "stopped"))
	m.converge()
	m.resources(whole + fmt.Sprintf(part, "started"))
	m.converge()
	m.await("pg_isready -q")
}

func (m *managed) endsAPlaceholder() {
	const resources = "resources:\n- {type: file, path: /srv/name, content: '${host:name}'}\n"
	m.put("host-roles/t.yaml", "role: t\nversion: 1\n"+resources)
	m.hasProblem("file:/srv/name", "placeholder", "add values: {}")
	m.prints("cat /srv/name", "${host:name}")

	m.put("host-roles/t.yaml", "role: t\nversion: 1\nvalues: {}\n"+resources)
	m.converge()
	m.prints("cat /srv/name", "t")
}

func (m *managed) endsASkippedSite() {
	const (
		site = "- {type: file, path: /etc/nginx/conf.d/%s, " +
			"content: \"server { listen 8081; return 200 shop; }\\n\"}\n"
		nginx = "- {type: systemd_unit, name: nginx.service, state: started, " +
			"reload_on: ['file:/etc/nginx/conf.d/*']}\n"
		isRead = "nginx -T 2>&1 | grep -c 8081"
	)
	m.resources(fmt.Sprintf(site, "shop") + nginx)
	m.hasProblem("file:/etc/nginx/conf.d/shop", "skipped-file", "rename the file")
	m.prints(isRead, "0")

	m.resources("# lint:allow skipped-file\n" + fmt.Sprintf(site, "shop") + fmt.Sprintf(site, "shop.conf") + nginx)
	m.converge()
	m.await("curl -s localhost:8081 | grep -x shop")

	// Adopt takes a file that was set aside as it is.
	m.Shell("cp /etc/nginx/conf.d/shop /etc/nginx/conf.d/shop_before")
	const adopt = "gyrum adopt --catalog /root/adopted --state-dir /root/state file:/etc/nginx/conf.d/shop_before"
	m.exits(0, m.Try(adopt), "nginx does not read this file")
	m.exits(0, m.Try("gyrum check --catalog /root/adopted --state-dir /root/state"), "")
}

func (m *managed) endsOverrides() {
	const zone = "- {type: timezone, name: Etc/UTC}\n"
	m.Shell("echo TZ=EST5 >/etc/environment")
	m.resources(zone)
	m.hasProblem("timezone:Etc/UTC", "overridden", "remove it there")
	m.prints("su - root -c 'date +%Z'", "EST")
	m.resources(zone + "- {type: line, path: /etc/environment, key: zone, line: TZ=EST5}")
	m.convergeWith("timezone:Etc/UTC", "overruled")
	m.Shell(": >/etc/environment")
	m.resources(zone)
	m.warns(nil)

	parameter := func(device string) string {
		return "- {type: sysctl, name: net.ipv4.conf." + device + ".rp_filter, value: 1}\n"
	}
	m.Shell("ip link add zz0 type veth peer name zz1; sysctl -qw net.ipv4.conf.zz0.rp_filter=2")
	m.resources(parameter("all"))
	m.hasProblem("sysctl:net.ipv4.conf.all.rp_filter", "overridden", "declare net.ipv4.conf.zz0.rp_filter too")
	m.resources(parameter("all") + parameter("zz0") + parameter("default"))
	m.converge()
	m.prints("sysctl -n net.ipv4.conf.zz0.rp_filter", "1")
}

func (m *managed) endsAnEmptySubmodule() {
	commits := strings.Fields(m.Shell(`git config --global user.email a@b; git config --global user.name a
		git init -q /srv/lib.git; cd /srv/lib.git; echo lib >f; git add .; git commit -qm 1; git rev-parse HEAD
		git init -q /srv/app.git; cd /srv/app.git; git -c protocol.file.allow=always submodule -q add /srv/lib.git lib
		git commit -qm 1; git rev-parse HEAD`))
	app := fmt.Sprintf("- {type: git, path: /srv/app, url: /srv/app.git, commit: %q", commits[1])

	m.resources(app + "}")
	m.hasProblem("git:/srv/app", "checkout-missing", "declare each submodule as a git resource")
	m.prints("ls /srv/app/lib", "")
	m.resources(app + ", unmanaged: [lib]}")
	m.converge()

	m.resources(app + fmt.Sprintf("}\n- {type: git, path: /srv/app/lib, url: /srv/lib.git, commit: %q}", commits[0]))
	m.converge()
	m.prints("cat /srv/app/lib/f", "lib")
}

func (m *managed) endsADeletedMountOption() {
	const isLimited = "findmnt -no OPTIONS /srv/ram | grep -c nr_inodes=500"
	m.resources(tmpfsAt("/srv/ram", "nodev,nr_inodes=500", ""))
	m.converge()

	m.resources(tmpfsAt("/srv/ram", "nodev", ""))
	m.hasProblem("mount:/srv/ram", "kernel-outdated", "unmount it and apply again")
	m.prints(isLimited, "1")
	m.Shell("umount /srv/ram")
	m.converge()
	m.prints(isLimited, "0")
}

func (m *managed) endsADroppedPort() {
	const fetch = "ip netns exec client curl -sm 1 -o /dev/null 192.0.2.1 && echo open || echo closed"
	m.Shell(`ip netns add client; ip link add yy0 type veth peer name yy1 netns client
		ip addr add 192.0.2.1/24 dev yy0; ip link set yy0 up
		ip -n client addr add 192.0.2.2/24 dev yy1; ip -n client link set yy1 up; systemctl start nginx
		nft 'table inet other { chain c { type filter hook input priority 0; policy drop; iif lo accept; }; }'`)
	m.resources(`- {type: nftables_table, family: inet, name: web, ` +
		`rules: "chain c { type filter hook input priority 0; tcp dport 80 accept; }"}`)
	m.hasProblem("nftables_table:inet#web", "port-dropped", "open it there too")
	m.prints(fetch, "closed")

	m.Shell("nft add rule inet other c tcp dport 80 accept")
	m.warns(nil)
	m.prints(fetch, "open")
}
