package catalog_test

import (
	"testing"

	"gyrum.ai/engine/catalog"
)

func TestPatternsMeetIDs(t *testing.T) {
	for _, c := range []struct {
		pattern, id string
		want        bool
	}{
		{"file:/a", "file:/a", true},
		{"file:/a", "file:/ab", false},
		{"file:/a/*", "file:/a/b", true},
		{"file:/a/*", "file:/a/b/c", false},
		{"file:/a/*", "line:/a/b#c/d", true},
		{"file:/a/*", "directory:/a/b", false},
		{"file:/a/**", "symlink:/a/b/c", true},
		{"file:/a/**", "file:/a", false},
		{"file:/a/**/c", "file:/a/c", true},
		{"file:/a/*.conf", "file:/a/b.conf#1", true},
		{"file:/a/*.conf", "file:/a/b_conf", false},
	} {
		if got := catalog.Meets(catalog.Pattern(c.pattern), c.id); got != c.want {
			t.Errorf("%s and %s: %v", c.pattern, c.id, got)
		}
	}
}
