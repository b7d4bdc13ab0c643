package manifest_test

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/engine/catalog/testdata/fixture"
	"gyrum.ai/internal/util/canonical"
)

func TestOneFileOfASourceHasItsOwnMode(t *testing.T) {
	const dir = "- {type: directory, path: /srv/a, source: a, owner: app, file_mode: \"0640\"}\n"
	const script = "- {type: file, path: /srv/a/bin/run, mode: \"0750\"}\n"
	const merged = "file:/srv/a/conf 0640 app 4, file:/srv/a/bin/run 0750 app 3, "
	for resources, want := range map[string]string{
		dir + script:          merged,
		script + dir:          merged,
		dir + script + script: "declared twice",
		dir + "- {type: file, path: /srv/a/conf, content: x}\n": "declared twice",
		dir + "- {type: file, path: /srv/a/conf, mode: rwx}\n":  "r.yaml:5:",
	} {
		p, findings := fixture.Open(t, fixture.NewCatalog(t, map[string]string{
			"hosts/t.yaml": "name: t\nroles: [r]\n", "host-roles/r.yaml": "role: r\nversion: 1\nresources:\n" + resources,
			"host-roles/r/files/a/conf": "conf", "host-roles/r/files/a/bin/run": "run",
		})).Host("t")
		got := strings.Join(fixture.Lines(findings), "\n")
		for i := 0; p != nil && i < len(p.Resources); i++ {
			if r := p.Resources[i]; r.Content != nil {
				declared := canonical.Members(r.Declared)
				got += fmt.Sprintf("%s %s %s %d, ", r.ID, declared.Text("mode"), declared.Text("owner"), r.Content.Size)
			}
		}
		if !strings.Contains(got, want) {
			t.Errorf("%sgot %s, want %s", resources, got, want)
		}
	}
}
