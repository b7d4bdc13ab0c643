package rundiff

import (
	"fmt"
	"strings"
	"testing"
)

func TestADiffKeepsTheChangeAndItsContext(t *testing.T) {
	var long strings.Builder
	for i := 1; i <= 20; i++ {
		fmt.Fprintf(&long, "%d\n", i)
	}
	for _, c := range []struct {
		name, before, after string
		want                Diff
	}{
		{"middle", long.String(), strings.Replace(long.String(), "10\n", "x\n", 1),
			Diff{Before: "7\n8\n9\n10\n11\n12\n13\n", After: "7\n8\n9\nx\n11\n12\n13\n", Skipped: 6}},
		{"appended", long.String(), long.String() + "x", Diff{Before: "18\n19\n20\n", After: "18\n19\n20\nx", Skipped: 17}},
		{"new file", "", "a\n", Diff{After: "a\n"}},
		{"repeated line", "a\n", "a\na\n", Diff{Before: "a\n", After: "a\na\n"}},
	} {
		if got := New("", []byte(c.before), []byte(c.after)); got != c.want {
			t.Errorf("%s: got %+v, want %+v", c.name, got, c.want)
		}
	}
}
