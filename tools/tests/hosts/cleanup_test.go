package hosts

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestCleanupRemovesOnlyWhatGyrumMade checks that a cleanup removes exactly what gyrum created, nobody changed, and no manifest declares.
func TestCleanupRemovesOnlyWhatGyrumMade(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	m.Write("/etc/before", "not by gyrum\n")
	m.Write("/etc/hosts", "127.0.0.1 localhost\n")
	const kept = `
		- {type: file, path: /etc/kept, content: "kept\n"}
	`
	m.resources(kept + `
		- {type: file, path: /etc/before, content: "by gyrum\n"}
		- {type: line, path: /etc/hosts, key: a, line: "192.0.2.1 a"}
		- {type: package, name: plain}
		- {type: file, path: /var/run/renamed, content: "x\n"}
		- {type: directory, path: /etc/web.d}
		- {type: file, path: /etc/web.d/site, content: "site\n"}
		- {type: file, path: /etc/changed, content: "changed\n"}
		- {type: directory, path: /srv/shared}
		- {type: symlink, path: /etc/to-shared, target: /srv/shared}
		- {type: file, path: /etc/systemd/system/web.service, content: "[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n"}
		- {type: systemd_unit, name: web.service, state: started, enabled: true, unit_file: "/etc/systemd/system/web.service"}
	`)
	m.converge()
	m.resources(kept + `
		- {type: file, path: /run/renamed, content: "x\n"}
	`)
	m.converge()
	m.Write("/etc/changed", "by hand\n")
	m.Write("/srv/shared/file", "of somebody\n")
	r := m.Run(command("cleanup", "--auto-confirm")...)
	if r.Code != 0 {
		t.Errorf("cleanup: %s", r)
	}
	for _, want := range []string{"/etc/hosts: it was there before gyrum wrote a line into it", "/etc/changed: somebody changed it", "/srv/shared: it contains file, which gyrum did not create"} {
		if !strings.Contains(ungrouped(r.Stderr), want) {
			t.Errorf("no %q in %s", want, r)
		}
	}
	if left := m.Shell("ls -d /run/renamed /etc/before /etc/kept /etc/changed /etc/web.d /etc/to-shared /etc/systemd/system/web.service /srv/shared/file 2>/dev/null || true"); left != "/etc/before\n/etc/changed\n/etc/kept\n/run/renamed\n/srv/shared/file" {
		t.Errorf("after the cleanup: %s", left)
	}
	if m.Shell("dpkg-query -W -f '${db:Status-Status}' plain || true") == "installed" || m.active("web.service") != "inactive" {
		t.Errorf("the package is installed, or web.service is %s", m.active("web.service"))
	}
	if r := m.Run(command("cleanup", "--auto-confirm")...); r.Code != 0 || !strings.Contains(r.Stderr, "nothing to clean up") {
		t.Errorf("a second cleanup: %s", r)
	}
	if r := m.Run("gyrum", "history", "--limit", "1"); !strings.Contains(r.Stdout, " cleanup: ") {
		t.Errorf("the history does not say that this was a cleanup: %s", r)
	}
	if r := m.Run("setpriv", "--reuid=65534", "--clear-groups", "gyrum", "apply", "--catalog", "/c", "--host", "t"); r.Code != 1 || strings.TrimSpace(r.Stderr) != "gyrum: only root can read the journal: run the same command with sudo" {
		t.Errorf("an apply without sudo: %s", r)
	}
	t.Run("a hundred orphans", func(t *testing.T) { aHundredOrphans(m.in(t)) })
	t.Run("units and packages of others", func(t *testing.T) { unitsOfOthers(m.in(t)) })
}

