package hosts

import (
	"fmt"
	"strings"
)

// bootFirewall applies scripts that nftables.service loads only at the next boot. A real login decides whether gyrum was right.
func (o outside) bootFirewall() {
	const (
		conf, included = "/etc/nftables.conf", "/etc/edge/input.rules"
		enable         = "- {type: systemd_unit, name: nftables.service, enabled: true}\n"
		closes         = "drop connections from 192.0.2.2 to port 22 (chain ip filter input)"
		dropIn         = "/etc/systemd/system/nftables.service.d"
	)
	o.Shell("cp " + conf + " /root; mkdir /etc/edge; rm -rf " + dropIn + "; systemctl daemon-reload")
	defer o.Shell("systemctl disable -q nftables; cp /root/nftables.conf /etc; rm -rf " + dropIn)
	file := func(path, content string) string {
		return fmt.Sprintf("- {type: file, path: %s, parents: true, content: %q}\n", path, content)
	}
	script := func(rules string) string {
		return file(conf, "flush ruleset\ntable ip filter {\nchain input {\ntype filter hook input priority 0; policy drop\n"+
			"ct state established,related accept\n"+rules+"\n}\n}\n")
	}
	// judged expects that the apply leaves SSH open, and fails if the service closes it.
	judged := func(code int, resources string, parts ...string) {
		o.t.Helper()
		o.applies(code, resources, parts...)
		o.prints("nft list ruleset", "")
		o.Shell("systemctl reset-failed; systemctl start nftables || true")
		o.operator(255*code, strings.Replace(newLogin, "ssh", "ssh -o ConnectTimeout="+[]string{"30", "1"}[code], 1)+"22 true")
		o.Shell("systemctl stop nftables; systemctl reset-failed")
	}

	judged(0, enable) // Debian's own file
	judged(1, script("tcp dport 80 accept"), closes, "To undo: gyrum ssh undo t --rollout")
	o.Shell("systemctl disable -q nftables")
	o.applies(0, script("tcp dport 443 accept"))
	judged(1, enable, closes)
	judged(0, script(`iif lan tcp dport ssh accept`+"\n"+`include "edge/*.rules"`))
	o.Shell(`sed -i '/^iif lan/d' ` + conf + `; echo 'tcp dport 22 accept' >` + included)

	// The listing is longer than the output that is kept of other commands, and needs an interface of the host.
	long := strings.Repeat("iif lan tcp dport 80 counter accept\n", 500)
	o.protect(true)
	dropping := file(included, long+"tcp dport 22 drop\n"+long+"accept\n")
	o.applies(1, dropping, closes, undoneAtOnce)
	o.prints("cat "+included, "tcp dport 22 accept")
	o.protect(false)
	judged(1, strings.Replace(dropping, "dport 80", "dport 81", 1), closes)
	judged(0, file(included, "nonsense\n")) // nft rejects it, so nothing is closed

	// The rules that did not load were no lock-out, but their correction is one.
	judged(1, file(included, "tcp dport 80 accept\n"), closes)

	o.applies(0, file(dropIn+"/own.conf", "[Service]\nExecStart=\nExecStart=/bin/true\n")) // it loads nothing
}
