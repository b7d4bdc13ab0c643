package hosts

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/util/seed"
	"gyrum.ai/tools/tests/realhost"
)

// outside is a host whose operator is in another network namespace, so that the firewall applies. ssh uses a control master.
type outside struct{ *managed }

// outsideReset stops ssh.service before it enables it, because systemd may lose a running service that gains an alias.
// ufw names its backups by the second, and refuses a reset if one exists.
const outsideReset = `rm -f /etc/ufw/*.rules.*
! command -v ufw >/dev/null || ufw --force reset >/dev/null; nft flush ruleset; rm -rf /etc/gyrum-nftables /etc/ssh/sshd_config.d/port.conf /etc/sudoers.d/z /etc/systemd/system/ssh.socket.d
cp /root/sshd_config /etc/ssh; cp /home/op/.ssh/id_ed25519.pub /etc/ssh/keys; rm -f /home/nopw/.ssh/authorized_keys
systemctl daemon-reload; systemctl reset-failed; ! systemctl -q is-enabled ssh.socket || { systemctl disable -q --now ssh.socket; systemctl stop ssh.service; systemctl enable -q ssh.service; }
systemctl restart ssh.service`

func (o outside) operator(code int, script string, parts ...string) string {
	o.t.Helper()
	r := o.Run(append([]string{"nsenter", "--net=/run/netns/client"}, asOperator(script)...)...)
	out := strings.Join(strings.Fields(r.Stdout+r.Stderr), " ")
	if r.Code != code {
		o.t.Fatalf("%s: want exit code %d: %.4000s", script, code, r)
	}
	o.mentionsAll(out, parts...)
	return out
}

// logInAs also accepts the keys and accounts of the earlier cases, which stay on the shared host.
func (o outside) logInAs(destination string) {
	o.managed.logInAs(destination)
	o.acceptDroppedAccess()
}

const newLogin = "ssh -S none -o HostKeyAlias=192.0.2.1 nopw@192.0.2.1 -p "

// patiently is the option of ssh for a login that has to work. The operator's own limit is short, because a lock-out waits for it.
const patiently = "-o ConnectTimeout=300 "

// logsIn asserts that a new login on a port can become root.
func (o outside) logsIn(port string) {
	o.t.Helper()
	o.operator(0, newLogin+port+" "+patiently+"sudo -n true")
}

func (o outside) applies(code int, resources string, parts ...string) string {
	o.t.Helper()
	o.resources(resources)
	return o.operator(code, "gyrum ssh apply --auto-confirm", parts...)
}

// withoutLeftovers returns an output without the true messages about the resources of earlier applies, which each scenario replaces.
func withoutLeftovers(out string) string {
	const prefix = " gyrum: "
	messages := strings.Split(out, prefix)
	isLeftover := regexp.MustCompile(`no longer in the catalog|is not in the catalog, but still works`).MatchString
	return messages[0] + prefix + strings.Join(slices.DeleteFunc(messages[1:], isLeftover), prefix)
}

// lockoutCase is a subtest on a shared host. It must not depend on a case that the usual run may leave out.
type lockoutCase struct {
	name string
	// protected is set if the case begins with the default of undo_on, and not with never.
	protected bool
	// variantOf is set if other cases prove the same mechanism. The usual run has one of them.
	variantOf lockoutMechanism
	// inFull is set if the usual run proves the mechanism without this case.
	inFull bool
	run    func(outside)
}

// lockoutMechanism is a protection that has several cases in one test.
type lockoutMechanism string

const (
	brokenLoginProgram lockoutMechanism = "a change that breaks sshd or sudo is undone"
	unprotectedLockout lockoutMechanism = "a lock-out without protection is reported"
	lockoutAtNextStart lockoutMechanism = "a lock-out at the next start of a service is found"
	networkAtNextBoot  lockoutMechanism = "the loss of the address at the next boot is found"
)

// sampleVariants returns one of the variants of a mechanism, which the seed chooses, or all of them in a full run.
func sampleVariants[T any](t testing.TB, variants []T) []T {
	if seed.Full() {
		return variants
	}
	return []T{variants[seed.Rand(t).IntN(len(variants))]}
}

