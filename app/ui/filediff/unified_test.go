package filediff

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/util/linediff"
	"gyrum.ai/internal/util/seed"
)

// patched applies a unified diff as patch would, without any tolerance.
func patched(t *testing.T, text string, diff []string) string {
	old := slices.Collect(strings.Lines(text))
	var result []string
	var at, oldEnd, newEnd int
	mustHaveEnded := func() {
		if at != oldEnd || len(result) != newEnd {
			t.Fatalf("a header of %q has wrong counts", diff)
		}
	}

	for i, line := range diff {
		content := line[1:] + "\n"
		if i+1 < len(diff) && diff[i+1][0] == '\\' {
			content = line[1:]
		}

		switch line[0] {
		case '@':
			mustHaveEnded()
			var from, count, newFrom, newCount int
			_, err := fmt.Sscanf(line, "@@ -%d,%d +%d,%d @@", &from, &count, &newFrom, &newCount)
			if err != nil {
				t.Fatal(line, err)
			}
			from -= min(count, 1)
			result = append(result, old[at:from]...)
			at = from
			oldEnd = from + count
			newEnd = newFrom - min(newCount, 1) + newCount
		case '+':
			result = append(result, content)
		case ' ', '-':
			if old[at] != content {
				t.Fatalf("%q does not fit line %d of %q", diff, at+1, text)
			}
			if line[0] == ' ' {
				result = append(result, content)
			}
			at++
		}
	}
	mustHaveEnded()
	return strings.Join(append(result, old[at:]...), "")
}

func TestThePrintedLinesTurnTheOldTextIntoTheNew(t *testing.T) {
	random := seed.Rand(t)
	common := []string{"server {\n", "  listen 80;\n", "}\n", "\n", "-- a\n", "+b\r\n", "@@ c\n", "\\ d\n"}
	draw := func(n int) (lines []string) {
		for range n {
			lines = append(lines, common[random.IntN(len(common))])
		}
		return lines
	}
	joined := func(lines []string) string {
		text := strings.Join(lines, "")
		if random.IntN(4) == 0 {
			return strings.TrimSuffix(text, "\n")
		}
		return text
	}

	for range 3000 {
		old := draw(random.IntN(40))
		edited := slices.Clone(old)
		for range random.IntN(5) {
			from := random.IntN(len(edited) + 1)
			edited = slices.Replace(edited, from, min(len(edited), from+random.IntN(3)), draw(random.IntN(3))...)
		}
		before := joined(old)
		after := joined(edited)

		diff := Between([]byte(before), []byte(after))
		got := patched(t, before, diff)
		if got != after {
			t.Fatalf("%q turns %q into %q, and not into %q", diff, before, got, after)
		}

		changed := 0
		for _, h := range linediff.Hunks(slices.Collect(strings.Lines(before)), slices.Collect(strings.Lines(after))) {
			changed += h.To - h.From + h.NewTo - h.NewFrom
		}
		for _, line := range diff {
			if isChanged(line) {
				changed--
			}
		}
		if changed != 0 {
			t.Fatalf("%q is not minimal", diff)
		}
	}
}

func TestRenamedBlocksKeepTheirOtherLines(t *testing.T) {
	blocks := func(prefix string) (text string) {
		for i := range 3 {
			text += fmt.Sprintf("[%s%d]\n%s", prefix, i, strings.Repeat("a = 1\nb = 2\n", 3))
		}
		return text
	}

	shown := firstChanges(Between([]byte(blocks("old")), []byte(blocks("new"))), "+-", 72)
	isComplete := ShowsWholeChange(strings.Join(shown, "\n"))
	got := strings.Join(slices.DeleteFunc(slices.Clone(shown), isContext), "\n")
	if got != "- [old0]\n+ [new0]\n- [old1]\n+ [new1]\n- [old2]\n+ [new2]" || !isComplete {
		t.Errorf("the plan shows %q", shown)
	}
}