// TestCleanupKnowsWhatIsWhose checks things that gyrum wrote, but that are not its own.
func TestCleanupKnowsWhatIsWhose(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	m.acceptDroppedAccess()
	m.addAdministrator()
	t.Run("what an undo brought back", func(t *testing.T) { broughtBack(m.in(t)) })
	t.Run("what belongs to a package", func(t *testing.T) { packagedFiles(m.in(t)) })
	t.Run("what a service reads", func(t *testing.T) { filesOfAService(m.in(t)) })
	t.Run("a service and its package", func(t *testing.T) { wholeRole(m.in(t)) })
	t.Run("keys and memberships", func(t *testing.T) { keysAndMemberships(m.in(t)) })
	t.Run("what the catalog ignores", func(t *testing.T) { ignoredThings(m.in(t)) })
	t.Run("what somebody needs", func(t *testing.T) { neededLogins(m.in(t)) })
}

// orphanKinds are resources that gyrum creates. %[1]s stands for the path, %[2]s for something that a second apply changes.
var orphanKinds = map[string]string{
	"file":    `{type: file, path: %[1]s, content: "%[2]s\n"}`,
	"private": `{type: file, path: %[1]s, content: "%[2]s\n", mode: "0600"}`,
	"owned":   `{type: file, path: %[1]s, content: "%[2]s\n", owner: daemon, group: daemon}`,
	"source":  `{type: file, path: %[1]s, source: %[2]s}`,
	"secret":  `{type: file, path: %[1]s, content: {secret_ref: "file:/etc/gyrum/secrets/%[2]s"}, mode: "0640"}`,
	"program": `{type: file, path: %[1]s, content: "#!/bin/%[2]s\n", mode: "0755"}`,
	"env":     `{type: env, path: %[1]s, vars: {A: %[2]s}}`,
	"shared":  `{type: env, path: %[1]s, vars: {A: %[2]s}, mode: "0644"}`,
	"link":    `{type: symlink, path: %[1]s, target: /etc/%[2]s}`,
	"folder":  `{type: directory, path: %[1]s, mode: "0750"}`,
}

// orphanFates are what happens to the resources. At the end, no manifest declares them. Only what stays as gyrum made it can go.
var orphanFates = []struct {
	name string
	// found runs before gyrum creates the resource, between before a second apply, and after when no manifest declares it any more.
	// $p is the path.
	found, between, after string
	goes                  bool
}{
	{name: "untouched", goes: true},
	{name: "updated", goes: true}, // the second apply has another declaration
	{name: "found", found: "case $p in */link-*) ln -s /etc/shells $p;; */folder-*) mkdir -m 700 $p;; *) echo somebody >$p;; esac"},
	// The second apply overwrites this edit, so the thing is gyrum's again.
	{name: "healed", between: "case $p in */link-*) ln -sfn /etc/shells $p;; */folder-*) chmod 711 $p;; *) echo B=somebody >>$p;; esac", goes: true},
	{name: "edited", after: "case $p in */link-*) ln -sfn /etc/shells $p;; */folder-*) touch $p/file;; *) echo somebody >>$p;; esac"},
	{name: "mode", after: "case $p in */link-*) chown -h bin $p;; *) chmod 711 $p;; esac"},
	{name: "owner", after: "chown -h bin $p"},
	{name: "group", after: "chgrp -h bin $p"},
	{name: "linked", after: "rm -r $p; ln -s /etc/hostname $p"},
	{name: "replaced", after: "rm -r $p; case $p in */folder-*) echo somebody >$p;; *) mkdir $p;; esac"},
}