// sampleCases returns the cases of this run in the order of the table. The seed chooses among the variants of a mechanism.
func sampleCases(t testing.TB, cases []lockoutCase) []lockoutCase {
	if seed.Full() {
		return cases
	}
	chosen := map[lockoutMechanism]string{}
	for _, i := range seed.Rand(t).Perm(len(cases)) {
		chosen[cases[i].variantOf] = cases[i].name
	}
	isLeftOut := func(c lockoutCase) bool {
		isOtherVariant := c.variantOf != "" && c.name != chosen[c.variantOf]
		return c.inFull || isOtherVariant
	}
	return slices.DeleteFunc(slices.Clone(cases), isLeftOut)
}

func (o outside) runCases(cases []lockoutCase) {
	for _, c := range sampleCases(o.t, cases) {
		o.runCase(c)
	}
}

func (o outside) runCase(c lockoutCase) {
	o.t.(*testing.T).Run(c.name, func(t *testing.T) {
		o := outside{o.in(t)}
		o.Shell(outsideReset)
		o.protect(c.protected)
		o.logInAs("nopw@192.0.2.1")
		o.operator(0, "ssh -O exit nopw@192.0.2.1; ssh "+patiently+"nopw@192.0.2.1 true")
		c.run(o)
	})
}

// protect gives the catalog the default of undo_on, or never.
func (o outside) protect(isOn bool) {
	settings := "undo_on: never\n"
	if isOn {
		settings = "{}\n"
	}
	o.put("catalog.yaml", settings)
}

// lockoutRecipe returns the recipe of a host with firewalls, for bootSSH. Every release has its packages.
func lockoutRecipe() realhost.Recipe {
	recipe := realhost.Base()
	recipe.Installed = []string{"nftables", "ufw", "iproute2"}
	recipe.Archive = append([]string{"openssh-server", "sudo"}, recipe.Installed...)
	return recipe
}

// bootOutside starts the host of the scenarios.
func bootOutside(t *testing.T) outside { return bootOutsideFrom(t, lockoutRecipe()) }

func bootOutsideFrom(t *testing.T, recipe realhost.Recipe) outside {
	host := outside{bootSSH(t, "t", recipe, nil)}
	host.Shell(`cp /etc/ssh/sshd_config /root; ip netns add client; ip link add lan type veth peer name lan netns client
		ip addr add 192.0.2.1/24 dev lan; ip link set lan up
		nsenter --net=/run/netns/client sh -ec 'ip addr add 192.0.2.2/24 dev lan; ip link set lan up'
		sed -i 's|^AuthorizedKeysFile|& .ssh/authorized_keys|' /etc/ssh/sshd_config.d/test.conf
		mkdir /etc/systemd/system/ssh.service.d; printf '[Unit]\nStartLimitIntervalSec=0\n' >/etc/systemd/system/ssh.service.d/test.conf`)
	host.Write("/home/op/.ssh/config", "ControlMaster auto\nControlPath ~/master-%p\nControlPersist 10m\nConnectTimeout 10\n")
	return host
}

// undoneAtOnce is the message after a lock-out in a protected apply.
const undoneAtOnce = "the change was undone through the first connection, and a new login works"

// isRestored asserts that a lock-out has ended and that nothing awaits a confirmation.
func (o outside) isRestored() {
	o.t.Helper()
	o.logsIn("22")
	o.prints("find /var/lib/gyrum -name pending.json -o -name '*unconfirmed*'", "")
}

