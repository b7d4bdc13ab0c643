package hosts

import (
	"strings"
	"testing"
)

// TestAccountsInOnePlan has changes of accounts that depend on each other, or on what the host had before.
func TestAccountsInOnePlan(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.acceptDroppedAccess()
	for name, tt := range map[string]struct {
		before, resources string
		// after is a shell command that prints want once the host has converged.
		after, want string
	}{
		"a declared group outlives the user of its name": {
			before: `useradd -m -U -u 2001 shared; groupadd -g 2005 other; mkdir /srv/shared; chgrp shared /srv/shared /home/shared`,
			resources: `
			- {type: group, name: shared}
			- {type: user, name: shared, state: absent}`,
			after: `getent group shared; getent passwd shared || true; stat -c %G /srv/shared /home/shared`, want: "shared:x:2001:\nshared\nshared",
		},
		"an undeclared group goes with its user": {
			before:    `useradd -U lonely`,
			resources: `- {type: user, name: lonely, state: absent}`,
			after:     `getent group lonely || echo gone`, want: "gone",
		},
		"the primary group by its number among the groups": {
			before: `groupadd -g 3300 g7; useradd -g users u7`,
			resources: `
			- {type: user, name: u7, group: "3300", groups: [g7, adm]}`,
			after: `id -nG u7`, want: "g7 adm",
		},
		"a membership before a change of its user": {
			before: `useradd -s /bin/sh bob; groupadd docker`,
			resources: `
			- {type: membership, user: bob, group: docker}
			- {type: user, name: bob, shell: /bin/bash, groups: [adm]}`,
			after: `id -nG bob; getent passwd bob | cut -d: -f7`, want: "bob adm docker\n/bin/bash",
		},
		"a user goes before its membership and its key": {
			before: `useradd -m carl; groupadd -U carl staff2; install -d -o carl /home/carl/.ssh; echo '` + laptop + ` carl' >/home/carl/.ssh/authorized_keys; chown carl /home/carl/.ssh/authorized_keys`,
			resources: `
			- {type: user, name: carl, state: absent}
			- {type: membership, user: carl, group: staff2, state: absent}
			- {type: ssh_key, user: carl, name: x, key: "` + laptop + ` carl", state: absent}`,
			after: `getent passwd carl || echo gone`, want: "gone",
		},
		"a file of a user whose uid changes": {
			before: `useradd -u 2701 dora; echo old >/srv/doras; chown dora /srv/doras`,
			resources: `
			- {type: user, name: dora, uid: 2702}
			- {type: file, path: /srv/doras, content: "new\n", owner: dora}`,
			after: `stat -c %U /srv/doras; cat /srv/doras`, want: "dora\nnew",
		},
		"a user goes, and the home folder with everything in it": {
			before: `useradd -m -u 6401 emil; echo x >/home/emil/x; chown emil /home/emil/x; mkdir /srv/6402; chown 6402 /srv/6402`,
			resources: `
			- {type: user, name: emil, state: absent}
			- {type: directory, path: /home/emil, state: absent, force: true}
			- {type: user, name: new, uid: 6402}
			- {type: directory, path: /srv/6402, owner: root}`,
			after: `ls -d /home/emil 2>/dev/null || stat -c %U /srv/6402`, want: "root",
		},
		"a line makes a file in a home folder that is new too": {
			resources: `
			- {type: user, name: fay}
			- {type: directory, path: /home/fay, owner: fay, group: fay}
			- {type: line, path: /home/fay/.rc, key: a, line: a, create: "0644"}
			- {type: line, path: /home/fay/.rc, key: b, line: b}`,
			after: `stat -c '%U %G' /home/fay/.rc; cat /home/fay/.rc`, want: "fay fay\na\nb",
		},
		"a group takes the gid that another one gives up": {
			before: `groupadd -g 4001 first; groupadd -g 4002 second`,
			resources: `
			- {type: group, name: first, gid: 4002}
			- {type: group, name: second, gid: 4003}`,
			after: `getent group first second`, want: "first:x:4002:\nsecond:x:4003:",
		},
		"a command runs as a user before another one gives up the uid": {
			before: `useradd -u 2901 -g users had; mkdir -m 777 /srv/open`,
			resources: `
			- {type: user, name: takes, uid: 2901, group: users}
			- {type: command, id: "command:first", run: [touch, /srv/open/it], creates: /srv/open/it, user: takes}
			- {type: user, name: had, uid: 2902}`,
			after: `stat -c %U /srv/open/it; id -u had`, want: "takes\n2902",
		},
		"a service runs as a user that gets another name": {
			before: `useradd -u 2800 -g users runner`,
			resources: `
			- {type: user, name: runs, uid: 2800, group: users}
			- {type: file, path: /etc/systemd/system/runs.service, content: "[Service]\nUser=runs\nExecStart=/bin/sleep infinity\n"}
			- {type: systemd_unit, name: runs.service, state: started, unit_file: /etc/systemd/system/runs.service}
			- {type: user, name: runner, state: absent}`,
			after: `systemctl is-active runs; systemctl stop runs`, want: "active",
		},
		"a user and a group get other names and keep their ids": {
			before: `groupadd -g 2600 oldname; useradd -u 2600 -g oldname oldname; mkdir /srv/renamed`,
			resources: `
			- {type: group, name: newname, gid: 2600}
			- {type: user, name: newname, uid: 2600, group: newname}
			- {type: directory, path: /srv/renamed, owner: newname, group: newname}
			- {type: user, name: oldname, state: absent}
			- {type: group, name: oldname, state: absent}`,
			after: `id newname; stat -c %U:%G /srv/renamed`, want: "uid=2600(newname) gid=2600(newname) groups=2600(newname)\nnewname:newname",
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := m.in(t)
			m.Shell(tt.before)
			m.resources(tt.resources)
			o := m.apply()
			if got := o.statuses(); o.code != 0 || strings.Contains(got, " blocked") || strings.Contains(got, " failed") || strings.Contains(got, "held back") {
				t.Errorf("one pass is not enough: %s", o)
			}
			if c := m.check(); c.code != 0 {
				t.Errorf("it does not converge: %s", c)
			}
			if got := m.Shell(tt.after); got != tt.want {
				t.Errorf("the host has\n%s\nwant\n%s", got, tt.want)
			}
		})
	}
}

