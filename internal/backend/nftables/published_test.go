package nftables

import (
	"net/netip"
	"strings"
	"testing"
	"text/template"
)

// rulesOfTheLibrary returns the rules of the role firewall with its defaults.
func rulesOfTheLibrary(t *testing.T) string {
	split := func(separator, text string) []string { return strings.Split(text, separator) }
	functions := template.FuncMap{"split": split, "replace": strings.ReplaceAll, "fail": t.Name}
	parsed, err := template.New("rules.nft.tmpl").Funcs(functions).ParseFiles("../../../app/author/starter/library/host-roles/firewall/files/rules.nft.tmpl")
	if err != nil {
		t.Fatal(err)
	}
	var rules strings.Builder
	if err := parsed.Execute(&rules, map[string]any{"values": map[string]any{}}); err != nil {
		t.Fatal(err)
	}
	return rules.String()
}

func TestTheVariableForSSHOpensNoPublishedPort(t *testing.T) {
	for rules, want := range map[string]bool{
		rulesOfTheLibrary(t): true,
		input("drop", "ip saddr 192.0.2.7 tcp dport $sshd_ports accept"):                     true,
		input("drop", "tcp dport { 80, $sshd_ports } accept"):                                true,
		input("drop", "tcp dport { $sshd_ports, 5433 } accept"):                              false,
		input("drop", "tcp dport $sshd_ports accept\ntcp dport 5433 accept"):                 false,
		"define sshd_ports = { 22, 5433 }\n" + input("drop", "tcp dport $sshd_ports accept"): false,
	} {
		if Closes(rules, "tcp", "5433", true) != want {
			t.Errorf("want %v for\n%s", want, rules)
		}
	}
}

func TestTheBridgesThatTheLibrarySkips(t *testing.T) {
	const byHand = "chain f {\ntype filter hook forward priority 0; policy drop\noifname \"eth0\" accept\n}"
	for _, c := range []struct {
		rules, bridge, subnet string
		skips                 bool
	}{
		{rulesOfTheLibrary(t), "docker0", "10.5.0.0/16", false},
		{rulesOfTheLibrary(t), "docker-mail", "10.5.0.0/16", false},
		{rulesOfTheLibrary(t), "br-mail", "172.22.1.0/24", false},
		{rulesOfTheLibrary(t), "br-mail", "10.5.0.0/16", true},
		{byHand, "br-mail", "10.5.0.0/16", false},
	} {
		if SkipsBridge(c.rules, c.bridge, netip.MustParsePrefix(c.subnet)) != c.skips {
			t.Errorf("%s with %s: want %v", c.bridge, c.subnet, c.skips)
		}
	}
}
