package hosts

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// The programs of Debian 11 are as old as those of Ubuntu 22.04, or older. These tests find options that only later versions have.

// debian11 returns the recipe of a host that has some packages installed.
func debian11(installed ...string) realhost.Recipe {
	recipe := realhost.Base()
	recipe.Suite = "bullseye"
	recipe.Archive = []string{"nginx", "curl", "openssh-server", "sudo", "cron", "git", "locales", "nftables", "ufw", "postgresql", "mariadb-server"}
	recipe.Installed = installed
	return recipe
}

func TestDebian11RunsTheTutorial(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	followTutorial(t, debian11())
}

// everydayResources has the usual case of each everyday type. COMMIT and DOWNLOAD stand for what the test serves.
const everydayResources = `
	- {type: package, name: needs-part}
	- {type: debconf, package: plain, question: plain/colour, value: blue}
	- {type: group, name: team}
	- {type: user, name: ann, shell: /bin/bash, password: {secret_ref: "file:/etc/gyrum/secrets/hash"}}
	- {type: membership, user: ann, group: team}
	- {type: directory, path: /home/ann, owner: ann, group: ann}
	- {type: ssh_key, user: ann, name: laptop, key: "KEY"}
	- {type: file, path: /etc/sudoers.d/ann, mode: "0440", content: "ann ALL=(ALL) NOPASSWD: ALL\n"}
	- {type: line, path: /etc/ssh/sshd_config, key: grace, line: LoginGraceTime 45, match: '^#?LoginGraceTime'}
	- {type: systemd_unit, name: ssh.service, state: started, reload_on: ["file:/etc/ssh/sshd_config"]}
	- {type: directory, path: /srv/data}
	- {type: mount, path: /srv/data, device: tmpfs, fstype: tmpfs, options: [size=1M, mode=755]}
	- {type: directory, path: /srv/shared, mode: "0770"}
	- {type: acl, path: /srv/shared, entries: ["user:ann:rwx"]}
	- {type: symlink, path: /srv/current, target: /srv/app}
	- {type: git, path: /srv/app, url: /srv/origin, commit: COMMIT}
	- {type: download, path: /opt/a, DOWNLOAD, unpack: true, strip: 1}
	- {type: setting, path: /etc/app.ini, format: ini, section: main, key: workers, value: 4, create: "0644"}
	- {type: env, path: /etc/default/app, vars: {WORD: hello}}
	- {type: file, path: /etc/systemd/system/app.service, content: "[Service]\nEnvironmentFile=/etc/default/app\nExecStart=/bin/sh -c 'echo $$WORD >/run/app; exec sleep infinity'\n[Install]\nWantedBy=multi-user.target\n"}
	- {type: systemd_unit, name: app.service, state: started, enabled: true, restart_on: ["env:/etc/default/app"]}
	- {type: file, path: /etc/sysusers.d/app.conf, parents: true, content: "u app -\n"}
	- {type: command, id: "command:sysusers", run: [systemd-sysusers], run_on: ["file:/etc/sysusers.d/app.conf"]}
	- {type: cron_job, name: often, schedule: "* * * * *", command: touch /run/cron-ran}
	- {type: sysctl, name: net.ipv4.tcp_syncookies, value: 2}
	- {type: timezone, name: Europe/Berlin}
	- {type: systemd_unit, name: cron.service, state: started, restart_on: ["timezone:Europe/Berlin"]}
	- {type: locale, name: de_DE.ISO-8859-1}
	- {type: alternative, name: pager, choice: /bin/more}
	- {type: nftables_table, family: inet, name: edge, rules: "chain input {\n type filter hook input priority filter\n tcp dport 81 reject\n}\n"}
	- {type: postgres_role, name: shop, password: {secret_ref: "file:/etc/gyrum/secrets/word"}}
	- {type: postgres_database, name: shop}
	- {type: postgres_grant, role: shop, database: shop, objects: database, privileges: [CREATE]}
	- {type: mysql_database, name: shop}
	- {type: mysql_user, name: shop, host: localhost, password: {secret_ref: "file:/etc/gyrum/secrets/word"}, grants: ["ALL ON shop.*"]}
`

// everydayAnswers has what the host's own programs say after everydayResources are applied.
var everydayAnswers = map[string]string{
	"dpkg-query -Wf '${db:Status-Status}' base-part":                                           "installed",
	"echo get plain/colour | debconf-communicate":                                              "0 blue",
	"runuser -u op -- ssh ann@localhost 'id -nG; sudo id -un'":                                 "ann team\nroot",
	"sshd -T | grep logingracetime":                                                            "logingracetime 45",
	"findmnt -no FSTYPE /srv/data":                                                             "tmpfs",
	"runuser -u ann -- touch /srv/shared/a && echo writes":                                     "writes",
	"git -C /srv/current status --short; cat /srv/current/page; head -n 1 /opt/a/bin/app":      "one\nv1",
	"tr -d ' ' </etc/app.ini":                                                                  "[main]\nworkers=4",
	"cat /run/app; systemctl is-enabled app; id -un app":                                       "hello\nenabled\napp",
	"sysctl -n net.ipv4.tcp_syncookies; date -d @0 +%Z; LC_ALL=de_DE.ISO-8859-1 date -d@0 +%A": "2\nCET\nDonnerstag",
	"readlink /etc/alternatives/pager":                                                         "/bin/more",
	"nft list table inet edge | grep -c 'dport 81 reject'":                                     "1",
	"PGPASSWORD=tiger99 psql -h localhost -U shop -Atc 'CREATE SCHEMA IF NOT EXISTS a' shop":   "CREATE SCHEMA",
	"mariadb -ushop -ptiger99 -Nse 'SELECT DATABASE()' shop":                                   "shop",
}

