package nftables

import (
	"strings"
	"testing"
	"text/template"
)

// rulesOfTheLibrary returns the rules of the role firewall with its defaults.
func rulesOfTheLibrary(t *testing.T) string {
	functions := template.FuncMap{"split": strings.Split, "replace": strings.ReplaceAll, "fail": t.Name}
	parsed, err := template.New("rules.nft.tmpl").Funcs(functions).ParseFiles("../../../../cmd/gyrum/internal/author/starter/library/host-roles/firewall/files/rules.nft.tmpl")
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
