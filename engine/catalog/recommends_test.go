package catalog_test

import (
	"strings"
	"testing"

	"gyrum.ai/engine/catalog/testdata/fixture"
)

func TestAPackageKeepsTheRecommendsOfALaterRole(t *testing.T) {
	dir := fixture.NewCatalog(t, map[string]string{
		"hosts/t.yaml":      "name: t\nroles: [a, b]\n",
		"host-roles/a.yaml": "role: a\nversion: 1\nresources:\n  - {type: package, name: cron}\n",
		"host-roles/b.yaml": "role: b\nversion: 1\nresources:\n  - {type: package, name: cron, recommends: false}\n",
	})
	p, found := fixture.Open(t, dir).Host("t")
	if p == nil {
		t.Fatal(found)
	}
	cron := p.Resources[len(p.Resources)-1]
	if cron.Role != "a" || !strings.Contains(string(cron.Declared), `"recommends":false`) || !strings.Contains(string(cron.View), `"recommends":false`) {
		t.Errorf("the package is %s in the role %s, and its plugin gets %s", cron.Declared, cron.Role, cron.View)
	}
}
