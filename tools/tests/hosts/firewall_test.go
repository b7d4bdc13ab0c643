package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// firewalled is a host that listens on the ports 22, 80, 81 and 82, with a client in a network namespace inside it.
type firewalled struct{ *managed }

func bootFirewalled(t *testing.T) firewalled {
	realhost.OneRelease(t)
	t.Parallel()
	f := firewalled{bootInstalled(t, "nftables ufw openssh-server iproute2")}
	f.Write("/etc/systemd/system/ports.service", "[Service]\nExecStart=sleep infinity\n")
	f.unit("ports.socket", "[Socket]\nListenStream=80\nListenStream=81\nListenStream=82\n")
	f.connect()
	return f
}

func (f firewalled) connect() {
	f.Shell(`systemctl start ports.socket ssh; ip netns add client; ip link add lan type veth peer name lan netns client
		ip addr add 192.0.2.1/24 dev lan; ip link set lan up
		nsenter --net=/run/netns/client sh -ec 'ip addr add 192.0.2.2/24 dev lan; ip link set lan up'`)
}

func (f firewalled) reboot() {
	f.PowerCut()
	f.PowerOn()
	f.connect()
}

// open asserts which ports accept a connection from the client.
func (f firewalled) open(when, want string) {
	f.t.Helper()
	const probe = `nsenter --net=/run/netns/client python3 -ISc '
import _socket
for port in 22, 80, 81, 82:
    s = _socket.socket(); s.settimeout(.15)
    if s.connect_ex(("192.0.2.1", port)) == 0: print(port)'`
	var got string
	for range 10 {
		if got = strings.Join(strings.Fields(f.Shell(probe)), " "); got == want {
			return
		}
	}
	f.t.Fatalf("%s: the ports %q are open, want %q\n%s", when, got, want, f.Try("nft list ruleset"))
}

// repairs makes a manual change. A check must find it, and that one plan must repair it.
func (m *managed) repairs(change string) {
	m.t.Helper()
	m.Shell(change)
	found := m.check()
	if found.code != 2 {
		m.t.Fatalf("after %s: %s", change, found)
	}
	if o := m.gyrum("apply", "--confirm-plan", found.last().PlanHash); o.code != 0 {
		m.t.Fatalf("repairing %s: %s", change, o)
	}
}

// tolerates makes a manual change that is not drift.
func (m *managed) tolerates(change string) {
	m.t.Helper()
	m.Shell(change)
	if o := m.check(); o.code != 0 {
		m.t.Fatalf("after %s: %s", change, o)
	}
}

// declines asserts that applying the resources fails with a message.
func (m *managed) declines(resources, message string) {
	m.t.Helper()
	m.resources(resources)
	if r := m.Run(command("apply", "--auto-confirm")...); r.Code != 1 || !strings.Contains(strings.Join(strings.Fields(r.String()), " "), message) {
		m.t.Fatalf("want %q: %s", message, r)
	}
}

// reverts runs undo or cleanup.
func (m *managed) reverts(verb string, args ...string) {
	m.t.Helper()
	if r := m.Run(command(verb, append(args, "--auto-confirm")...)...); r.Code != 0 {
		m.t.Fatalf("%s: %s", verb, r)
	}
}

// seenEverywhere asserts that the packaged units and a tape see a change, and that a check without privileges is not in sync.
func (m *managed) seenEverywhere(change string) {
	m.t.Helper()
	r := m.Run(append([]string{"setpriv", "--bounding-set=-net_admin"}, command("check", "-o", "json")...)...)
	if r.Code != 1 || !strings.Contains(r.Stdout, "unobservable") {
		m.t.Fatalf("without CAP_NET_ADMIN: %s", r)
	}
	for _, name := range []string{"gyrum-agent.service", "gyrum-check.service", "gyrum-firewall.socket", "gyrum-firewall@.service"} {
		text, err := readRepository("packaging/units/" + name)
		if err != nil {
			m.t.Fatal(err)
		}
		m.Write("/etc/systemd/system/"+name, string(text))
	}
	m.Shell(`ln -s /opt/gyrum/gyrum /usr/bin/gyrum; echo GYRUM_CATALOG=/c >/etc/default/gyrum; systemctl daemon-reload
		systemctl start gyrum-check || journalctl -n 30`)
	m.await("gyrum status --catalog /c")
	m.Shell("systemctl start gyrum-agent\n" + change + "; systemctl reload gyrum-agent")
	m.await("gyrum status --catalog /c; test $? = 2")
	m.Shell("systemctl stop gyrum-agent")
	recorded := m.check("--record", "/tmp/tape")
	m.converge()
	if o := m.check("--replay", "/tmp/tape"); o.code != 2 || o.drifted() != recorded.drifted() {
		m.t.Fatalf("the tape: %s", o)
	}
}

