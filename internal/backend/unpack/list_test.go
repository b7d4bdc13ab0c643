package unpack

import (
	"maps"
	"path/filepath"
	"testing"
)

func FuzzList(f *testing.F) {
	f.Add("aa strip=1 for 0:0 serial=2 0750=\"a\\x20b\"\n0644 1 \"bb\" \"a\\x20b/c\"\n0777 0 \"../x\" \"d/l\"\n")
	f.Fuzz(func(t *testing.T, text string) {
		l, err := parseList(text)
		if err != nil {
			return
		}
		for name := range l.entries {
			if !filepath.IsLocal(name) {
				t.Errorf("%q leads outside", name)
			}
		}
		l.origin = "aa"
		text, _ = l.render()
		if again, err := parseList(text); err != nil || !maps.Equal(l.entries, again.entries) {
			t.Errorf("%v became %v, %v", l.entries, again.entries, err)
		}
	})
}
