package subpath

import (
	"path"
	"testing"
)

func TestWithin(t *testing.T) {
	for _, c := range []struct {
		path, dir     string
		within, below bool
	}{
		{"/srv/a", "/srv", true, true},
		{"/srv", "/srv", true, false},
		{"/srv2", "/srv", false, false},
		{"/srv", "/srv/a", false, false},
		{"/srv", "/", true, true},
		{"/", "/", true, false},
		{"srv", "/", false, false},
		{"roles/a", "roles", true, true},
		{"/srv", "", false, false},
		{"", "/", false, false},
		{"", "", false, false},
	} {
		if Within(c.path, c.dir) != c.within || Below(c.path, c.dir) != c.below {
			t.Errorf("want %+v", c)
		}
	}
}

// A path is within exactly those directories that one reaches by going up from it.
func FuzzWithin(f *testing.F) {
	f.Add("srv/a", "srv")
	f.Add("srv2", "srv")
	f.Add("a", "")
	f.Fuzz(func(t *testing.T, name, dir string) {
		name = path.Clean("/" + name)
		dir = path.Clean("/" + dir)
		ancestor := name
		for ancestor != dir && ancestor != "/" {
			ancestor = path.Dir(ancestor)
		}
		if want := ancestor == dir; Within(name, dir) != want {
			t.Errorf("Within(%q, %q) is not %v", name, dir, want)
		}
	})
}
