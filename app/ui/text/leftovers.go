package text

import (
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/leftover"
	"gyrum.ai/internal/util/advice"
	"gyrum.ai/internal/util/words"
)

// Dropped returns the note on resources that the catalog no longer declares. hosts is empty for this machine.
func Dropped(left leftover.Report, hosts, cleanup string, all bool) string {
	things := left.Dropped
	are := map[bool]string{true: "is", false: "are"}[len(things) == 1]
	shown := things
	if !all && len(things) > fewAlike {
		shown = append(slices.Clone(things[:fewAlike]), "...")
	}
	remedy := "to review and remove, run " + cleanup
	if left.AllStay {
		remedy = "such a resource stays as it is, and a replaced value returns only if you declare the old one; to see why and end this note, run " + cleanup
	}
	if left.HasAdopted {
		remedy += ", which also lists what --adopted ID can remove"
	}
	return Clean(fmt.Sprintf("%s that gyrum managed%s %s no longer in the catalog (%s); %s",
		words.Count(len(things), "resource"), onHosts(hosts), are, strings.Join(shown, ", "), remedy))
}

func onHosts(hosts string) string {
	if hosts == "" {
		return ""
	}
	return " on " + hosts
}

// StillWorks returns the warning about dropped access. hosts is empty for this machine, and command words a command of gyrum for them.
func (s Style) StillWorks(a leftover.Access, hosts string, command func(name string) string) string {
	name := a.Name()
	switch {
	case a.Line != "" && s.Log:
		name += " (-v shows the line)"
	case a.Line != "":
		name = fmt.Sprintf("the line %q of %s", a.Line, a.ID)
	case a.EarlierKey != "":
		name += " (" + a.EarlierKey + ")"
	}

	warning := a.Warning(name, onHosts(hosts), command)
	if a.IsProblem() {
		return Clean("problem: " + warning + " (id: " + drift.ProblemID(drift.DroppedAccess, a.ID) + ")")
	}
	return Clean("note: " + warning)
}

// unrevoked warns of the absent keys and sudo rules that an apply has held back to its end.
func (s Style) unrevoked(b *strings.Builder, executed []drift.Item) {
	for i, it := range executed {
		isSame := func(later drift.Item) bool { return later.Resource.ID == it.Resource.ID }
		for _, w := range it.Warnings {
			if w.Code == leftover.NotRevoked && !slices.ContainsFunc(executed[i+1:], isSame) {
				s.paragraph(b, "warning: "+w.Text)
			}
		}
	}
}

// EndingCommand words one of the two commands that can end dropped access.
func EndingCommand(name string) string {
	if name == leftover.Cleanup {
		return advice.Command("cleanup")
	}
	return advice.Command("apply")
}

// Removals counts the dropped resources that an apply of some items would prune.
func Removals(items []drift.Item) int {
	n := 0
	for _, it := range items {
		if it.Pruned != "" && WouldExecute(it) {
			n++
		}
	}
	return n
}

// Removing returns the part of the question that confirms a plan with some removals.
func Removing(removals int) string {
	if removals == 0 {
		return ""
	}
	return ", and remove " + words.Count(removals, "resource") + " that the catalog no longer declares"
}
