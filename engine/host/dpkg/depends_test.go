package dpkg

import (
	"maps"
	"testing"
)

const shownRecords = "Package: a\nDepends: libc6\n\nPackage: b\nPre-Depends: x | lib:any (>= 1)\nRecommends: mta\nDescription: b\n Depends: other\n\n" +
	"Package: lib\nDepends: b, deep(= 1)\n\nPackage: deep\n\nPackage: exim\nProvides: mta (= 1)\n\nPackage: other\n"

func TestCausesFromDependencies(t *testing.T) {
	c := causes{}
	c.addDependencies(shownRecords, []string{"a", "b"})
	if want := (causes{"lib": "b", "exim": "b", "deep": "lib"}); !maps.Equal(c, want) {
		t.Errorf("got %v, want %v", c, want)
	}
}

func FuzzDependencies(f *testing.F) {
	f.Add(shownRecords)
	f.Fuzz(func(t *testing.T, records string) {
		c := causes{}
		if c.addDependencies(records, []string{"a", "b"}); c["a"]+c["b"] != "" {
			t.Errorf("a wanted package has a cause: %v", c)
		}
	})
}
