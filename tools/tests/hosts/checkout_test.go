package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestGitConfirmsCheckouts(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := bootInstalled(t, "git")
	commits := strings.Fields(m.Shell(`git config --system user.name t; git config --system user.email t@example.org
		git config --system fetch.unpackLimit 1 # keep packs, as for any larger repository
		git init -q /srv/origin; cd /srv/origin; mkdir lib; echo x >lib/x; echo '*.log' >.gitignore
		for v in 1 2; do echo $v >version; git add .; git commit -qm $v; git rev-parse HEAD; done`))
	m.unit("app.service", "[Unit]\nStartLimitIntervalSec=0\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/cp /srv/app/version /run/loaded\n")
	const user = "- {type: user, name: app}\n"
	const service = "- {type: file, path: /srv/app/lib/settings, content: a}\n- {type: systemd_unit, name: app.service, state: started, restart_on: ['git:/srv/app']}\n"
	declare := func(version int, fields, more string) {
		m.resources(user + fmt.Sprintf("- {type: git, path: /srv/app, url: /srv/origin, commit: %q, %s}\n", commits[version-1], fields) + more)
	}
	asOwner := func(script string) string { return m.Shell("cd /srv/app; runuser -u app -- sh -ec '" + script + "'") }
	expect := func(what string, version int) {
		t.Helper()
		got := asOwner("git rev-parse HEAD; git remote get-url origin; cat version /run/loaded; git status -s; find . ! -user app")
		if want := fmt.Sprintf("%s\n/srv/origin\n%d\n%[2]d\n?? lib/settings\n./lib/settings", commits[version-1], version); got != want {
			t.Fatalf("%s: got\n%s\nwant\n%s", what, got, want)
		}
	}
	for version := 1; version <= 2; version++ {
		declare(version, "owner: app", service)
		m.applyOnePass()
		expect("apply", version)
	}
	m.Shell("mv /srv/origin /srv/away; gyrum check --catalog /c --host t --record /tmp/tape; gyrum check --catalog /c --replay /tmp/tape")
	expect(m.Run(command("undo", "last", "--auto-confirm")...).String(), 1)
	m.Shell("mv /srv/away /srv/origin")

	declare(1, "owner: app", service)
	for _, change := range []string{"chown -R root: .", "chown nobody . lib version", "runuser -u app git checkout " + commits[1], "rm -rf /srv/app"} {
		m.Shell("cd /srv/app; " + change)
		m.applyOnePass()
		expect(change, 1)
	}

	m.Shell("echo edited >/srv/app/version; mkdir /srv/app/new; touch /srv/app/new/file; systemctl restart app")
	if o := m.check(); o.code != 2 {
		t.Errorf("a local edit is not drift: %s", o)
	}
	if o := m.apply(); o.code == 0 || asOwner("cat version") != "edited" {
		t.Fatalf("a local edit without force: %s", o)
	}
	declare(1, "owner: app, force: true", service)
	m.applyOnePass()
	expect("force", 1)

	// Undo and cleanup do not inherit force.
	declare(2, "owner: app, force: true", service)
	m.applyOnePass()
	asOwner("echo mine >version; git commit -qam mine")
	m.resources(user)
	for _, args := range [][]string{command("undo", "last", "--auto-confirm"), command("cleanup", "--auto-confirm")} {
		if r := m.Run(args...); !strings.Contains(r.String(), "unpushed") || asOwner("cat version") != "mine" {
			t.Fatalf("%s with a local commit: %s", args[1], r)
		}
	}

	// Root does not take over a user's configuration.
	asOwner("git config test.from owner")
	declare(2, "owner: root", "")
	if o := m.apply(); !strings.Contains(o.find("git:/srv/app").Blocked, "another user") {
		t.Errorf("root in a user's repository: %s", o)
	}
	declare(2, "owner: root, force: true", "")
	m.applyOnePass()
	if got := m.Shell("cd /srv/app; git config test.from || cat version; find . ! -user root"); got != "2" {
		t.Errorf("after the change of owner: %s", got)
	}
	m.resources(user)
	if r := m.Run(command("cleanup", "--auto-confirm")...); r.Code != 0 || m.Shell("ls -d /srv/app* || true") != "" {
		t.Errorf("cleanup of a clean checkout: %s", r)
	}

	declare(1, "owner: app", service)
	m.applyOnePass()
	if r := m.Run(command("undo", "last", "--auto-confirm")...); m.Shell("ls -d /srv/app* || true") != "" {
		t.Errorf("undo of a new checkout with declared files: %s", r)
	}
	declare(1, "owner: app", "- {type: line, path: /srv/app/lib/x, key: a, line: added}\n")
	m.applyOnePass()
	if r := m.Run(command("undo", "last", "--auto-confirm")...); !strings.Contains(r.String(), "it stays") || asOwner("git status -s") != "" {
		t.Errorf("undo of a line in a new checkout: %s", r)
	}

	declare(2, "owner: app", "")
	m.Shell("rm -r /srv/app")
	if got := m.rehearse(); got.Exit != 0 || m.Shell("ls -d /srv/app* || true") != "" {
		t.Errorf("rehearsal: %+v", got.Executed)
	}

	forcedCheckout(t, m)
}

