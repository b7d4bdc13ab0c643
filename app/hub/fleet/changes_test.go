package fleet

import (
	"strings"
	"testing"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/engine/status"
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

// The key of a private file's change lacks the old content, so hosts share it whatever they have.
func TestASharedChangeHasOnlyAnOldValueThatAllItsHostsHaveNow(t *testing.T) {
	const id = "file:/etc/private"
	all := shared{}
	hostWith := func(name, content string) *Host {
		it := drift.Item{Resource: drift.ResourceRef{Type: "file", ID: id}, Severity: drift.SeverityDrift}
		it.Changes = []drift.Change{{What: "content", From: content, To: "declared"}}
		digests := map[string]string{id: "sha256:" + strings.Repeat("0", 64)}
		return &Host{Name: name, differs: all.add(&message.Report{Items: []drift.Item{it}, Changes: digests})}
	}
	first, again, other := hostWith("a", "first edit"), hostWith("a", "second edit"), hostWith("b", "first edit")

	for want, hosts := range map[string][]*Host{
		"first edit":  {first, other},
		"second edit": {again},
		"":            {again, other, first},
	} {
		g := groups{}
		for _, h := range hosts {
			g.add(h)
		}
		if changes := g.sorted(); len(changes) != 1 || changes[0].Changes[0].From != want {
			t.Errorf("the hub shows %+v, want one change from %q", changes, want)
		}
	}
}

func TestAChangeThatFollowsAnotherIsNotBlamedOnTheHost(t *testing.T) {
	unit := drift.ResourceRef{Type: "systemd_unit", ID: "systemd_unit:app.service"}
	for want, it := range map[status.Cause]drift.Item{
		"":          {Resource: unit, BecauseOf: []string{"package:app"}},
		status.Host: {Resource: unit},
	} {
		known := &status.Status{Differences: []status.Difference{{Resource: unit, Cause: status.Host}}}
		if got := ChangesOf(&message.Report{Items: []drift.Item{it}, Status: known})[0].Cause; got != want {
			t.Errorf("the cause of %+v is %q, want %q", it, got, want)
		}
	}
}
