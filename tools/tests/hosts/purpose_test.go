package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestResourcesThatMissTheirPurpose lets the host's programs show a harm, and expects a check or an apply to name it.
func TestResourcesThatMissTheirPurpose(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := bootInstalled(t, "postgresql-15")
	m.acceptDroppedAccess()
	cases := []struct {
		name string
		run  func(*managed)
	}{
		{"removals", (*managed).removalsOfWhatAServiceNeeds},
		{"overrides", (*managed).overridesInFiles},
		{"modes", (*managed).modesOfATree},
		{"mounts", (*managed).writesBeneathMissingMounts},
		{"tmpfs", (*managed).filesInATmpfs},
		{"bound file", (*managed).bindMountOfAManagedFile},
		{"another table beside ufw", (*managed).anotherTableBesideUFW},
		{"debs", (*managed).debFilesAndRepositories}, // it replaces the repository
		{"grants", (*managed).grantsOnSingleObjects},
		{"hostname", (*managed).hostnameThatDoesNotResolve},
		{"hardened host", (*managed).typesOnAHardenedHost},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) { c.run(m.in(t)) })
	}
}

// checkMentions declares resources, and asserts that the report of a check has all the texts.
func (m *managed) checkMentions(resources string, texts ...string) {
	m.t.Helper()
	m.resources(resources)
	o := m.check()
	for _, text := range texts {
		if !strings.Contains(o.result.Stdout, text) {
			m.t.Errorf("the check lacks %q: %s", text, o)
		}
	}
}

func (m *managed) removalsOfWhatAServiceNeeds() {
	m.Shell("useradd -r job; groupadd spool; mkdir /srv/job")
	m.unit("job.service", "[Service]\nType=oneshot\nUser=job\nSupplementaryGroups=spool\nWorkingDirectory=/srv/job\nExecStart=/bin/true\n"+
		"[Install]\nWantedBy=multi-user.target\n")
	m.Shell("systemctl daemon-reload; systemctl enable --now job")
	const removals = "- {type: user, name: job, state: absent}\n- {type: group, name: spool, state: absent}\n" +
		"- {type: directory, path: /srv/job, state: absent}\n"
	m.checkMentions(removals, "job.service (User=job)", "job.service (SupplementaryGroups=spool)", "job.service (it uses /srv/job)")
	expectReport(m.t, "the apply", m.apply(), 2, "cannot-run")
	m.holds("! systemctl start job")
	expectReport(m.t, "the check", m.check(), 2, "cannot-run",
		"(User=job)", "(SupplementaryGroups=spool)", "uses /srv/job")
	m.exits(1, m.Try("gyrum doctor --catalog /c"), "job.service cannot start, because its user job does not exist")
	m.Shell("systemctl disable job; systemctl reset-failed")
	m.warns(nil)

	m.Repository("/srv/debs", realhost.Deb{Name: "tool", Version: "1"})
	m.Shell("dpkg -i /srv/debs/tool*.deb; cp /bin/sleep /usr/bin/tool; echo /usr/bin/tool >>/var/lib/dpkg/info/tool.list")
	m.Shell("systemd-run -q -u worker --service-type=exec /usr/bin/tool infinity")
	m.checkMentions("- {type: package, name: tool, state: absent}\n", "worker.service (it uses /usr/bin/tool)")
	m.Shell("systemctl stop worker")
}

