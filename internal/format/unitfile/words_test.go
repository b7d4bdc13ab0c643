package unitfile

import (
	"slices"
	"strconv"
	"testing"
)

func FuzzWords(f *testing.F) {
	f.Add(`A="b c" 'D=\x41' \`)
	f.Fuzz(func(t *testing.T, text string) {
		Words(text)
		if got := Words("a " + strconv.Quote(text) + " 'b c'"); !slices.Equal(got, []string{"a", text, "b c"}) {
			t.Errorf("got %q", got)
		}
	})
}