// aHundredOrphans checks that a cleanup proposes what gyrum created and nobody changed, and nothing else.
func aHundredOrphans(m *managed) {
	m.Shell("mkdir -p -m 700 /etc/gyrum/secrets /srv/orphans; cd /etc/gyrum/secrets; echo one >one; echo two >two; chmod 600 one two")
	m.put("host-roles/t/files/one", "one\n")
	m.put("host-roles/t/files/two", "two\n")
	var first, second, found, between, after strings.Builder
	want := []string{"/etc/kept", "/var/run/renamed"} // the first part of the test declared them
	for _, kind := range slices.Sorted(maps.Keys(orphanKinds)) {
		for _, fate := range orphanFates {
			path := "/srv/orphans/" + kind + "-" + fate.name
			now := "one"
			if fate.name == "updated" {
				now = "two"
			}
			fmt.Fprintf(&first, "- "+orphanKinds[kind]+"\n", path, "one")
			fmt.Fprintf(&second, "- "+orphanKinds[kind]+"\n", path, now)
			for script, line := range map[*strings.Builder]string{&found: fate.found, &between: fate.between, &after: fate.after} {
				fmt.Fprintf(script, "p=%s\n%s\n", path, line)
			}
			if fate.goes {
				want = append(want, path)
			}
		}
	}
	m.Shell(found.String())
	m.resources(first.String())
	m.converge()
	m.Shell(between.String())
	m.resources(second.String())
	m.converge()
	m.resources("")
	m.Shell(after.String())
	var proposed []string
	for _, it := range m.gyrum("cleanup").last().Items {
		_, path, _ := strings.Cut(it.Resource.ID, ":")
		proposed = append(proposed, path)
	}
	slices.Sort(want)
	slices.Sort(proposed)
	if !slices.Equal(proposed, want) {
		m.t.Errorf("cleanup proposes\n%s\nwant\n%s", strings.Join(proposed, "\n"), strings.Join(want, "\n"))
	}
	if r := m.Run(command("cleanup", "--auto-confirm", "-q")...); r.Code != 0 || m.Shell("ls -d "+strings.Join(want, " ")+" 2>/dev/null || true") != "" {
		m.t.Errorf("what gyrum made is still there: %s", r)
	}
}

// unitsOfOthers checks that a cleanup stops no service that it did not bring, and removes no package that somebody uses.
func unitsOfOthers(m *managed) {
	m.unit("theirs.service", "[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n")
	m.resources(`
		- {type: package, name: plain}
		- {type: package, name: with-conf}
		- {type: package, name: eager-daemon}
		- {type: systemd_unit, name: theirs.service, state: started, enabled: true}
	`)
	m.converge()
	m.resources("- {type: systemd_unit, name: eager-daemon.service, state: started}")
	m.Shell("sleep 1; apt-get remove -qq plain; apt-get install -qq plain; cd /var/log; gzip -c dpkg.log >dpkg.log.2.gz; : >dpkg.log")
	o := m.gyrum("cleanup")
	if got := o.drifted(); got != "remove package:with-conf" {
		m.t.Errorf("cleanup proposes %s: %s", got, o)
	}
	for _, want := range []string{"theirs.service: gyrum changed its state, but did not create it", "plain: somebody installed it again", "eager-daemon: a manifest declares its unit"} {
		if !strings.Contains(ungrouped(o.result.Stderr), want) {
			m.t.Errorf("no %q in %s", want, o)
		}
	}
}

// broughtBack checks that an undo does not make things gyrum's own that were there before, and that others stay gyrum's own.
func broughtBack(m *managed) {
	m.Shell("apt-get install -qq plain; echo old >/etc/old.conf; mkdir /etc/own.d; echo old >/etc/own.d/old; groupadd crew; useradd -G crew jo")
	const removed = `
		- {type: file, path: /etc/old.conf, state: absent}
		- {type: package, name: plain, state: absent}
		- {type: directory, path: /etc/own.d, only_declared: true}
		- {type: membership, user: jo, group: crew, state: absent}
	`
	m.resources(removed)
	m.converge()
	m.undo()
	m.resources("")
	const there = "ls /etc/old.conf /etc/own.d/old; dpkg-query -W plain; id -Gn jo"
	before := m.Shell(there)
	if o := m.gyrum("cleanup"); o.drifted() != "" || m.Shell(there) != before {
		m.t.Errorf("cleanup proposes %s: %s", o.drifted(), o)
	}
	m.resources(`- {type: file, path: /etc/old.new, content: "by gyrum\n"}`)
	m.converge()
	m.resources(`- {type: file, path: /etc/old.new, state: absent}`)
	m.converge()
	m.undo()
	m.resources("")
	if o := m.gyrum("cleanup"); o.drifted() != "remove file:/etc/old.new" {
		m.t.Errorf("cleanup proposes %s: %s", o.drifted(), o)
	}
	m.Run(command("cleanup", "--auto-confirm")...)
}

