package lazy

import "testing"

func TestAlternatives(t *testing.T) {
	anywhere := Regexp(`^a`, `b.c`)
	whole := Whole(`a`, `b.c`)
	for _, c := range []struct {
		text            string
		anywhere, whole bool
	}{{"a", true, true}, {"ax", true, false}, {"xb-c", true, false}, {"b\nc", false, true}, {"xa", false, false}} {
		if anywhere().MatchString(c.text) != c.anywhere || whole().MatchString(c.text) != c.whole {
			t.Errorf("%q: want %+v", c.text, c)
		}
	}
}
