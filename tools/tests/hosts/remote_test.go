package hosts

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// sshSetup creates the accounts of a host: op runs the controller, nopw has sudo without a password, pw has it with one, and plain
// has none. Only op's PATH has gyrum.
const sshSetup = `
for user in op nopw pw plain; do useradd -m -s /bin/bash -p '*' $user; done
echo 'pw:open sesame' | chpasswd
printf 'nopw ALL=(ALL) NOPASSWD: ALL\npw ALL=(ALL) ALL\nDefaults timestamp_timeout=0\n' >/etc/sudoers.d/test
echo "127.0.0.1 localhost $(hostname)" >/etc/hosts
runuser -u op -- ssh-keygen -q -t ed25519 -N '' -f /home/op/.ssh/id_ed25519
cp /home/op/.ssh/id_ed25519.pub /etc/ssh/keys
printf 'AuthorizedKeysFile /etc/ssh/keys\nPasswordAuthentication no\nKexAlgorithms curve25519-sha256\n' >/etc/ssh/sshd_config.d/test.conf
printf 'StrictHostKeyChecking accept-new\nLogLevel ERROR\n' >/etc/ssh/ssh_config.d/test.conf
systemctl restart ssh`

// reloadSSHD reloads sshd and waits until it listens again. systemctl returns as soon as it has sent
// the signal, and the port is closed while sshd executes itself. The new sshd writes its pid file
// after it has opened the port.
const reloadSSHD = "rm -f /run/sshd.pid; systemctl reload ssh; " +
	"timeout 60 sh -c 'until test -s /run/sshd.pid; do sleep .05; done'"

// bootSSH starts a host with sshd and sudo that can be its own controller. network may be nil.
func bootSSH(t testing.TB, name string, recipe realhost.Recipe, network *realhost.Network) *managed {
	t.Helper()
	recipe.Installed = append([]string{"openssh-server", "sudo"}, recipe.Installed...)
	m := &managed{t: t, catalog: t.TempDir()}
	if err := os.Chmod(m.catalog, 0o755); err != nil {
		t.Fatal(err)
	}
	m.Host = realhost.Boot(t, realhost.Options{Recipe: &recipe, Hostname: name, Network: network, Binds: []realhost.Bind{
		{Outside: m.catalog, Inside: "/c"}, ownCache(t), {Outside: program, Inside: "/opt/gyrum"},
	}})
	m.Shell(sshSetup)
	m.logInAs("nopw@t")
	m.resources("")
	return m
}

func (m *managed) logInAs(destination string) {
	m.put("hosts/t.yaml", fmt.Sprintf("name: t\nssh: %q\nroles: [t]\n", destination))
}

// asOperator returns the command line that runs a shell command as op in the catalog, without a terminal.
func asOperator(script string) []string {
	return []string{"setsid", "-w", "setpriv", "--reuid=op", "--regid=op", "--clear-groups", "env", "-C", "/c", "HOME=/home/op", "sh", "-c", script}
}

// operator runs a shell command as op, and asserts its exit code and parts of its output.
func (m *managed) operator(code int, script string, parts ...string) string {
	m.t.Helper()
	r := m.Run(asOperator(script)...)
	if r.Code != code {
		m.t.Fatalf("%s: want exit code %d: %.3000s", script, code, r)
	}
	for _, part := range parts {
		if !strings.Contains(r.Stdout+r.Stderr, part) {
			m.t.Errorf("%s: the output lacks %q: %.3000s", script, part, r)
		}
	}
	return r.Stdout + r.Stderr
}

// prints asserts the output of a shell command of root.
func (m *managed) prints(script, want string) {
	m.t.Helper()
	if r := m.Try(script); strings.TrimSpace(r.Stdout) != want {
		m.t.Errorf("%s: want %q, got %s", script, want, r)
	}
}

// temporarily writes a file that is deleted when the subtest ends.
func (m *managed) temporarily(path, content string) {
	m.Write(path, content+"\n")
	m.t.Cleanup(func() { m.Shell("rm -f " + path) })
}

