package text

import (
	"strings"
	"testing"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/internal/drift"
)

func TestAPlanOfAFleetSaysWhatItOmits(t *testing.T) {
	change := func(diff string, unshown message.Unshown) []view.Change {
		return []view.Change{{Resource: drift.ResourceRef{Type: "file", ID: "file:/f"}, Verb: drift.Write,
			Hosts: []string{"a"}, Diff: diff, Unshown: unshown}}
	}
	plan := func(changes []view.Change) string { return Style{}.FleetPlan(&view.Fleet{Changes: changes}, true) }
	const withNotice = "@@\n-a\n\\ the host's notice"
	old := change("@@"+strings.Repeat("\n+new", message.MaxDiffLines-1), message.Unshown{})
	undo := Style{}.UndoPlans(map[string]*view.UndoPlan{"a": {Changes: old}})

	for name, c := range map[string]struct{ got, want string }{
		"a cut diff": {plan(change(withNotice, message.Unshown{Reason: message.DiffTooLong, Lines: 5})),
			"-a This omits 5 of 6 changed lines, because the diff is too long. " +
				"On the host, sudo gyrum check --diff shows"},
		"through an old hub": {plan(change(withNotice, message.Unshown{})), "the host's notice"},
		"of an old host":     {plan(old), "More lines may change than are shown"},
		"its undo":           {undo, "gyrum undo RUN --diff"},
		"a private file":     {plan(change("", message.Unshown{Reason: message.FilePrivate})), "not world-readable"},
		"Markdown":           {FleetMarkdown(&view.Fleet{Changes: old}, nil), "This omits the changed lines"},
	} {
		if got := strings.Join(strings.Fields(c.got), " "); !strings.Contains(got, c.want) {
			t.Errorf("%s: %q lacks %q", name, got, c.want)
		}
	}
}
