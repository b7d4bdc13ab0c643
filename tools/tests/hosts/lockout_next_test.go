package hosts

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

const (
	cannotProve = "cannot prove that you can log in after a reboot"
	noAddress   = "no enabled network service would give lan the address 192.0.2.1"
	// reloadNetworkd waits for networkd's work, so that the first connection has certainly ended before it can undo the change.
	reloadNetworkd = `- {type: command, id: "command:reload", run_on: ["file:%[2]s"],
		    run: "%[1]s; networkctl reload; until ip addr show lan | grep -qF $(grep -o '192[.0-9]*/' %[2]s); do sleep .1; done"}`
	// resetNetwork leaves the interface lan to no manager, with its addresses.
	resetNetwork = `systemctl disable -q --now systemd-networkd.socket systemd-networkd fail2ban 2>/dev/null || true; systemctl disable -q networking nftables
		rm -rf /etc/systemd/network/* /etc/netplan/* /run/systemd/network /etc/systemd/system/ssh.service.d/own.conf; systemctl daemon-reload
		: >/etc/network/interfaces; : >/etc/iptables/rules.v4; : >/etc/iptables/rules.v6; nft flush ruleset
		ip addr flush dev lan scope global; ip addr add 192.0.2.1/24 dev lan; ip addr add 2001:db8::1/64 dev lan nodad; ip link set lan up`
)

// savedRules returns a file of iptables-persistent that drops what its rule does not accept.
func savedRules(file, rule string) string {
	return fileWith("/etc/iptables/"+file, "*filter\n:INPUT DROP [0:0]\n-A INPUT -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT\n-A INPUT "+rule+" -j ACCEPT\nCOMMIT")
}

// isSilent asserts that an apply converges without a warning, other than the true one that a service has not loaded the file.
func (o outside) isSilent(resources string) {
	o.t.Helper()
	o.resources(resources)
	out := withoutLeftovers(o.operator(0, "gyrum ssh apply --auto-confirm; echo exit=$?"))
	rest := out
	wantExit := "exit=0"
	if strings.Contains(out, "has not loaded the change") {
		wantExit = "exit=2"
		rest = regexp.MustCompile(`warnings:|problem: [^;]* has not loaded`).ReplaceAllString(out, "")
		rest = regexp.MustCompile(`\d+ (problem|note)s?`).ReplaceAllString(rest, "") // the summary counts the same ones
	}
	if !strings.Contains(out, wantExit) || realhost.HasWarning(rest) {
		o.t.Errorf("a harmless change warns, or lacks %s: %s", wantExit, out)
	}
}

// isUndone asserts that an apply fails for a reason, and is undone at once.
func (o outside) isUndone(resources, reason string) {
	o.t.Helper()
	if out := o.applies(1, resources, reason, undoneAtOnce); strings.Contains(out, "To undo") {
		o.t.Errorf("an undo of an undone change is recommended: %s", out)
	}
	o.isRestored()
}

// isCutOff applies a change that ends the first connection, and lets the timer undo it.
func (o outside) isCutOff(resources string) {
	o.t.Helper()
	controller := o.startApply(resources)
	o.await("test -e " + pendingFile + " && ! systemctl -q is-active 'gyrum-ssh-*.scope'")
	o.await("! ip addr show lan | grep -q 192.0.2.1/")
	o.Shell("kill -9 -$(cat /home/op/pid) || true")
	controller.Wait()
	o.Shell(expireTimer)
	o.await("! test -e " + pendingFile + " && ! systemctl -q is-active gyrum-undo.service && ip addr show lan | grep -q 192.0.2.1/")
	o.isRestored()
}

// TestTheNextStartIsJudged uses the real programs that set up the network and the firewall at boot.
func TestTheNextStartIsJudged(t *testing.T) {
	t.Parallel()
	recipe := realhost.Base()
	recipe.Archive = []string{"openssh-server", "sudo", "nftables", "iproute2", "ifupdown", "iptables-persistent", "netplan.io", "fail2ban"}
	recipe.Installed = []string{"nftables", "iproute2", "ifupdown", "iptables-persistent"}
	host := bootOutsideFrom(t, recipe)
	host.Shell("nsenter --net=/run/netns/client ip addr add 2001:db8::2/64 dev lan nodad")

	for _, c := range sampleCases(t, []lockoutCase{
		{name: "an undo restores the kernel's firewall", run: outside.kernelFirewall},
		{name: "saved firewall rules", run: outside.savedFirewall},
		{name: "ifupdown", run: outside.ifupdown, variantOf: networkAtNextBoot},
		{name: "networkd", run: outside.networkd, variantOf: networkAtNextBoot},
		{name: "the next start of sshd", run: outside.nextSSHD},
		{name: "IPv6", run: outside.overIPv6, inFull: true},
		{name: "fail2ban", run: outside.fail2ban, inFull: true},
		{name: "netplan", run: outside.netplan, inFull: true},
		{name: "the undo removes the firewall's programs", run: outside.firstFirewall, inFull: true}, // the last, because it removes nft
	}) {
		host.Shell(resetNetwork)
		c.protected = true
		host.runCase(c)
	}
}