// laptop is a public key without a comment.
const laptop = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJfkNV4OS33ImTXvorZr72q4v5XhVEQKfvqsxOEJ/XaR"

// TestOneKeyUnderSeveralNames renames a key, and finds it several times in the file. The user can log in all the time.
func TestOneKeyUnderSeveralNames(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.Shell(`useradd -m ann; install -d -o ann -m 700 /home/ann/.ssh`)
	const file = "/home/ann/.ssh/authorized_keys"
	m.resources(`- {type: ssh_key, user: ann, name: laptop, key: "` + laptop + ` ann@laptop"}`)
	m.converge()
	gone := `- {type: ssh_key, user: ann, name: laptop, key: "` + laptop + ` ann@laptop", state: absent}` + "\n"
	there := `- {type: ssh_key, user: ann, name: ann-laptop, key: "` + laptop + ` ann"}` + "\n"
	for _, renamed := range []string{gone + there, there + gone} {
		m.resources(renamed)
		m.converge()
		if got := m.Shell("cat " + file); got != laptop+" ann" {
			t.Errorf("after the key got another name, the file is %q", got)
		}
		m.apply("--only", "ssh_key:ann#laptop")
		if got := m.Shell("cat " + file); got != laptop+" ann" {
			t.Errorf("the old name alone took the key away: %q", got)
		}
	}

	ignored := map[string]string{"ssh_key:ann#ann-laptop": "key-ignored"}
	m.Shell("chgrp ann /home/ann/.ssh; chmod 777 /home/ann/.ssh")
	m.warns(ignored)
	m.Shell("chmod 770 /home/ann/.ssh") // the group is ann's own
	m.warns(nil)
	m.Shell("chmod 700 /home/ann/.ssh; chown daemon /home/ann/.ssh/authorized_keys")
	m.warns(ignored)
	m.Shell("chown ann /home/ann/.ssh/authorized_keys")

	m.Shell(`printf '%s\n' 'from="10.0.0.1" ` + laptop + ` a' 'ssh-rsa other' '` + laptop + ` b' >` + file)
	m.resources(there)
	m.converge()
	if got := m.Shell("cat " + file); got != laptop+" ann\nssh-rsa other" {
		t.Errorf("of a key that was there twice stays %q", got)
	}
	m.Shell(`echo '` + laptop + ` ann' >>` + file)
	m.resources(gone)
	m.converge()
	if got := m.Shell("cat " + file); got != "ssh-rsa other" {
		t.Errorf("of a key that is declared absent stays %q", got)
	}
}