// packagedFiles checks that a cleanup keeps the configuration of a package, and a package that has another name in the manifest now.
func packagedFiles(m *managed) {
	m.Shell("apt-get purge -qq with-conf plain")
	m.resources(`
		- {type: file, path: /etc/with-conf.conf, content: "a=2\n"}
		- {type: package, name: with-conf}
		- {type: package, name: plain}
	`)
	m.converge()
	m.resources("- {type: package, name: with-conf}\n- {type: package, name: \"plain:" + m.Shell("dpkg --print-architecture") + "\"}")
	o := m.gyrum("cleanup")
	if o.drifted() != "" || !strings.Contains(ungrouped(o.result.Stderr), "/etc/with-conf.conf: it belongs to the package with-conf") {
		m.t.Errorf("cleanup proposes %s: %s", o.drifted(), o)
	}
}

// filesOfAService checks that a service that stays reads its configuration again when a cleanup has removed a part of it.
func filesOfAService(m *managed) {
	const service = `
		- {type: file, path: /etc/systemd/system/reader.service, content: "[Service]\nExecStart=/bin/sleep infinity\nExecReload=/bin/touch /run/reloaded\n"}
		- {type: directory, path: /etc/reader.d}
		- {type: systemd_unit, name: reader.service, state: started, reload_on: ["file:/etc/reader.d/*"]}
		- {type: file, path: /etc/reader.d/a, content: "x\n"}
	`
	m.resources(service + `- {type: file, path: /etc/reader.d/b, content: "x\n"}`)
	m.converge()
	m.resources(service)
	m.converge()
	m.Shell("rm -f /run/reloaded")
	before := m.property("reader.service", "MainPID")
	if r := m.Run(command("cleanup", "--auto-confirm")...); r.Code != 0 || m.Shell("ls /etc/reader.d /run/reloaded") != "/run/reloaded\n\n/etc/reader.d:\na" {
		m.t.Errorf("cleanup: %s", r)
	}
	if o := m.check(); o.code != 0 || o.drifted() != "" || m.property("reader.service", "MainPID") != before {
		m.t.Errorf("after the cleanup: %s", o)
	}

	// The service has already read another new file when the next one goes.
	m.resources(service + `- {type: file, path: /etc/reader.d/c, content: "x\n"}`)
	m.converge()
	m.resources(service + `- {type: file, path: /etc/reader.d/d, content: "x\n"}`)
	m.converge()
	m.Shell("rm -f /run/reloaded")
	if r := m.Run(command("cleanup", "--auto-confirm")...); r.Code != 0 || m.Shell("ls /etc/reader.d /run/reloaded") != "/run/reloaded\n\n/etc/reader.d:\na\nd" {
		m.t.Errorf("the next cleanup: %s", r)
	}
	m.resources(service)
	m.Shell("systemctl stop reader.service")
	if r := m.Run(command("cleanup", "--auto-confirm")...); r.Code != 0 || m.active("reader.service") != "inactive" {
		m.t.Errorf("a cleanup must not start a service: %s", r)
	}
}

