package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/internal/util/poll"
	"gyrum.ai/tools/tests/realhost"
)

func TestParentsAndHomes(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := bootInstalled(t, "openssh-server")
	key := m.Shell("ssh-keygen -q -t ed25519 -N '' -C test -f /root/key; cat /root/key.pub")
	m.Shell("echo 'ssh-ed25519 " + keyOf("root") + "' | install -D -m 600 /dev/stdin /root/.ssh/authorized_keys") // ann's is not the last way in
	m.Shell("useradd -g games old; useradd -m kept; chmod 751 /home/kept; install -d -o daemon -g games -m 2750 /srv/mine; ln -s mine /srv/link")
	want := func(script, text string) {
		t.Helper()
		if got := m.Shell(script); got != text {
			t.Errorf("%s:\n%s\nwant\n%s", script, got, text)
		}
	}
	const tree = "find /srv /home /opt/app -mindepth 1 -type d ! -name repo -printf '%p %u:%g %m\\n' 2>/dev/null | sort"
	before := m.Shell(tree)
	all := fmt.Sprintf(`
		- {type: user, name: ann, home: /srv/users/ann, create_home: true}
		- {type: ssh_key, user: ann, name: k, key: %q}
		- {type: file, path: /srv/users/ann/.config/app/conf, content: "x\n", owner: ann, parents: true}
		- {type: user, name: old, home: /home/old, create_home: true}
		- {type: user, name: kept, home: /home/kept, create_home: true}
		- {type: directory, path: /opt/app/var/data, owner: ann, mode: "0700", parents: true}
		- {type: symlink, path: /srv/link/c/l, target: /etc, parents: true}
		- {type: env, path: /srv/mine/a/b/env, vars: {}, parents: true}
	`, key)
	m.resources(all)
	planned := m.check().drifted()
	m.converge()
	want("ssh -i /root/key -o BatchMode=yes -o StrictHostKeyChecking=no ann@127.0.0.1 'mkdir .config/own && rmdir .config/own && pwd'", "/srv/users/ann")
	want(tree, `/home/kept kept:kept 751
/home/old old:games 700
/opt/app/var root:root 755
/opt/app/var/data ann:root 700
/srv/mine daemon:games 2750
/srv/mine/a daemon:games 755
/srv/mine/a/b daemon:games 755
/srv/mine/c daemon:games 755
/srv/users root:root 755
/srv/users/ann ann:ann 700
/srv/users/ann/.config ann:ann 755
/srv/users/ann/.config/app ann:ann 755
/srv/users/ann/.ssh ann:ann 700`)
	for line := range strings.Lines(m.Shell(tree)) {
		if dir, _, _ := strings.Cut(strings.Replace(line, "mine/c", "link/c", 1), " "); !strings.Contains(before, dir+" ") && !strings.HasSuffix(dir, "/.ssh") && !strings.Contains(planned, "write directory:"+dir+",") {
			t.Errorf("the plan does not name %s: %s", dir, planned)
		}
	}
	m.Try("loginctl terminate-user ann")
	if !poll.Until(func() bool { return m.Try("find /proc -maxdepth 1 -user ann").Stdout == "" }) {
		t.Fatal("ann still has processes")
	}
	if o := m.undo(); o.code != 0 || strings.Contains(o.result.Stderr, "stays") {
		t.Fatalf("undo: %s", o)
	}
	want(tree+"; test ! -e /opt/app", before)

	// What has gained content stays, and the rest is undone.
	m.converge()
	m.Shell("touch /srv/users/ann/notes /opt/app/log")
	if o := m.undo(); o.code != 0 || !strings.Contains(o.String(), "it stays, because the directory is not empty") {
		t.Errorf("undo: %s", o)
	}
	want("find /srv/users /opt/app; getent passwd ann || true", "/srv/users\n/srv/users/ann\n/srv/users/ann/notes\n/opt/app\n/opt/app/log")
	m.Shell("rm -r /srv/users /opt/app")

	// A cleanup keeps the parents that are still needed, and the home of a user who still exists.
	m.converge()
	m.Shell("chmod 750 /opt/app")
	if o := m.check(); o.code != 0 {
		t.Errorf("the mode of a parent is drift: %s", o)
	}
	m.Shell("chmod 755 /opt/app")
	m.resources("- {type: file, path: /opt/app/f, content: x, parents: true}")
	cleanup := func() string {
		t.Helper()
		r := m.Run(command("cleanup", "--auto-confirm")...)
		if r.Code != 0 {
			t.Fatalf("cleanup: %s", r)
		}
		return r.Stderr
	}
	if said := cleanup(); !strings.Contains(ungrouped(said), "/home/old: it is the home directory of old") {
		t.Errorf("cleanup: %s", said)
	}
	want("find /opt/app /srv/mine; ls -A /home /srv/users/ann", "/opt/app\n/srv/mine\n/home:\nkept\nold\n\n/srv/users/ann:\n.ssh")
	m.Shell("userdel old")
	m.resources("")
	cleanup()
	want("ls /home; test ! -e /opt/app", "kept")

	m.Shell("ln -s /gone /home/eve")
	m.resources("- {type: user, name: eve, home: /home/eve, create_home: true}")
	if o := m.check(); !strings.Contains(o.result.Stdout, "leads to no directory") {
		t.Errorf("a dangling symlink counts as a home: %s", o)
	}
}
