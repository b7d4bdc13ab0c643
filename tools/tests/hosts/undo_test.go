package hosts

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"gyrum.ai/internal/util/poll"
	"gyrum.ai/tools/tests/realhost"
)

// undo runs gyrum undo for the newest run.
func (m *managed) undo(flags ...string) outcome {
	m.t.Helper()
	return m.read(m.Run(append([]string{"gyrum", "undo", "last", "-o", "json", "--auto-confirm"}, flags...)...))
}

func TestAnUndoBringsBackWhatWasThere(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.unit("web.service", "[Service]\nExecStart=/bin/sh -c 'cp /etc/web.conf /run/web; exec sleep infinity'\n[Install]\nWantedBy=multi-user.target\n")
	m.Write("/etc/web.conf", "old\n")
	m.Write("/etc/gone", "back again\n")
	m.Write("/etc/hosts", "127.0.0.1 localhost\n")
	m.Shell("chmod 2750 /etc/gone; chown daemon:games /etc/gone; ln -s target /etc/link; systemctl start web.service; apt-get -qq install with-conf=1.0")
	trees := []string{"/etc", "/usr", "/srv"}
	before := withoutTimes(m.Snapshot(trees...))
	m.resources(`
		- {type: package, name: with-conf, version: "2.0"}
		- {type: package, name: plain}
		- {type: package, name: needs-part}
		- {type: package, name: base-part}
		- {type: package, name: eager-daemon}
		- {type: file, path: /etc/eager.conf, content: "a\n"}
		- {type: systemd_unit, name: eager-daemon.service, state: started, enabled: true, restart_on: ["file:/etc/eager.conf"]}
		- {type: directory, path: /etc/new.d}
		- {type: file, path: /etc/new.d/a, content: "a\n"}
		- {type: file, path: /etc/web.conf, content: "new\n", mode: "0600"}
		- {type: file, path: /etc/gone, state: absent}
		- {type: symlink, path: /etc/link, target: hosts}
		- {type: line, path: /etc/hosts, key: a, line: "192.0.2.1 a"}
		- {type: line, path: /etc/hosts, key: b, line: "192.0.2.2 b"}
		- {type: command, id: "command:once", run: "touch /srv/made", creates: /srv/made}
		- {type: systemd_unit, name: web.service, state: started, enabled: true, restart_on: ["file:/etc/web.conf"]}
	`)
	m.converge()
	if m.Shell("cat /run/web") != "new" {
		t.Fatal("the apply did not restart the service")
	}
	m.apply() // with nothing to do
	m.Write("/etc/web.conf", "by hand\n")
	m.check("--save") // as a timer does
	o := m.undo("--allow-rollback")
	if o.code != 0 || !strings.Contains(o.result.Stderr, "command:once") || !strings.Contains(o.result.Stderr, "reverts any such change that is still in effect:\n  /etc/web.conf\n") {
		t.Errorf("undo: %s", o)
	}
	m.Shell("rm /srv/made")
	if changes := before.Changes(withoutTimes(m.Snapshot(trees...))); len(changes) != 0 {
		t.Errorf("after the undo: %s", strings.Join(changes, "\n"))
	}
	if m.active("web.service") != "active" || m.Shell("cat /run/web") != "old" || m.enabled("web.service") != "disabled" {
		t.Errorf("the service is %s with %q, %s", m.active("web.service"), m.Shell("cat /run/web"), m.enabled("web.service"))
	}
	if o := m.undo(); o.code != 0 || !strings.Contains(o.result.Stderr, "was itself an undo") || m.Shell("cat /etc/web.conf; cat /run/web") != "by hand\nby hand" {
		t.Errorf("undo of the undo: %s", o)
	}
	if r := m.Run("gyrum", "history", "--limit", "2", "-o", "json"); strings.Count(r.Stdout, `"kind":"undo"`) != 2 {
		t.Errorf("the history does not say which runs were an undo: %s", r)
	}
}

