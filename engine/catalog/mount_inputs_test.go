package catalog_test

import (
	"strings"
	"testing"

	"gyrum.ai/engine/catalog/testdata/fixture"
)

func TestAPatternForFilesCoversMounts(t *testing.T) {
	for _, c := range []struct{ list, inputs, covered string }{
		{`"file:/srv/**"`, `["mount:/srv/m","file:/srv/f"]`, "mount:/srv/m"},
		{`"file:/srv/m*"`, `["mount:/srv/m"]`, "mount:/srv/m"},
		{`"file:/srv/**", "mount:/srv/m"`, `["file:/srv/f","mount:/srv/m"]`, ""},
		{`"mount:/srv/*", "file:/srv/**"`, `["mount:/srv/m","file:/srv/f"]`, ""},
		{`"file:/srv/f*"`, `["file:/srv/f"]`, ""},
	} {
		for field, resource := range map[string]string{"restart_on": "type: systemd_unit, name: a.service, state: started",
			"reload_on": "type: systemd_unit, name: a.service, state: started", "run_on": "type: command, id: 'command:a', run: a"} {
			p := fixture.Plan(t, fixture.NewCatalog(t, map[string]string{
				"catalog.yaml": "strict: true\n",
				"hosts/t.yaml": "name: t\nroles: [a]\n",
				"host-roles/a.yaml": "role: a\nversion: 1\nresources:\n- {type: mount, path: /srv/m, device: tmpfs, fstype: tmpfs}\n" +
					"- {type: file, path: /srv/f, content: ''}\n- {" + resource + ", " + field + ": [" + c.list + "]}\n",
			}))
			r := p.Resources[2]
			if string(r.Field(field)) != c.inputs || strings.Join(r.CoveredMounts, " ") != c.covered {
				t.Errorf("%s: [%s] has the inputs %s, and covers %q", field, c.list, r.Field(field), r.CoveredMounts)
			}
		}
	}
}
