package discover

import (
	"os"
	"strings"

	"gyrum.ai/internal/system/inventory"
)

// savedRuleset is a file from which a unit loads the firewall at boot, in the format that a tool lists.
type savedRuleset struct{ tool, path, unit string }

func savedRulesets() []savedRuleset {
	return []savedRuleset{
		{inventory.IPTables, "/etc/iptables/rules.v4", "netfilter-persistent.service"},
		{inventory.IP6Tables, "/etc/iptables/rules.v6", "netfilter-persistent.service"},
		{inventory.NFTables, "/etc/nftables.conf", "nftables.service"},
	}
}

// isLoaded reports whether the kernel has exactly the saved rules. A missing file has none.
func (m *Machine) isLoaded(saved savedRuleset) bool {
	running, known := m.facts.Rulesets[saved.tool]
	raw, err := os.ReadFile(m.host.path(saved.path))
	if !known || err != nil && !os.IsNotExist(err) {
		return false
	}
	listing := strings.Replace(string(raw), "flush ruleset\n", "", 1)
	return inventory.Ruleset{Tool: saved.tool, Listing: listing}.Rules() == running.Rules()
}

// hasLoadedSavedRules reports whether a unit loads a firewall whose files were saved from the running rules. They are then newer than
// the unit's start, but a restart would change nothing.
func (m *Machine) hasLoadedSavedRules(u *unit) bool {
	found := false
	for _, saved := range savedRulesets() {
		if saved.unit != u.name {
			continue
		}
		if !m.isLoaded(saved) {
			return false
		}
		found = true
	}
	return found
}

// SavesRules reports whether a declared file and unit load exactly the running rules of a tool, such as iptables.
func (s *Survey) SavesRules(tool string) bool {
	for _, saved := range savedRulesets() {
		if saved.tool == tool {
			return s.Provides(saved.path) && s.Declares("systemd_unit:"+saved.unit) && s.p.m.isLoaded(saved)
		}
	}
	return false
}
