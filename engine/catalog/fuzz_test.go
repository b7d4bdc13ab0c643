package catalog_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/testdata/fixture"
	"gyrum.ai/internal/util/canonical"
)

// seeds adds the files that are also checked with cue vet, so that fuzzing starts with an example of every rule.
func seeds(f *testing.F) {
	f.Helper()
	for _, pattern := range []string{"../../cue/testdata/*/*.yaml", "../../host-roles/*.yaml"} {
		files, err := filepath.Glob(pattern)
		if err != nil || len(files) == 0 {
			f.Fatalf("no seeds in %s: %v", pattern, err)
		}
		for _, name := range files {
			raw, err := os.ReadFile(name)
			if err != nil {
				f.Fatal(err)
			}
			f.Add(raw)
		}
	}
}

// FuzzRole checks that no role manifest causes a panic and that Host and Validate agree. Every finding must have a
// position and a message, and every record must be canonical JSON.
func FuzzRole(f *testing.F) {
	seeds(f)
	dir := f.TempDir()
	fixture.Write(f, filepath.Join(dir, "hosts/t.yaml"), "name: t\nroles: [t]\n")
	f.Fuzz(func(t *testing.T, raw []byte) {
		fixture.Write(t, filepath.Join(dir, "host-roles/t.yaml"), string(raw))
		c := fixture.Open(t, dir)
		p, fs := c.Host("t")
		all := c.Validate()
		if (p == nil) != (len(all) > 0) {
			t.Fatalf("check and validate disagree: %v, %v", fixture.Lines(fs), fixture.Lines(all))
		}
		for _, x := range all {
			s := x.String()
			if x.Pos.File == "" || x.Rule == "" || x.Message == "" || strings.ContainsAny(s, "\n\r\x1b\x00") {
				t.Fatalf("a finding that cannot be read: %q", s)
			}
		}
		if p == nil {
			return
		}
		for _, r := range p.Resources {
			for _, doc := range []json.RawMessage{r.Declared, r.View} {
				if again, err := canonical.Transform(doc); err != nil || string(again) != string(doc) {
					t.Fatalf("not canonical: %s, %v", doc, err)
				}
			}
			if !strings.HasPrefix(r.ID, r.Type+":") || r.Role != "t" || r.Pos.Line == 0 {
				t.Fatalf("resource %+v", r)
			}
			if r.Content != nil {
				if text, err := r.Content.Open(); err != nil || int64(len(text)) != r.Content.Size {
					t.Fatalf("%s: %v", r.ID, err)
				}
			}
		}
	})
}

// FuzzHost checks that no host record and no catalog.yaml causes a panic. The roles of an accepted host must be in
// order.
func FuzzHost(f *testing.F) {
	f.Add([]byte("name: t\nroles: [a, b]\nactivate: [c]\ndeactivate: [a]\nlabels: {x: y}\nx-z: [1]\n"), []byte("roles: [host, a, b, c]\ndefaults: [c]\n"))
	f.Add([]byte("name: u\nroles: b\n"), []byte("defaults: [zz]\n"))
	f.Add([]byte("name: t\nroles: [a, a]\n---\n"), []byte("{}"))
	dir := f.TempDir()
	for name, requires := range map[string]string{"host": "", "a": "b", "b": "", "c": "a, b"} {
		fixture.Write(f, filepath.Join(dir, "host-roles", name+".yaml"), "role: "+name+"\nversion: 1\nrequires: ["+requires+"]\nresources: []\n")
	}
	f.Fuzz(func(t *testing.T, host, cat []byte) {
		fixture.Write(t, filepath.Join(dir, "hosts/t.yaml"), string(host))
		fixture.Write(t, filepath.Join(dir, "catalog.yaml"), string(cat))
		p, fs := fixture.Open(t, dir).Host("t")
		if p == nil {
			if !catalog.HasErrors(fs) {
				t.Fatal("no plan and no error")
			}
			return
		}
		done := map[string]bool{}
		for _, u := range p.Roles {
			for _, q := range u.Requires {
				if !done[q] {
					t.Fatalf("%s comes before %s, which it requires", u.Name, q)
				}
			}
			done[u.Name] = true
		}
		if !done[catalog.BaseRole] || p.Roles[0].Name != catalog.BaseRole {
			t.Fatalf("roles %v", p.Roles)
		}
	})
}
