package hosts

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/internal/util/seed"
	"gyrum.ai/tools/tests/realhost"
)

// ubuntuDefaults makes the settings in which an Ubuntu server differs from Debian. The test starts unattended-upgrades itself.
const ubuntuDefaults = `
systemctl stop apt-daily.timer apt-daily-upgrade.timer
systemctl disable -q --now ssh.service
systemctl enable -q --now ssh.socket
(umask 077; echo 'PasswordAuthentication yes' >/etc/ssh/sshd_config.d/50-cloud-init.conf)
echo '%admin ALL=(ALL) ALL' >>/etc/sudoers
ln -sf sudo-rs /usr/bin/sudo
rm /etc/apt/sources.list
printf 'Types: deb\nURIs: file:/srv/repo\nSuites: ./\nTrusted: yes\n' >/etc/apt/sources.list.d/ubuntu.sources
echo 'Unattended-Upgrade::Origins-Pattern { "origin=Ubuntu,archive=noble-security"; };' >/etc/apt/apt.conf.d/51ubuntu
# apt installs an update that is phased to 0 % for one machine ID in 101. This ID is not one of them.
echo 'APT::Machine-ID "0123456789abcdef0123456789abcdef";' >/etc/apt/apt.conf.d/52machine-id`

// ubuntuSuite serves packages as a suite with Ubuntu's origin, from a deb822 source.
func (m *managed) ubuntuSuite(suite string, packages ...realhost.Deb) {
	m.t.Helper()
	m.patchRepository(suite, packages...)
	m.Shell(fmt.Sprintf(`sed -i '1i Origin: Ubuntu' /srv/%[1]s/Release; cd /etc/apt/sources.list.d; rm %[1]s.list
		grep -qx 'URIs: copy:/srv/%[1]s' ubuntu.sources || printf '\nTypes: deb\nURIs: copy:/srv/%[1]s\nSuites: ./\nTrusted: yes\n' >>ubuntu.sources`, suite))
}

// TestUbuntuDefaults runs on Debian 13 with Ubuntu's defaults. It is not a run on Ubuntu.
func TestUbuntuDefaults(t *testing.T) {
	t.Parallel()
	recipe := realhost.Base()
	recipe.Suite, recipe.Installed = "trixie", []string{"sudo-rs", "unattended-upgrades"}
	recipe.Archive = append([]string{"openssh-server", "sudo"}, recipe.Installed...)
	host := bootSSH(t, "t", recipe, nil)
	host.Shell(ubuntuDefaults)
	host.prints("sudo --version 2>&1 | cut -d' ' -f1; systemctl is-active ssh.service ssh.socket", "sudo-rs\ninactive\nactive")

	host.sshCase("ssh", func(m *managed) {
		m.logInAs("pw@t")
		m.resources(`- {type: file, path: /etc/ssh/sshd_config.d/00-local.conf, content: "PasswordAuthentication no\n"}
			- {type: systemd_unit, name: ssh.service, state: started, restart_on: ["file:/etc/ssh/sshd_config.d/00-local.conf"]}`)
		const withoutKey = "ssh -o BatchMode=yes -o PubkeyAuthentication=no pw@t"
		m.operator(255, withoutKey, "(publickey,password)")
		m.operator(1, "echo wrong | gyrum ssh check --sudo-password-file -", "sudo rejected the password")
		m.operator(0, "echo open sesame | gyrum ssh apply --auto-confirm --sudo-password-file -")
		m.operator(255, withoutKey, "(publickey)")
		m.logInAs("nopw@t")
		m.operator(0, "gyrum ssh check", "1 in sync")
		m.Shell("rm /etc/ssh/sshd_config.d/00-local.conf")
	})
	host.sshCase("cloud-init's drop-in wins", (*managed).loseToCloudInit)
	host.sshCase("sshd judges generated configurations", (*managed).generatedSSHDConfigurations)
	host.sshCase("the group admin", func(m *managed) {
		m.resources("- {type: user, name: admin}\n- {type: user, name: staff}")
		o := m.apply()
		m.mentionsAll(o.find("user:admin").Blocked, "/etc/sudoers lets use sudo")
		m.mentionsAll(o.find("user:staff").Note, "the existing group staff")
		m.Shell("! id admin")
		m.resources("- {type: user, name: admin, group: users}\n- {type: user, name: staff}")
		m.converge()
		m.prints("id -nG admin", "users")
		m.Shell("for user in admin staff; do usermod --expiredate 1 $user; done") // later cases do not declare them
	})
	host.sshCase("patching", (*managed).patchUbuntu)
	host.sshCase("a package that installs a snap", func(m *managed) {
		m.ubuntuSuite("noble", debOf("snapd", "2"), debOf("firefox", "1:1snap1", "Pre-Depends: snapd"))
		m.resources(`- {type: package, name: firefox, version: "1:1snap1"}`)
		m.exits(0, m.apply().result, "unattended-upgrades may replace this version", "run snap install firefox")
		m.Shell("mkdir -p /snap/firefox/1; ln -s 1 /snap/firefox/current")
		m.exits(0, m.check().result, "version and hold do not apply")
		m.resources("- {type: package, name: firefox}")
		m.converge()
	})
	t.Run("the main job", func(t *testing.T) {
		// It counts systemd's jobs, and logind queues some for a user ten seconds after the last login.
		m := host.in(t)
		m.Await(`test -z "$(systemctl list-units --no-legend 'user@*' 'user-*')"`)
		m.roundTrip(t)
	})
	host.sshCase("the role sshd", (*managed).closeRootWithTheRole)
}