func TestNoLockouts(t *testing.T) {
	t.Parallel()
	host := bootOutside(t)

	const (
		portFile  = "/etc/ssh/sshd_config.d/port.conf"
		port      = `- {type: file, path: ` + portFile + `, content: "Port 2222\n"}` + "\n"
		restart   = `- {type: systemd_unit, name: ssh.service, state: started, restart_on: ["file:` + portFile + `"]}` + "\n"
		lockout   = "would lock out SSH"
		undoLimit = "the undo may not end a lock-out, because it cannot fully reverse"
		noKeys    = `- {type: file, path: /etc/ssh/keys, content: "# nobody\n"}`
	)
	ufw := func(port string) string {
		return "- {type: ufw_rule, name: ssh, proto: tcp, port: " + port + "}\n- {type: ufw_rule, name: default, policy: deny}\n"
	}
	table := func(port string) string {
		return fmt.Sprintf("- {type: nftables_table, family: inet, name: edge, rules: %q}\n",
			"chain input {\ntype filter hook input priority 0; policy drop\nct state established,related accept\niif lo accept\ntcp dport "+port+" accept\n}")
	}
	guardsPort := func(o outside, firewall func(port string) string) {
		o.applies(1, firewall("80"), lockout)
		out := withoutLeftovers(o.applies(0, firewall("22"), "new login works"))
		if strings.Count(out, "login") > 1 || realhost.HasWarning(out) {
			o.t.Errorf("a harmless plan warns: %s", out)
		}
		o.applies(1, port+restart+firewall("22"), lockout, "port 2222")
		o.applies(1, port+firewall("2222"), lockout, "restart_on")
		o.resources(firewall("2222") + port + restart)
		o.operator(1, "gyrum ssh apply --auto-confirm --skip file:"+portFile, lockout)
		o.prints("ls "+portFile, "")
		o.logsIn("22")

		o.protect(true)
		o.applies(1, firewall("2222")+strings.Replace(port, "2222", `2222\nNonsense yes`, 1)+restart, "sshd would not start", "locked out SSH", "was undone")
		o.logsIn("22")

		out = o.applies(0, firewall("2222")+port+restart, "if the new login fails, the change is undone", "moved to port 2222", "ssh: ssh://nopw@192.0.2.1:2222", "1 host converged")
		if strings.Contains(out, undoLimit) {
			o.t.Errorf("all of this plan can be undone: %s", out)
		}
		o.logsIn("2222")
		o.prints("ls /var/lib/gyrum/pending.json", "")
		o.logInAs("ssh://nopw@192.0.2.1:2222")
		o.operator(0, "gyrum ssh undo --auto-confirm", "moved to port 22;")
		o.logsIn("22")
	}
	host.runCases([]lockoutCase{
		// This comes first, because it needs ufw as the package leaves it: ufw.service loads the rules at the next boot.
		{name: "ssh.socket", run: func(o outside) {
			o.Shell("systemctl disable -q --now ssh.service; systemctl enable -q --now ssh.socket")
			o.applies(1, port+restart+ufw("2222"), lockout, "port 22")
			o.applies(1, port+restart+table("2222"), lockout, "ssh.socket sets that port")
			o.logsIn("22")
			const socket = `- {type: file, path: /etc/systemd/system/ssh.socket.d/port.conf, parents: true, content: "[Socket]\nListenStream=\nListenStream=2222\n"}
			- {type: systemd_unit, name: ssh.socket, state: started}` + "\n"
			o.applies(1, socket+table("22"), lockout)
			o.applies(0, socket+ufw("2222"), "moved to port 2222")
			o.logsIn("2222")
		}},
		{name: "ufw", inFull: true, run: func(o outside) { guardsPort(o, ufw) }},
		{name: "nftables", run: func(o outside) { guardsPort(o, table) }},
		{name: "ufw is enabled for the new port", inFull: true, run: func(o outside) {
			o.applies(0, port+restart+ufw("2222"), "moved to port 2222")
			o.logsIn("2222")
		}},
		{name: "sshd would not start", variantOf: brokenLoginProgram, protected: true, run: func(o outside) {
			o.applies(1, "- {type: line, path: /etc/ssh/sshd_config, key: typo, line: PermitRootLogin never}", "sshd would not start")
			o.Shell("cmp /root/sshd_config /etc/ssh/sshd_config; printf 'One x\\nTwo x\\n' >" + portFile)
			o.resources("- {type: file, path: " + portFile + ", content: Two x}") // it was broken before
			expectReport(o.t, "a change of a broken file", o.apply(), 2, "the test failed before this change too", "ssh.service has not loaded")
			o.Shell("rm " + portFile)
			o.applies(1, `- {type: file, path: /etc/default/ssh, content: "SSHD_OPTS=-Z\n"}
			- {type: systemd_unit, name: ssh.service, state: started, restart_on: ["file:/etc/default/ssh"]}`, "was undone")
			o.logsIn("22")
		}},
		{name: "a harmless plan is proved past the control master", protected: true, run: func(o outside) {
			logins := o.logged("Accepted publickey")
			o.applies(0, "- {type: file, path: /etc/harmless, content: a}\n- {type: user, name: other}\n- {type: file, path: /home/nopw/notes, content: a}")
			if n := o.logged("Accepted publickey") - logins; n != 1 {
				o.t.Errorf("%d new logins", n)
			}
		}},
		{name: "a removed key is noticed", variantOf: unprotectedLockout, run: func(o outside) {
			key := o.Shell("cd /home/nopw; mkdir -p .ssh; tee .ssh/authorized_keys </etc/ssh/keys; : >/etc/ssh/keys; chown -R nopw: .ssh")
			o.applies(1, fmt.Sprintf("- {type: ssh_key, user: nopw, name: op, key: %q, state: absent}", key), "a new login failed", "the changes stay", "✗ t")
			o.operator(255, newLogin+"22 true")
		}},
		{name: "--confirm-within 0 opts out", variantOf: unprotectedLockout, protected: true, run: func(o outside) {
			o.resources(noKeys)
			o.operator(1, "gyrum ssh apply --auto-confirm --confirm-within 0", "the changes stay")
			o.prints("ls /var/lib/gyrum/pending.json", "")
		}},
		{name: "broken sudo is undone", variantOf: brokenLoginProgram, protected: true, run: func(o outside) {
			o.applies(1, `- {type: file, path: /etc/sudoers.d/z, mode: "0440", content: "Defaults:nopw requiretty\n"}`, undoneAtOnce)
			o.isRestored()
		}},
		{name: "a cleanup that removes the login's key is undone", run: func(o outside) {
			o.Shell("rm -rf /var/lib/gyrum/runs /var/lib/gyrum/status.json") // forget what the other scenarios have left
			o.Shell("mkdir -p /home/nopw/.ssh; chown nopw: /home/nopw/.ssh") // so that the cleanup has only the key to remove
			o.protect(true)
			o.applies(0, fmt.Sprintf("- {type: ssh_key, user: nopw, name: op, key: %q}", o.Shell("cat /etc/ssh/keys")))
			o.Shell(": >/etc/ssh/keys")
			o.addAdministrator() // otherwise the cleanup spares the key
			defer o.Shell("userdel -r chief; rm /etc/sudoers.d/chief")
			o.resources("")
			o.operator(2, "gyrum ssh cleanup --dry-run", "nopw")
			o.operator(1, "gyrum ssh cleanup --auto-confirm", undoneAtOnce)
			o.isRestored()
		}},
		{name: "a command closes the port", variantOf: unprotectedLockout, run: func(o outside) {
			o.applies(1, `- {type: command, id: "command:ufw", run: "true\nufw --force enable; touch /etc/closed", creates: /etc/closed}`,
				"a new login fails", "drop connections from 192.0.2.2 to port 22", "has affected the firewall rules for this connection")
		}},
		{name: "the plan does not promise to undo a command", protected: true, run: func(o outside) {
			o.applies(0, port+`- {type: command, id: "command:reload", run: systemctl reload ssh, run_on: ["file:`+portFile+`"]}
			- {type: command, id: "command:other", run: touch /etc/other, creates: /etc/other}`,
				"opts out) "+undoLimit+" this plan", "would not restore: t | command:reload")
		}},
		{name: "nftables.service would close the port at the next boot", variantOf: lockoutAtNextStart, run: outside.bootFirewall},
		{name: "sshd's next start would lock out", variantOf: lockoutAtNextStart, run: func(o outside) {
			const allow = `- {type: file, path: ` + portFile + `, content: "AllowUsers %s\n"}`
			o.applies(2, fmt.Sprintf(allow, "nopw"), "new login works", "ssh.service has not loaded")
			o.applies(1, fmt.Sprintf(allow, "op"), "a test against it failed", "To undo: gyrum ssh undo t --rollout")
			o.applies(1, fmt.Sprintf(allow, "pw"), "a test against it failed") // it is still no configuration that admits the login
			o.Shell("rm " + portFile)
			o.protect(true)
			o.applies(1, "- {type: systemd_unit, name: ssh.service, enabled: false}", "nor ssh.socket is enabled", undoneAtOnce)
			o.prints("systemctl is-enabled ssh", "enabled")
		}},
		{name: "a plan that was confirmed at the terminal is undone", protected: true, run: func(o outside) {
			o.resources(noKeys)
			o.operator(1, atTerminal("gyrum ssh apply", "Type yes", "yes"), undoneAtOnce)
			o.isRestored()
		}},
		{name: "an unrelated failure is not undone", protected: true, run: func(o outside) {
			o.applies(1, table("22")+`- {type: command, id: "command:fail", run: "false", creates: /etc/never}`, "stay")
			o.prints("ls /var/lib/gyrum/pending.json; nft list tables | grep edge", "table inet edge")
		}},
	})
}
