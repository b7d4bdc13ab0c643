package text

import (
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
)

func TestFleetStatusShowsHealthAndOmissions(t *testing.T) {
	now := time.Now()
	v := &view.Fleet{Total: 3, States: map[filter.State]int{filter.InSync: 3}, Hosts: []view.Host{
		{Name: "a", State: filter.InSync, Gyrum: "1", Health: view.Healthy},
		{Name: "b", State: filter.InSync, Gyrum: "1", Health: view.Degraded, Finding: "app.service has failed"},
		{Name: "c", State: filter.InSync, Gyrum: "1"},
	}}
	r := view.Rollout{Record: approval.Record{State: approval.Done, Since: now}, LeftOut: []view.Omission{{Hosts: []string{"a"}, Resource: "file:/x", Why: "a directory"}}}
	got := Style{}.Fleet(v, false, now) + Style{}.Rollouts([]view.Rollout{r}, now)
	for _, want := range []string{"3 in sync; 1 degraded", "a   in sync, healthy", "! b   in sync, degraded", "app.service has failed", "c   in sync, health unknown",
		"changed, with omissions", "left out file:/x on a: a directory"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing:\n%s", want, got)
		}
	}
}
