package nftables

import (
	"path"
	"slices"
	"strings"
	"testing"
)

func listed(table, rules string) string {
	return "table " + table + " {\n\t" + strings.ReplaceAll(strings.TrimSpace(rules), "\n", "\n\t") + "\n}\n"
}

func TestClosingTable(t *testing.T) {
	const ports = "set p {\ntype inet_service\nelements = { 22,\n80 }\n}\n"
	for rules, want := range map[string]bool{
		input("accept", ""):                                                           false,
		input("drop", usual):                                                          true,
		input("drop", usual+"tcp dport 22 accept"):                                    false,
		input("accept", "tcp dport 22 drop"):                                          true,
		input("accept", "tcp dport 22 ct state new counter reject"):                   true,
		input("accept", "tcp dport 1-1024 drop"):                                      true,
		input("accept", `iifname != "lo" meta l4proto { tcp, udp } th dport 22 drop`): true,
		input("accept", "tcp dport 23 drop"):                                          false,
		input("accept", "tcp dport != 22 drop"):                                       false,
		input("accept", "tcp dport > 1024 drop"):                                      false,
		input("accept", "tcp dport @banned drop"):                                     false,
		ports + input("accept", "tcp dport @p drop"):                                  true,
		ports + input("drop", "tcp dport @p accept"):                                  false,
		input("accept", "ip saddr 10.0.0.1 tcp dport 22 drop"):                        false,
		input("drop", "ip saddr 10.0.0.1 tcp dport 22 drop"):                          true,
		input("accept", "tcp dport 22 limit rate over 9/minute drop"):                 false,
		input("accept", "ip saddr 10.0.0.1 accept\ntcp dport 22 drop"):                false,
		input("accept", "tcp dport 22 jump s") + "chain s {\ndrop\n}":                 true,
		input("drop", "tcp dport 22 jump s") + "chain s {\niif 2 accept\n}":           false,
		input("accept", "tcp dport 22 jump s") + "chain s {\niif 2 return\ndrop\n}":   false,
	} {
		ruleset := listed("inet first", input("accept", "")) + listed("ip filter", rules) + listed("ip6 last", input("drop", ""))
		if table, got := ClosingTable(ruleset, "22"); got != want || got && table.String() != "table ip filter" {
			t.Errorf("want %v, got %v (%s) for\n%s", want, got, table, rules)
		}
	}
}

const including = `include "/a/*.nft" # include "/no"
table inet t { chain c { log prefix "include "; include "b/c"; }; }
include"./d"`

func TestIncludes(t *testing.T) {
	if got, want := Includes(including, []string{"/etc", "/opt"}), []string{"/a/*.nft", "/etc/b/c", "/opt/b/c", "/d"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func FuzzRuleset(f *testing.F) {
	f.Add(including)
	f.Add(listed("inet t", input("drop", usual+"tcp dport 22 drop")))
	f.Fuzz(func(t *testing.T, text string) {
		if table, found := ClosingTable(text, "22"); found && !strings.Contains(text, table.String()) {
			t.Errorf("there is no %s", table)
		}
		for _, pattern := range Includes(text, []string{"/etc"}) {
			if !path.IsAbs(pattern) {
				t.Errorf("%q is relative", pattern)
			}
		}
	})
}
