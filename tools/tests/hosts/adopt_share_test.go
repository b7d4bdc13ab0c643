package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// similarServer has a service whose configuration names the server's address, which is $1, and its
// name, which is $2. The service also has a private file, and rules of another length on each host.
// Its debconf has three password questions, of which two were asked, and one of a missing package.
const similarServer = `
useradd -m ann
usermod -p '!' pw
rm /etc/sudoers.d/test
systemctl restart ssh
echo 'ann ALL=(ALL) ALL' >/etc/sudoers.d/ann
{ seq 5; echo "name $2.example"; echo "listen $1"; } >/etc/shop.conf
{ seq 6; [ $2 = t ] || echo more; } >/etc/shop.rules
echo "workers for $2" | install -m 600 -o ann /dev/stdin /etc/shop.workers
printf '[Service]\nUser=ann\nExecStart=/usr/bin/tail -f %s\n' "$(echo /etc/shop.*)" >/etc/systemd/system/shop.service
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
	servers := map[string]*managed{"t": m, "u": other}
	for name, server := range servers {
		server.Shell("set -- " + server.Address() + " " + name + similarServer)
	}

	first := m.operator(0, "mkdir ~/new; cd ~/new; gyrum ssh adopt root@u",
		"address or name in file:/etc/shop.conf\n", "of sudo has asked for (sudo/adminpassword, sudo/erased)\n")
	if strings.Count(first, "has asked for") != 1 || strings.Contains(first, "needle") {
		t.Errorf("the report has an answer, or a question that was not asked:\n%s", first)
	}

	second := m.operator(0, "cd ~/new; gyrum ssh adopt root@t", "wrote host-roles/shop-t.yaml",
		"shares with u", "sudo, ", "users\n", "in sync with the new roles",
		"t can share the role shop with u", "+listen {{.values.listen}}", "gyrum ssh adopt t --auto-confirm")
	if strings.Contains(second, "sudo-t") {
		t.Errorf("the report names a role that was not written:\n%s", second)
	}
	m.prints("cd /home/op/new; grep -rl -e sudo-t -e needle .; /opt/gyrum/gyrum lint", "")

	m.operator(0, "cd ~/new; gyrum ssh check", "2 in sync")

	// Neither host can change the shared role for the other.
	m.Write("/etc/sudoers.d/ann", "ann ALL=(ALL) NOPASSWD: ALL\n")
	m.operator(2, "cd ~/new; gyrum ssh adopt t --drift --auto-confirm", "--role sudo")

	// Without an answer, the roles have stayed apart.
	m.prints("cd /home/op/new; tail -1 host-roles/shop/files/shop.conf", "listen "+other.Address())
	m.operator(0, "cd ~/new; gyrum ssh adopt t --auto-confirm", "reaches this host too: openssh, shop\n")
	m.prints("cd /home/op/new; ls host-roles | grep -c shop; /opt/gyrum/gyrum lint", "2")

	// Each host keeps an edit of its own file, also before its next check.
	for name, server := range servers {
		server.Shell("echo edited on " + name + " >>/etc/shop.rules; systemctl restart shop")
		m.operator(0, "cd ~/new; gyrum ssh adopt "+name+" --drift --auto-confirm file:/etc/shop.rules", "kept 1 manual edit")
	}

	m.operator(1, "cd ~/new; gyrum ssh adopt t --plain file:/etc/shop.workers",
		"gyrum ssh adopt role:shop --plain file:/etc/shop.workers")
	m.operator(0, "cd ~/new; gyrum ssh adopt role:shop --plain file:/etc/shop.workers")

	// One edit reaches both, and each gets its own files back.
	for _, server := range servers {
		server.Shell("rm /etc/shop.*")
	}
	m.operator(0, `set -e; cd ~/new
		sed -i 's|ann ALL=(ALL) ALL|ann ALL=(ALL) /usr/bin/id|' $(grep -rl 'ann ALL' host-roles)
		sed -i 's/workers for/threads for/' host-roles/shop/files/shop.workers
		gyrum ssh apply --auto-confirm`, "2 hosts converged")
	for name, server := range servers {
		server.prints("sudo -lU ann | tail -1 | xargs; tail -2 /etc/shop.conf; tail -1 /etc/shop.rules; cat /etc/shop.workers",
			"(ALL) /usr/bin/id\nname "+name+".example\nlisten "+server.Address()+"\nedited on "+name+"\nthreads for "+name)
	}
}