func (m *managed) overridesInFiles() {
	m.Write("/srv/vars", "A=1\nA=2\n")
	m.Write("/srv/shell", "#LANG=C\n")
	m.Write("/srv/wg.conf", "[Peer]\nKeepalive = 25\n[Peer]\nPublicKey = b\n")
	m.Write("/srv/smb.conf", "[global]\nworkgroup = W\ninclude = /srv/shares.conf\n")
	m.Write("/srv/later.env", "PORT=2\n")
	m.Write("/srv/app.env", "PORT=1\n")
	m.unit("app.service", "[Service]\nEnvironmentFile=/srv/app.env\nEnvironmentFile=-/srv/later.env\nExecStart=/bin/true\n")
	m.checkMentions(`- {type: line, path: /srv/vars, key: a, line: A=1}
- {type: setting, path: /srv/wg.conf, format: ini, section: Peer, key: Keepalive, value: "25"}
- {type: setting, path: /srv/smb.conf, format: ini, section: global, key: security, value: user}
- {type: env, path: /srv/app.env, vars: {PORT: "1"}}
- {type: systemd_unit, name: app.service, state: stopped}
`, "a later line assigns A again", "2 sections [Peer]", "after the include in line 3", "reads /srv/later.env later, which replaces PORT")

	m.resources("- {type: setting, path: /srv/shell, format: ini, key: LANG, value: C.UTF-8}\n")
	m.converge()
	m.holds(`. /srv/shell; test "$LANG" = C.UTF-8; grep -x LANG=C.UTF-8 /srv/shell`)
}

func (m *managed) modesOfATree() {
	m.Shell("install -d -m 777 /srv/tree/sub; install -m 777 /dev/null /srv/tree/sub/script; install -m 666 /dev/null /srv/tree/text")
	m.resources(`- {type: directory, path: /srv/tree, recursive: true, file_mode: "0640", executable_mode: "0750", directory_mode: "2750"}` + "\n")
	m.converge()
	m.printsWords("cd /srv/tree; stat -c %a . sub sub/script text", "755 2750 750 640")
}

func (m *managed) writesBeneathMissingMounts() {
	m.Shell("mkdir -p /srv/full /srv/disk; touch /srv/full/f")
	m.declines(`- {type: mount, path: /srv/full, device: tmpfs, fstype: tmpfs}
- {type: command, id: "command:fill", run: touch /srv/full/new /run/filled, creates: /run/filled}
`, "would hide")
	m.holds("test ! -e /srv/full/new")

	m.Shell("echo 'tmpfs /srv/disk tmpfs defaults 0 0' >>/etc/fstab; mount /srv/disk; echo old >/srv/disk/f")
	m.resources("- {type: file, path: /srv/disk/f, state: absent}\n")
	m.converge()
	m.Shell("umount /srv/disk")
	if r := m.Run(command("undo", "last", "--auto-confirm")...); r.Code == 0 || !strings.Contains(r.String(), "beneath /srv/disk") {
		m.t.Errorf("the undo is not blocked: %s", r)
	}
	m.holds("test ! -e /srv/disk/f")

	const bind = "- {type: mount, path: /srv/mirror, device: /srv/source, fstype: none, options: [bind]}\n"
	m.Shell("mkdir -p /srv/source/sub; mount -t tmpfs tmpfs /srv/source/sub")
	m.resources(bind)
	m.converge()
	m.resources(strings.Replace(bind, "[bind]", "[rbind]", 1))
	m.convergeWith("mount:/srv/mirror", "mount-unverified")

	const later = "- {type: mount, path: /srv/later, device: tmpfs, fstype: tmpfs, next_boot: true}\n"
	m.resources(later)
	m.convergeWith("mount:/srv/later", "mount-pending")
	m.holds("gyrum status | grep 'pending until the next boot'; touch /srv/later/f")
	m.checkMentions(later, "the boot will hide")
}

