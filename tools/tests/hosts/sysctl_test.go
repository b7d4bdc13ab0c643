package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestSysctlNowAndAtBoot writes only parameters of the test host's network namespace.
//
// Security claim: A kernel parameter that only root can read is shown only if it is one integer.
func TestSysctlNowAndAtBoot(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	ttl := func(value string) string {
		return "- {type: sysctl, name: net.ipv4.ip_default_ttl, value: " + value + "}\n"
	}
	expect := func(running, atBoot string) {
		t.Helper()
		got := m.Shell("p=net.ipv4.ip_default_ttl; sysctl -n $p; unshare -n sh -c \"/lib/systemd/systemd-sysctl --prefix=$p; sysctl -n $p\"")
		if got != running+"\n"+atBoot {
			t.Fatalf("running and at boot: %q, want %s and %s", got, running, atBoot)
		}
	}
	m.resources(ttl("64"))
	m.tolerates("echo 'net.ipv4.ip_default_t* = 64' >/etc/sysctl.d/zzz-glob.conf")
	m.Shell("echo net/ipv4/ip_default_ttl=70 >>/etc/sysctl.conf; sysctl -w net.ipv4.ip_default_ttl=71")
	const files = "grep -r . /etc/sysctl.conf /etc/sysctl.d | sort"
	before := m.Shell(files)
	m.converge()
	expect("64", "64")
	m.reverts("undo", "last")
	expect("71", "70")

	all := ttl("'0x50'") + `- {type: sysctl, name: net.ipv4.tcp_rmem, value: "4096   87380 6291456"}
		- {type: sysctl, name: net.ipv4.ip_local_reserved_ports, value: "9000,8081,8080"}
		- {type: sysctl, name: net.ipv4.neigh.lo.retrans_time_ms, value: 1001}
		- {type: sysctl, name: net.ipv6.conf.lo.use_tempaddr, value: -1}
		- {type: sysctl, name: net.ipv4.ip_forward, value: 1}
		- {type: sysctl, name: net.ipv4.conf.all.accept_redirects, value: 0}` + "\n"
	m.resources(all)
	m.Shell(strings.Join(command("rehearse"), " "))
	expect("71", "70")
	m.repairs("true")
	for _, change := range []string{
		"sysctl -w net.ipv4.ip_default_ttl=9",
		"sysctl -w net.ipv4.ip_local_reserved_ports=8080",
		"sed -i s/0x50/9/ /etc/sysctl.d/*ttl.conf",
		"echo '-net/ipv4/ip_default_ttl = 9' >/etc/sysctl.d/zzz.conf",
		"echo -net.ipv4.ip_default_ttl >/etc/sysctl.d/zzz.conf",
		"echo net.ipv4.conf.all.forwarding=0 >/etc/sysctl.d/zzz.conf",
	} {
		m.repairs(change)
		expect("80", "80")
	}
	m.PowerCut()
	m.PowerOn()
	m.tolerates("test $(sysctl -n net.ipv4.ip_local_reserved_ports) = 8080-8081,9000; rm /etc/sysctl.d/zzz.conf")

	m.resources("- {type: sysctl, name: net.ipv4.ip_local_reserved_ports, value: 7}")
	m.converge()
	m.reverts("undo", "last")
	m.resources(all)
	m.tolerates("test $(sysctl -n net.ipv4.ip_local_reserved_ports) = 8080-8081,9000")

	// ip_forward resets forwarding. An earlier line with the same value must not pull the parameter before it.
	const forwarding = "- {type: sysctl, name: net.ipv4.conf.default.forwarding, value: 0}\n"
	m.resources(all + forwarding)
	for _, change := range []string{
		"true",
		"mv zz-gyrum-0-net.ipv4.ip_forward.conf zz-gyrum-net.ipv4.ip_forward.conf",
		"echo net.ipv4.conf.default.forwarding=0 >10-early.conf",
	} {
		m.repairs("cd /etc/sysctl.d; " + change)
		const boot = "sysctl -qw net.ipv4.ip_forward=0; /lib/systemd/systemd-sysctl --prefix=net.ipv4; sysctl -n net.ipv4.ip_forward net.ipv4.conf.default.forwarding"
		if got := m.Shell("unshare -n sh -c '" + boot + "'"); got != "1\n0" {
			t.Fatalf("after %s, a boot sets %q", change, got)
		}
	}
	m.Shell("cd /etc/sysctl.d; rm 10-early.conf; echo net.ipv6.conf.all.forwarding=1 >zzz.conf")
	m.declines("- {type: sysctl, name: net.ipv6.conf.lo.forwarding, value: 0}", "zzz.conf sets net.ipv6.conf.all.forwarding later")
	m.Shell("rm /etc/sysctl.d/zzz.conf")

	m.declines(ttl("on"), "write 1 or 0")
	m.declines(ttl("256"), "the kernel rejects")
	m.declines(ttl("'5 6'"), "the kernel rejects")
	m.declines("- {type: sysctl, name: net.ipv4.typo, value: 1}", "does not exist")
	m.declines("- {type: sysctl, name: net.ipv4.tcp_fastopen_key, value: 1}", "may hold a key")
	expect("80", "80")

	m.Shell("sysctl -w net.ipv4.ip_default_ttl=81")
	m.resources(ttl("90"))
	m.converge()
	m.reverts("undo", "last")
	expect("81", "80")
	m.resources("")
	m.reverts("cleanup")
	expect("71", "70")
	if after := m.Shell(files); after != before {
		t.Errorf("after the cleanup:\n%s\nwant\n%s", after, before)
	}
}
