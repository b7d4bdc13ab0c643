package hosts

import (
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"gyrum.ai/tools/tests/realhost"
)

// Security claim: When gyrum changes the owner of a whole directory tree, it follows no symlink,
// enters no mount, and changes no file that has a hard link outside the tree. A tree with an
// unreadable subdirectory is never reported as in sync.
func TestKeepAndRecursiveOwnership(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	stat := func(format, names, want string) {
		t.Helper()
		if got := strings.Join(strings.Fields(m.Shell("cd /srv; stat -c "+format+" "+names)), " "); got != want {
			t.Errorf("%s:\ngot  %s\nwant %s", names, got, want)
		}
	}
	m.Shell(`cd /srv; printf x | tee all mode setid env; mkdir dir; chown 600:601 all mode setid env dir; chmod 660 all mode env; chmod 4755 setid; chmod 2770 dir; ln -s all link`)
	// An ACL gives user 5 write access, and the group none. The mode shows the mask.
	m.put("acl", "x")
	const acl = "\x02\x00\x00\x00" + "\x01\x00\x06\x00\xff\xff\xff\xff" + "\x02\x00\x06\x00\x05\x00\x00\x00" + "\x04\x00\x00\x00\xff\xff\xff\xff" +
		"\x10\x00\x06\x00\xff\xff\xff\xff" + "\x20\x00\x00\x00\xff\xff\xff\xff"
	if err := unix.Setxattr(m.catalog+"/acl", "system.posix_acl_access", []byte(acl), 0); err != nil {
		t.Fatal(err)
	}
	m.Shell("cp -a /c/acl /srv/acl; chown 600 /srv/acl")
	stat("%a", "acl", "660")
	const keep = ", mode: keep, owner: keep, group: keep}\n"
	m.resources(`- {type: file, path: /srv/all, content: new, validate: "test $(stat -c %a:%u /srv/all) = 660:600"` + keep + "- {type: file, path: /srv/new, content: x" + keep +
		"- {type: file, path: /srv/link, content: x" + keep + "- {type: env, path: /srv/env, vars: {A: b}" + keep +
		"- {type: file, path: /srv/acl, content: new" + keep + "- {type: directory, path: /srv/newdir" + keep + `- {type: directory, path: /srv/dir, mode: keep, owner: keep}
		- {type: file, path: /srv/mode, content: x, mode: "0600", owner: keep, group: keep}
		- {type: file, path: /srv/setid, content: x, mode: keep}`)
	if o := m.check("--validate"); o.code != 2 {
		t.Errorf("the validator does not see the kept attributes: %s", o)
	}
	m.converge()
	stat("%a", "acl", "600")
	stat("%a:%u:%g", "all new link env newdir dir mode setid", "660:600:601 644:0:0 644:0:0 660:600:601 755:0:0 2770:600:0 600:600:601 755:0:0")

	m.Shell(`cd /srv; mkdir -p t/a/b t/mount t/own out g; touch t/a/b/f t/bound t/own/f out/f g/f; ln t/a/b/f t/twin; mkfifo t/fifo; ln -s ../out t/link
		mount --bind out t/mount; mount --bind new t/bound; ln out/f t/hard; chown 5 g/f`)
	m.resources(`
		- {type: group, name: app, gid: 700}
		- {type: user, name: app, uid: 700, group: app}
		- {type: directory, path: /srv/t, owner: app, group: app, recursive: true}
		- {type: directory, path: /srv/t/own, recursive: true}
		- {type: file, path: /srv/t/conf, content: x}
		- {type: directory, path: /srv/g, owner: keep, group: app, recursive: true}`)
	if o := m.check(); !strings.Contains(o.find("directory:/srv/t").Blocked, "hard link outside") {
		t.Errorf("a hard link to a file outside: %s", o)
	}
	m.Shell("rm /srv/t/hard")
	m.convergeWith("directory:/srv/t", "mount-skipped")
	stat("%u", "t t/a/b t/a/b/f t/twin t/fifo t/link out out/f new t/conf t/own/f", "700 700 700 700 700 700 0 0 0 0 0")
	stat("%u:%g", "g g/f", "0:700 5:700")
	m.Shell("chgrp 0 /srv/t/a/b/f")
	if o := m.check(); o.code != 2 {
		t.Errorf("another group deep inside: %s", o)
	}
	m.convergeWith("directory:/srv/t", "mount-skipped")
	stat("%g", "t/a/b/f", "700")
	if r := m.Run(command("undo", "last", "--auto-confirm")...); !strings.Contains(r.String(), "the old owners of its contents") {
		t.Errorf("the undo does not say what it cannot restore: %s", r)
	}
	t.Run("undo of an owner", func(t *testing.T) { undoOfAnOwner(m.in(t)) })
	t.Run("account named keep", func(t *testing.T) { accountNamedKeep(m.in(t)) })
}

