package sshd

import (
	"context"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/backend/nftables"
	"gyrum.ai/internal/backend/ufw"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/util/lazy"
)

var namesFirewall = lazy.Regexp(`\b(ufw|nft|nftables|ip6?tables|netfilter|firewalld|firewall-cmd)\b`)

// closingFirewall returns a function that says which firewall closes a port by accident once some resources are applied, and what to do
// about it. If a file, a unit or a command may change a firewall, only the declared rules are known.
func (srv *Server) closingFirewall(ctx context.Context, acting []*drift.Resource) func(port string) string {
	opaque := slices.ContainsFunc(acting, ChangesFirewallOpaquely)
	var saved *ufw.Saved
	if !opaque || slices.ContainsFunc(acting, ufw.Declares) {
		if planned, err := ufw.Planned(srv.host, acting); err == nil { // most hosts have no ufw, and its resources report other errors
			saved = planned
		}
	}
	tables := map[nftables.Table]string{}
	if !opaque {
		tables = srv.loadedTables(ctx)
	}
	for _, res := range acting {
		if t, rules, ok := nftables.Declared(res); ok && (t.Family == "inet" || t.Family == "ip") {
			// If the ports are unknown, the table reports that and stays as it is.
			if known, err := nftables.WithSSHPorts(rules, func() ([]string, error) { return srv.DeclaredPorts(ctx) }); err == nil {
				tables[t] = known
			}
		}
	}
	return func(port string) (why string) {
		if saved != nil && saved.Overlooks(port) {
			return "ufw closes; declare a rule for port " + port + ", with action: deny if that is intended"
		}
		for t, rules := range tables {
			text := t.String() + ` closes; add "tcp dport ` + port + ` accept" to its rules, or "tcp dport ` + port + ` drop" if that is intended`
			if (why == "" || text < why) && nftables.Overlooks(rules, port) {
				why = text
			}
		}
		return why
	}
}

// ChangesFirewallOpaquely reports whether a resource may change a firewall's rules without declaring them.
func ChangesFirewallOpaquely(res *drift.Resource) bool {
	if _, _, isTable := nftables.Declared(res); isTable {
		return false
	}
	kind, name := res.Owned()
	if kind == drift.Package {
		return declares.Absent(res) && namesFirewall().MatchString(name)
	}
	return namesFirewall().MatchString(path.Clean(name)+" "+declares.Path(res)) || namesFirewall().MatchString(declares.Script(res))
}

// loadedTables returns the rules of the kernel's tables for IPv4. A table that cannot be listed is no reason to refuse a plan.
func (srv *Server) loadedTables(ctx context.Context) map[nftables.Table]string {
	tables := map[nftables.Table]string{}
	names, err := srv.host.ListFirewall(ctx, nftables.Query{Kind: nftables.QueryTables})
	if err != nil {
		return tables
	}
	for line := range strings.Lines(names) {
		words := strings.Fields(line)
		if len(words) != 3 {
			continue
		}
		t := nftables.Table{Family: words[1], Name: words[2]}
		// The listing of iptables' table lacks the conditions that only iptables knows.
		isJudged := t.Family == "inet" || t.Family == "ip" && t.Name != "filter"
		if !isJudged {
			continue
		}
		if rules, _, err := srv.host.LoadedRules(ctx, t); err == nil {
			tables[t] = rules
		}
	}
	return tables
}
