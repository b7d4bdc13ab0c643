package change_test

import (
	"slices"
	"testing"

	"gyrum.ai/app/ui/filediff"
	"gyrum.ai/engine"
)

func TestOnlyATerminalGetsTheOldLinesOfAPrivateFile(t *testing.T) {
	declaring := func(content string) string {
		return "- {type: file, path: /srv/private, mode: \"0640\", content: " + content + "}\n"
	}
	onServer(t, annsRule, func(b *bench) {
		b.converge("", declaring("old"))
		b.declareWith("", declaring("new"), kept)
		e := b.open()
		report, err := e.Check(b.t.Context(), engine.CheckOptions{})
		if err != nil {
			b.t.Fatal(err)
		}
		items := report.Items

		for _, isTerminal := range []bool{true, false} {
			linesOf := filediff.OfPlan(b.t.Context(), e, items, filediff.Detail{Terminal: isTerminal}, false)
			lines, _ := linesOf(items[0])
			if slices.Contains(lines, "- old") != isTerminal {
				b.t.Errorf("with a terminal %t, the plan shows %q", isTerminal, lines)
			}
		}

		forHub, _ := filediff.ForReport(b.t.Context(), e, items[0])
		if len(forHub) > 0 {
			b.t.Errorf("a hub gets %q", forHub)
		}
	})
}
