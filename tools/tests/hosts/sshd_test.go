package hosts

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// bootInstalled starts the host t with some of Debian's packages installed.
func bootInstalled(t *testing.T, packages string) *managed {
	t.Helper()
	catalog := t.TempDir()
	if err := os.Chmod(catalog, 0o755); err != nil {
		t.Fatal(err)
	}
	recipe := realhost.WithArchive()
	// The shared list names packages of Debian 12.
	if recipe.Suite != "bookworm" || slices.ContainsFunc(strings.Fields(packages), func(name string) bool { return !slices.Contains(recipe.Archive, name) }) {
		recipe.Archive = strings.Fields(packages)
	}
	recipe.Installed = strings.Fields(packages)
	m := &managed{t: t, catalog: catalog}
	m.Host = realhost.Boot(t, realhost.Options{Recipe: &recipe, Hostname: "t", Binds: []realhost.Bind{
		{Outside: catalog, Inside: "/c"}, ownCache(t), {Outside: program, Inside: "/opt/gyrum"},
	}})
	m.put("hosts/t.yaml", "name: t\nroles: [t]\n")
	return m
}

// TestSSHDKeywordsWhoseFirstValueDoesNotWin compares gyrum's warnings with what sshd -T reports.
func TestSSHDKeywordsWhoseFirstValueDoesNotWin(t *testing.T) {
	t.Parallel()
	m := bootInstalled(t, "openssh-server")
	const dir = "/etc/ssh/sshd_config.d/"
	m.Shell("systemctl stop ssh; mkdir -p /run/sshd")
	for _, c := range []struct{ keyword, own, other, code string }{
		{"MaxStartups", "11:30:60", "12:30:60", "overridden"},
		{"PerSourceNetBlockSize", "24:64", "16:64", "overridden"},
		{"PerSourceMaxStartups", "5", "7", "overridden"},
		{"AllowUsers", "root", "daemon", "list-extended"},
	} {
		m.Write(dir+"50.conf", c.keyword+" "+c.own+"\n")
		m.resources("- {type: file, path: " + dir + "50.conf, content: \"" + c.keyword + " " + c.own + "\\n\"}\n")
		for _, file := range []string{"10.conf", "90.conf"} {
			m.Write(dir+file, c.keyword+" "+c.other+"\n")
			effective := m.Shell("/usr/sbin/sshd -T | sed -n 's/^" + strings.ToLower(c.keyword) + " //p'")
			o := m.check()
			if warned := o.find("file:"+dir+"50.conf").Reason.Code == c.code; warned != (effective != c.own) {
				t.Errorf("with %s in %s, sshd has %q: %s", c.keyword, file, effective, o)
			}
			m.Shell("rm " + dir + file)
		}
	}

	// The advice to rename a file would put the settings of an old copy into force.
	for name, isProblem := range map[string]bool{"60-own": true, "60.conf.disabled": false, "60.conf_old": false} {
		m.Write(dir+name, "MaxAuthTries 9\n")
		m.resources("- {type: file, path: " + dir + name + ", content: \"MaxAuthTries 9\\n\"}\n")
		m.prints("/usr/sbin/sshd -T | grep ^maxauthtries", "maxauthtries 6")
		if o := m.check(); (o.code == 2) != isProblem {
			t.Errorf("%s: %s", name, o)
		}
	}
}

