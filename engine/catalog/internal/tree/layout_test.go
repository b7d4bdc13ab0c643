package tree_test

import (
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/testdata/fixture"
)

func TestNoManifestIsSkippedSilently(t *testing.T) {
	for file, c := range map[string]struct {
		want      string
		stopsHost bool
	}{
		"catalog.yml":         {"catalog.yaml exists too", true},
		"Catalog.YAML":        {"rename it to catalog.yaml", true},
		"catalog.yaml.txt":    {"rename it to catalog.yaml", true},
		"hosts/t.yml":         {"t.yaml exists too", true},
		"host-roles/r.yml":    {"r.yaml exists too", true},
		"host-roles/host.YML": {"rename it to host.yaml", true},
		"hosts/u.json":        {"rename it to u.yaml", false},
		"hosts/prod/u.yaml":   {"move it to hosts/u.yaml", false},
		"host-roles/db/u.yml": {"move it to host-roles/u.yaml", false},
	} {
		dir := fixture.One(t, " []")
		for _, name := range []string{file, "catalog.yaml", "host-roles/r/files/a.yaml", "hosts/.old/a.yaml", "mkdocs.yml"} {
			fixture.Write(t, filepath.Join(dir, name), "# nothing\n")
		}
		cat := fixture.Open(t, dir)
		if found := cat.Validate(); len(found) != 1 || found[0].Pos.File != file || !strings.Contains(found[0].String(), c.want) {
			t.Errorf("%s: %v", file, found)
		}
		if p, found := cat.Host("t"); (p == nil) != c.stopsHost {
			t.Errorf("%s: host: %v", file, found)
		}
	}
}

func TestResolveHost(t *testing.T) {
	dir := fixture.NewCatalog(t, map[string]string{"hosts/a.yml": "", "hosts/b.prod.example.yaml": "", "hosts/c.prod.example.yaml": "", "hosts/c.test.example.yaml": ""})
	for name, want := range map[string]string{"A": "a", "a.example.": "a", "B": "b.prod.example", "C.Test.example": "c.test.example",
		"c": "", "b.test.example": "", "b.prod": "", "../hosts/a": ""} {
		if got, found := catalog.ResolveHost(dir, name); found != (want != "") || found && got != want {
			t.Errorf("%s: %s, %v", name, got, found)
		}
	}
}
