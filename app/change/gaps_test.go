package change

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/app/change/loginpath"
	"gyrum.ai/internal/util/tool/tooltest"
)

// gapNotes keeps the notes of a run.
type gapNotes struct {
	Observer
	text string
}

func (n *gapNotes) Note(format string, args ...any) { n.text += fmt.Sprintf(format, args...) }

func TestALoginThatCouldNotBeObservedCountsAsAffected(t *testing.T) {
	for script, isAffected := range map[string]bool{"exit 2": false, tooltest.Dies: true} {
		tooltest.Fake(t, "getent", script)
		tooltest.Fake(t, "sudo", "exit 1")
		notes := &gapNotes{}
		g := &guard{run: &run{Runner: Runner{Observer: notes}}, report: &LoginReport{}}
		loginpath.ObserveAdmission(g.gaps.Watch(t.Context()), "ann", loginpath.SSHD{})
		g.heedGaps()
		if (g.report.Affected != "") != isAffected || strings.Contains(notes.text, "getent was killed") != isAffected {
			t.Errorf("%s: got %q, %q", script, g.report.Affected, notes.text)
		}
	}
}
