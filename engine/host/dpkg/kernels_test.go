package dpkg

import (
	"fmt"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
)

func TestAHalfInstalledKernelReplacesNone(t *testing.T) {
	w := newAptWorld(t, 0)
	status, marks := stanza("linux-image-test", "install ok unpacked", "1", "amd64", "Depends: linux-image-1.0.0-4-test")+"\n", ""
	for i, state := range []string{"installed", "installed", "installed", "half-configured"} {
		name := fmt.Sprintf("linux-image-1.0.0-%d-test", i+1)
		status += stanza(name, "install ok "+state, fmt.Sprint(i+1), "amd64") + "\n"
		marks += "Package: " + name + "\nArchitecture: amd64\nAuto-Installed: 1\n\n"
	}
	w.write("var/lib/dpkg/status", status)
	w.write("var/lib/apt/extended_states", marks)
	w.running = "1.0.0-1-test"
	q := host.UpgradeRequest{Keep: func(string) string { return "" }, Removable: func(string) bool { return true }}
	m := &Manager{arch: "amd64"}
	plan, err := m.PlanUpgrade(t.Context(), q)
	if err != nil {
		t.Fatal(err)
	}
	const want = "[linux-image-1.0.0-2-test=none linux-image-1.0.0-4-test=4 linux-image-test=1]"
	if got := fmt.Sprint(exactArguments(plan.Changes)); got != want {
		t.Error(got)
	}
	for _, name := range []string{"linux-image-1.0.0-1-test", "linux-image-1.0.0-3-test", "linux-image-test"} {
		if err := m.Upgrade(t.Context(), []drift.Update{{Name: name, To: drift.NoVersion}}, nil); code(err) != Broken {
			t.Errorf("removing %s: %v", name, err)
		}
	}
}
