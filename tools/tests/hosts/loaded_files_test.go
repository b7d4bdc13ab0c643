package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestATestedFileIsLoaded(t *testing.T) {
	t.Parallel()
	recipe := realhost.Base()
	recipe.Archive = []string{"openssh-server", "sudo", "apparmor"}
	recipe.Installed = []string{"apparmor"}
	m := bootSSH(t, "t", recipe, nil)

	t.Run("systemd's daemons", func(t *testing.T) { m.in(t).restartsDaemonsOfSystemd() })
	t.Run("sysctl.conf", func(t *testing.T) { m.in(t).reportsAnUnreadSysctlConf() })
	t.Run("AppArmor is off", func(t *testing.T) { m.in(t).testsProfilesWithoutAppArmor() })
}

// appliesWithoutProblem applies over SSH, and returns the output.
func (m *managed) appliesWithoutProblem(resources string) string {
	m.t.Helper()
	m.resources(resources)
	output := m.operator(0, "gyrum ssh apply --auto-confirm")
	m.operator(0, "gyrum ssh status")
	return output
}

// restartsDaemonsOfSystemd also has files for networkd, which does not run, and for resolved, which
// is not installed.
func (m *managed) restartsDaemonsOfSystemd() {
	const (
		resources = `
		- {type: setting, path: /etc/systemd/journald.conf, format: ini, section: Journal,
		   key: MaxLevelStore, value: notice}
		- {type: file, path: /etc/systemd/logind.conf.d/t.conf, content: "[Login]\nSessionsMax=77\n", parents: true}
		- {type: file, path: /etc/systemd/networkd.conf.d/t.conf, content: "[Network]\nSpeedMeter=yes\n", parents: true}
		- {type: file, path: /etc/systemd/resolved.conf.d/t.conf, content: "[Resolve]\nLLMNR=no\n", parents: true}`
		journald = `
		- {type: systemd_unit, name: systemd-journald.service, state: started, restart_on: ["setting:/etc/systemd/**"]}`
		stores = `t=t$$; logger -t $t -p info info; logger -t $t -p err err; journalctl --sync; journalctl -t $t -o cat`
	)
	m.Shell("systemctl start systemd-logind; systemctl stop systemd-networkd")

	m.resources(resources)
	m.operator(2, "gyrum ssh apply --auto-confirm", "has 2 problems",
		"run systemctl restart systemd-journald.service", "run systemctl restart systemd-logind.service")
	m.prints(stores, "info\nerr")

	m.operator(0, "ssh nopw@t 'sudo systemctl restart systemd-journald.service systemd-logind.service'")
	m.prints(stores, "err")
	m.prints("loginctl show-session -P SessionsMax", "77")
	m.operator(0, "gyrum ssh check --save && gyrum ssh status")

	m.appliesWithoutProblem(strings.Replace(resources, "notice", "debug", 1) + journald)
	m.prints(stores, "info\nerr")
}

func (m *managed) reportsAnUnreadSysctlConf() {
	const (
		file  = `- {type: file, path: /etc/sysctl.conf, content: "net.ipv4.ip_default_ttl=70\n"}`
		parts = `
		- {type: line, path: /etc/sysctl.conf, key: ttl, line: net.ipv4.ip_default_ttl=71}
		- {type: line, path: /etc/sysctl.conf, key: syn, line: net.ipv4.tcp_syn_retries=3}`
		link   = "{type: symlink, path: /etc/sysctl.d/99-sysctl-link.conf, target: /etc/sysctl.conf, parents: true}"
		unread = "no boot reads /etc/sysctl.conf"
		atBoot = `unshare -n sh -c '/lib/systemd/systemd-sysctl --prefix=net.ipv4; sysctl -n net.ipv4.ip_default_ttl'`
	)
	// Debian 12 has a link, which stays if the file is missing.
	m.Shell("rm -f /etc/sysctl.conf")
	m.resources(file)
	isPredicted := strings.Contains(m.operator(2, "gyrum ssh check"), unread)
	m.Shell("echo net.ipv4.ip_default_ttl=70 >/etc/sysctl.conf")
	if got := m.Shell(atBoot); isPredicted == (got == "70") {
		m.t.Errorf("a boot sets %s, and the plan's warning is %v", got, isPredicted)
	}

	m.Shell("rm -f /etc/sysctl.d/99-sysctl.conf")
	m.prints(atBoot, "64")
	m.operator(2, "gyrum ssh check", "t: 1 problem", unread, "declare "+link)

	m.resources(parts)
	output := m.operator(2, "gyrum ssh apply --auto-confirm", "has 1 problem")
	if strings.Contains(output, "passed") {
		m.t.Errorf("the apply claims a test: %s", output)
	}

	output = m.appliesWithoutProblem(parts + "\n- " + link)
	if strings.Contains(output, "problem: "+unread) {
		m.t.Errorf("the plan with the link has the problem: %s", output)
	}
	m.prints(atBoot, "71")
}

// testsProfilesWithoutAppArmor relies on a container, in which apparmor.service loads nothing.
func (m *managed) testsProfilesWithoutAppArmor() {
	const local = "/etc/apparmor.d/local/app"
	m.Write("/etc/apparmor.d/app", "profile app {\n  include if exists <local/app>\n}\n")
	m.Shell("systemctl stop apparmor")

	for rule, refusal := range map[string]string{"/srv/** r": "syntax error", "/srv/{a r,": "Unclosed grouping"} {
		m.resources(declaredFile(local, rule+"\n", ""))
		m.operator(1, "gyrum ssh apply --auto-confirm", "AppArmor would reject", refusal)
		m.Shell("test ! -e " + local)
	}
	m.mentionsAll(m.appliesWithoutProblem(declaredFile(local, "/srv/** r,\n", "")), "the test of AppArmor passed")

	// An old error in another profile neither hides a new one, nor refuses a valid rule.
	m.Write("/etc/apparmor.d/a-broken", "profile broken {\n  /etc r\n}\n")
	m.resources(declaredFile(local, "/opt/** r\n", ""))
	m.operator(1, "gyrum ssh apply --auto-confirm", "AppArmor would reject")
	m.mentionsAll(m.appliesWithoutProblem(declaredFile(local, "/opt/** r,\n", "")), "not tested with AppArmor")
}
