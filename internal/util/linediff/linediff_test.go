package linediff

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/util/seed"
)

// commonLength checks that the hunks turn old into edited, and returns the number of lines that they keep.
func commonLength(t *testing.T, old, edited []string) int {
	t.Helper()
	var result []string
	at, kept := 0, len(old)
	for i, h := range Hunks(old, edited) {
		result = append(result, old[at:h.From]...)
		isEmpty := h.From == h.To && h.NewFrom == h.NewTo
		touchesPrevious := i > 0 && h.From == at
		if isEmpty || touchesPrevious || h.NewFrom != len(result) {
			t.Fatalf("%.200q to %.200q has the hunk %+v", old, edited, h)
		}
		result = append(result, edited[h.NewFrom:h.NewTo]...)
		at = h.To
		kept -= h.To - h.From
	}
	if !slices.Equal(append(result, old[at:]...), edited) {
		t.Fatalf("the hunks do not turn %.200q into %.200q", old, edited)
	}
	return kept
}

// longest returns the length of a longest common subsequence, by its definition.
func longest(a, b []string) int {
	row := make([]int, len(b)+1)
	for _, line := range a {
		above := slices.Clone(row)
		for j, other := range b {
			row[j+1] = max(row[j], above[j+1])
			if line == other {
				row[j+1] = above[j] + 1
			}
		}
	}
	return row[len(b)]
}

func mustBeMinimal(t *testing.T, old, edited []string) {
	t.Helper()
	got, want := commonLength(t, old, edited), longest(old, edited)
	if got != want {
		t.Fatalf("%q to %q keeps %d lines, want %d", old, edited, got, want)
	}
}

func lines(count int, line func(i int) any) []string {
	all := make([]string, count)
	for i := range all {
		all[i] = fmt.Sprint(line(i))
	}
	return all
}

func TestSmallDifferencesAreMinimal(t *testing.T) {
	random := seed.Rand(t)
	for range 3000 {
		kinds := 1 + random.IntN(8)
		anyLine := func(int) any { return random.IntN(kinds) }
		mustBeMinimal(t, lines(random.IntN(25), anyLine), lines(random.IntN(25), anyLine))
	}
}

func FuzzHunks(f *testing.F) {
	f.Add("abcabba", "cbabac")
	f.Add("", "a")
	f.Fuzz(func(t *testing.T, old, edited string) {
		old, edited = old[:min(len(old), 500)], edited[:min(len(edited), 500)]
		mustBeMinimal(t, strings.Split(old, ""), strings.Split(edited, ""))
	})
}

func TestDistantEditsStayApart(t *testing.T) {
	for name, old := range map[string][]string{
		"distinct lines": lines(10_000, func(i int) any { return i }),
		"repeated lines": lines(10_000, func(i int) any { return i % 7 }),
	} {
		for _, size := range []int{1, 3 * maxDistance} {
			block := lines(size, func(i int) any { return fmt.Sprint("new ", i) })
			edited := slices.Concat(old[:10], block, old[11:9990], []string{"other"}, old[9991:])
			got := Hunks(old, edited)
			want := []Hunk{{10, 11, 10, 10 + size}, {9990, 9991, 9989 + size, 9990 + size}}
			if !slices.Equal(got, want) {
				t.Errorf("%s, %d new lines: got %.200s, want %v", name, size, fmt.Sprint(got), want)
			}
		}
	}
}

// A table of all pairs of lines would take 400 MB.
func TestUnrelatedTextsTakeLittleMemory(t *testing.T) {
	random := seed.Rand(t)
	anyLine := func(int) any { return random.IntN(4) }
	old, edited := lines(10_000, anyLine), lines(10_000, anyLine)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	kept := commonLength(t, old, edited)
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; allocated > 64<<20 {
		t.Errorf("%d MiB were allocated", allocated>>20)
	}
	if kept < 6000 { // random texts of four different lines share about 65 %
		t.Errorf("only %d lines were kept", kept)
	}
	commonLength(t, old, edited[:5])
	commonLength(t, old[:5], edited)
}
