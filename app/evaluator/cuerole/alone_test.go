package cuerole

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gyrum.ai/engine/catalog"
)

// Every host of the repository's own catalog and of the examples must be the same host in a catalog of its own.
func TestAHostAloneIsTheSame(t *testing.T) {
	hosts := 0
	shortForms := writeFleet(t, map[string]string{
		"hosts/t.yaml": "name: t\nroles: [r]\n",
		"host-roles/r.cue": `package r
role: "r", version: 1, resources: [
	{type: "package", names: ["curl", "git"]},
	{type: "file", path: "/srv/a/sub/run", mode: "0755"},
	{type: "directory", path: "/srv/a", source: "a", parents: true},
]`,
		"host-roles/r/files/a/conf":    "x",
		"host-roles/r/files/a/sub/run": "y",
	})
	for _, root := range []string{"../../..", "../../../examples", shortForms} {
		c, err := catalog.Open(root)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		c.SetEvaluator(Direct{})
		c.Plans(func(name string, p *catalog.HostPlan, found []catalog.Finding) {
			if p == nil {
				t.Errorf("%s: %v", name, found)
				return
			}
			files, err := p.Alone(time.Now(), nil)
			if err != nil {
				t.Errorf("%s: %v", name, err)
				return
			}
			dir := t.TempDir()
			for at, raw := range files {
				if strings.HasSuffix(at, "/") {
					_ = os.MkdirAll(filepath.Join(dir, at), 0o755)
					continue
				}
				_ = os.MkdirAll(filepath.Dir(filepath.Join(dir, at)), 0o755)
				if err := os.WriteFile(filepath.Join(dir, at), raw, 0o644); err != nil {
					t.Fatal(err)
				}
			}
			alone, err := catalog.Open(dir)
			if err != nil {
				t.Errorf("%s: %v", name, err)
				return
			}
			defer alone.Close()
			got, found := alone.Host(name)
			if got == nil || len(found) > 0 || got.Digest != p.Digest {
				t.Errorf("%s: alone it is another host: %v", name, found)
			}
			hosts++
		})
	}
	if hosts == 0 {
		t.Error("there was no host")
	}
}