// kernelFirewall rejects packets instead of dropping them, so that no attempt waits for its timeout.
func (o outside) kernelFirewall() {
	o.Shell("nft add table inet other")
	o.isUndone(savedRules("rules.v4", "-p tcp -j REJECT --reject-with tcp-reset\n-A INPUT -p udp")+
		`- {type: systemd_unit, name: netfilter-persistent.service, state: started, restart_on: ["file:/etc/iptables/rules.v4"]}
		- {type: command, id: "command:close", creates: /run/closed, run: "touch /run/closed; nft 'add table inet own;
		    add chain inet own in { type filter hook input priority 0; }; add rule inet own in ct state new reject'"}`, "its earlier rules of table filter")
	o.prints("iptables -S INPUT; nft list tables inet", "-P INPUT ACCEPT\ntable inet other")
}

func (o outside) firstFirewall() {
	o.Shell("DEBIAN_FRONTEND=noninteractive apt-get -qq purge nftables iptables netfilter-persistent >/dev/null; mkdir -p /etc/iptables")
	o.isUndone("- {type: package, name: nftables}\n- {type: package, name: iptables}\n- {type: package, name: iptables-persistent}\n"+savedRules("rules.v4", "-p tcp --dport 80")+
		`- {type: systemd_unit, name: netfilter-persistent.service, state: started, restart_on: ["file:/etc/iptables/rules.v4"]}`, "had outlasted its program")
}

func (o outside) savedFirewall() {
	const dropped = "drop connections from 192.0.2.2 to port 22"
	o.isUndone(savedRules("rules.v4", "-p tcp --dport 80"), "netfilter-persistent.service "+dropped)
	o.isSilent(savedRules("rules.v4", "-i lan -s 192.0.2.0/24 -p tcp --dport 22") + savedRules("rules.v6", "-p tcp --dport 80"))
	o.applies(2, savedRules("rules.v4", "-m mac --mac-source 02:00:00:00:00:01"), cannotProve, "may "+dropped)
	o.Shell(": >/etc/iptables/rules.v4")

	admitting := func(network string) string {
		return fileWith("/etc/nftables.conf", "table inet edge {\nchain input {\ntype filter hook input priority 0; policy drop\n"+
			"ct state established accept\niif lan tcp dport 22 ip saddr "+network+" accept\n}\n}") + "- {type: systemd_unit, name: nftables.service, enabled: true}"
	}
	o.isUndone(admitting("10.9.0.0/16"), dropped)
	for _, network := range sampleVariants(o.t, []string{"192.0.2.0/24", "192.0.2.0/24 ct state new limit rate 15/minute"}) {
		o.isSilent(admitting(network))
	}
	o.prints("nft list ruleset | grep -c drop", "0")
	o.Shell("systemctl start nftables")
	o.logsIn("22")
	o.Shell("systemctl stop nftables")
}

func (o outside) ifupdown() {
	const file, working = "/etc/network/interfaces", "auto lan\niface lan inet static\naddress 192.0.2.1/24"
	o.Write(file, working+"\n")
	o.Shell("systemctl enable -q networking")
	for _, resources := range sampleVariants(o.t, []string{
		"- {type: systemd_unit, name: networking.service, enabled: false}",
		fileWith(file, "auto lan\niface lan inet manual"),
		fileWith(file, strings.TrimPrefix(working, "auto lan\n")),
		"- {type: package, name: ifupdown, state: absent}",
	}) {
		o.isUndone(resources, noAddress)
	}
	o.isSilent(fileWith(file, working+"\nauto other\niface other inet manual"))
}

// startNetworkd lets networkd assign the address itself, because some versions fail to take over one that exists.
func (o outside) startNetworkd() {
	o.Shell("ip addr flush dev lan scope global; systemctl start systemd-networkd")
	o.await("ip addr show lan | grep -q 192.0.2.1/")
}

