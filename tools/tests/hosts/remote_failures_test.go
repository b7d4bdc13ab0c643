package hosts

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// testSSHD is a further sshd of a host, with its own log and its own penalties.
type testSSHD struct {
	*managed
	log string
}

// startSSHD starts an sshd with a banner that ends with the subtest.
func (m *managed) startSSHD(port int, options string) testSSHD {
	unit := fmt.Sprint("sshd-", port)
	s := testSSHD{m, "/run/" + unit + ".log"}
	m.Write("/etc/banner", "Permission denied to strangers.\n")
	m.Shell(fmt.Sprintf("rm -f %s; systemd-run -q --collect -u %s /usr/sbin/sshd -D -E %[1]s -p %[3]d "+
		"-o PidFile=none -o LogLevel=VERBOSE -o Banner=/etc/banner %s", s.log, unit, port, options))
	m.t.Cleanup(func() { m.Shell("systemctl stop " + unit) })

	m.await("grep -q 'Server listening' " + s.log)
	return s
}

// counts asserts how many lines of the log begin with a text.
func (s testSSHD) counts(text string, want int) {
	s.t.Helper()
	log := s.Shell("cat " + s.log)
	if got := strings.Count("\n"+log, "\n"+text); got != want {
		s.t.Errorf("sshd has logged %q %d times, want %d:\n%s", text, got, want, log)
	}
}

// occupy takes the only place of an sshd with MaxStartups=1 until that has dropped two connections.
func (s testSSHD) occupy(port int) {
	s.Shell(fmt.Sprintf(`systemd-run -q bash -c 'exec 3<>/dev/tcp/127.0.0.1/%d
		until [ "$(grep -c "^drop connection" %s)" -ge 2 ]; do sleep .1; done'`, port, s.log))
	s.await("grep -q '^Connection from' " + s.log)
}

// sshConfig sets the operator's ssh_config. The host t is at port 2201, and its jump host at 2202.
func (m *managed) sshConfig(first, user, jumpUser string) {
	config := first + "\nHost target*\nHostName t\nPort 2201\nUser " + user
	if jumpUser != "" {
		config += "\nProxyJump jump\nHost jump\nHostName t\nPort 2202\nUser " + jumpUser
	}
	m.temporarily("/home/op/.ssh/config", config)
	m.logInAs("target")
}

