package text

import (
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/app/protocol/view"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/manualedit"
	"gyrum.ai/internal/util/advice"
	"gyrum.ai/internal/util/words"
)

// origin writes where the difference of an item comes from. For the catalog, which is the normal
// case, it does so only if verbose is set.
func (s Style) origin(b *strings.Builder, of string, verbose bool) {
	isNormal := of == drift.OriginNew || of == drift.OriginCatalog
	if !isNormal || verbose {
		s.wordsIfAny(b, dim, "", drift.DescribeOrigin(of))
	}
}

// Edits returns the items whose manual edits an apply would overwrite.
func Edits(items []drift.Item) []drift.Item {
	isOther := func(it drift.Item) bool { return !drift.IsManualEdit(it.Origin) || !WouldExecute(it) }
	return slices.DeleteFunc(slices.Clone(items), isOther)
}

// cannotKeep reports whether an item shows that adopt --drift would refuse its edit.
func cannotKeep(it drift.Item) bool {
	d := manualedit.Difference{Type: it.Resource.Type, Declared: it.Declared, Observed: it.Observed,
		Reason: it.Reason.Code}
	for _, change := range it.Changes {
		d.Changes = append(d.Changes, change.What)
	}
	return it.Origin != drift.OriginHost || d.Obstacle() != nil
}

// Overwrites returns the sentences about the manual edits that a plan overwrites, or "" if there
// are none. hosts is empty for this machine, and keep is the command that takes edits into the
// catalog.
func Overwrites(edits []drift.Item, hosts, keep string) string {
	if len(edits) == 0 {
		return ""
	}
	if hosts != "" {
		hosts = " on " + hosts
	}
	sentence := fmt.Sprintf("This plan overwrites %s%s.", words.Count(len(edits), "manual edit"), hosts)

	them := "them"
	keepable := len(slices.DeleteFunc(slices.Clone(edits), cannotKeep))
	switch {
	case keepable == 0:
		return Clean(sentence)
	case keepable < len(edits):
		them = fmt.Sprintf("%d of them", keepable)
	case keepable == 1:
		them = "it"
	}
	return Clean(fmt.Sprintf("%s To keep %s, run: %s", sentence, them, keep))
}

// fleetEdits returns the line about the manual edits that the changes of a view overwrite, or "" if there are none.
func fleetEdits(v *view.Fleet) string {
	var edits []drift.Item
	var hosts []string
	for _, c := range v.Changes {
		if drift.IsManualEdit(c.Origin) && c.Digest != "" {
			edit := []drift.Item{{Resource: c.Resource, Origin: c.Origin}}
			edits = append(edits, slices.Repeat(edit, len(c.Hosts))...)
			hosts = append(hosts, c.Hosts...)
		}
	}
	if len(edits) == 0 {
		return ""
	}
	slices.Sort(hosts)
	hosts = slices.Compact(hosts)
	keep := advice.Remote{Host: OneHost(hosts)}.Command("adopt", "--drift")
	return Overwrites(edits, Hosts(hosts, false), keep) + "\n"
}

// OneHost returns the argument for a recommended command that takes a single host: the only name, or else a placeholder.
func OneHost(names []string) string {
	if len(names) == 1 {
		return names[0]
	}
	return "HOST"
}

// Overwriting returns the end of the question that confirms a plan with some manual edits.
func Overwriting(edits []drift.Item) string {
	if len(edits) == 0 {
		return "?"
	}
	return ", and overwrite " + words.Count(len(edits), "manual edit") + "?"
}