// undoOfAnOwner gives files to a user, who keeps one open during the undo.
func undoOfAnOwner(m *managed) {
	m.Shell(`useradd op; mkdir -p /srv/u/home; cd /srv/u; for f in given declared group world private home/own edited setid; do echo old >$f; done
		chmod 600 private; chmod 4755 setid; chown -R op:op home`)
	const state = "cd /srv/u; for f in given declared group world private home/own; do stat -c '%n %a %U:%G' $f; cat $f; done"
	before := m.Shell(state)
	m.resources(`
		- {type: file, path: /srv/u/given, mode: "0640", owner: op}
		- {type: file, path: /srv/u/declared, content: "old\n", owner: op}
		- {type: file, path: /srv/u/group, mode: "0660", group: op}
		- {type: file, path: /srv/u/world, mode: "0666"}
		- {type: file, path: /srv/u/private, owner: op}
		- {type: file, path: /srv/u/home/own, mode: "0664"}
	`)
	m.converge()
	applied := m.Shell(state)
	m.Shell(`mkfifo -m 666 /run/opened /run/undone /run/written
		systemd-run --uid op sh -c 'exec 3>>/srv/u/given; : >/run/opened; cat /run/undone; echo late >&3; : >/run/written'; timeout 120 cat /run/opened`)
	if o := m.undo(); o.code != 0 || strings.Contains(o.result.Stderr, "cannot be undone") {
		m.t.Errorf("undo: %s", o)
	}
	m.Shell(": >/run/undone; timeout 120 cat /run/written")
	if after := m.Shell(state); after != before {
		m.t.Errorf("before the apply:\n%s\nafter the undo:\n%s", before, after)
	}
	if o := m.undo(); o.code != 0 || m.Shell(state) != applied {
		m.t.Errorf("undo of the undo: %s", o)
	}

	// By default, the host keeps a copy of a set-id program, so the user's content never gets that bit.
	m.resources(`- {type: file, path: /srv/u/setid, mode: "0755", owner: op}`)
	m.converge()
	m.Shell("runuser -u op -- sh -c 'echo new >/srv/u/setid'")
	m.exits(0, m.undo("--allow-rollback").result)
	m.prints("stat -c %a:%U /srv/u/setid; cat /srv/u/setid", "4755:root\nold")

	m.resources(`
		- {type: file, path: /srv/u/edited, owner: op}
		- {type: file, path: /srv/u/setid, mode: "0755", owner: op}
	`)
	m.mustApply("--undo-on", "never")
	m.Shell("runuser -u op -- sh -c 'echo new >/srv/u/edited'")
	if o := m.undo(); o.code != 1 || !strings.Contains(o.result.Stderr, "/srv/u/edited: it has changed since") || !strings.Contains(o.result.String(), "set-id bit") {
		m.t.Errorf("undo of files that the user could change: %s", o)
	}
	if got := m.Shell("cd /srv/u; stat -c %a:%U edited setid; cat edited"); got != "644:root\n755:op\nnew" {
		m.t.Errorf("after that undo: %s", got)
	}

	// A catalog's own role may have the name of an undo's role.
	m.Shell("cd /srv/u; echo old >named; chown op named")
	m.put("host-roles/undo-files.yaml", "role: undo-files\nversion: 1\nresources: [{type: file, path: /srv/u/named, owner: root}]\n")
	m.put("hosts/named.yaml", "name: named\nroles: [undo-files]\n")
	r := m.Run(command("apply", "--auto-confirm", "--host", "named", "--state-dir", "/var/lib/named")...)
	if got := m.Shell("stat -c %U /srv/u/named"); r.Code != 1 || !strings.Contains(r.String(), "/srv/u/named") || got != "op" {
		m.t.Errorf("a role named undo-files gave the file of op to %s: %s", got, r)
	}
}

// accountNamedKeep creates a group and then a user of that name, which no role declares.
func accountNamedKeep(m *managed) {
	m.Shell("mkdir /srv/k; cd /srv/k; touch plain other")
	m.resources(`
		- {type: directory, path: /srv/k/dir, owner: keep}
		- {type: file, path: /srv/k/plain, mode: "0644", owner: keep}
		- {type: env, path: /srv/k/env, vars: {A: b}, group: keep}
		- {type: file, path: /srv/k/other, mode: "0600"}
	`)
	ambiguous := func(ids ...string) {
		m.t.Helper()
		o := m.check()
		for _, id := range ids {
			if !strings.Contains(o.find(id).Reason.Text, "numeric ID") {
				m.t.Errorf("%s is not refused: %s", id, o)
			}
		}
		if o.code != 1 || strings.Count(o.result.Stdout, `"unobservable"`) != len(ids) {
			m.t.Errorf("want only %q refused: %s", ids, o)
		}
	}
	m.Shell("groupadd keep")
	ambiguous("env:/srv/k/env")
	m.Shell("useradd -g keep keep")
	ambiguous("env:/srv/k/env", "directory:/srv/k/dir", "file:/srv/k/plain")
	if o := m.apply(); o.code != 1 || m.Shell("ls /srv/k") != "other\nplain" {
		m.t.Errorf("apply: %s", o)
	}
}