func TestFailedLoginsAreToldApart(t *testing.T) {
	t.Parallel()
	host := bootSSH(t, "t", lockoutRecipe(), nil)
	host.Shell(`useradd -m -p '*' -e 1970-01-02 expired; useradd -m -p '*' stranger
		echo DenyUsers stranger >>/etc/ssh/sshd_config.d/test.conf`)
	const (
		check   = "gyrum ssh check"
		expired = "Your account has expired"
		denied  = "stranger@t: Permission denied (publickey)"
		quiet   = "LogLevel QUIET"
	)

	for _, c := range []struct {
		name, user, jumpUser, command, reason string
		// logins and jumpLogins count the connections to the host and to its jump host.
		logins, jumpLogins int
	}{
		{"PAM refuses the account", "expired", "", atTerminal(check), expired, 1, 0},
		{"PAM refuses it behind a jump host", "expired", "plain", check, expired, 1, 1},
		{"no key is accepted", "stranger", "", check, denied, 1, 0},
		{"a refused key is repeated with prompts", "stranger", "", atTerminal(check), denied, 2, 0},
		{"sudo refuses behind a jump host", "pw", "plain", check, "--sudo-password-file", 1, 1},
		{"PAM of the jump host refuses", "nopw", "expired", check, expired, 0, 2},
	} {
		var outputs []string
		for _, level := range []string{"INFO", "QUIET", "VERBOSE", "DEBUG3"} {
			host.sshCase(c.name+" at "+level, func(m *managed) {
				target, jump := m.startSSHD(2201, ""), m.startSSHD(2202, "")
				m.sshConfig("UserKnownHostsFile /dev/null\nLogLevel "+level, c.user, c.jumpUser)

				out := strings.Join(strings.Fields(m.operator(1, c.command)), " ")
				m.mentionsAll(out, c.reason)
				target.counts("Connection from", c.logins)
				jump.counts("Connection from", c.jumpLogins)
				outputs = append(outputs, out)
			})
		}
		isNoisy := regexp.MustCompile(`debug\d|OpenSSH_|Authenticated|Transferred|Killed|direct-tcpip`).MatchString
		if slices.ContainsFunc(outputs, isNoisy) {
			t.Errorf("%s: the messages have ssh's log: %q", c.name, outputs)
		}
	}

	for _, c := range []struct {
		config string
		logins int
	}{{"LogLevel INFO", 1}, {quiet, 2}, {"ControlMaster auto\nControlPath ~/master-%C\nControlPersist 1", 2}} {
		host.sshCase("a jump host accepts no key, with "+strings.Fields(c.config)[1], func(m *managed) {
			jump := m.startSSHD(2202, "")
			m.sshConfig(c.config, "nopw", "stranger")
			m.operator(1, check, denied)
			jump.counts("Connection from", c.logins)
		})
	}

	host.sshCase("a drop behind a jump host is repeated", func(m *managed) {
		target := m.startSSHD(2201, "-o MaxStartups=1")
		m.startSSHD(2202, "")
		m.sshConfig(quiet, "pw", "plain")
		target.occupy(2201)
		m.operator(0, "echo open sesame | "+check+" --sudo-password-file -", "1 in sync")
		target.counts("Accepted publickey", 1)
	})
	host.sshCase("a drop by the jump host is repeated", func(m *managed) {
		m.startSSHD(2201, "")
		jump := m.startSSHD(2202, "-o MaxStartups=1")
		m.sshConfig("", "nopw", "plain")
		jump.occupy(2202)
		m.operator(0, check, "1 in sync")
		jump.counts("Accepted publickey", 1)
	})
	host.sshCase("a quiet ssh asks for a password", func(m *managed) {
		target := m.startSSHD(2201, "-o PasswordAuthentication=yes")
		m.temporarily("/etc/sudoers.d/z", "pw ALL=NOPASSWD: ALL")
		m.sshConfig(quiet+"\nPubkeyAuthentication no", "pw", "")
		m.operator(0, atTerminal(check, "password:", "open sesame"), "1 in sync")
		target.counts("Connection from", 2)
	})
	host.sshCase("no password is made up if /tmp is noexec", func(m *managed) {
		m.Shell("mount -t tmpfs -o noexec tmpfs /tmp")
		defer m.Shell("umount -l /tmp")
		jump := m.startSSHD(2202, "-o PasswordAuthentication=yes -o PubkeyAuthentication=no")
		m.sshConfig("", "nopw", "pw")
		m.operator(1, check, "the password of a jump host")
		jump.counts("Connection from", 1)
		jump.counts("Failed", 0)
	})
	host.sshCase("a quiet ssh does not undo the role sshd", func(m *managed) {
		m.temporarily("/home/op/.ssh/config", quiet)
		m.Shell(`sed -i 's|^AuthorizedKeysFile|& .ssh/authorized_keys|' /etc/ssh/sshd_config.d/test.conf
			chmod 0440 /etc/sudoers.d/test; systemctl restart ssh`)
		m.operator(0, `mkdir -p ~/own/hosts; cd ~/own; echo 'strict: true' >catalog.yaml; gyrum role add sshd
			printf 'name: t\nssh: root@t\nroles: [sshd]\nvalues: {sshd: {root_login: false, key: %s}}\n' \
				"$(cat ~/.ssh/id_ed25519.pub)" >hosts/t.yaml
			gyrum ssh apply --auto-confirm`, "ssh: ops@t", "1 host converged")
		if n := m.logged("Connection closed by authenticating user root"); n != 1 {
			m.t.Errorf("root was refused %d times", n)
		}
		m.operator(255, "ssh root@t true")
		m.operator(0, "ssh ops@t sudo -n true")
	})
}

// TestAJumpHostWithAPassword follows the operator's guide with five hosts.
func TestAJumpHostWithAPassword(t *testing.T) {
	t.Parallel()
	guide, err := readRepository("docs/operator-guide.md")
	if err != nil {
		t.Fatal(err)
	}
	config := regexp.MustCompile(`(?m)^    Host jump\n(     .*\n)+`).Find(guide)
	open := regexp.MustCompile(`ssh -\w+ jump`).Find(guide)
	if config == nil || open == nil {
		t.Fatal("the guide does not show a control master for a jump host")
	}

	m := bootSSH(t, "t", lockoutRecipe(), nil)
	// Each login looks like another machine.
	m.Shell("cd /proc/sys/kernel/random; umount boot_id; mount --bind uuid boot_id")
	target := m.startSSHD(2201, "")
	jump := m.startSSHD(2202, "-o PasswordAuthentication=yes -o PubkeyAuthentication=no")
	m.sshConfig(string(config), "nopw", "pw")
	if err := os.Remove(m.catalog + "/hosts/t.yaml"); err != nil {
		t.Fatal(err)
	}
	for i := range 5 {
		m.put(fmt.Sprintf("hosts/target%d.yaml", i), fmt.Sprintf("name: target%d\nroles: [t]\n", i))
	}

	// The terminal must stay until the master has left it.
	m.operator(0, atTerminal(string(open)+" && ssh -O check jump", "password:", "open sesame"))
	m.operator(0, "gyrum ssh check", "5 in sync")
	m.resources(fileWith("/etc/jumped", "a"))
	m.operator(0, "gyrum ssh apply target0 --auto-confirm", "new login works")
	target.counts("Accepted publickey", 7)
	jump.counts("Connection from", 1)
}

