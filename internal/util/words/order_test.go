package words

import (
	"cmp"
	"testing"
)

func TestNamesAreOrderedByTheirNumbers(t *testing.T) {
	names := []string{"", "db-2", "web", "web-007", "web-7", "web-7.example", "web-7a", "web-105",
		"web-99999999999999999999999", "web-a", "web1"}
	for i, a := range names {
		for j, b := range names {
			if got := CompareNames(a, b); got != cmp.Compare(i, j) {
				t.Errorf("%q and %q: got %d", a, b, got)
			}
		}
	}
}

// A binary search needs a total order.
func FuzzCompareNames(f *testing.F) {
	f.Add("a01b", "a1a", "a-1")
	f.Fuzz(func(t *testing.T, a, b, c string) {
		ab := CompareNames(a, b)
		isTransitive := ab != CompareNames(b, c) || ab == CompareNames(a, c)
		if ab != -CompareNames(b, a) || (ab == 0) != (a == b) || !isTransitive {
			t.Errorf("%q, %q and %q are not ordered", a, b, c)
		}
	})
}