func (m *managed) loseToCloudInit() {
	const wins = "/etc/ssh/sshd_config.d/50-cloud-init.conf:1 sets another value"
	const losers = `- {type: line, path: /etc/ssh/sshd_config, key: passwords, line: PasswordAuthentication no}
		- {type: file, path: /etc/ssh/sshd_config.d/99-hard.conf, content: "X11Forwarding no\nPasswordAuthentication no\n"}
		- {type: setting, path: /etc/ssh/sshd_config.d/70-set.conf, format: ini, dialect: plain, key: PasswordAuthentication, value: "no", create: "0644"}`
	m.Shell("touch /etc/ssh/sshd_config.d/70-set.conf")
	m.Shell("systemctl stop ssh.service") // a running sshd would add warnings that it has not loaded the files; its socket stays
	m.resources(losers)
	o := m.apply()
	if o.code != 2 || len(o.last().Items) != 3 {
		m.t.Fatalf("apply: %s", o)
	}
	for _, it := range o.last().Items {
		m.mentionsAll(it.Severity+" "+it.Reason.Text, "warn sshd ignores PasswordAuthentication here", wins)
		m.mentionsAll(fmt.Sprint(o.find(it.Resource.ID).Warnings), wins)
	}
	m.prints("mkdir -p /run/sshd; sshd -T | grep ^passwordauth", "passwordauthentication yes")

	m.resources(losers + "\n- {type: file, path: /etc/ssh/sshd_config.d/50-cloud-init.conf, state: absent}")
	if o := m.converge(); o.done() != "remove file:/etc/ssh/sshd_config.d/50-cloud-init.conf" {
		m.t.Errorf("a plan that removes the winner: %s", o)
	}
	m.prints("mkdir -p /run/sshd; sshd -T | grep ^passwordauth", "passwordauthentication no")
	if o := m.undo(); o.code != 0 {
		m.t.Errorf("undo: %s", o)
	}
}

