package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestAnAdoptedMailServerIsRotatedAndRebuilt asks Dovecot, rsyncd and Postfix after a rotation, and after the first apply to a blank host.
func TestAnAdoptedMailServerIsRotatedAndRebuilt(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	network, recipe := realhost.NewNetwork(t), realhost.Base()
	recipe.Archive = strings.Fields("openssh-server sudo postfix dovecot-imapd rsync openssl")
	m := bootSSH(t, "t", recipe, network)
	bootServer := func(name string) *realhost.Host {
		recipe.Installed = []string{"openssh-server", "sudo"}
		h := realhost.Boot(t, realhost.Options{Recipe: &recipe, Hostname: name, Network: network, Binds: []realhost.Bind{ownCache(t)}})
		h.Shell("mkdir -p -m 700 /root/.ssh; echo '" + m.Shell("cat /etc/ssh/keys") + "' >/root/.ssh/authorized_keys")
		m.Shell("echo " + h.Address() + " " + name + " >>/etc/hosts")
		return h
	}
	old := bootServer("old")
	setup, err := readRepository("tools/tests/hosts/testdata/adopt-mail.sh")
	if err != nil {
		t.Fatal(err)
	}
	old.Shell(string(setup))

	report := m.operator(0, "mkdir ~/new; cd ~/new; gyrum ssh adopt root@old", "this machine is in sync with the new roles")
	t.Log(report)
	m.prints("cd /home/op/new; grep -rl -e needle -e geese .", "")
	m.operator(0, "cd ~/new; gyrum ssh adopt old --plain file:/etc/dovecot/users")
	m.operator(0, "cd ~/new; gyrum lint")

	m.operator(1, "cd ~/new; gyrum secret generate --force secrets/old/dovecot-anna-hash.age", "password hash that begins with $6$")
	m.operator(0, "cd ~/new; echo '"+old.Shell("openssl passwd -6 second1")+"' | gyrum secret set secrets/old/dovecot-anna-hash.age")
	m.operator(0, "cd ~/new; echo second2 | gyrum secret set secrets/old/dovecot-scanner.age; echo second3 | gyrum secret set secrets/old/system-copier.age")
	plan := m.operator(0, "cd ~/new; gyrum ssh apply old --auto-confirm", "1 host converged", "+ scanner:{PLAIN}${secret:dovecot-scanner}")
	if strings.Contains(plan, "+ alerts:") { // it is a line of context
		t.Errorf("the plan shows an unchanged secret as changed: %s", plan)
	}
	const logins = `doveadm auth test anna second1 && doveadm auth test scanner second2 && doveadm auth test alerts 'tall green needle' &&
		RSYNC_PASSWORD=second3 rsync rsync://copier@127.0.0.1/scans/`
	old.Await(logins)

	blank := bootServer("blank")
	m.operator(0, "cd ~/new; sed s/old/blank/ hosts/old.yaml >hosts/blank.yaml; gyrum ssh apply blank --auto-confirm", "1 host converged")
	blank.Await(logins)
	blank.Await(`openssl s_client -starttls smtp -connect 127.0.0.1:25 </dev/null | grep 'subject=.*office.test' &&
		openssl s_client -connect 127.0.0.1:993 </dev/null | grep 'subject=.*office.test'`)
}
