package packetfilter

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/format/unitfile"
)

var connection = Connection{Client: netip.MustParseAddrPort("192.0.2.2:40000"), Server: netip.MustParseAddrPort("192.0.2.1:22"), Device: "eth0"}

func obstaclesOf(rules ruleset) (found []string) {
	for _, p := range packetsOf(connection) {
		found = append(found, rules.obstacles(p)...)
	}
	return found
}

// iptablesWith returns the obstacles of a firewall that admits SSH, with further rules before the others.
func iptablesWith(rules string) []string {
	parsed, _ := parseIptables("*filter\n:INPUT DROP [0:0]\n:FORWARD DROP [0:0]\n:OUTPUT ACCEPT [0:0]\n:own - [0:0]\n" + rules +
		"\n-A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT\n-A INPUT -p tcp -m tcp --dport 22 -j ACCEPT\nCOMMIT\n")
	return obstaclesOf(parsed)
}

func TestOnlyIptablesRulesForTheConnectionCount(t *testing.T) {
	for rules, counts := range map[string]bool{
		"":                   false,
		"-A FORWARD -j DROP": false,
		"-A INPUT -p tcp -m multiport --dports 80,8000:8100 -j DROP":            false,
		"-A INPUT -p udp -j DROP":                                               false,
		"-A INPUT -i docker0 -j DROP":                                           false,
		"-A INPUT ! -i eth+ -j DROP":                                            false,
		"-A INPUT -m limit --limit 3/min -j LOG":                                false,
		"-A INPUT -m conntrack --ctstate INVALID -j DROP":                       false,
		`-A INPUT -m comment --comment "a \" -j DROP b" -j ACCEPT`:              false,
		"-A INPUT -j own\n-A own -s 203.0.113.9/32 -j REJECT\n-A own -j RETURN": false,
		"-A INPUT -j own\n-A own -s 192.0.2.0/24 -j RETURN\n-A own -j DROP":     false,
		"-A INPUT -j own\n-A own -s 192.0.2.0/24 -j REJECT":                     true,
		"-A INPUT -g own": true,
		"-A INPUT -p tcp -m multiport --dports 20:30 -j DROP":                          true,
		"-A INPUT ! -s 10.0.0.0/8 -j DROP":                                             true,
		"-A INPUT -p tcp -m tcp --dport 22 -m recent --update --hitcount 6 -j REJECT":  true,
		"-A OUTPUT -p tcp -m tcp --sport 22 -j DROP":                                   true,
		"-A INPUT -m conntrack --ctstate ESTABLISHED -m set --match-set a src -j DROP": true,
	} {
		if found := iptablesWith(rules); (len(found) > 0) != counts {
			t.Errorf("%s: got %q", rules, found)
		}
	}
}

// nftListing returns a listing of nft with one rule in an input chain, and a set of banned addresses.
func nftListing(policy, statements string) string {
	return `{"nftables": [{"metainfo": {}}, {"table": {"family": "inet", "name": "t"}},
		{"set": {"family": "inet", "table": "t", "name": "bans", "elem": ["203.0.113.7", {"elem": {"val": "203.0.113.8", "timeout": 60}}]}},
		{"chain": {"family": "inet", "table": "t", "name": "in", "hook": "input", "policy": "` + policy + `"}},
		{"rule": {"family": "inet", "table": "t", "chain": "in", "expr": [` + statements + `]}}]}`
}

func nftMatch(protocol, field, op, value string) string {
	return `{"match": {"op": "` + op + `", "left": {"payload": {"protocol": "` + protocol + `", "field": "` + field + `"}}, "right": ` + value + `}}, `
}