// withoutTimes leaves out when a file was written, and which inode it has.
func withoutTimes(s realhost.Snapshot) realhost.Snapshot {
	for path, e := range s {
		s[path] = realhost.Entry{Mode: e.Mode, UID: e.UID, GID: e.GID, SHA256: e.SHA256, Target: e.Target}
	}
	return s
}

func TestAnApplyThatNobodyConfirmsIsUndone(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	m.Write("/etc/a", "old\n")
	m.resources(`- {type: file, path: /etc/a, content: "new\n"}`)
	apply := append(command("apply", "--auto-confirm"), "--confirm-within", "1h")
	if r := m.Run(apply...); r.Code != 0 || m.Shell("cat /etc/a") != "new" {
		t.Fatalf("apply: %s", r)
	}
	if r := m.Run(command("apply", "--auto-confirm")...); r.Code != 3 || !strings.Contains(r.Stderr, "gyrum confirm") {
		t.Errorf("another apply in the meantime: %s", r)
	}
	m.Shell("gyrum confirm; echo old >/etc/a")
	if o := m.apply("--confirm-within", "3s"); o.code != 0 || o.done() != "write file:/etc/a" {
		t.Fatalf("apply: %s", o)
	}
	m.awaitContent("/etc/a", "old")
	m.awaitOutput("ls /etc/systemd/system /var/lib/gyrum | grep -e undo -e pending || true", "")

	if r := m.Run("gyrum", "confirm"); r.Code != 1 || !strings.Contains(r.Stderr, "the last changes were undone") {
		t.Errorf("a confirmation that comes too late: %s", r)
	}
	if r := m.Run(command("status")...); r.Code != 2 || strings.Contains(r.Stdout, "in sync") || !strings.Contains(r.Stdout, "has changed the host since that check") {
		t.Errorf("the status after an undo: %s", r)
	}

	// The time ends while the apply still runs. What it does later must be undone too.
	m.resources(`
		- {type: command, id: "command:slow", run: "sleep 4; touch /run/slow", creates: /run/slow}
		- {type: file, path: /etc/a, content: "late\n"}
	`)
	if o := m.apply("--confirm-within", "2s"); o.code != 0 || !strings.HasSuffix(o.done(), "write file:/etc/a") {
		t.Errorf("a slow apply: %s", o)
	}
	m.awaitContent("/etc/a", "old")
	m.awaitOutput("ls /etc/systemd/system /var/lib/gyrum | grep -e undo -e pending || true", "")

	m.resources(`- {type: file, path: /etc/a, content: "new\n"}`)
	m.Run(apply...)
	if mode := m.property("gyrum-undo.service", "KillMode"); mode != "process" {
		t.Errorf("the undo ends what it has started, and apt: KillMode=%s", mode)
	}
	if r := m.Run("su", "-s", "/bin/sh", "nobody", "-c", "gyrum confirm"); r.Code != 1 || !strings.Contains(r.Stderr, "with sudo") {
		t.Errorf("confirm without root: %s", r)
	}
	if r := m.Run("gyrum", "confirm"); r.Code != 0 || m.Shell("systemctl list-timers --no-legend 'gyrum-undo*'") != "" {
		t.Errorf("confirm: %s", r)
	}

	m.resources(`- {type: file, path: /etc/a, content: "newer\n"}`)
	apply[len(apply)-1] = "2s"
	m.Run(apply...)
	m.PowerCut()
	time.Sleep(2 * time.Second)
	m.PowerOn()
	m.awaitContent("/etc/a", "new")
}

// awaitContent waits until a file has the content.
func (m *managed) awaitContent(path, content string) {
	m.t.Helper()
	m.awaitOutput("cat "+path, content)
}

// awaitOutput waits until a command prints something.
func (m *managed) awaitOutput(shell, want string) {
	m.t.Helper()
	got := ""
	if !poll.Until(func() bool { got = m.Shell(shell); return got == want }) {
		m.t.Fatalf("%s prints %q, not %q: %s", shell, got, want, m.Shell("journalctl -u gyrum-undo.service | tail -20"))
	}
}

