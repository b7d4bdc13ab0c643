package nftables

import "testing"

const forwarding = "table ip nat {\nchain pre {\ntype nat hook prerouting priority dstnat\ntcp dport 80 dnat to 10.0.0.2\n}\n}\n"

var accumulating = map[string]bool{
	"": false,
	"#!/usr/sbin/nft -f\ntable inet filter {\n\tchain input {\n\t\ttype filter hook input priority filter;\n\t}\n}\n": false,
	"table inet f {\n" + input("accept", "# tcp dport 80 accept") + "}":                                               false,
	"table inet f {\n" + input("drop", "") + "}":                                                                      true,
	"table inet f {\ninclude \"/etc/chains.nft\"\n}":                                                                  true,
	"add table nat\nadd rule nat post masquerade":                                                                     true,
	"add table nat\nflush table ip nat\nadd rule nat post masquerade":                                                 false,

	forwarding:                                         true,
	"# flush ruleset\n" + forwarding:                   true,
	"flush ruleset\n" + forwarding:                     false,
	"table ip nat\ndelete table ip nat\n" + forwarding: false,
	"flush table inet filter\n" + forwarding:           true,
}

func TestRulesThatPileUp(t *testing.T) {
	for script, want := range accumulating {
		if accumulates(script) != want {
			t.Errorf("want %v for\n%s", want, script)
		}
	}
}

func FuzzAccumulates(f *testing.F) {
	for script := range accumulating {
		f.Add(script)
	}
	f.Fuzz(func(t *testing.T, script string) {
		if accumulates(script) && accumulates("flush ruleset\n"+script) {
			t.Error("rules pile up after a flush")
		}
	})
}