func (o outside) networkd() {
	const file = "/etc/systemd/network/lan.network"
	network := func(address string) string { return "[Match]\nName=l?n\n[Network]\nAddress=" + address + "/24" }
	o.Write(file, network("192.0.2.1")+"\n")
	o.Shell("chmod 644 " + file + "; systemctl enable -q systemd-networkd")
	o.startNetworkd()

	o.isUndone(fileWith("/etc/systemd/network/00-first.network", network("192.0.2.9")), noAddress)
	o.isSilent(fileWith(file, network("192.0.2.1")+"\nDescription=LAN") + fileWith("/etc/systemd/network/00-other.network", "[Match]\nDriver=other"))
	o.isCutOff(fileWith(file, network("192.0.2.9")) + fmt.Sprintf(reloadNetworkd, "true", file))
	o.applies(2, fileWith(file, "[Match]\nName=lan\n[Network]\nDHCP=yes"), cannotProve, "dynamically")
}

func (o outside) netplan() {
	const file = "/etc/netplan/lan.yaml"
	plan := func(address string) string {
		return "network: {version: 2, ethernets: {lan: {addresses: [" + address + "/24]}}}"
	}
	o.Shell("apt-get -qq install --no-install-recommends netplan.io >/dev/null")
	o.Write(file, plan("192.0.2.1")+"\n")
	o.Shell("netplan generate")
	o.startNetworkd()

	o.isUndone(fileWith(file, plan("192.0.2.9")), noAddress)
	o.isUndone(fileWith(file, "network: [nonsense"), noAddress)
	o.isSilent(fileWith(file, "# the LAN\n"+plan("192.0.2.1")))
	o.isCutOff(fileWith(file, plan("192.0.2.9")) + fmt.Sprintf(reloadNetworkd, "netplan generate", file))
}

func (o outside) nextSSHD() {
	dropIn := func(setting string) string {
		return fileWith("/etc/systemd/system/ssh.service.d/own.conf", "[Service]\n"+setting)
	}
	o.isUndone(dropIn("NoNewPrivileges=yes"), "a test against it failed")
	o.isUndone(fileWith("/etc/ssh/sshd_not_to_be_run", ""), "ssh.service would not start")
	if out := o.applies(2, dropIn("LimitNOFILE=8192\nRestart=always")); strings.Contains(out, cannotProve) {
		o.t.Errorf("a harmless setting raises a doubt: %s", out)
	}
	o.applies(2, dropIn("IPAddressDeny=203.0.113.0/24"), cannotProve)
	o.applies(2, fileWith(sshdDropIn, "Port 2222"), "will move to port 2222", "ssh: ssh://nopw@192.0.2.1:2222")
	o.Shell("systemctl restart ssh")
	o.logsIn("2222")
}

func (o outside) overIPv6() {
	o.Shell("echo 2001:db8::1 six >>/etc/hosts; printf 'Host six\\nHostKeyAlias 192.0.2.1\\n' >>/home/op/.ssh/config")
	o.logInAs("nopw@six")
	o.operator(0, "ssh -O exit nopw@192.0.2.1") // its ControlPath is the same for all hosts
	o.isSilent(savedRules("rules.v4", "-p tcp --dport 80"))
	o.isUndone(savedRules("rules.v6", "-p tcp --dport 80"), "drop connections from 2001:db8::2")
	o.isUndone(fileWith(sshdDropIn, "Match Address 2001:db8::2\nForceCommand /bin/false"), "a test against it failed")
	o.applies(1, `- {type: command, id: "command:six", creates: /run/six, run: "touch /run/six; ip6tables -A INPUT -p tcp --syn -j REJECT"}`,
		"its earlier rules of table filter", "and a new login works")
	o.prints("ip6tables -S INPUT", "-P INPUT ACCEPT")
}

func (o outside) fail2ban() {
	o.Shell(`mkdir -p /etc/fail2ban; touch /var/log/auth.log; apt-get -qq install --no-install-recommends fail2ban >/dev/null; systemctl restart fail2ban`)
	o.await("fail2ban-client status sshd")
	for i, action := range []string{"iptables-multiport", "nftables"} {
		o.abandons(fileWith("/etc/fail2ban/jail.local", "[sshd]\nbanaction = "+action) +
			fmt.Sprintf(`- {type: command, id: "command:ban", run_on: ["file:/etc/fail2ban/jail.local"], run: "fail2ban-client reload --restart sshd;
			    fail2ban-client set sshd banip 203.0.113.%d; until nft list ruleset | grep -q 203.0.113.%[1]d; do sleep .1; done"}`+"\n", i+1))
		o.prints("ls "+pendingFile, "")
		o.logsIn("22")
	}
}
