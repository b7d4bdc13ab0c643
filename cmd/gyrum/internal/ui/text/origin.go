package text

import (
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog/findings"
	"gyrum.ai/engine/drift"
	"gyrum.ai/fleet/view"
	"gyrum.ai/internal/advice"
	"gyrum.ai/internal/origin"
)

// origin writes where the difference of an item comes from. For a resource that is new, it does so only if verbose is set.
func (s Style) origin(b *strings.Builder, of string, verbose bool) {
	if of != origin.New || verbose {
		s.wordsIfAny(b, dim, "", origin.Describe(of))
	}
}

// Edits counts the manual edits that an apply of some items would overwrite.
func Edits(items []drift.Item) int {
	n := 0
	for _, it := range items {
		if origin.IsEdit(it.Origin) && WouldExecute(it) {
			n++
		}
	}
	return n
}

// Overwrites returns the sentence about the manual edits that a plan overwrites, or "" if there are none. hosts is empty for this
// machine, and keep is the command that takes them into the catalog.
func Overwrites(edits int, hosts, keep string) string {
	if edits == 0 {
		return ""
	}
	if hosts != "" {
		hosts = " on " + hosts
	}
	them := "them"
	if edits == 1 {
		them = "it"
	}
	return Clean(fmt.Sprintf("This plan overwrites %s%s. To keep %s, run: %s", findings.Count(edits, "manual edit"), hosts, them, keep))
}

// fleetEdits returns the line about the manual edits that the changes of a view overwrite, or "" if there are none.
func fleetEdits(v *view.Fleet) string {
	count := 0
	var hosts []string
	for _, c := range v.Changes {
		if origin.IsEdit(c.Origin) && c.Digest != "" {
			count += len(c.Hosts)
			hosts = append(hosts, c.Hosts...)
		}
	}
	if count == 0 {
		return ""
	}
	slices.Sort(hosts)
	hosts = slices.Compact(hosts)
	return Overwrites(count, Hosts(hosts, false), advice.Remote{Host: OneHost(hosts)}.Command("adopt", "--drift")) + "\n"
}

// OneHost returns the argument for a recommended command that takes a single host: the only name, or else a placeholder.
func OneHost(names []string) string {
	if len(names) == 1 {
		return names[0]
	}
	return "HOST"
}

// Overwriting returns the end of the question that confirms a plan with some manual edits.
func Overwriting(edits int) string {
	if edits == 0 {
		return "?"
	}
	return ", and overwrite " + findings.Count(edits, "manual edit") + "?"
}
