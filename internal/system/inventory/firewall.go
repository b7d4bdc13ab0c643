package inventory

import (
	"slices"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

func (q *query) readFirewall() {
	q.facts.Rulesets = map[string]Ruleset{}
	q.readRuleset(IPTables, "iptables-save")
	q.readRuleset(IP6Tables, "ip6tables-save")
	q.readRuleset(NFTables, "nft", "--stateless", "list", "ruleset")
}

func (q *query) readRuleset(tool string, argv ...string) {
	if !q.Installed(argv[0]) {
		return
	}
	listing, err := q.Run(q.ctx, argv...)
	if err != nil {
		q.facts.AddUnknown(Unknown{Part: Firewall, Source: tool, Detail: err.Error()})
		return
	}
	q.facts.Rulesets[tool] = Ruleset{Tool: tool, Listing: listing}
}

func (q *query) readUFW() {
	q.facts.UFW = UFWStatus{Installed: q.Installed("ufw")}
	if q.facts.UFW.Installed {
		q.facts.UFW.Active = strings.Contains(q.ask("ufw", "status", "verbose"), "Status: active")
	}
}

// firewallNoise matches comments, counters, the names of ufw's application profiles, and the empty tables that merely listing rules can create.
var firewallNoise = lazy.Regexp(`(?m)^(#.*|\*\w+|COMMIT|:\w+ ACCEPT .*)\n`, ` \[\d+:\d+\]`, ` -m comment --comment "\\'[ds]app_[^"]*"`)

// Rules returns the listing in a form that is equal on two hosts with the same rules. It is empty if there are none.
func (r Ruleset) Rules() string {
	rules := r.Listing
	if r.Tool == NFTables {
		rules = SortChains(rules)
	}
	rules = firewallNoise().ReplaceAllString(rules+"\n", "")
	rules = strings.ReplaceAll(rules, "  counter ", " counter ") // nft prints a second space in place of a comment of iptables
	return strings.TrimSpace(rules)
}

// SortChains sorts the chains and sets of a ruleset, which nft lists in the order of their creation.
func SortChains(ruleset string) string {
	var blocks []string
	var table, block string
	for line := range strings.Lines(ruleset) {
		switch {
		case strings.HasPrefix(line, "table "):
			table = line
		case line == "\t}\n":
			blocks = append(blocks, table+block)
			block = ""
		case line[0] == '\t':
			block += line
		}
	}
	slices.Sort(blocks)
	return strings.Join(blocks, "")
}
