package nftables

import "testing"

func input(policy, rules string) string {
	return "chain input {\n type filter hook input priority filter; policy " + policy + "\n" + rules + "\n}\n"
}

const usual = "ct state established,related accept\niif lo accept\niifname \"lo\" accept\nmeta l4proto { icmp, ipv6-icmp } accept\nudp dport 22 accept\n" +
	"ct state vmap { established : accept, invalid : drop }\n"

var overlooked = map[string]bool{
	"":                   false,
	input("drop", ""):    true,
	input("accept", ""):  false,
	input("drop", usual): true,
	input("drop", usual+"tcp dport 22 accept"):                                                     false,
	input("drop", usual+"tcp dport 2222 accept # 22"):                                              true,
	input("drop", `tcp dport 80 accept comment "22"`):                                              true,
	input("drop", "tcp dport { 80,\n ssh } counter accept"):                                        false,
	input("drop", "tcp dport { http, smtp, 23-99 } accept"):                                        true,
	input("drop", "tcp dport 20-30 ct state new accept"):                                           false,
	input("drop", "tcp dport != 80 accept"):                                                        false,
	input("drop", "tcp dport lt 80 accept"):                                                        false,
	input("drop", "tcp dport vmap { 22 : accept }"):                                                false,
	input("drop", "ip saddr 10.0.0.0/8 accept"):                                                    false,
	input("drop", "iifname lo0 accept"):                                                            false,
	input("drop", "ip saddr . tcp dport { 10.0.0.1 . 22 } accept"):                                 false,
	input("drop", "tcp dport 22 drop"):                                                             false,
	input("drop", "tcp dport @unknown accept"):                                                     false,
	input("accept", usual+"counter reject with icmp type admin-prohibited"):                        true,
	input("accept", "log prefix \"in: \" drop; tcp dport 22 accept"):                               true,
	input("accept", "ip saddr 10.0.0.1 drop"):                                                      false,
	input("drop", "") + "flags dormant":                                                            false,
	input("drop", "jump udp") + "chain udp { tcp dport 22 accept; }":                               false,
	input("drop", "jump more") + "chain more { tcp dport 80 accept; }":                             true,
	input("accept", "jump more") + "chain more { ip saddr 10.0.0.1 return; drop; }":                false,
	"set p { type inet_service; elements = { 22, 80 }; }\n" + input("drop", "tcp dport @p accept"): false,
	"set p { type inet_service; elements = { 80 }; }\n" + input("drop", "tcp dport @p accept"):     true,
	"define p = { 80, 443 }\n" + input("drop", "tcp dport $p accept"):                              true,
	"chain out { type filter hook forward priority 0; policy drop; }":                              false,
	"chain c { type filter hook input priority 0; policy drop; tcp dport 22 accept; }":             false,
}

func TestOverlooks(t *testing.T) {
	for rules, want := range overlooked {
		if Overlooks(rules, "22") != want {
			t.Errorf("want %v for\n%s", want, rules)
		}
	}
}

func FuzzOverlooks(f *testing.F) {
	for rules := range overlooked {
		f.Add(rules)
	}
	f.Fuzz(func(t *testing.T, rules string) {
		if Overlooks(rules, "22") && Check(rules) == nil && Overlooks("flags dormant\n"+rules, "22") {
			t.Error("a dormant table closes a port")
		}
	})
}

// A table that overlooks a port also closes it, however the script around it looks.
func FuzzCloses(f *testing.F) {
	for rules := range overlooked {
		f.Add("flush ruleset\ntable inet t {\n" + rules + "}\n")
	}
	f.Fuzz(func(t *testing.T, script string) {
		if Flushes(script) && !Flushes(script+"\n# a comment\n") {
			t.Error("a comment hides the flush")
		}
		for _, rules := range IPv4Tables(script) {
			if Overlooks(rules, "22") && !Closes(rules, "tcp", "22", true) {
				t.Errorf("%q overlooks the port, but does not close it", rules)
			}
			FiltersForwarding(rules)
		}
	})
}
