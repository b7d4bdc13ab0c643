package web

import (
	"strings"
	"testing"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
)

func wantOnPage(t *testing.T, name string, c content, texts map[string]bool) {
	t.Helper()
	if err := fill(c.head(), name, c); err != nil {
		t.Fatal(err)
	}
	for text, want := range texts {
		if strings.Contains(string(c.head().Content), text) != want {
			t.Errorf("%q should be there: %t\n%s", text, want, c.head().Content)
		}
	}
}

func TestPagesShowStagesAndPools(t *testing.T) {
	v := &view.Fleet{Releases: []view.Release{{Revision: "0123456789abcdef+dirty", Stage: "label.env=test", Hosts: 2}, {Revision: "fedcba"}},
		Pools: []view.Pool{{Name: "a", Members: 3, Current: true}, {Name: "b", Approval: "x"}, {Name: "c"}}}
	wantOnPage(t, "changes", &changesPage{Fleet: v}, map[string]bool{"89ab&#43;dirty</code> is staged": true, "fedcba": false,
		"a</a> has 3 members. New members get the published": true, "an older catalog": true, "No catalog is approved": true})
	wantOnPage(t, "host", &hostPage{Host: view.Host{Pool: "a", Stage: "role:web"}}, map[string]bool{"q=pool:a": true, "Staged for": true})
}

func TestAPendingMountIsNotShownAsInSync(t *testing.T) {
	host := view.Host{State: filter.InSync, Sync: filter.InSync, Pending: true}
	wantOnPage(t, "host", &hostPage{Host: host}, map[string]bool{"pending until the next boot": true, "in sync": false})
	if got := sentence(&view.Fleet{Hosts: []view.Host{host}}); !strings.Contains(got, "pending") {
		t.Errorf("the summary is %q", got)
	}
}

func TestARolloutShowsHowFarItsHostsAreRestored(t *testing.T) {
	for state, text := range map[string]string{message.RestoreRunning: "Restoring:", message.RestoreFailed: "Restore failed:", message.RestoreDone: "Restored:"} {
		r := view.Rollout{ID: "X", Record: approval.Record{State: approval.Stopped}, Text: approval.Text{Pools: map[string]string{"a": ""}},
			Progress: []approval.Progress{{Host: "web-1", Result: approval.Failed, Changed: true}}, Restored: []view.Restoration{{Host: "web-1", State: state}}}
		wantOnPage(t, "onerollout", &rolloutPage{Rollout: &rolloutPart{Rollout: r}},
			map[string]bool{text: true, "q=pool:a": true, "failed and undone": state == message.RestoreDone})
	}
}