// Security claim: Without privileges a firewall is unobservable, and a rehearsal leaves it alone.
func TestNftablesTableFiltersConnections(t *testing.T) {
	f := bootFirewalled(t)
	table := func(ports string) string {
		return `- {type: package, name: nftables}
			- type: nftables_table
			  family: inet
			  name: edge
			  rules: |
			    set ports { type inet_service; counter; elements = { ` + ports + ` }; }
			    set seen { type ipv4_addr; flags dynamic, timeout; timeout 1h; }
			    chain input { # a comment with }
			      type filter hook input priority 0; policy drop
			      update @seen { ip saddr }
			      tcp dport 82 counter reject
			      tcp dport @ports counter accept
			      tcp dport 22 drop
			    }` + "\n"
	}
	f.Shell("dpkg -P nftables")
	f.resources(table("ssh, 80, 82"))
	f.converge()
	f.open("after the apply", "22 80")
	f.tolerates("nft list set inet edge seen | grep -q 192.0.2.2; nft 'add table inet other; add element inet edge seen { 192.0.2.9 }'")
	for _, change := range []string{
		"nft insert rule inet edge input tcp dport 81 accept",
		"nft flush table inet edge",
		"nft 'chain inet edge input { policy accept; }'",
		"nft 'add element inet edge ports { 81 }'",
		"nft 'add table inet edge { flags dormant; }'",
		"sed '/dport 82/{h;d};/dport @ports/G' /etc/gyrum-nftables/inet-edge.nft | nft -f -",
		"nft list table inet other; nft flush ruleset",
		"sed -i s/drop/accept/ /etc/gyrum-nftables/inet-edge.nft; nft -f /etc/gyrum-nftables/inet-edge.nft",
		"rm /var/lib/gyrum/kernel.json",
		"systemctl disable gyrum-nftables-inet-edge",
	} {
		f.repairs(change)
		f.open(change, "22 80")
	}
	for _, verb := range []string{"start", "restart", "reload"} {
		f.tolerates("systemctl " + verb + " nftables")
		f.open(verb, "22 80")
	}
	f.declines(table("nonsense"), "nonsense")
	f.declines(table("1 } } }; flush ruleset; table inet x { set y { {"), "closes the table")
	f.open("after invalid rules", "22 80")
	f.declines(strings.Replace(table("22, 80"), "tcp dport 82", "iif lan tcp dport 82", 1), "unless the interface lan exists")
	f.reverts("undo", "last")
	f.declines(table("22, 80")+"    chain early { type filter hook ingress device lan priority 0; }", "unless the interface lan exists")
	f.reverts("undo", "last")
	f.Shell("echo 192.0.2.2 client client.lan >>/etc/hosts")
	f.declines(strings.Replace(table("22, 80"), "tcp dport 82", "ip saddr client tcp dport 82", 1), "host name client does not resolve")
	f.reverts("undo", "last")
	f.declines(strings.Replace(table("81"), "tcp dport 82", "ip saddr client.lan tcp dport 82", 1), "host name client.lan does not resolve")
	f.reboot()
	f.open("after a reboot", "22 80")

	f.resources(table("81"))
	f.Shell(strings.Join(command("rehearse"), " "))
	f.open("after a rehearsal", "22 80")
	f.converge()
	f.open("with other rules", "81")
	f.reverts("undo", "last")
	f.open("after the undo", "22 80")
	f.resources(table("ssh, 80, 82"))
	f.tolerates("true")
	f.seenEverywhere("nft flush ruleset")

	f.resources("- {type: package, name: nftables}")
	f.reverts("cleanup")
	if left := f.Shell("nft list tables; find /etc -name '*gyrum-nftables*'"); left != "" {
		t.Errorf("the cleanup left %s", left)
	}
	f.Shell("nft 'table inet edge { set s { type inet_service; elements = { 80, 81 }; }; chain c { type filter hook input priority 0; tcp dport @s reject; }; }'")
	f.resources(table("81"))
	f.converge()
	f.reverts("undo", "last")
	f.open("with the table from before gyrum", "22 82")

	f.resources("- {type: systemd_unit, name: nftables.service, state: started, enabled: true}\n" + table("81") +
		"- {type: nftables_table, family: ip, name: empty-1, rules: ''}")
	f.converge()
	f.reboot()
	f.open("after a boot with nftables.service", "81")
	f.tolerates("true")

	f.resources(`- {type: nftables_table, family: inet, name: edge, rules: "chain c { type filter hook input priority 0; tcp dport 80 accept; }"}`)
	f.converge()
	f.Shell("nft 'table ip other { chain c { type filter hook input priority 0; policy drop; tcp dport 81 accept; }; }'")
	f.open("with another table", "81")
	f.warns(map[string]string{"nftables_table:inet#edge": "port-dropped"})
}

