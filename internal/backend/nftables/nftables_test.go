package nftables

import "testing"

func TestRulesStayInsideTheirTable(t *testing.T) {
	for _, rules := range []string{
		"} table ip x {", "chain c {", "# {\n}", `comment "{" }`, `comment "\" } "`, "comment \"a\n\" } {", `comment "#" } {`, "\x00", "# a\r}",
		`include "a"`, `chain c { include"a"; }`, "include \\\n\"a\"", "table inet x { }", "flush ruleset",
	} {
		if Check(rules) == nil {
			t.Errorf("%q is accepted", rules)
		}
	}
	for _, rules := range []string{"", `comment "include }"`, `chain included { } # include "`} {
		if err := Check(rules); err != nil {
			t.Errorf("%q: %v", rules, err)
		}
	}
}

func TestStableDropsOnlyWhatTrafficChanges(t *testing.T) {
	for body, want := range map[string]string{
		"elements = { 3, \"a, }\",\n 1 }":               "elements = {\n\"a, }\",\n1,\n3,\n}",
		"flags dynamic\nelements = { 1,\n 2 }":          "flags dynamic",
		"timeout 1h\nelements = { 1 }":                  "timeout 1h",
		"flags timeout\nelements = { 1 timeout 1h, 2 }": "flags timeout\nelements = {\n2,\n}",
		"elements = { 1 comment \"a timeout b\" }":      "elements = {\n1 comment \"a timeout b\",\n}",
		"size 9\t# count 1":                             "size 9",
		"elements = { 1 }\n}\nchain c {\nadd @s { x }":  "}\nchain c {\nadd @s { x }",
		"flags dynamic\n}\nset t {\nelements = { 1 }":   "flags dynamic\n}\nset t {\nelements = {\n1,\n}",
	} {
		if got := Stable("table ip t {\n\tset s {\n" + body + "\n\t}\n}\n"); got != "set s {\n"+want+"\n}" {
			t.Errorf("%q: %q", body, got)
		}
	}
}

func TestNeededInterface(t *testing.T) {
	for listing, want := range map[string]string{
		`iif . tcp dport { "eth0" . 22 } accept`:              "eth0",
		"set s {\ntypeof iif\nelements = {\n\"eth0\",\n}\n}":  "eth0",
		"set s {\ntype ifname\nelements = {\n\"eth0\",\n}\n}": "",
		`iif "wg0" accept`:                               "wg0",
		"iif \"lo\" accept\noif != \"eth0\" drop":        "eth0",
		`tcp dport 22 iif { "lo", "eth0" } accept`:       "eth0",
		`iif vmap { "lo" : accept, "br0" : drop }`:       "br0",
		`iif "lo" accept comment "eth0"`:                 "",
		`iifname "eth0" oifname { "a", "b" } accept`:     "",
		`fib saddr . iif oif missing drop comment "iif"`: "",
	} {
		if got := NeededInterface(listing); got != want {
			t.Errorf("%s: got %q, want %q", listing, got, want)
		}
	}
}

func TestNeededDevice(t *testing.T) {
	for listing, want := range map[string]string{
		`type filter hook ingress device "eth0" priority filter; policy accept;`: "eth0",
		`type filter hook egress device eth0.7 priority 0`:                       "eth0.7",
		`type filter hook ingress devices = { lo, br-0 } priority 0`:             "br-0",
		"hook ingress priority filter\ndevices = { \"lo\", \"wg0\" }":            "wg0",
		`dup to 192.0.2.1 device "eth1"`:                                         "eth1",
		`fwd to "eth1"`:                                                          "eth1",
		`type filter hook ingress device "lo" priority 0`:                        "",
		`dup to 192.0.2.1 comment "devices = { a }"`:                             "",
	} {
		if got := NeededDevice(listing); got != want {
			t.Errorf("%s: got %q, want %q", listing, got, want)
		}
	}
}

func TestHostName(t *testing.T) {
	const listing = "chain a.b { ip saddr 192.0.2.1 jump a.b\nupdate @s { ip saddr limit rate 1/second }\nfib daddr type local }"
	for rules, want := range map[string][2]string{ // before and after loading
		"ip saddr db.example.org accept":                                                                          {"db.example.org", "db.example.org"},
		`ip6 daddr != { ::1, "db.example.org" } drop`:                                                             {"db.example.org", "db.example.org"},
		"dnat ip to db.lan:80":                                                                                    {"db.lan", "db.lan"},
		"define a = { db.lan }\ndefine b = $a\nip saddr $b drop":                                                  {"db.lan", "db.lan"},
		"set s { type ipv4_addr; elements = { 10.0.0.1,\n db } }":                                                 {"", "db"},
		"ip saddr db accept":                                                                                      {"", "db"},
		"ip saddr . tcp dport { db.lan . 22 } accept":                                                             {"", "db.lan"},
		"ip saddr localhost tcp dport ssh accept # ip saddr db.lan":                                               {},
		`ip saddr and 255.0.0.0 == 10.0.0.0 log prefix "saddr db.lan" comment "db.lan"`:                           {},
		"ip6 saddr { fe80::/10, fd00::a } ether saddr aa:bb:cc:dd:ee:ff iifname eth0.100":                         {},
		"ip saddr vmap { 10.0.0.1 : jump a.b }; update @s { ip saddr limit rate 1/second }; fib daddr type local": {},
	} {
		if got := [2]string{HostName(rules, ""), HostName(rules, listing)}; got != want {
			t.Errorf("%s: got %q, want %q", rules, got, want)
		}
	}
}

func TestUncomparedSet(t *testing.T) {
	for rules, want := range map[string]string{
		"set s { elements = { 1 }; flags dynamic; }":                     "s",
		"set s { elements = { 1 } }\nchain c { add @s { tcp dport } }":   "s",
		"set s { flags dynamic; }\nset t { elements = { 1 } } # dynamic": "",
	} {
		if got := UncomparedSet(rules); got != want {
			t.Errorf("%s: got %q, want %q", rules, got, want)
		}
	}
}

func FuzzRules(f *testing.F) {
	f.Add("\nset s {\nelements = { \"}\", 1 } # {\n}")
	f.Fuzz(func(t *testing.T, rules string) {
		HostName(rules, Stable(rules))
		UncomparedSet(rules)
		if table := (Table{"ip", "t"}); table.Rules(table.Script(rules)) != rules {
			t.Error("the script does not keep the rules")
		}
		if Check(rules) == nil && Check(rules+"\n}") == nil {
			t.Error("the rules hide the closing brace")
		}
	})
}