func TestKeysAreWhereSSHDReadsThem(t *testing.T) {
	t.Parallel()
	host := bootInstalled(t, "openssh-server")
	host.acceptDroppedAccess()
	key := host.Shell("ssh-keygen -q -t ed25519 -N '' -C test -f /root/key; cat /root/key.pub")
	configure := func(m *managed, settings string) {
		m.Write("/etc/ssh/sshd_config.d/test.conf", settings+"\n")
		m.Shell("systemctl reset-failed ssh; systemctl restart ssh")
	}
	declare := func(user, state string) string {
		return fmt.Sprintf("- {type: ssh_key, user: %s, name: k, key: %q, state: %s}\n", user, key, state)
	}
	login := func(m *managed, user string, want bool) {
		m.t.Helper()
		r := m.Try("ssh -i /root/key -o BatchMode=yes -o StrictHostKeyChecking=no -o KexAlgorithms=curve25519-sha256 " + user + "@127.0.0.1 echo in")
		if want && r.Stdout != "in\n" || !want && !strings.Contains(r.Stderr, "Permission denied") {
			m.t.Fatalf("login of %s, want %v: %s", user, want, r)
		}
	}
	const account = "useradd -m $u; install -d -o $u -m 700 /home/$u/.ssh; "

	for _, c := range []struct{ name, user, settings, before, after string }{
		{"authorized_keys2", "a", "", account + "install -o $u /root/key.pub /home/$u/.ssh/authorized_keys2", ""},
		{"a central directory", "b", "AuthorizedKeysFile /etc/ssh/keys/%u/%U", "useradd $u", "test ! -e /home/b"},
		{"a Match block", "c", "Match Group staff\nAuthorizedKeysFile \"%h/my keys\"", account + "usermod -aG staff $u", ""},
		{"a file for some addresses", "d", "Match Address 127.0.0.1\nAuthorizedKeysFile /etc/ssh/%u.keys", account + "cp /root/key.pub /etc/ssh/d.keys", ""},
		{"root's symlink", "root", "", "mkdir -p /etc/pve /root/.ssh; echo '# kept' >/etc/pve/keys; ln -s ../../etc/pve/keys /root/.ssh/authorized_keys",
			"test -L /root/.ssh/authorized_keys && grep -q kept /etc/pve/keys"},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := host.in(t)
			m.Shell("u=" + c.user + "; " + c.before)
			configure(m, c.settings)
			for _, state := range []string{"present", "absent"} {
				m.resources(declare(c.user, state))
				if c.user == "root" && state == "absent" { // it is the last way in
					m.apply("--undo-on", "never")
				} else {
					m.converge()
				}
				login(m, c.user, state == "present")
			}
			if o := m.undo(); o.code != 0 {
				t.Errorf("undo: %s", o)
			}
			login(m, c.user, true)
			m.Shell(c.after)
		})
	}

	t.Run("options in the unit", func(t *testing.T) {
		m := host.in(t)
		m.Shell("useradd h; mkdir -p /etc/systemd/system/ssh.service.d; echo 'AuthorizedKeysFile /etc/ssh/%u.unit' >/etc/ssh/other")
		defer m.Shell("rm -r /etc/systemd/system/ssh.service.d; systemctl daemon-reload")
		m.resources(declare("h", "absent"))
		for _, options := range []string{`-D -o "AuthorizedKeysFile /etc/ssh/%%u.unit"`, "$MORE\nEnvironment='MORE=-oUsePAM=yes -Df /etc/ssh/other'"} {
			m.Write("/etc/systemd/system/ssh.service.d/o.conf", "[Service]\nExecStart=\nExecStart=/usr/sbin/sshd "+options+"\n")
			m.Shell("cp /root/key.pub /etc/ssh/h.unit; systemctl daemon-reload")
			configure(m, "")
			login(m, "h", true)
			m.converge()
			login(m, "h", false)
		}
	})

	t.Run("options that only the running sshd shows", func(t *testing.T) {
		m := host.in(t)
		configure(m, "")
		m.Shell("u=i; " + account + "cp /root/key.pub /etc/ssh/i.wrapped; mkdir -p /etc/systemd/system/ssh.service.d")
		defer m.Shell("rm -r /etc/systemd/system/ssh.service.d; systemctl daemon-reload")
		m.Write("/etc/ssh/wrapper", "exec /usr/sbin/sshd -D -o 'AuthorizedKeysFile /etc/ssh/%u.wrapped'\n")
		m.Write("/etc/systemd/system/ssh.service.d/o.conf", "[Service]\nExecStart=\nExecStart=/bin/sh /etc/ssh/wrapper\n")
		m.Shell("systemctl daemon-reload")
		configure(m, "")
		m.resources(declare("i", "absent"))
		login(m, "i", true)
		m.warns(map[string]string{"ssh_key:i#k": "key-accepted"})
		m.Shell("rm /etc/ssh/i.wrapped")
		m.warns(nil)
		m.Shell("install -o i /root/key.pub /home/i/.ssh/authorized_keys")
		m.resources(declare("i", "present"))
		login(m, "i", false)
		m.warns(map[string]string{"ssh_key:i#k": "key-ignored"})
	})

	t.Run("a new user, with useradd's defaults and without PAM", func(t *testing.T) {
		m := host.in(t)
		configure(m, "UsePAM no")
		m.Shell("useradd -D -b /srv")
		defer m.Shell("useradd -D -b /home")
		m.resources("- {type: user, name: e}\n- {type: directory, path: /srv/e, owner: e}\n" + declare("e", "present"))
		if o := m.check(); o.code != 2 {
			t.Errorf("check: %s", o)
		}
		m.converge()
		login(m, "e", true)
	})

	t.Run("what an apply cannot change is reported", func(t *testing.T) {
		m := host.in(t)
		m.Shell("cp /root/key.pub /etc/ssh/all; useradd g; u=f; " + account + "install -o f /root/key.pub /home/f/.ssh/authorized_keys")
		m.Shell("for u in j k; do " + account + "install -o $u /root/key.pub /home/$u/.ssh/authorized_keys; done; usermod -p '*' -e 2020-01-01 j; usermod -s /bin/missing k")
		for _, c := range []struct{ settings, user, state, reason string }{
			{"UsePAM no", "j", "present", "key-ignored"},
			{"", "k", "present", "key-ignored"},
			{"AuthenticationMethods password", "f", "present", "key-ignored"},
			{"UsePAM no", "f", "present", "key-ignored"},
			{"AllowUsers a", "f", "present", "key-ignored"},
			{"RevokedKeys /etc/ssh/all", "f", "present", "key-ignored"},
			{"AuthorizedKeysFile /etc/ssh/everyone", "f", "present", "key-ignored"},
			{"AuthorizedKeysFile /etc/ssh/all", "g", "absent", "present"},
			{"AuthorizedKeysCommand /bin/cat /etc/ssh/all\nAuthorizedKeysCommandUser nobody", "g", "absent", "key-unverified"},
		} {
			configure(m, c.settings)
			m.resources(declare(c.user, c.state))
			if o := m.apply(); o.find("ssh_key:"+c.user+"#k").Reason.Code != c.reason {
				t.Errorf("%s: %s", c.settings, o)
			}
			login(m, c.user, c.state == "absent")
		}
		configure(m, "PermitRootLogin forced-commands-only")
		m.resources(declare("root", "present"))
		m.convergeWith("ssh_key:root#k", "key-ignored")
		if r := m.Try("ssh -i /root/key -o BatchMode=yes -o StrictHostKeyChecking=no root@127.0.0.1 true"); r.Code != 255 { // sshd hangs up after the authentication
			t.Errorf("login of root: %s", r)
		}
	})
}
