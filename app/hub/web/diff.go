package web

import (
	"cmp"
	"strings"

	"gyrum.ai/app/protocol/view"
)

// summary returns in a few words what would be done.
func summary(c *view.Change) string {
	if c.Blocked != "" {
		return c.Blocked
	}
	lines := c.Lines().Summary()
	if lines != "" && (c.Diff != "" || c.Unshown.Lines > 0) {
		return lines
	}

	var parts []string
	for _, x := range c.Changes {
		text := x.What
		if x.From != "" {
			text += " " + x.From + " →"
		}
		parts = append(parts, strings.TrimSpace(text+" "+x.To))
	}
	if lines != "" {
		parts = append(parts, lines)
	}
	return cmp.Or(strings.Join(parts, ", "), c.Reason.Text)
}

type diffLine struct{ Class, Text string }

func diffLines(diff string) []diffLine {
	var out []diffLine
	for line := range strings.SplitSeq(strings.TrimRight(diff, "\n"), "\n") {
		class := ""
		if line != "" {
			class = map[byte]string{'+': "a", '-': "d", '@': "h"}[line[0]]
		}
		out = append(out, diffLine{class, line})
	}
	return out
}
