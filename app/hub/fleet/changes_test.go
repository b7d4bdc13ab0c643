package fleet

import (
	"strings"
	"testing"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/internal/drift"
)

// The digest of a file with secrets does not depend on its old content.
func TestHostsShareAChangeOnlyIfTheirDiffsAreEqual(t *testing.T) {
	const id = "file:/etc/shares"
	diffs := map[string]string{
		"a": " [public]\n-guest ok\n [finance]",
		"b": " [finance]\n-guest ok\n path",
		"c": " [public]\n-guest ok\n [finance]",
	}

	all := shared{}
	for host, diff := range diffs {
		added := all.add(&message.Report{
			Host:    host,
			Items:   []drift.Item{{Resource: drift.ResourceRef{Type: "file", ID: id}, Severity: drift.SeverityDrift}},
			Changes: map[string]string{id: "sha256:" + strings.Repeat("0", 64)},
			Diffs:   map[string]string{id: diff},
		})
		if shown := added[0].of.Diff; shown != diff {
			t.Errorf("the hub shows %q for %s, want %q", shown, host, diff)
		}
	}
	if len(all) != 2 {
		t.Errorf("the hub has %d changes, want 2", len(all))
	}
}