// sshCase runs a subtest that starts with the usual login and a catalog without resources.
func (m *managed) sshCase(name string, run func(m *managed)) {
	m.t.(*testing.T).Run(name, func(t *testing.T) {
		m := m.in(t)
		m.logInAs("nopw@t")
		m.resources("")
		run(m)
	})
}

// logged returns how many lines of the system's log contain a text.
func (m *managed) logged(text string) int {
	return strings.Count(m.Shell("journalctl --sync; journalctl -o cat"), text)
}

// atTerminal returns a command that runs another at a terminal. The arguments are prompts and their answers in turn.
func atTerminal(command string, dialogue ...string) string {
	script := "rm -f ~/typescript; ("
	for i := 0; i < len(dialogue); i += 2 {
		script += fmt.Sprintf("until grep -qs -e '%s' -e 'Script done' ~/typescript; do sleep .1; done; echo '%s'; ", dialogue[i], dialogue[i+1])
	}
	return script + "until grep -qs 'Script done' ~/typescript; do sleep .1; done) | script -efc '" + command + "' ~/typescript"
}

// Security claim: Root runs an uploaded program only with the right digest and where no other user
// can write. The sudo password is sent once per login, after the prompt, and stays out of sudo's
// input log.
func TestSSHLogins(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	host := bootSSH(t, "t", realhost.WithArchive(), nil)
	const stored = "/var/lib/gyrum/ssh/gyrum-*/gyrum"
	host.sshCase("run", func(m *managed) {
		m.put("hosts/pw.yaml", "name: pw\nssh: pw@t\nroles: []\n")
		defer os.Remove(m.catalog + "/hosts/pw.yaml")

		m.operator(0, "gyrum ssh run t pw -- id -un", "pw: ok\n  pw\n\nt: ok\n  nopw\n")
		const names = ` 'a b' "it's" '$HOME' '*' '!!' 'two` + "\n" + `lines'`
		m.Shell("mkdir /srv/run")
		m.operator(0, "echo open sesame | gyrum ssh run t pw --sudo --sudo-password-file - -- env -C /srv/run touch"+names,
			"pw, t: ok\n")
		m.prints("cd /srv/run; rm"+names+" && ls | wc -l", "0")

		const wait = " -- sh -c ': >/tmp/begun; while [ -e /srv/run ]; do sleep .1; done'"
		defer m.Shell("rmdir /srv/run")
		m.operator(1, "gyrum ssh run t"+wait+" & until [ -e /tmp/begun ]; do sleep .1; done; kill -INT $!; wait $!",
			"may still be running")
		m.operator(1, "gyrum ssh run t --timeout 1s"+wait, "no result within --timeout 1s")
		m.prints("ls /var/lib/gyrum", "")
	})
	host.sshCase("the program is uploaded once", func(m *managed) {
		m.operator(0, "gyrum ssh check", "first contact", "/var/lib/gyrum/ssh", "gyrum ssh remove", "1 in sync")
		m.Shell("test $(sha256sum " + stored + " | cut -c-64) = $(echo " + stored + " | grep -oE '[0-9a-f]{64}')")
		inode, logins := m.Shell("stat -c %i "+stored), m.logged("Accepted publickey")
		m.operator(0, "gyrum ssh check")
		m.prints("stat -c %i "+stored, inode)
		if n := m.logged("Accepted publickey") - logins; n != 1 {
			m.t.Errorf("a warm check took %d logins", n)
		}
	})
	host.sshCase("a host gets the modules that it needs", func(m *managed) {
		defer m.resources("")
		m.resources("- {type: line, path: /etc/needed, key: k, line: text, create: '0644'}")
		m.operator(2, "gyrum ssh check")
		m.prints("cat /var/lib/gyrum/ssh/gyrum-*/verified", "line")
		m.operator(0, "gyrum ssh apply --auto-confirm")
		m.prints("cat /var/lib/gyrum/ssh/gyrum-*/verified", "line directory file symlink")
		m.prints("find /var/lib/gyrum/ssh -name gyrum-link", "")
		m.Shell(stored + " undo last --auto-confirm; test ! -e /etc/needed") // as the timer would, without a controller

		m.operator(0, "gyrum ssh apply --auto-confirm")
		m.resources("")
		m.operator(0, "gyrum ssh cleanup --auto-confirm", "1 host converged")
		m.prints("cat /var/lib/gyrum/ssh/gyrum-*/verified", "line directory file symlink")

		// As after an upgrade, the host lacks a module that only its journal asks for.
		m.Shell("rm -r /var/lib/gyrum/ssh/gyrum-*")
		m.operator(0, "gyrum ssh cleanup --auto-confirm")
		m.Shell("cmp /opt/gyrum/gyrum " + stored)
		m.operator(0, "gyrum ssh undo --auto-confirm", "1 host converged")
		m.prints("find /var/lib/gyrum/ssh -name gyrum-link", "")
	})
	host.sshCase("a damaged upload is rejected and a damaged program is replaced", func(m *managed) {
		m.Shell("truncate -s 1000 " + stored)
		m.Shell(`mv /usr/bin/dpkg-deb /root; printf '#!/bin/sh\necho zstd\n' >/usr/bin/dpkg-deb; chmod +x /usr/bin/dpkg-deb`)
		defer m.Shell("mv /root/dpkg-deb /usr/bin")
		m.operator(1, "gyrum ssh check", "wrong SHA-256 digest")
		m.prints("ls /var/lib/gyrum/ssh | grep part", "")
		m.Shell("rm /usr/bin/dpkg-deb") // gzip takes its place
		m.operator(0, "gyrum ssh cleanup --auto-confirm")
		m.Shell("cmp /opt/gyrum/gyrum " + stored)
	})
	host.sshCase("root through a jump host", func(m *managed) {
		m.temporarily("/etc/jump", "Host behind\nHostName t\nUser root\nProxyJump plain@t")
		m.logInAs("behind")
		m.operator(0, "gyrum ssh check -F /etc/jump")
	})
	host.sshCase("bashrc prints", func(m *managed) {
		m.temporarily("/home/nopw/.bashrc", `echo '{"Reply":{}}'; echo password: >&2; printf 'no newline'`)
		m.operator(0, "ssh nopw@t true", "no newline")
		m.operator(0, "gyrum ssh check", "1 in sync")
	})
	host.sshCase("message of the day", func(m *managed) {
		m.temporarily("/etc/motd", "welcome aboard")
		m.operator(0, "ssh -T nopw@t", "welcome aboard")
		if out := m.operator(0, "gyrum ssh check -o json"); !strings.HasPrefix(out, "{") || strings.Contains(out, "aboard") {
			m.t.Error("the output is not only JSON")
		}
	})
	host.sshCase("a password is sent only after the prompt", func(m *managed) {
		m.temporarily("/etc/sudoers.d/log", "Defaults log_input, !compress_io")
		for _, login := range []string{"nopw@t", "pw@t"} {
			m.logInAs(login)
			m.operator(0, "echo open sesame | gyrum ssh check --sudo-password-file -")
		}
		m.prints("find /var/log/sudo-io -name stdin -size +0 | wc -l; grep -rl sesame /var/log", "2")
	})
	host.sshCase("a wrong password is tried once", func(m *managed) {
		m.logInAs("pw@t")
		m.operator(1, "echo wrong | gyrum ssh check --sudo-password-file -", "sudo rejected the password")
		m.awaitOutput("journalctl -o cat | grep -o '[0-9]* incorrect password attempt' || true", "1 incorrect password attempt")
		m.operator(1, "gyrum ssh check", "--sudo-password-file")
	})
	host.sshCase("host key, password and confirmation at a terminal", func(m *managed) {
		m.logInAs("pw@t")
		m.temporarily("/home/op/.ssh/config", "StrictHostKeyChecking ask\nHostKeyAlias new")
		m.resources("- {type: file, path: /etc/asked, content: a}")
		m.operator(0, atTerminal("gyrum ssh apply", "continue connecting", "yes", "sudo password", "open sesame", "Type yes", "yes"))
		m.prints("cat /etc/asked", "a")
	})
	host.sshCase("sudo refuses", func(m *managed) {
		m.temporarily("/etc/sudoers.d/z", "Defaults:nopw requiretty\nDefaults:plain !authenticate\nplain ALL=(ALL) /bin/true")
		m.operator(1, "gyrum ssh check", "requiretty")
		m.logInAs("plain@t")
		m.operator(1, "gyrum ssh check", "not allowed", "sudo for all commands")
	})
	host.sshCase("noexec", func(m *managed) {
		m.Shell("mount -t tmpfs -o noexec,mode=700 none /var/lib/gyrum")
		defer m.Shell("umount -l /var/lib/gyrum")
		m.operator(1, "gyrum ssh check", "noexec", "--program-dir")
		m.operator(1, "gyrum ssh check --program-dir /home/plain/programs", "other than root can write to /home/plain")
		m.operator(0, "gyrum ssh check --program-dir /opt/programs")
		m.Shell("mount -o remount,exec,size=5m /var/lib/gyrum")
		m.operator(1, "gyrum ssh check", "no room for the upload", "--program-dir")
	})
	host.sshCase("a broken host is an error for itself alone", func(m *managed) {
		m.put("hosts/broken.yaml", "name: broken\nssh: plain@t\nroles: [t]\n")
		m.put("hosts/down.yaml", "name: down\nssh: ssh://t:1\nroles: [t]\n")
		defer os.Remove(m.catalog + "/hosts/broken.yaml")
		defer os.Remove(m.catalog + "/hosts/down.yaml")
		m.temporarily("/home/plain/.bashrc", "exec cat /dev/zero")
		m.operator(1, "gyrum ssh check --forks 1", "1 in sync, 2 with errors", "exceeds the limit", "Connection refused")
		m.temporarily("/home/plain/.bashrc", "exec cat")
		m.operator(1, "gyrum ssh check broken --connect-timeout 1s", "does not respond")
		m.operator(1, "gyrum ssh check broken --timeout 1s", "no result within")
		m.temporarily("/home/plain/.bashrc", `printf '\033]0;title\007' >&2; exit 2`)
		if strings.ContainsAny(m.operator(1, "gyrum ssh doctor broken", "title"), "\x1b\a") {
			m.t.Error("a host controls the terminal")
		}
	})
	host.sshCase("the machine of another host", func(m *managed) {
		m.converge()
		m.put("hosts/copy.yaml", "name: copy\nssh: nopw@t\nroles: [t]\n")
		defer os.Remove(m.catalog + "/hosts/copy.yaml")
		m.operator(1, "gyrum ssh apply copy --auto-confirm", "copy and t have the same destination")
		m.put("hosts/copy.yaml", "name: copy\nssh: nopw@localhost\nroles: [t]\n")
		m.operator(1, "gyrum ssh apply --auto-confirm --state-dir /var/lib/unused", "copy and t reach the same machine")
		m.prints("ls /var/lib/unused/runs", "")
		m.operator(1, "gyrum ssh check", "1 in sync", "is host t")
		m.operator(1, "gyrum ssh status copy", "is host t")
		m.operator(0, "gyrum ssh apply copy --rename --auto-confirm && gyrum ssh check copy && gyrum ssh apply t --rename --auto-confirm")
	})
	host.sshCase("remove", func(m *managed) {
		m.Shell("umount /var/cache/gyrum; touch /var/cache/gyrum/entry") // other tests share the mounted cache
		m.operator(0, "gyrum ssh remove")
		m.prints("ls -d /var/cache/gyrum /var/lib/gyrum/ssh /etc/asked", "/etc/asked")
		m.Shell("gyrum show last")
	})
}
