package nftables

import (
	"context"
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
)

// withFirewall is a host that has loaded a declared table inet firewall.
type withFirewall struct {
	Host
	rules, state string
}

func (withFirewall) LoadedTables(context.Context) []Table { return []Table{{"inet", "firewall"}} }

func (h withFirewall) LoadedRules(context.Context, Table) (string, bool, error) {
	return h.rules, true, nil
}

func (h withFirewall) Resources() []*drift.Resource {
	declared := `{"family":"inet","name":"firewall","state":"` + h.state + `"}`
	return []*drift.Resource{{Role: "firewall", Declared: []byte(declared)}}
}

func TestADeclaredTableClosesAPortOfAnother(t *testing.T) {
	chain := func(hook, policy, rules string) string {
		return "chain " + hook + " {\n\ttype filter hook " + hook + " priority filter; policy " + policy + ";\n\t" +
			rules + "\n}\n"
	}
	const usual = "ct state established,related accept\niif \"lo\" accept\n" +
		"meta l4proto { icmp, igmp, ipv6-icmp } accept\n" +
		"ip6 daddr fe80::/10 udp dport 546 accept\nct state invalid drop\ntcp dport 22 accept\n"
	own := chain("input", "accept", "tcp dport 80 accept")
	for _, c := range []struct {
		own, other, state string
		warns             bool
	}{
		{own, "", "present", true},
		{own, "tcp dport 8080 accept", "present", true},
		{own, "udp dport 80 accept", "present", true},
		{own, "", "absent", false},
		{own, "tcp dport { 80, 443 } accept", "present", false},
		{own, "tcp dport 70-90 accept", "present", false},
		{own, `iifname "wg0" accept`, "present", false},
		{chain("input", "accept", "udp dport 53 accept"), "udp dport 53 accept", "present", false},
		{chain("output", "drop", "udp dport 53 accept") + chain("input", "accept", ""), "", "present", false},
	} {
		host := withFirewall{rules: chain("input", "drop", usual+c.other), state: c.state}
		got := otherTableWarning(t.Context(), host, Table{"inet", "app"}, c.own)
		namesPort := strings.Contains(got.Text, "of the role firewall drops incoming packets for the port 80,")
		if (got.Code == drift.Overruled) != c.warns || (got.Text != "") != c.warns || (c.warns && !namesPort) {
			t.Errorf("%+v: the warning is %+v", c, got)
		}
	}
}

// besideTable is a host that has loaded a table, which no nftables_table declares.
type besideTable struct {
	withFirewall
	table     Table
	resources []*drift.Resource
}

func (h besideTable) LoadedTables(context.Context) []Table { return []Table{h.table} }

func (h besideTable) Resources() []*drift.Resource { return h.resources }

func TestOnlyAPortThatTheHostCertainlyDropsIsAProblem(t *testing.T) {
	const opens = "tcp dport 80 accept"
	conf := &drift.Resource{Declared: []byte(`{"path":"/etc/nftables.conf","block":"table inet other {}"}`)}
	for _, c := range []struct {
		family, own, other, want string
		resources                []*drift.Resource
	}{
		{"inet", opens, "tcp dport 22 accept", "port-dropped", nil},
		{"ip", opens, "udp dport 80 accept", "port-dropped", nil},
		{"ip6", opens, "", "", nil},
		{"inet", opens, "ip saddr 10.0.0.0/8 accept", "", nil},
		{"inet", `iif "lo" ` + opens, `iif "lo" accept`, "", nil},
		{"inet", opens, "", drift.Overruled, []*drift.Resource{conf}},
	} {
		host := besideTable{withFirewall{rules: input("drop", c.other)}, Table{c.family, "other"}, c.resources}
		got := otherTableWarning(t.Context(), host, Table{"inet", "app"}, input("accept", c.own))
		if got.Code != c.want {
			t.Errorf("%+v: the warning is %+v", c, got)
		}
	}
}