func TestOnlyNftablesRulesForTheConnectionCount(t *testing.T) {
	const drop, accept = `{"counter": null}, {"drop": null}`, `{"accept": null}`
	const ports = `{"vmap": {"key": {"payload": {"protocol": "tcp", "field": "dport"}}, "data": {"set": [[22, {"accept": null}], [80, {"drop": null}]]}}}`
	for _, c := range []struct {
		policy, statements string
		counts             bool
	}{
		{"accept", nftMatch("tcp", "dport", "==", "80") + drop, false},
		{"accept", nftMatch("udp", "dport", "==", "22") + drop, false},
		{"accept", nftMatch("ip", "saddr", "==", `"@bans"`) + drop, false},
		{"accept", nftMatch("ip6", "saddr", "!=", `"::1"`) + drop, false},
		{"accept", nftMatch("ip", "saddr", "!=", `"@bans"`) + drop, true},
		{"accept", nftMatch("ip", "saddr", "==", `{"prefix": {"addr": "192.0.2.0", "len": 24}}`) + drop, true},
		{"accept", nftMatch("tcp", "dport", "==", `{"set": [80, {"range": [20, 30]}]}`) + drop, true},
		{"accept", `{"limit": {"rate": 3}}, ` + drop, true},
		{"drop", nftMatch("tcp", "dport", "==", `{"set": [22, 80]}`) + accept, false},
		{"drop", nftMatch("tcp", "dport", "==", "222") + accept, true},
		{"drop", ports, false},
		{"drop", strings.Replace(ports, "22", "23", 1), true},
	} {
		if found := obstaclesOf(parseNftables(nftListing(c.policy, c.statements), true, nil)); (len(found) > 0) != c.counts {
			t.Errorf("policy %s, %s: got %q", c.policy, c.statements, found)
		}
	}
}

func TestOnlyCertainDropsAreLockouts(t *testing.T) {
	for rules, want := range map[string]Match{
		"":                                       Always,
		"-A INPUT -p tcp --dport 22 -j ACCEPT":   Never,
		"-A INPUT -s 10.9.0.0/16 -j ACCEPT":      Always,
		"-A INPUT -j REJECT\n-A INPUT -j ACCEPT": Always,
		"-A INPUT -m set --match-set admins src -j ACCEPT":                               Perhaps,
		"-A INPUT -m recent --update -j DROP\n-A INPUT -j ACCEPT":                        Never,
		"-A INPUT -j own\n-A own -m limit -j RETURN\n-A own -j DROP\n-A INPUT -j ACCEPT": Never,
	} {
		parsed, _ := parseIptables("*filter\n:INPUT DROP [0:0]\n:own - [0:0]\n" + rules + "\nCOMMIT\n")
		if got, _ := parsed.drops(packetsOf(connection)[0]); got != want {
			t.Errorf("%s: got %d, want %d", rules, got, want)
		}
	}
}

// iptablesAfter returns a firewall that admits established connections, and drops what some rules do not accept.
func iptablesAfter(rules string) Listing {
	return Listing{Iptables: "*filter\n:INPUT DROP [0:0]\n-A INPUT -m state --state ESTABLISHED -j ACCEPT\n" + rules + "\nCOMMIT\n"}
}

func TestOneLoginIsWithinALimitOfIptables(t *testing.T) {
	for limit, want := range map[string]Match{
		"-m limit --limit 15/min --limit-burst 3":                                                             Never,
		"-m hashlimit --hashlimit-upto 4/min --hashlimit-burst 5 --hashlimit-mode srcip --hashlimit-name ssh": Never,
		"-m connlimit --connlimit-upto 9 --connlimit-mask 32 --connlimit-saddr":                               Never,
		"-m hashlimit --hashlimit-above 4/min --hashlimit-name ssh":                                           Always,
		"-s 10.9.0.0/16 -m limit --limit 15/min":                                                              Always,
	} {
		listing := iptablesAfter("-A INPUT -p tcp --dport 22 " + limit + " -j ACCEPT")
		if got, _ := listing.Drops(connection); got != want {
			t.Errorf("%s: got %d, want %d", limit, got, want)
		}
		if len(listing.Obstacles(connection)) == 0 {
			t.Errorf("%s is no obstacle", limit)
		}
	}
}