// forcedCheckout deploys an application that writes into its checkout. force must discard only what the plan names.
func forcedCheckout(t *testing.T, m *managed) {
	commits := strings.Fields(m.Shell(`git init -q /srv/shop.git; cd /srv/shop.git; mkdir -p storage/logs; echo 1 >storage/logs/a; echo 1 >index
		git add .; git commit -qm 1; git rev-parse HEAD
		echo uploads/ >.gitignore; echo 2 >storage/logs/a; echo 2 >storage/new; git add .; git commit -qm 2; git rev-parse HEAD`))
	declare := func(before string, version int, fields, after string) {
		m.resources("- {type: user, name: app}\n" + before +
			fmt.Sprintf("- {type: git, path: /srv/shop, url: /srv/shop.git, commit: %q, force: true, %s}\n", commits[version-1], fields) +
			"- {type: directory, path: /srv/shop/storage, owner: www-data, group: www-data, recursive: true}\n" + after)
	}
	const owners = "owner: app, group: staff"
	expectOwners := func(what string) {
		t.Helper()
		if got := m.Shell(`cd /srv/shop; find storage ! -user www-data -o ! -group www-data; stat -c %U:%G . index .git
			runuser -u app -- git diff-index HEAD`); got != "app:staff\napp:staff\napp:app" {
			t.Errorf("%s: %s", what, got)
		}
	}
	for version := 1; version <= 2; version++ {
		declare("", version, owners, "")
		m.applyOnePass()
		expectOwners("apply")
	}
	m.Shell("chgrp root /srv/shop /srv/shop/index")
	m.applyOnePass()
	expectOwners("another group")

	m.Shell("mkdir /srv/shop/uploads; echo photo >/srv/shop/uploads/p")
	declare("", 1, owners, "")
	for range 2 {
		if o := m.apply(); o.code != 2 || m.Shell("cat /srv/shop/uploads/p /srv/shop/storage/logs/a") != "photo\n1" {
			t.Fatalf("a rollback to a commit that does not ignore the uploads: %s", o)
		}
	}

	const build = "- {type: command, id: 'command:build', run: 'touch /srv/shop/built /srv/built', creates: /srv/built}\n"
	for _, order := range [][2]string{{"", build}, {build, ""}} {
		m.Shell("rm -f /srv/built; echo edited >/srv/shop/index")
		declare(order[0], 2, owners, order[1])
		if o := m.apply(); o.code == 0 || m.Shell("ls /srv/shop/built") == "" {
			t.Fatalf("a file that appears during the apply: %s", o)
		}
		if o := m.check(); !strings.Contains(o.find("git:/srv/shop").Reason.Text, "untracked built") {
			t.Fatalf("the next plan does not name it: %s", o)
		}
		m.applyOnePass()
		m.Shell("test ! -e /srv/shop/built; test -e /srv/shop/uploads/p")
	}

	declare("", 1, owners+", unmanaged: [uploads]", "")
	m.applyOnePass()
	if r := m.Run(command("undo", "last", "--auto-confirm")...); r.Code != 0 {
		t.Errorf("undo: %s", r)
	}
	expectOwners("undo")

	declare("", 2, "owner: daemon", "")
	m.applyOnePass()
	if got := m.Shell("cd /srv/shop; runuser -u daemon -- git status -s; ls -A; stat -c %U . .git index"); got != ".git\n.gitignore\nindex\nstorage\nuploads\ndaemon\ndaemon\ndaemon" {
		t.Errorf("from one user to another: %s", got)
	}
}
