package ring3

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
}