// wholeRole checks that a role can go with its package, whose service ran before gyrum changed it, and with a file system that is busy at first.
func wholeRole(m *managed) {
	m.Shell("apt-get purge -qq eager-daemon")
	m.resources(`
		- {type: package, name: eager-daemon}
		- {type: file, path: /etc/eager.conf, content: "x\n"}
		- {type: systemd_unit, name: eager-daemon.service, state: started, enabled: true, restart_on: ["file:/etc/eager.conf"]}
		- {type: file, path: /etc/systemd/system/srv-disk.mount, content: "[Mount]\nWhat=tmpfs\nWhere=/srv/disk\nType=tmpfs\n"}
		- {type: systemd_unit, name: srv-disk.mount, state: started}
		- {type: directory, path: /srv/disk/app}
	`)
	m.converge()
	m.resources("")
	m.Shell("cd /srv/disk; exec sleep infinity >/dev/null 2>&1 & echo $! >/run/busy")
	if r := m.Run(command("cleanup", "--auto-confirm")...); r.Code != 1 || !strings.Contains(r.Stdout, "srv-disk.mount did not stop") {
		m.t.Errorf("the file system is busy: %s", r)
	}
	m.Shell("kill $(cat /run/busy)")
	m.await("! test -e /proc/$(cat /run/busy)/cwd")
	if r := m.Run(command("cleanup", "--auto-confirm")...); r.Code != 0 {
		m.t.Errorf("the file system is free: %s", r)
	}
	if left := m.Shell("dpkg-query -W -f '${db:Status-Status}' eager-daemon | grep -x installed || true; findmnt /srv/disk || true; ls /etc/eager.conf /etc/systemd/system/srv-disk.mount 2>/dev/null || true"); left != "" {
		m.t.Errorf("after the cleanup: %s", left)
	}
}

// keysAndMemberships checks that a cleanup takes away the keys and memberships that gyrum gave to users, and no others.
func keysAndMemberships(m *managed) {
	m.Shell("groupadd team; useradd fay; useradd -m eve -G games; install -d -o eve -m 700 /home/eve/.ssh; echo 'ssh-ed25519 " + keyOf("own") + " eve' >/home/eve/.ssh/authorized_keys; chown eve /home/eve/.ssh/authorized_keys")
	key := func(name, key string) string {
		return "- {type: ssh_key, user: eve, name: " + name + ", key: 'ssh-ed25519 " + keyOf(key) + "'}\n"
	}
	m.resources(key("dropped", "dropped") + key("new", "earlier") + key("renamed", "same") + key("own", "own") +
		"- {type: membership, user: eve, group: team}\n- {type: membership, user: fay, group: team}")
	m.converge()
	m.resources(key("new", "later") + key("another", "same") + "- {type: user, name: fay, groups: [team]}")
	m.converge()
	if r := m.Run(command("cleanup", "--auto-confirm")...); r.Code != 0 || !strings.Contains(ungrouped(r.Stderr), "ssh_key:eve#own: it was there before") {
		m.t.Errorf("cleanup: %s", r)
	}
	got := m.Shell("id -Gn eve; id -Gn fay; cut -d' ' -f2 /home/eve/.ssh/authorized_keys")
	if want := strings.Join([]string{"eve games", "fay team", keyOf("own"), keyOf("same"), keyOf("later")}, "\n"); got != want {
		m.t.Errorf("eve has\n%s\nwant\n%s", got, want)
	}
	if r := m.Run(command("cleanup", "--auto-confirm")...); !strings.Contains(r.Stderr, "nothing to clean up") {
		m.t.Errorf("a second cleanup: %s", r)
	}
}

// ignoredThings checks that a cleanup leaves alone what a rule in catalog.yaml names.
func ignoredThings(m *managed) {
	m.resources("")
	m.Run(command("cleanup", "--auto-confirm")...)
	m.Shell("useradd kit; groupadd kits")
	m.resources(`
		- {type: file, path: /etc/tested, content: "x\n"}
		- {type: file, path: /etc/untested, content: "x\n"}
		- {type: line, path: /etc/lined, key: k, line: x, create: "0644"}
		- {type: package, name: with-conf}
		- {type: membership, user: kit, group: kits}
	`)
	m.converge()
	m.resources("")
	rule := func(id string) string {
		return "  - {resource: '" + id + "', reason: A test runs., until: '2099-01-01'}\n"
	}
	m.put("catalog.yaml", "ignore:\n"+rule("file:/etc/tested")+rule("line:/etc/lined#k")+rule("package:with-*")+rule("membership:kit#kits"))
	if o := m.gyrum("cleanup"); o.drifted() != "remove file:/etc/untested" {
		m.t.Errorf("cleanup proposes %s: %s", o.drifted(), o)
	}
	m.Shell("rm /c/catalog.yaml")
	m.Run(command("cleanup", "--auto-confirm")...)
}