// TestAnUndoBringsBackWhoCanLogIn checks what could lock people out: keys, memberships, accounts and masked services.
func TestAnUndoBringsBackWhoCanLogIn(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.acceptDroppedAccess()
	const key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFfakekeyfakekeyfakekeyfakekeyfakekey00000000"
	m.Write("/usr/lib/systemd/system/sshd2.service", sleeper) // systemd masks no unit of /etc
	m.Shell(`ln -s /home /srv/home; groupadd docker; useradd -m -s /bin/bash -c "Ann,,," -G docker ann; usermod -p '$6$salt$hash' ann; useradd -m old; install -d -m 700 /root/.ssh
		install -m 600 /dev/null /root/.ssh/authorized_keys; systemctl enable -q --now sshd2.service
		install -d -m 700 -o ann -g ann /home/ann/.ssh; echo 'from="192.0.2.1" ` + key + ` a' >/home/ann/.ssh/authorized_keys
		chown ann:ann /home/ann/.ssh/authorized_keys; chmod 600 /home/ann/.ssh/authorized_keys`)
	state := func() string {
		return m.Shell("cat /root/.ssh/authorized_keys /home/ann/.ssh/authorized_keys; stat -c '%a %U' /home/ann/.ssh/authorized_keys; getent passwd ann; id -Gn ann; grep ann: /etc/shadow | cut -d: -f1-2,8; " +
			"systemctl is-active sshd2 || true; systemctl is-enabled sshd2 || true; ls -A /home /home/old; getent group docker")
	}
	before := state()
	for name, resources := range map[string]string{
		"what they had": `
			- {type: ssh_key, user: ann, name: k, key: "` + key + `", state: absent}
			- {type: membership, user: ann, group: docker, state: absent}
			- {type: user, name: ann, shell: /usr/sbin/nologin, locked: true, expires: "2020-01-01", comment: x}
			- {type: systemd_unit, name: sshd2.service, state: stopped, masked: true}`,
		"what they had otherwise": `
			- {type: ssh_key, user: ann, name: k, key: 'from="192.0.2.9" ` + key + ` a'}
			- {type: user, name: ann, groups: []}
			- {type: group, name: docker, gid: 4242}
			- {type: systemd_unit, name: sshd2.service, masked: true}`,
		"what is new": `
			- {type: ssh_key, user: root, name: k, key: "` + key + `"}
			- {type: ssh_key, user: old, name: k, key: "` + key + `"}
			- {type: group, name: new}
			- {type: user, name: new, group: new}
			- {type: directory, path: /home/new, owner: new, group: new, mode: "0700"}
			- {type: ssh_key, user: new, name: k, key: "` + key + `"}
			- {type: membership, user: new, group: docker}
			- {type: systemd_unit, name: none.service, masked: true}`,
		"one path twice": `
			- {type: ssh_key, user: old, name: k, key: "` + key + `"}
			- {type: directory, path: /home/old/.ssh, owner: old, group: old, mode: "0750"}
			- {type: line, path: /srv/home/ann/.ssh/authorized_keys, key: a, line: "# by gyrum"}
			- {type: ssh_key, user: ann, name: other, key: "ssh-ed25519 ` + keyOf("other") + `"}`,
		"a mode": `- {type: file, path: /home/ann/.ssh/authorized_keys, mode: "0644", owner: ann, group: ann}`,
	} {
		t.Run(name, func(t *testing.T) {
			m := m.in(t)
			m.resources(resources)
			m.converge()
			if state() == before {
				t.Fatalf("the apply changed nothing: %s", before)
			}
			if o := m.undo(); o.code != 0 || strings.Contains(o.result.Stderr, "cannot be undone") {
				t.Errorf("undo: %s", o)
			}
			if after := state(); after != before {
				t.Errorf("after the undo:\n%s\nbefore:\n%s", after, before)
			}
		})
	}
}