// TestUnlockingWithoutAPassword: usermod leaves such an account locked and reports success.
func TestUnlockingWithoutAPassword(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.Shell(`useradd u3; useradd -p '!$6$a$b' u4`)
	m.resources(`
	- {type: user, name: u3, locked: false}
	- {type: user, name: u4, locked: false}
	- {type: user, name: u5, locked: false}
	`)
	o := m.apply()
	for _, id := range []string{"user:u3", "user:u5"} {
		if it := o.find(id); o.code != 1 || !strings.Contains(it.Blocked, "without a password cannot be unlocked; declare password") {
			t.Errorf("%s: %s", id, o)
		}
	}
	if got := m.Shell("getent shadow u4 | cut -d: -f2; getent passwd u5 || true"); got != "$6$a$b" {
		t.Errorf("the accounts are %q", got)
	}
}

// TestAPlanKnowsWhatCannotWork: a check blocks what the apply could not do. Otherwise half of the plan would be done before somebody notices.
func TestAPlanKnowsWhatCannotWork(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.acceptDroppedAccess()
	m.Shell("useradd -m ann; mkdir -p -m 700 /etc/gyrum/secrets; echo plain >/etc/gyrum/secrets/p; chmod 600 /etc/gyrum/secrets/p; echo '# BEGIN gyrum k' >/etc/half")
	for id, tt := range map[string]struct{ resource, says string }{
		"ssh_key:lee#a": {"- {type: user, name: lee}\n- {type: ssh_key, user: lee, name: a, key: " + laptop + "}", "home directory /home/lee does not exist"},
		"user:ann":      {`- {type: user, name: ann, password: {secret_ref: "file:/etc/gyrum/secrets/p"}}`, "is not a password hash"},
		"ssh_key:ann#a": {"- {type: file, path: /home/ann/.ssh/authorized_keys, owner: ann, content: x}\n- {type: ssh_key, user: ann, name: a, key: " + laptop + "}",
			"the same path as file:/home/ann/.ssh/authorized_keys"},
		"line:/etc/half#k": {`- {type: line, path: /etc/half, key: k, block: "a\nb"}`, `"# END gyrum k" is missing`},
	} {
		m.resources(tt.resource)
		if c := m.check(); c.code != 1 || !strings.Contains(c.find(id).Blocked+c.find(id).Reason.Text, tt.says) {
			t.Errorf("%s: %s", id, c)
		}
	}
	m.resources("- {type: file, path: /home/ann/.ssh/authorized_keys, owner: ann, group: ann, mode: \"0640\"}\n- {type: ssh_key, user: ann, name: a, key: " + laptop + "}")
	m.Shell("install -d -m 700 -o ann /home/ann/.ssh; install -o ann /dev/null /home/ann/.ssh/authorized_keys")
	m.converge() // only its mode and owner are managed
	m.resources("- {type: user, name: lee}\n- {type: directory, path: /home/lee, owner: lee}\n- {type: ssh_key, user: lee, name: a, key: " + laptop + "}")
	m.converge()
}
