package host_test

import (
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/internal/drift"
)

// Undo and cleanup find an effect through the resource that it is recorded for.
func TestEffectsCountForACustomOwner(t *testing.T) {
	custom := func(kind drift.ThingKind, name string) drift.Resource {
		return drift.Resource{Type: "x_a", ID: "x_a:" + name, Declared: []byte(`{"name":"` + name + `"}`),
			CustomTraits: &drift.Traits{Owns: &drift.Thing{Kind: kind, Field: "name"}}}
	}
	m := newModel(t, custom(drift.Package, "app"), custom(drift.Unit, "app.service"))
	m.Packages.Offer(hosttest.Package{Name: "app", Version: "1", Files: map[string]string{"/usr/lib/systemd/system/app.service": "[Service]\nExecStart=/app\n"}})
	_, write := m.Configs()
	owners := map[string]string{}
	m.w = host.NewWriter(m.r, write, func(_ string, effects ...host.Effect) error {
		for _, e := range effects {
			owners[e.Name] = e.Resource
		}
		return nil
	})
	m.do("package_install", `{"downgrade":false,"name":"app"}`, "changed")
	m.do("unit_start", `{"name":"app.service"}`, "{}")
	if owners["package_install"] != "x_a:app" || owners["unit_start"] != "x_a:app.service" {
		t.Error(owners)
	}
}
