package hosts

import (
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestAServerWithASocketIsChangedAndAdoptedAgain(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	r := &drawRun{t: t, system: realhost.WithArchive(), network: realhost.NewNetwork(t)}
	r.controller = bootSSH(t, "t", r.system, r.network)
	m := r.controller
	old := r.boot("old", r.system)
	old.Shell(`echo 'MaxAuthTries 4' >/etc/ssh/sshd_config.d/50-cloud-init.conf
		ssh-keygen -q -t ecdsa -m pkcs8 -N '' -f /etc/copy.key
		chmod 600 /etc/pam.d/sshd; rm /var/log/dpkg.log
		systemctl disable -q --now ssh.service; systemctl enable -q --now ssh.socket`)

	// The harness applies this catalog to a blank host.
	m.operator(0, "mkdir ~/new; cd ~/new; gyrum ssh adopt root@old", "/etc/pam.d/sshd: its mode or owner is unusual")
	m.operator(0, "cd ~/new; sed -i 's/MaxAuthTries 4/VersionAddendum new/' host-roles/openssh.yaml; "+
		"gyrum ssh apply --auto-confirm", "1 host converged")
	old.Shell(`ssh-keyscan 127.0.0.1 2>&1 | grep ' new'`)

	old.Shell(`install -D /etc/copy.key /etc/letsencrypt/archive/a/privkey1.pem
		echo a >/etc/first; echo b >/etc/second`)
	report := m.operator(0, "cd ~/new; gyrum ssh adopt old", "undoes their renewal: file:/etc/copy.key\n")
	_, end, _ := strings.Cut(report, "what to do now:")
	commands := regexp.MustCompile(`gyrum ssh adopt .*`).FindAllString(end, -1)
	if len(commands) != 1 {
		t.Fatalf("want one command at the end of\n%s", report)
	}

	m.operator(0, "cd ~/new; "+commands[0])
	m.operator(0, `cd ~/new; sed -i 's|^    path: /etc/copy.key$|&\n    once: true|' host-roles/system.yaml`)
	report = m.operator(0, "cd ~/new; gyrum ssh adopt old", "nothing was written")
	if strings.Contains(report, "add once: true") {
		t.Errorf("the advice remains:\n%s", report)
	}
}
