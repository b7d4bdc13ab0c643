package text

import (
	"slices"
	"strings"
	"testing"

	"gyrum.ai/app/protocol/view"
)

func TestTabsIndentUnlessTheyAreTheChange(t *testing.T) {
	for _, c := range []struct{ diff, want []string }{
		{[]string{" \ta", "-\t\tb", "+\t\tc\x1b", ""}, []string{"     a", "-        b", `+        c\x1b`, ""}},
		{[]string{"-\ta", "+    a", " \tb"}, []string{`-\ta`, "+    a", "     b"}},
		{[]string{"-    a", "+\ta"}, []string{"-    a", `+\ta`}},
		{[]string{"-\tmoved", " a", "+\tmoved"}, []string{"-    moved", " a", "+    moved"}},
	} {
		if got := DiffLines(c.diff); !slices.Equal(got, c.want) {
			t.Errorf("%q is shown as %q, want %q", c.diff, got, c.want)
		}
	}
	if got := FromHost("a", "\tb"); got != "a |     b\n" {
		t.Errorf("a host's line is %q", got)
	}
}

func TestThePlanOfAPatchFitsTheTerminal(t *testing.T) {
	long := strings.TrimSpace(strings.Repeat("some words ", 20))
	plans := map[string]*view.PatchPlan{"a": {Notes: []string{long}}, "b": {Error: long}}

	got := Style{Width: 80}.PatchPlans(plans)
	for line := range strings.SplitSeq(got, "\n") {
		if len(line) > 80 {
			t.Errorf("%q is too long", line)
		}
	}
	if !slices.Equal(strings.Fields(got), strings.Fields(Style{}.PatchPlans(plans))) {
		t.Errorf("the words have changed:\n%s", got)
	}
}