func (m *managed) grantsOnSingleObjects() {
	m.Shell("systemctl start postgresql@15-main")
	m.sql("", "CREATE ROLE app; CREATE ROLE eve; CREATE DATABASE shop")
	m.sql("shop", `CREATE TABLE orders (id serial, a int); CREATE TABLE other (a int); CREATE FUNCTION "F"(int, text) RETURNS int RETURN 1;
		CREATE PROCEDURE p() LANGUAGE sql AS ''; REVOKE ALL ON ALL ROUTINES IN SCHEMA public FROM PUBLIC`)
	grant := func(objects, privileges string) string {
		return "- {type: postgres_grant, role: app, database: shop, schema: public, objects: '" + objects + "', privileges: [" + privileges + "]}\n"
	}
	const may = `SELECT has_table_privilege('app', 'orders', 'INSERT'), has_table_privilege('app', 'other', 'INSERT'),
		has_function_privilege('app', '"F"(int, text)', 'EXECUTE'), has_function_privilege('app', 'p()', 'EXECUTE')`
	tables := grant("tables", "SELECT") + grant("table:orders", "SELECT, INSERT")
	m.resources(tables + grant("functions", "EXECUTE") + grant("function:p", ""))
	m.convergeWith("postgres_grant:app#shop.public.table:orders", "grant-unusable") // the sequence of id
	if got := m.sql("shop", may); got != "t|f|t|f" {
		m.t.Errorf("after the apply: %s", got)
	}
	m.reverts("undo", "last")
	if got := m.sql("shop", may); got != "f|f|f|f" {
		m.t.Errorf("after the undo: %s", got)
	}
	m.resources(tables + grant("sequence:orders_id_seq", "USAGE"))
	m.converge()
	m.sql("shop", "SET ROLE app; INSERT INTO orders (a) VALUES (1)")

	m.sql("shop", "ALTER TABLE other ENABLE ROW LEVEL SECURITY; ALTER DATABASE shop SET default_transaction_read_only = on")
	m.checkMentions(tables+grant("table:typo", "SELECT")+"- {type: postgres_database, name: shop}\n",
		"hides all rows of other", "the role cannot write", "its owner cannot write", "table:typo does not exist")
	m.sql("", "ALTER DATABASE shop RESET ALL")

	m.sql("shop", `GRANT UPDATE, UPDATE (a) ON orders TO app; GRANT DELETE ON other TO app WITH GRANT OPTION; SET ROLE app; GRANT DELETE ON other TO eve`)
	m.checkMentions(tables, "passed DELETE on other on to eve", "would also revoke it on single columns")

	m.Shell("systemd-run -q -u client --uid postgres psql shop -c 'SET ROLE app; SELECT pg_sleep(3600)'")
	m.await(`runuser -u postgres -- psql -XAtc "SELECT datname FROM pg_stat_activity" | grep -x shop`)
	m.checkMentions("- {type: postgres_database, name: shop, state: absent, force: true}\n", "connected clients use it: psql from this host")
	m.sql("", "CREATE ROLE daemon LOGIN")
	m.Shell("systemd-run -q -u login --uid daemon psql postgres -c 'SELECT pg_sleep(3600)'")
	m.await(`runuser -u postgres -- psql -XAtc "SELECT usename FROM pg_stat_activity" | grep -x daemon`)
	m.checkMentions("- {type: postgres_role, name: daemon, state: absent}\n", "connected clients use it: psql from this host")
	m.declines("- {type: postgres_database, name: german, locale: de_DE.UTF-8}\n", "systemctl restart postgresql")
}

func (m *managed) hostnameThatDoesNotResolve() {
	const name = "- {type: hostname, name: renamed}\n"
	m.Shell("sed -i 's/^hosts:.*/hosts: files/' /etc/nsswitch.conf")
	m.resources(name)
	m.convergeWith("hostname:renamed", "name-unresolved")
	m.holds("! hostname -f")

	m.resources(name + "- {type: line, path: /etc/hosts, key: name, line: 127.0.1.1 renamed}\n")
	m.converge()
	m.holds("hostname -f; mkdir /etc/cloud; touch /usr/bin/cloud-init; printf 'manage_etc_hosts: true\\npreserve_hostname: true\\n' >/etc/cloud/cloud.cfg")
	m.warns(map[string]string{"line:/etc/hosts#name": "boot-uncertain"})
}

