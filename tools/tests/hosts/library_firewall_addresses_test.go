package hosts

import (
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestTheFirewallAdmitsSelectedHosts(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	host := bootOutside(t)
	host.Listen(":3306")

	for _, name := range []string{"host-roles/firewall.yaml", "host-roles/firewall/files/rules.nft.tmpl"} {
		content, err := readRepository("app/author/starter/library/" + name)
		if err != nil {
			t.Fatal(err)
		}
		host.put(name, string(content))
	}
	host.put("host-roles/mail.yaml", "role: mail\nversion: 1\nresources: []\n")
	host.put("hosts/t.yaml", "name: t\nssh: nopw@192.0.2.1\nroles: [firewall]\n"+
		"values: {firewall: {ports: {mysql: {port: 3306, from: {addresses_of: {role: mail}}}}}}\n")

	// The client has the addresses of both other hosts, and its route decides which one it uses.
	const inClient = "nsenter --net=/run/netns/client "
	host.Shell(inClient + "ip address add 192.0.2.3/24 dev lan")
	giveRoles := func(ofA, ofB string) {
		host.put("hosts/a.yaml", "name: a\naddress: 192.0.2.2\nroles: ["+ofA+"]\n")
		host.put("hosts/b.yaml", "name: b\naddress: 192.0.2.3\nroles: ["+ofB+"]\n")
	}
	admitsOnly := func(admitted, refused string) {
		t.Helper()
		connect := func(from, seconds string) string {
			return inClient + "ip route replace 192.0.2.1 dev lan src " + from + "; " +
				inClient + "timeout " + seconds + " bash -c '</dev/tcp/192.0.2.1/3306' && echo open || echo closed"
		}
		host.prints(connect(admitted, "300"), "open")
		host.prints(connect(refused, "2"), "closed")
	}
	const apply = "gyrum ssh apply t --auto-confirm"

	giveRoles("mail", "")
	host.operator(0, apply)
	admitsOnly("192.0.2.2", "192.0.2.3")

	giveRoles("", "mail")
	host.operator(0, apply)
	admitsOnly("192.0.2.3", "192.0.2.2")

	giveRoles("", "")
	host.operator(1, apply, "no host has the role mail")
	admitsOnly("192.0.2.3", "192.0.2.2")
}
