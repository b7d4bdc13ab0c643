package fleetplan

import (
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/protocol/view"
)

func TestTheUndoPolicyIsThatOfTheHostsReleases(t *testing.T) {
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	settings := release.UndoSettings{
		{At: at(1), UndoOn: "outage"}, {At: at(2), UndoOn: "never"}, {At: at(3), UndoOn: "outage"},
	}
	v := &view.Fleet{Hosts: []view.Host{
		{Name: "canary", ReleasedAt: at(3)}, {Name: "prod", ReleasedAt: at(1)},
		{Name: "staging", ReleasedAt: at(2)}, {Name: "unknown", ReleasedAt: at(4)},
	}}

	for hosts, want := range map[string]string{
		"prod": "outage", "staging": "never", "canary prod": "outage", "unknown": "", "prod unknown": "outage",
	} {
		if got, err := PublishedUndoOn(settings, v, strings.Fields(hosts)); got != want || err != nil {
			t.Errorf("%s: got %q, want %q: %v", hosts, got, want, err)
		}
	}
	if got, err := PublishedUndoOn(settings, v, []string{"prod", "staging"}); err == nil {
		t.Errorf("one of two policies was chosen: %s", got)
	}
}

func TestThePlanNamesHostsThatIgnoreTheUndoPolicy(t *testing.T) {
	v := &view.Fleet{Hosts: []view.Host{
		{Name: "new", Gyrum: "0.12.0~33.gabc"}, {Name: "old", Gyrum: "0.11.0"}, {Name: "unchanged", Gyrum: "0.11.0"},
	}}

	for _, policy := range append([]change.UndoOn{""}, change.Policies...) {
		var text approval.Text
		text.SetUndoOn(string(policy))
		got := Undoing(&text, v, []string{"new", "old"})
		isIgnored := policy != "" && policy != change.OnFailure
		if !strings.HasPrefix(got, "A host ") || strings.HasSuffix(got, "0.12.0: old") != isIgnored {
			t.Errorf("%q: %s", policy, got)
		}
	}
}