func TestDebian11HasTheEverydayTypes(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := bootSSH(t, "t", debian11("cron", "git", "locales", "nftables", "ufw", "postgresql", "mariadb-server"), realhost.NewNetwork(t))
	m.prints("systemctl --version | head -c 11", "systemd 247")
	t.Run("rehearsal", func(t *testing.T) { rehearseOnDebian11(t, m.in(t)) })
	t.Run("types", func(t *testing.T) { applyEverydayTypes(t, m.in(t)) })

	m.Shell(forget) // the next catalogs lack the accounts of this one, which would be problems
	t.Run("tests of files", func(t *testing.T) { inspectOnDebian11(t, m.in(t)) })
	t.Run("ufw", func(t *testing.T) {
		m := m.in(t)
		m.resources("- {type: ufw_rule, name: ssh, port: 22, proto: tcp}\n- {type: ufw_rule, name: default, policy: deny}")
		m.operator(0, "gyrum ssh apply --auto-confirm && gyrum ssh check")
		m.prints("ufw status | grep -c '^Status: active\\|^22/tcp  *ALLOW'", "2")
	})
}

func rehearseOnDebian11(t *testing.T, m *managed) {
	m.resources(`
		- {type: package, name: gyrum-prober}
		- {type: systemd_unit, name: gyrum-prober.service, state: started}`)
	got := m.rehearse()
	if got.Exit != 0 || !slices.Contains(got.Running, "gyrum-prober.service") {
		t.Errorf("rehearsal: %+v", got)
	}
	m.Shell("test ! -e /usr/bin/gyrum-prober")
}

func applyEverydayTypes(t *testing.T, m *managed) {
	mux := http.NewServeMux()
	download := serveApp(t, mux, "1")
	go http.Serve(m.Listen("127.0.0.1:80"), mux)
	commit := m.Shell(`git init -q /srv/origin; cd /srv/origin; echo one >page; git add .
		git -c user.name=t -c user.email=t@example.org commit -qm 1; git rev-parse HEAD`)
	m.Shell("install -d -m 700 /etc/gyrum /etc/gyrum/secrets; echo 'AuthorizedKeysFile /etc/ssh/keys .ssh/authorized_keys' >/etc/ssh/sshd_config.d/a.conf")
	m.secret("word", "tiger99")
	m.secret("hash", m.Shell("getent shadow pw | cut -d: -f2"))
	m.resources(strings.NewReplacer("COMMIT", commit, "DOWNLOAD", download, "KEY", m.Shell("cat /etc/ssh/keys")).Replace(everydayResources))

	m.operator(0, "gyrum ssh apply --auto-confirm -v", "not tested with cron", "not tested with systemd-sysusers")
	m.lacksWarnings(m.operator(0, "gyrum ssh check"))
	for script, want := range everydayAnswers {
		m.prints(script, want)
	}
	m.await("test -e /run/cron-ran")

	// The old git ignores an option that lets root read the repository of another user.
	revision := m.Shell("cp -r /c /srv/catalog; cd /srv/catalog; git init -q; git add .; git -c user.name=t -c user.email=t@example.org commit -qm 1; git rev-parse HEAD")
	m.Shell("chown -R op /srv/catalog; gyrum check --catalog /srv/catalog --host t -o json | grep -q " + revision)
}

// inspectOnDebian11 shows that an old program either finds an error, or is not taken to have looked. The old systemd verifies units only
// with access to the cgroups, which the copy of a host lacks.
func inspectOnDebian11(t *testing.T, m *managed) {
	m.resources(declaredFile("/etc/systemd/system/t.service", "[Service]\nExecStar=/bin/true\n", ""))
	expectReport(t, "a unit without a command", m.apply(), 0, "not tested with systemd: ", "cgroup")
	m.resources(declaredFile("/etc/cron.d/open", "0 3 * * * root true\n", `mode: "0664"`))
	expectReport(t, "a table that cron ignores", m.apply(), 1, "would reject", "others may write")
	m.resources(declaredFile("/etc/cron.d/a", "0 3 * * * late true\n", "") + declaredFile("/etc/cron.d/b", "0 3 * * * root true\n", "") + "- {type: user, name: late}")
	expectReport(t, "tables that cron reads", m.apply(), 0)
	m.resources(declaredFile("/etc/cron.d/a", "0 4 * * * late true\n", "") + declaredFile("/etc/cron.d/b", "0 4 * * * root true\n", "") +
		"- {type: user, name: late}")
	expectReport(t, "two changed tables", m.apply(), 0, "invalid option", "/etc/cron.d/a, /etc/cron.d/b")

	m.Shell(forget) // the next catalog lacks the user
	m.appliesWithWarning(declaredFile("/etc/systemd/system.conf.d/t.conf", "[Manager]\nDefaultTaskMax=5000\n", ""), "DefaultTaskMax")
	m.Shell("rm /etc/systemd/system.conf.d/t.conf")
}
