package sweep

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/seed"
)

// TestALargeGroupCutAnywhereIsHealedByTheNext cuts an apply whose files are synced together: while they are written beside their
// places, at the sync, between two of them taking their places, before the folders are synced, and around the records.
func TestALargeGroupCutAnywhereIsHealedByTheNext(t *testing.T) {
	var role strings.Builder
	role.WriteString("role: web\nversion: 1\ndescription: many files\nresources:\n  - {type: directory, path: /etc/web}\n")
	for i := range 17 {
		fmt.Fprintf(&role, "  - {type: file, path: /etc/%s%d, content: \"new %[2]d\"}\n", []string{"", "web/"}[i%2], i)
	}
	role.WriteString("  - {type: file, path: /etc/systemd/system/some.service, content: \"[Service]\\nExecStart=/bin/some\\n\"}\n" +
		"  - {type: file, path: /etc/old, state: absent}\n  - {type: line, key: a, path: /etc/lines, line: \"new\"}\n")
	target := read(t, map[string]string{"hosts/t.yaml": "name: t\nroles: [web]\n", "host-roles/web.yaml": role.String()})
	drifted := hosttest.NewHost()
	drifted.FS.AddFile("/etc/0", "old 0", 0o600)
	drifted.FS.AddFile("/etc/old", "old", 0o644)
	drifted.FS.AddFile("/etc/lines", "old\n", 0o644)

	whole := scripted(drifted.Clone())
	result, _, err := run(whole, target, 1, nil)
	if err != nil || result.ExitCode() != drift.ExitOK {
		t.Fatalf("uncut: %v, %s", err, results(result.Executed))
	}
	for _, at := range sample(t, whole.Power.Count(), 13) {
		cut{at, 1, seed.Value()}.everyWay(t, target, drifted, whole)
		if t.Failed() {
			return
		}
	}
}