// neededLogins checks that a cleanup locks nobody out, and takes away nothing that has become somebody's own.
func neededLogins(m *managed) {
	m.resources("")
	m.Run(command("cleanup", "--auto-confirm")...)
	m.Shell("groupadd main; for u in una vic; do useradd -m $u; install -d -o $u -m 700 /home/$u/.ssh; done; ln -s /etc /srv/etc; rm -rf /root/.ssh; apt-get purge -qq with-conf")
	key := func(user, key string) string {
		return "- {type: ssh_key, user: " + user + ", name: " + key + ", key: 'ssh-ed25519 " + keyOf(key) + "'}\n"
	}
	const conf = "- {type: package, name: with-conf}\n"
	m.resources(key("root", "one") + key("root", "two") + key("una", "edited") + `
		- {type: membership, user: una, group: main}
		- {type: file, path: /srv/etc/with-conf.conf, content: "a=3\n"}
		- {type: file, path: /home/vic/.ssh/authorized_keys, owner: vic, mode: "0600", content: "ssh-ed25519 ` + keyOf("file") + `\n"}
	` + conf)
	m.converge()
	m.Shell("sed -i 's/^/no-pty /' /home/una/.ssh/authorized_keys; usermod -g main una")
	m.resources(key("vic", "file") + conf)
	o := m.gyrum("cleanup")
	if o.drifted() != "" {
		m.t.Errorf("cleanup proposes %s", o.drifted())
	}
	for _, want := range []string{
		"ssh_key:root#one: root has no other key", "ssh_key:root#two: root has no other key", "ssh_key:una#edited: somebody changed it", "una#main: it is the user's primary group",
		"/srv/etc/with-conf.conf: it belongs to the package with-conf", "/home/vic/.ssh/authorized_keys: a manifest declares a key in it",
	} {
		if !strings.Contains(ungrouped(o.result.Stderr), want) {
			m.t.Errorf("no %q in %s", want, o)
		}
	}
	m.resources(key("root", "three") + key("vic", "file") + conf)
	m.converge()
	if o := m.gyrum("cleanup"); o.drifted() != "remove ssh_key:root#two, remove ssh_key:root#one" {
		m.t.Errorf("with another key of root, cleanup proposes %s: %s", o.drifted(), o)
	}
	const again = "ssh_key:una#again"
	m.resources(key("una", "again"))
	m.converge()
	m.undo()
	m.Shell("echo 'ssh-ed25519 " + keyOf("again") + "' >>/home/una/.ssh/authorized_keys")
	m.resources("")
	if o := m.gyrum("cleanup"); strings.Contains(o.drifted()+o.result.Stderr, again) {
		m.t.Errorf("cleanup takes a key for gyrum's own that somebody added after an undo: %s", o)
	}
	m.resources(`- {type: file, path: /run/again, content: "x\n"}`)
	m.converge()
	m.Write("/run/again", "somebody's own\n")
	m.resources(`- {type: file, path: /var/run/again, content: "x\n"}`)
	m.converge()
	m.resources("")
	if o := m.gyrum("cleanup"); !strings.Contains(o.drifted(), "run/again") {
		m.t.Errorf("cleanup keeps a file whose edit an apply has overwritten: %s", o)
	}
}

// keyOf returns what looks like a public key, with a name in it.
func keyOf(name string) string {
	return "AAAAC3NzaC1lZDI1NTE5AAAAI" + strings.Repeat("0", 43-len(name)) + name
}

// ungrouped returns what a local cleanup has said, with the reason after each name.
func ungrouped(said string) string {
	group := regexp.MustCompile(`(?m)^  each of these \d+, because (.*):\n((?:    .*\n)+)`)
	return group.ReplaceAllStringFunc(said, func(text string) string {
		parts := group.FindStringSubmatch(text)
		return strings.ReplaceAll(parts[2], "\n", ": "+parts[1]+"\n")
	})
}