func TestOneLoginIsWithinALimitOfNftables(t *testing.T) {
	const (
		isNew        = `{"match": {"op": "in", "left": {"ct": {"key": "state"}}, "right": "new"}}, `
		established  = `{"match": {"op": "in", "left": {"ct": {"key": "state"}}, "right": "established"}}, {"accept": null}`
		nextRule     = `]}}, {"rule": {"family": "inet", "table": "t", "chain": "in", "expr": [`
		within, over = `{"limit": {"rate": 15, "per": "minute"}}`, `{"limit": {"rate": 15, "per": "minute", "inv": true}}`
		accept, drop = `, {"accept": null}`, `, {"drop": null}`
	)
	for _, c := range []struct {
		policy, statements string
		want               Match
	}{
		{"drop", established + nextRule + isNew + within + accept, Never},
		{"drop", established + nextRule + `{"meter": {"name": "m", "stmt": ` + within + `}}` + accept, Never},
		{"drop", established + nextRule + `{"ct count": {"val": 9}}` + accept, Never},
		{"drop", established + nextRule + over + accept, Always},
		{"drop", established + nextRule + `{"limit": "named"}` + accept, Perhaps},
		{"drop", within + accept, Perhaps}, // it limits the packets of a session too
		{"accept", isNew + `{"set": {"op": "update", "set": "@flood", "stmt": [` + over + `]}}` + drop, Never},
		{"accept", isNew + `{"set": {"op": "update", "set": "@seen"}}` + drop, Always},
	} {
		if got, _ := (Listing{Nftables: nftListing(c.policy, c.statements)}).Drops(connection); got != c.want {
			t.Errorf("policy %s, %s: got %d, want %d", c.policy, c.statements, got, c.want)
		}
	}
}

func TestATableOfIptablesMayHaveChainsOfNftables(t *testing.T) {
	const saved = "# Generated by iptables-save v1.8.9 (nf_tables)\n*filter\n:INPUT ACCEPT [0:0]\nCOMMIT\n"
	for name, want := range map[string]Match{"input": Always, "INPUT": Never} {
		listed := `{"nftables": [{"chain": {"family": "ip", "table": "filter", "name": "` + name + `", "hook": "input", "policy": "drop"}}]}`
		if got, _ := (Listing{Iptables: saved, Nftables: listed}).Drops(connection); got != want {
			t.Errorf("%s: got %d, want %d", name, got, want)
		}
	}
}

func TestAnUnknownClient(t *testing.T) {
	unknown := Connection{Client: netip.MustParseAddrPort("0.0.0.0:40000"), Server: netip.MustParseAddrPort("0.0.0.0:22")}
	for rule, want := range map[string]Match{
		"-p tcp --dport 22": Never,
		"-p tcp --dport 80": Always,
		"-i lo":             Always,
		"-s 127.0.0.0/8":    Always,
		"-i eth0":           Perhaps,
		"-s 10.9.0.0/16":    Perhaps,
	} {
		if got, _ := iptablesAfter("-A INPUT " + rule + " -j ACCEPT").Drops(unknown); got != want {
			t.Errorf("%s: got %d, want %d", rule, got, want)
		}
	}
}

func FuzzListing(f *testing.F) {
	f.Add("*filter\n:INPUT DROP\n:a -\n-A INPUT -j a\n-A a ! -s 10.0.0.0/8 -g INPUT\n")
	f.Add(nftListing("drop", nftMatch("tcp", "dport", "==", "22")+`{"meter": {"stmt": {"limit": {}}}}, {"jump": {"target": "in"}}`))
	f.Fuzz(func(t *testing.T, text string) {
		startScript(unitfile.Parse("", []byte(text)))
		listing := Listing{Iptables: text, Nftables: text}
		listing.Drops(connection)
		if first, second := listing.Obstacles(connection), listing.Obstacles(connection); !slices.Equal(first, second) {
			t.Errorf("two observations differ: %q and %q", first, second)
		}
	})
}
