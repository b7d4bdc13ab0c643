package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// similarServer has a service whose configuration names the server's address, which is $1. Its
// debconf has three password questions, of which two were asked, and one of a missing package.
const similarServer = `
useradd -m ann
usermod -p '!' pw
rm /etc/sudoers.d/test
systemctl restart ssh
echo 'ann ALL=(ALL) ALL' >/etc/sudoers.d/ann
{ seq 5; echo "listen $1"; } >/etc/shop.conf
printf '[Service]\nUser=ann\nExecStart=/usr/bin/tail -f /etc/shop.conf\n' >/etc/systemd/system/shop.service
systemctl start shop
debconf-set-selections <<END
sudo sudo/erased password
sudo sudo/adminpassword string needle
bash bash/unasked password
bash bash/unasked seen false
gone gone/password password needle
END`

func TestSimilarServersShareRoles(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	network := realhost.NewNetwork(t)
	m := bootSSH(t, "t", realhost.WithArchive(), network)
	other := bootSSH(t, "u", realhost.WithArchive(), network)
	m.Shell("echo " + other.Address() + " u >>/etc/hosts")
	other.Write("/etc/ssh/keys", m.Shell("cat /etc/ssh/keys")+"\n")
	for _, server := range []*managed{m, other} {
		server.Shell("set -- " + server.Address() + similarServer)
	}

	first := m.operator(0, "mkdir ~/new; cd ~/new; gyrum ssh adopt root@u",
		"address or name in file:/etc/shop.conf\n", "of sudo has asked for (sudo/adminpassword, sudo/erased)\n")
	if strings.Count(first, "has asked for") != 1 || strings.Contains(first, "needle") {
		t.Errorf("the report has an answer, or a question that was not asked:\n%s", first)
	}

	second := m.operator(0, "cd ~/new; gyrum ssh adopt root@t", "wrote host-roles/shop-t.yaml",
		"shares the equal role users with u", "shares the equal role sudo with u", "in sync with the new roles")
	if strings.Contains(second, "sudo-t") {
		t.Errorf("the report names a role that was not written:\n%s", second)
	}
	m.prints("cd /home/op/new; grep -rl -e sudo-t -e needle .; /opt/gyrum/gyrum lint", "")

	m.operator(0, "cd ~/new; gyrum ssh check", "2 in sync")

	// Neither host can change the shared role for the other.
	m.Write("/etc/sudoers.d/ann", "ann ALL=(ALL) NOPASSWD: ALL\n")
	m.operator(2, "cd ~/new; gyrum ssh adopt t --drift --auto-confirm", "--role sudo")

	// One edit reaches both, and so does the template of the guide.
	m.operator(0, `set -e; cd ~/new
		sed -i 's|ann ALL=(ALL) ALL|ann ALL=(ALL) /usr/bin/id|' $(grep -rl 'ann ALL' host-roles)
		rm -r host-roles/shop-t*
		sed -i s/shop-t/shop/ hosts/t.yaml
		echo address: `+m.Address()+` >>hosts/t.yaml
		echo address: `+other.Address()+` >>hosts/u.yaml
		sed -i 's/listen .*/listen {{.host.address}}/' host-roles/shop/files/shop.conf
		sed -i -e '/^resources:/i values: {}' -e 's/source: shop.conf/template: shop.conf/' host-roles/shop.yaml
		gyrum ssh apply --auto-confirm`, "2 hosts converged")
	for _, server := range []*managed{m, other} {
		server.prints("sudo -lU ann | tail -1 | xargs; tail -1 /etc/shop.conf", "(ALL) /usr/bin/id\nlisten "+server.Address())
	}
}