func TestUFWRulesFilterConnections(t *testing.T) {
	f := bootFirewalled(t)
	const (
		pkg    = "- {type: package, name: ufw}\n"
		ssh    = "- {type: ufw_rule, name: ssh, port: 22, proto: tcp}\n"
		ban    = "- {type: ufw_rule, name: ban, action: reject, port: 82, from: 192.0.2.7/24}\n"
		web    = "- {type: ufw_rule, name: web, port: '82,80', proto: tcp, interface: lan}\n"
		policy = "- {type: ufw_rule, name: default, policy: deny}\n"
		all    = pkg + ssh + ban + web + policy + `- {type: ufw_rule, name: range, action: limit, port: "90:99", proto: udp, to: "2001:DB8::0:1"}
			- {type: ufw_rule, name: out, action: deny, direction: out, to: 198.51.100.1/32, interface: lan}
			- {type: sysctl, name: net.ipv4.conf.all.log_martians, value: 1}` + "\n"
	)
	f.declines(ssh, "no resource enables ufw")
	f.declines(policy+ssh, "would lock out SSH")
	f.open("after the refusals", "22 80 81 82")
	f.Shell("dpkg -P ufw")
	f.resources(all)
	f.converge()
	f.open("after the apply", "22 80")
	f.Shell("ip6tables -C ufw6-user-limit-accept -j ACCEPT")
	f.tolerates(`ufw status | grep -q '80,82/tcp on lan .*gyrum:web'; ufw allow 9; ufw delete allow 9; ufw logging medium; ufw reload
		iptables -N f2b; iptables -I INPUT -j f2b; iptables -A FORWARD -i docker0 -j ACCEPT`)
	for _, change := range []string{
		"ufw allow 81",
		"ufw insert 1 allow from 192.0.2.2",
		"ufw delete allow 22/tcp",
		"ufw default allow incoming",
		"ufw disable",
		"iptables -I ufw-user-input -j ACCEPT",
		"iptables -I INPUT -p tcp --dport 81 -j ACCEPT",
		"ip6tables -P INPUT ACCEPT",
		"nft 'add table ip filter { flags dormant; }'",
		"iptables -C INPUT -j f2b; iptables -F",
		"nft flush ruleset",
		"sed -i '/^COMMIT/i -I ufw-user-input -j ACCEPT' /etc/ufw/user.rules",
		"systemctl disable ufw",
	} {
		f.repairs(change)
		f.open(change, "22 80")
	}
	f.reboot()
	f.open("after a reboot", "22 80")
	f.tolerates("test $(sysctl -n net.ipv4.conf.all.log_martians) = 1")
	f.seenEverywhere("iptables -F ufw-user-input")

	f.declines(all+"- {type: nftables_table, family: ip, name: filter, rules: ''}", "ufw keeps its rules in table ip filter")
	f.Shell("nft 'insert rule ip6 filter INPUT tcp dport { 81, 82 } ct state new accept'")
	f.declines(all, "ip6tables cannot read table ip6 filter")
	f.repairs("nft delete table ip6 filter")

	f.Shell("sed -i '/^COMMIT/i -A ufw-before-input -j NONSENSE' /etc/ufw/before.rules")
	f.declines(all, "before.rules was edited")
	f.declines("- {type: file, path: /etc/ufw/before.rules, mode: '0640'}\n"+all, "NONSENSE")
	f.Shell("grep -x ENABLED=yes /etc/ufw/ufw.conf; cp /usr/share/ufw/before.rules /etc/ufw")
	f.declines(strings.Replace(all, ssh, "", 1), "would lock out SSH")
	f.open("after failed applies", "22 80")

	// ufw itself leaves the rules of other tables loaded, and adds a copy with each reload.
	packaged := f.Shell("cat /usr/share/ufw/before.rules")
	redirect := func(rules string) string {
		return fmt.Sprintf("- {type: file, path: /etc/ufw/before.rules, mode: '0640', content: %q}\n", "*nat\n"+rules+"COMMIT\n"+packaged+"\n") + all
	}
	const to81, to82 = "-A PREROUTING -p tcp --destination-port 81 -j REDIRECT --to-port 80\n", "-I PREROUTING 1 -p tcp --dport 82 -j REDIRECT --to-port 80\n"
	f.resources(redirect(to81))
	f.converge()
	f.repairs("iptables -t nat -F")
	f.open("with a redirect", "22 80 81")
	f.tolerates("ufw reload; iptables -t nat -A PREROUTING -p udp --dport 9 -j ACCEPT")
	f.declines(redirect(to82+"-A PREROUTING -j NONSENSE\n"), "NONSENSE")
	f.open("after an invalid redirect", "22 80 81")
	f.resources(redirect(to82))
	f.converge()
	f.open("with another redirect", "22 80 82")
	const script = "#!/bin/sh\nif [ $1 = start ]; then iptables -t nat " + to81 + "fi\n"
	f.resources(fmt.Sprintf("- {type: file, path: /etc/ufw/after.init, mode: '0750', content: %q}\n", script) + all)
	f.Shell("cp /usr/share/ufw/before.rules /etc/ufw")
	f.converge()
	f.repairs("iptables -t nat -D " + strings.TrimPrefix(to81, "-A "))
	f.open("with a redirect from after.init", "22 80 81")
	f.resources(all)
	f.repairs("chmod -x /etc/ufw/after.init")
	f.open("without redirects", "22 80")
	f.Shell("iptables -t nat -C PREROUTING -p udp --dport 9 -j ACCEPT; systemctl enable nftables")
	if o := f.check(); o.code != 0 || !strings.Contains(o.find("ufw_rule:default").Reason.Text, "flushes ufw's rules") {
		t.Errorf("with nftables.service: %s", o)
	}

	f.resources(strings.Replace(all, "policy: deny", "policy: deny, keep_bans: true", 1))
	f.repairs("systemctl disable nftables; ufw allow 81; ufw prepend reject from 192.0.2.2 to any port 80 comment 'by Fail2Ban'")
	f.open("with a ban", "22")
	f.tolerates("ufw delete reject from 192.0.2.2 to any port 80")
	f.open("after the ban", "22 80")

	for resources, ports := range map[string]string{
		strings.Replace(all, "82,80", "81", 1):              "22 81",
		strings.Replace(all, ban+web, web+ban, 1):           "22 80 82",
		ssh + web + policy:                                  "22 80 82",
		strings.Replace(policy, "}", ", state: absent}", 1): "22 80 81 82",
	} {
		f.resources(resources)
		f.converge()
		f.open(resources, ports)
		f.reverts("undo", "last")
		f.open("after undoing "+resources, "22 80")
	}

	f.resources(strings.Replace(all, "policy: deny", "policy: deny, only_declared: false", 1))
	f.tolerates("ufw allow 81; ufw allow log OpenSSH; ufw route allow in on a out on b; ufw insert 1 deny from 203.0.113.1")
	f.repairs("ufw insert 1 deny 80")
	f.open("with undeclared rules", "22 80 81")
	f.resources(pkg + ssh + policy)
	f.reverts("cleanup")
	f.open("after the cleanup", "22 81")
	f.resources(pkg)
	f.reverts("cleanup")
	f.open("after the cleanup of the policy", "22 80 81 82")
}