// TestAnUndoTellsWhatStays checks what an undo says about things that cannot come back, or that have changed since.
func TestAnUndoTellsWhatStays(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.acceptDroppedAccess()
	m.Shell(`groupadd -g 4242 crew; useradd -m -G crew ann; usermod -p '$6$salt$hash' ann; useradd gone; useradd odd; echo '~x:x:4747:odd' >>/etc/group; umask 077; mkdir -p /etc/gyrum/secrets /srv/tree/a
		echo '$6$salt$other' >/etc/gyrum/secrets/ann; apt-get -qq install with-conf=1.0 plain; echo a=mine >/etc/with-conf.conf; echo file >/etc/link; mkdir /srv/closed /srv/clean; truncate -s 65M /srv/clean/large; ln -s target /srv/closed/link
		cd /run; apt-get -qq download plain; dpkg-deb -R plain_*.deb old; sed -i 's/^Version:.*/Version: 0.9.9/' old/DEBIAN/control; dpkg-deb -b old; dpkg -i old.deb`)
	m.resources(`
		- {type: user, name: ann, password: {secret_ref: "file:/etc/gyrum/secrets/ann"}, shell: /usr/sbin/nologin, groups: []}
		- {type: group, name: crew, state: absent}
		- {type: user, name: gone, state: absent}
		- {type: user, name: odd, groups: [], shell: /bin/false}
		- {type: package, name: with-conf, state: absent, purge: true}
		- {type: package, name: plain, version: "1.0"}
		- {type: directory, path: /srv/tree, state: absent, force: true}
		- {type: command, id: "command:once", run: "touch /srv/made", creates: /srv/made}
		- {type: symlink, path: /etc/link, target: elsewhere, force: true}
		- {type: symlink, path: /srv/closed/link, target: elsewhere}
		- {type: directory, path: /srv/clean, mode: "0700", only_declared: true}
	`)
	stays := []string{"user ann: the old password", "group crew: who was in it", "user gone: gyrum does not recreate a removed user", "package with-conf: its old configuration files",
		"file /srv/closed/link: ", "command:once: gyrum does not know"}
	r := m.Run(append(command("apply", "--auto-confirm"), "--confirm-within", "2s")...)
	if r.Code != 0 {
		t.Fatalf("apply: %s", r)
	}
	before, _, _ := strings.Cut(r.Stderr, "these changes are undone in 2s")
	for _, want := range append(stays, "package plain: no repository of this host has its version 0.9.9", `directory /srv/clean: "large", for example: gyrum`) {
		if !strings.Contains(before, want) {
			t.Errorf("before the apply, no %q in %s", want, r)
		}
	}
	m.awaitOutput("ls /var/lib/gyrum | grep pending || true", "")
	said := m.Shell("journalctl -u gyrum-undo.service")
	for _, want := range append(stays, "user odd: the old groups, which no manifest can declare") {
		if !strings.Contains(said, want) {
			t.Errorf("no %q in %s", want, said)
		}
	}
	if got := m.Shell("getent passwd ann odd | cut -d: -f7; getent group crew; cat /etc/link; dpkg-query -W with-conf"); got != "/bin/sh\n/bin/sh\ncrew:x:4242:ann\nfile\nwith-conf\t1.0" {
		t.Errorf("after the undo: %s", got)
	}
	m.Shell("test -d /srv/tree/a") // the host keeps a removed directory until the confirmation
	t.Run("the undo of an undo", func(t *testing.T) {
		if o := m.in(t).undo(); o.code != 0 || m.Shell("readlink /etc/link") != "elsewhere" {
			t.Errorf("%s", o)
		}
	})
	t.Run("a package that was upgraded since", func(t *testing.T) {
		m := m.in(t)
		m.Shell("apt-get -qq install with-conf=1.0; apt-get -qq remove with-conf")
		m.resources(`- {type: package, name: with-conf, version: "1.0"}`)
		m.converge()
		m.Shell("sleep 1; apt-get -qq install with-conf=2.0")
		if o := m.undo(); o.code != 0 || !strings.Contains(o.result.Stderr, "reverts any such change that is still in effect:\n  package with-conf\n") {
			t.Errorf("%s", o)
		}
	})
	t.Run("a user who was removed since", func(t *testing.T) {
		m := m.in(t)
		m.Shell("useradd -m left; groupadd theirs")
		m.resources("- {type: user, name: left, shell: /bin/bash}\n- {type: group, name: theirs, gid: 4343}")
		m.converge()
		m.Shell("userdel -r left; groupdel theirs")
		o := m.undo()
		if got := m.Shell("getent passwd left || getent group theirs || true"); got != "" || o.code != 1 || !strings.Contains(o.result.Stderr, "user left: somebody has removed it") {
			t.Errorf("the host has %q: %s", got, o)
		}
	})
	t.Run("more than gyrum keeps", func(t *testing.T) {
		m := m.in(t)
		m.Shell("mkdir /srv/big; cd /srv/big; for i in $(seq 10 89); do echo $i >$i; truncate -s 3500000 $i; done")
		var resources strings.Builder
		for i := 10; i < 90; i++ {
			fmt.Fprintf(&resources, "- {type: file, path: /srv/big/%d, content: new}\n", i)
		}
		m.resources(resources.String())
		r := m.Run(append(command("apply", "--auto-confirm"), "--confirm-within", "1s")...)
		m.awaitOutput("ls /var/lib/gyrum | grep pending || true", "")
		lost := m.Shell("find /srv/big -size -2 | wc -l")
		if told := strings.Count(r.Stderr, "gyrum keeps no more than 256 MiB"); lost == "0" || strconv.Itoa(told) != lost {
			t.Errorf("%s files did not come back, and the apply told of %d: %s", lost, told, r.Stderr)
		}
	})
	t.Run("a file that could not be changed", func(t *testing.T) {
		m := m.in(t)
		m.Shell("echo old >/etc/fixed; chattr +i /etc/fixed")
		m.resources("- {type: file, path: /etc/fixed, content: x}\n- {type: file, path: /etc/free, content: x}")
		if o := m.apply(); o.code != 1 {
			t.Fatalf("apply: %s", o)
		}
		if o := m.undo(); o.code != 0 || strings.Contains(o.result.Stderr, "/etc/fixed") {
			t.Errorf("undo: %s", o)
		}
		m.Shell("chattr -i /etc/fixed")
	})
	t.Run("a package on hold", func(t *testing.T) {
		m := m.in(t)
		m.Shell("apt-get -qq install with-conf=1.0; apt-get -qq remove plain")
		m.resources("- {type: package, name: with-conf, version: \"2.0\", hold: true}\n- {type: package, name: plain, hold: true}")
		m.converge()
		o := m.undo()
		if got := m.Shell("dpkg-query -W with-conf; apt-mark showhold"); got != "with-conf\t1.0\nplain" || !strings.Contains(o.result.Stderr, "apt-mark unhold plain") {
			t.Errorf("the host has %s: %s", got, o)
		}
	})
}

func TestAWaitingUndoIsNoCrashLoop(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := boot(t)
	m.put("catalog.yaml", "strict: true\nroles: [t]\n")
	m.resources(`
		- type: command
		  id: command:slow
		  run: until [ "$(systemctl show -P NRestarts gyrum-undo.service)" -ge 3 ]; do sleep 0.2; done; touch /srv/done
		  creates: /srv/done
	`)
	if r := m.Run(append(command("apply", "--auto-confirm"), "--confirm-within", "1s")...); r.Code != 0 || strings.Contains(r.String(), "gyrum-undo.service ") {
		t.Fatalf("an apply that outlasts its time for a confirmation: %s", r)
	}
}
