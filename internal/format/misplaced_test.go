package format

import (
	"regexp"
	"testing"

	"gyrum.ai/internal/format/lines"
)

func TestMisplaced(t *testing.T) {
	anchor := regexp.MustCompile("^A$")
	after := Lines{Part: lines.AfterBOM{Part: lines.Rule{Line: "x", After: anchor}}, After: anchor}
	before := Lines{Part: lines.Rule{Line: "x", Before: anchor}, Before: anchor}
	block := Lines{Part: lines.Block{Name: "k", Comment: "#", Text: "x\n", Before: anchor}, Before: anchor}
	const marked = "# BEGIN gyrum k\nx\n# END gyrum k\n"
	for i, c := range []struct {
		part Lines
		text string
		want bool
	}{
		{after, "A\ny\nx\n", false}, {after, "x\r\nA\r\n", true}, {after, lines.BOM + "x\nA", true}, {after, "x\nA\nx\n", false},
		{after, "x\nA\nA\n", false}, {after, "x\n", false}, {after, "A\n", false},
		{before, "x\nA\n", false}, {before, "A\nx", true},
		{block, marked + "A\n", false}, {block, "A\n" + marked, true},
	} {
		if got := c.part.Misplaced([]byte(c.text)); got != c.want {
			t.Errorf("%d, %q: %v", i, c.text, got)
		}
	}
}