// generatedSSHDConfigurations requires a warning exactly if sshd does not use the declared value, and that it names the line that sshd uses.
func (m *managed) generatedSSHDConfigurations() {
	m.Shell("cp -a /etc/ssh /root/ssh; systemctl stop ssh.service")
	defer m.Shell("rm -r /etc/ssh; mv /root/ssh /etc/ssh")
	random, warned := seed.Rand(m.t), 0
	pick := func(texts ...string) string { return texts[random.IntN(len(texts))] }
	const rounds, include = 24, "Include sshd_config.d/*.conf\n"
	for range rounds {
		keyword, value := pick("MaxAuthTries", "LoginGraceTime"), 10
		block := func(match string) string {
			if keyword == "LoginGraceTime" && match != "all" { // sshd refuses it there
				return "# nothing\n"
			}
			return "Match " + match + "\n"
		}
		other := func() string {
			value++
			line := fmt.Sprintf(pick("%s %d\n", "  %s=%d # why\n", "#%s %d\n"), pick(keyword, strings.ToLower(keyword)), value)
			return pick("", "", line, line, block("User op")+line, block("all")+line)
		}
		main := pick(include+other(), include+other(), include+other(), other()+include, other())
		script := fmt.Sprintf("cd /etc/ssh; rm -f sshd_config.d/*; printf '%s' >sshd_config; printf '%s' >sshd_config.d/50-a.conf", main, other())
		m.Shell(script)
		resource := fmt.Sprintf(pick("- {type: line, path: /etc/ssh/sshd_config, key: k, line: %s 9}",
			`- {type: line, path: /etc/ssh/sshd_config.d/50-a.conf, key: k, block: "%s 9\n"}`,
			`- {type: file, path: /etc/ssh/sshd_config.d/`+pick("00.conf", "00.conf", "99.conf", "00.config")+`, content: "%s 9\n"}`), keyword)
		m.resources(resource)
		o := m.apply()
		used := m.Shell("mkdir -p /run/sshd; sshd -T -C user=root,host=h,addr=127.0.0.1 | sed -n 's/^" + strings.ToLower(keyword) + " //p'")
		if o.code != 0 && o.code != 2 || (o.code == 0) != (used == "9") || (o.drifted() == "") != (used == "9") {
			m.t.Fatalf("%s\n%s\nsshd uses %s: %s", script, resource, used, o)
		}
		if used == "9" {
			continue
		}
		warned++
		text := o.last().Items[0].Reason.Text
		if at := regexp.MustCompile(`(/\S+):(\d+) sets`).FindStringSubmatch(text); at != nil && !strings.Contains(script, "User op") {
			m.mentionsAll(m.Shell("sed -n "+at[2]+"p "+at[1]), used)
		}
	}
	if warned < rounds/4 || warned > rounds*7/8 {
		m.t.Errorf("%d of %d declarations lose; the generator needs both kinds", warned, rounds)
	}
}

// patchUbuntu patches over SSH, with phased updates, while unattended-upgrades installs a security update.
func (m *managed) patchUbuntu() {
	m.ubuntuSuite("noble", debOf("p-fix", "1"), debOf("p-phased", "1"), debOf("p-plain", "1"), debOf("p-withdrawn", "1"))
	m.Shell("apt-get update; apt-get install -y '^p-.*'")
	fix := debOf("p-fix", "2")
	fix.Scripts = map[string]string{"postinst": "touch /run/locked; until grep -qs waiting /run/waits; do sleep 0.1; done"}
	m.ubuntuSuite("noble-security", fix)
	m.ubuntuSuite("noble-updates", debOf("p-plain", "2"), debOf("p-phased", "2", "Phased-Update-Percentage: 100"), debOf("p-withdrawn", "2", "Phased-Update-Percentage: 0"))
	m.operator(2, "gyrum ssh patch --dry-run", "p-fix", "p-phased", "p-withdrawn", "Ubuntu Pro")

	m.Shell("systemd-run -q unattended-upgrade")
	m.awaitOutput("ls /run | grep -x locked || true", "locked")
	m.mentionsAll(m.Shell("gyrum patch --catalog /c --host t --no-refresh --auto-confirm 2>/run/waits; cat /run/waits"), "waiting up to 5m0s for unattended-upgr")
	m.printsWords(patchLevel, "fix=2 phased=2 plain=2 withdrawn=1")

	m.ubuntuSuite("noble-updates", debOf("p-plain", "3"), debOf("p-withdrawn", "2", "Phased-Update-Percentage: 0"))
	m.operator(0, "gyrum ssh patch --auto-confirm")
	m.printsWords(patchLevel, "fix=2 phased=2 plain=3 withdrawn=1")
	m.prints("apt-get -s upgrade | grep -c ^Inst", "0")
}
