package view

import (
	"testing"

	"gyrum.ai/app/protocol/approval"
)

func TestFailedPatch(t *testing.T) {
	rollout := func(state approval.State, result approval.Result, versions ...string) Rollout {
		return Rollout{Record: approval.Record{State: state}, Progress: []approval.Progress{{Result: result}},
			Text: approval.Text{Patch: &approval.Patch{Versions: versions, Reboot: true}}}
	}
	failed := rollout(approval.Stopped, approval.Failed, "a=1", "b=1")
	for name, c := range map[string]struct {
		versions []string
		earlier  []Rollout
		refused  bool
	}{
		"a shared version": {[]string{"b=1", "c=1"}, []Rollout{failed}, true},
		"a newer version":  {[]string{"b=2"}, []Rollout{failed}, false},
		"a retry has succeeded": {[]string{"b=1"},
			[]Rollout{rollout(approval.Done, approval.Good, "b=1"), failed}, false},
		"a retry was stopped": {[]string{"b=1"},
			[]Rollout{rollout(approval.Stopped, approval.Held, "b=1"), failed}, true},
		"a reboot that has failed": {nil, []Rollout{rollout(approval.Stopped, approval.Failed)}, true},
	} {
		if got := FailedPatch(&approval.Patch{Versions: c.versions, Reboot: true}, c.earlier); (got != nil) != c.refused {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