func (m *managed) filesInATmpfs() {
	const (
		mounted = "- {type: mount, path: /srv/ram, device: tmpfs, fstype: tmpfs, options: size=10m}\n"
		absent  = "- {type: mount, path: /srv/ram, state: absent}\n"
	)
	m.resources(mounted)
	m.converge()
	m.Shell("mkdir /srv/ram/sub; head -c 3M /dev/zero >/srv/ram/sub/data")
	if r := m.Run(command("undo", "last", "--auto-confirm")...); r.Code == 0 || !strings.Contains(r.String(), "discards") {
		m.t.Errorf("the undo is not blocked: %s", r)
	}
	m.declines(absent, "the unmount discards the files")
	m.declines(strings.Replace(mounted, "10m", "1m", 1), "cannot become smaller than its files")
	m.declines(strings.Replace(mounted, "fstype: tmpfs", "fstype: ext4, force: true", 1), "the mounted file system is tmpfs")
	m.holds("test -s /srv/ram/sub/data")

	forced := strings.Replace(absent, "}", ", force: true}", 1)
	m.Shell("systemd-run -q -u reader --service-type=exec -p WorkingDirectory=/srv/ram sleep infinity")
	m.checkMentions(forced, "reader.service (it uses /srv/ram)")
	m.Shell("systemctl stop reader")
	m.converge()
	m.holds("gone /srv/ram")

	// The force of the mount holds for its undo, which may have to end a lock-out.
	m.resources(strings.Replace(mounted, "}", ", force: true}", 1))
	m.converge()
	m.Shell("touch /srv/ram/f")
	m.reverts("undo", "last")
	m.holds("gone /srv/ram")
}

func (m *managed) bindMountOfAManagedFile() {
	m.Shell("echo old >/srv/f1; touch /srv/f2")
	for _, content := range []string{"new", "newer"} {
		m.resources("- {type: mount, path: /srv/f2, device: /srv/f1, fstype: none, options: [bind]}\n" +
			"- {type: file, path: /srv/f1, content: " + content + "}\n")
		m.mustApply()
		m.printsWords("cat /srv/f2", content)
		m.warns(nil)
	}
}

func (m *managed) debFilesAndRepositories() {
	m.Publish(
		realhost.Deb{Name: "p-lib", Version: "5"},
		realhost.Deb{Name: "p-greedy", Version: "1", Control: []string{"Depends: p-lib (>= 5)"}},
		realhost.Deb{Name: "p-user", Version: "1", Control: []string{"Depends: p-private"}},
	)
	m.Repository("/srv/files",
		realhost.Deb{Name: "p-lib", Version: "1"},
		realhost.Deb{Name: "p-private", Version: "1"},
		realhost.Deb{Name: "p-hand", Version: "1"},
		realhost.Deb{Name: "p-hand", Version: "2"},
		realhost.Deb{Name: "p-plugin", Version: "1", Control: []string{"Depends: p-hand (= 1)"}},
	)
	m.Shell("apt-get update -qq; dpkg -i /srv/files/p-hand_1_all.deb")
	declare := func(name, version string) string {
		file := "/srv/files/" + name + "_" + version + "_all.deb"
		return "- {type: package, name: " + name + ", deb: " + file + ", sha256: '" + m.Shell("sha256sum <"+file+" | cut -c-64") + "'}\n"
	}

	files := declare("p-private", "1") + declare("p-lib", "1") + declare("p-plugin", "1")
	m.resources("- {type: package, name: p-user}\n" + files)
	m.converge()
	m.declines(files+"- {type: package, name: p-greedy}\n", "would replace the declared .deb file of p-lib by version 5")
	m.printsWords("dpkg-query -Wf '${Version} ' p-lib p-user", "1 1")

	m.checkMentions(declare("p-hand", "2"), "an undo cannot restore version 1")
	m.declines(files+declare("p-hand", "2"), "the declared file of package:p-plugin does not fit this one")
}

func (m *managed) anotherTableBesideUFW() {
	m.resources(`- {type: package, names: [ufw, nftables], recommends: false}
		- {type: ufw_rule, name: web, proto: tcp, port: 80}
		- {type: ufw_rule, name: default, policy: deny}`)
	m.converge()
	defer m.Shell("ufw disable; nft flush ruleset")
	m.Shell("nft 'table inet other { chain c { type filter hook input priority 0; policy drop; tcp dport 81 accept; }; }'")
	m.warns(map[string]string{"ufw_rule:default": "port-dropped"})
	m.Shell("nft add rule inet other c tcp dport 80 accept")
	m.warns(nil)
}
