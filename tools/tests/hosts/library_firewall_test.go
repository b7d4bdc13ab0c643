package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestLibraryFirewall(t *testing.T) {
	t.Parallel()
	network := realhost.Options{Network: realhost.NewNetwork(t)}
	client, m := bootForBackups(t, "client", network, backupClient...), bootForBackups(t, "t", network, backupClient...)
	const address = "ip address add fd00::%/64 dev $(ip -br link | grep -o '^[^@]*@' | tr -d @) nodad"
	client.Shell(strings.Replace(address, "%", "2", 1))
	m.Shell(strings.Replace(address, "%", "1", 1))
	for _, port := range []string{"80", "81", "82", "83", "8001"} {
		m.Listen(":" + port)
	}
	// admits asserts the ports to which the client can connect over IPv4 and over IPv6.
	admits := func(want string) {
		t.Helper()
		client.prints(`for to in `+m.Address()+` fd00::1; do
			for port in 22 80 81 82 83 2222 8001; do timeout 3 bash -c "</dev/tcp/$to/$port" 2>/dev/null && echo $port & done | sort -n | xargs
		done`, want)
	}

	m.Shell("gyrum role add firewall --catalog /c --host t; systemctl enable -q --now nftables")
	m.put("hosts/t.yaml", `name: t
roles: [firewall, t]
values:
  firewall:
    ports:
      all: {port: 80}
      four: {port: 81, from: [`+client.Address()+`, "2001:db8::/32"]}
      six: {port: 82, from: [198.51.100.0/24, "fd00::/64"]}
      udp: {port: 83, protocol: udp}
      range: {port: 8000, last_port: 8002, protocol: both}
`)
	m.resources("")
	m.convergeWithoutWarnings()
	admits("22 80 81 8001\n22 80 82 8001")

	// A role's own table cannot open a port.
	const opens = "chain c { type filter hook input priority 0; tcp dport 83 accept; }"
	m.resources(`- {type: nftables_table, family: inet, name: own, rules: "` + opens + `"}`)
	m.exits(0, m.apply().result, "")
	admits("22 80 81 8001\n22 80 82 8001")
	m.warns(map[string]string{"nftables_table:inet#own": "overruled"})
	m.resources("- {type: nftables_table, family: inet, name: own, state: absent}")
	m.converge()

	// The rules of other programs stay.
	m.Shell("nft 'add table ip nat; add chain ip nat DOCKER'")
	for _, verb := range []string{"reload", "restart", "stop", "start"} {
		m.Shell("systemctl " + verb + " nftables; nft list chain ip nat DOCKER; nft list chain inet firewall input")
	}

	// Without flush ruleset, each reload would add the administrator's own rules again.
	m.Shell("cp /etc/nftables.conf /root; echo 'add rule inet filter input tcp dport 83 drop' >>/etc/nftables.conf")
	m.warns(map[string]string{"nftables_table:inet#firewall": "firewall-gap"})
	m.Shell("cp /root/nftables.conf /etc")

	m.resources(`
	- {type: file, path: /etc/ssh/sshd_config.d/port.conf, content: "Port 2222\n"}
	- {type: systemd_unit, name: ssh.service, state: started, restart_on: ["file:/etc/ssh/sshd_config.d/port.conf"]}`)
	m.exits(1, m.apply("--only", "firewall").result, "would lock out SSH")
	m.converge()
	admits("80 81 2222 8001\n80 82 2222 8001")

	m.rebootCleanly()
	client.Shell("ssh-keyscan -p 2222 " + m.Address() + " | grep -q ssh-")
	if o := m.check(); o.code != 0 || o.drifted() != "" {
		t.Errorf("after a reboot: %s", o)
	}
}