func TestHardenedSudo(t *testing.T) {
	t.Parallel()
	host := bootSSH(t, "t", lockoutRecipe(), nil)
	const apply = "echo open sesame | gyrum ssh apply --auto-confirm --sudo-password-file -"
	applies := func(m *managed) {
		m.Shell("rm -rf /srv/hard")
		m.resources(`- {type: directory, path: /srv/hard}
			- {type: command, id: "command:make", run: touch /srv/hard/made, creates: /srv/hard/made}`)
		m.operator(0, apply, "new login works")
		m.prints("stat -c %a /srv/hard /srv/hard/made", "755\n644")
	}

	host.sshCase("logs, a pty, a umask and noexec mounts", func(m *managed) {
		m.Shell("mount -t tmpfs -o noexec tmpfs /tmp; mount -t tmpfs -o noexec tmpfs /var/tmp")
		defer m.Shell("umount -l /tmp /var/tmp")
		m.temporarily("/etc/sudoers.d/y", "Defaults use_pty, log_input, log_output, umask=0077, umask_override")
		m.logInAs("pw@t")
		applies(m)
	})
	for _, option := range []string{"noexec", "requiretty"} {
		host.sshCase(option, func(m *managed) {
			m.temporarily("/etc/sudoers.d/y", "Defaults "+option)
			m.logInAs("pw@t")
			out := strings.Join(strings.Fields(m.operator(1, apply)), " ")
			advice := regexp.MustCompile(`"(Defaults:USER !` + option + `)"`).FindStringSubmatch(out)
			if advice == nil {
				m.t.Fatalf("no advice: %s", out)
			}

			m.temporarily("/etc/sudoers.d/z", strings.Replace(advice[1], "USER", "pw", 1))
			applies(m)
		})
	}
	host.sshCase("the tag NOEXEC", func(m *managed) {
		m.temporarily("/etc/sudoers.d/z", "nopw ALL=NOPASSWD:NOEXEC: ALL")
		m.operator(1, apply, "NOEXEC")
	})
}

// TestARebootOutlastsNologin keeps /run/nologin, which systemd creates at the boot, until sshd has
// refused more logins than OpenSSH 10 allows in quick succession.
func TestARebootOutlastsNologin(t *testing.T) {
	t.Parallel()
	network := realhost.NewNetwork(t)
	controller := bootSSH(t, "controller", lockoutRecipe(), network)
	m := bootSSH(t, "t", lockoutRecipe(), network)
	m.Write("/etc/ssh/keys", controller.Shell("cat /etc/ssh/keys"))
	m.Write("/etc/systemd/system/systemd-user-sessions.service.d/test.conf", "[Service]\nExecStart=\nExecStart=true\n")
	m.patchRepository("main", debOf("p-core", "1"))
	m.Shell("apt-get update; apt-get install -y p-core; touch /run/reboot-required")
	m.patchRepository("main", debOf("p-core", "2"))
	controller.Write("/home/op/.ssh/config", "LogLevel INFO\n")
	controller.logInAs("nopw@" + m.Address())

	patch := controller.Start(asOperator("gyrum ssh patch --reboot --auto-confirm")...)
	m.AwaitReboot()
	m.PowerOn()
	const refusals = 5
	m.await("test $(journalctl -b -o cat | grep -c 'Access denied for user nopw by PAM') -ge " + strconv.Itoa(refusals))
	m.Shell("rm /run/nologin")

	if r := patch.Wait(); r.Code != 0 || !strings.Contains(r.Stdout+r.Stderr, "rebooted, checked and healthy") {
		t.Errorf("the patch: %s", r)
	}
	m.prints("journalctl --sync; journalctl -o cat | grep 'drop connection'", "")
}

func TestAQuietSSHHidesNoReasonOfAClone(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	recipe := realhost.WithArchive()
	recipe.Installed = []string{"git"}
	m := bootSSH(t, "t", recipe, nil)
	m.Write("/root/.ssh/config", "LogLevel QUIET\n")

	r := m.Try("gyrum bootstrap --catalog plain@t:/srv/catalog.git")
	m.mentionsAll(r.Stdout+r.Stderr, "plain@t: Permission denied (publickey)")
}
