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

func FuzzRules(f *testing.F) {
	f.Add("\nset s {\nelements = { \"}\", 1 } # {\n}")
	f.Fuzz(func(t *testing.T, rules string) {
		Stable(rules)
		if table := (Table{"ip", "t"}); table.Rules(table.Script(rules)) != rules {
			t.Error("the script does not keep the rules")
		}
		if Check(rules) == nil && Check(rules+"\n}") == nil {
			t.Error("the rules hide the closing brace")
		}
	})
}
