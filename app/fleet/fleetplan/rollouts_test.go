package fleetplan

import (
	"context"
	"testing"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
)

func TestFailedPatch(t *testing.T) {
	rollout := func(state approval.State, result approval.Result, versions ...string) view.Rollout {
		return view.Rollout{Record: approval.Record{State: state}, Progress: []approval.Progress{{Result: result}},
			Text: approval.Text{Patch: &approval.Patch{Versions: versions, Reboot: true}}}
	}
	failed := rollout(approval.Stopped, approval.Failed, "a=1", "b=1")
	for name, c := range map[string]struct {
		versions []string
		earlier  []view.Rollout
		refused  bool
	}{
		"a shared version":         {[]string{"b=1", "c=1"}, []view.Rollout{failed}, true},
		"a newer version":          {[]string{"b=2"}, []view.Rollout{failed}, false},
		"a retry has succeeded":    {[]string{"b=1"}, []view.Rollout{rollout(approval.Done, approval.Good, "b=1"), failed}, false},
		"a retry was stopped":      {[]string{"b=1"}, []view.Rollout{rollout(approval.Stopped, approval.Held, "b=1"), failed}, true},
		"a reboot that has failed": {nil, []view.Rollout{rollout(approval.Stopped, approval.Failed)}, true},
	} {
		if got := FailedPatch(&approval.Patch{Versions: c.versions, Reboot: true}, c.earlier); (got != nil) != c.refused {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestRecent(t *testing.T) {
	now := time.Now()
	done := view.Rollout{Record: approval.Record{State: approval.Done, Since: now}}
	old, open := view.Rollout{Record: approval.Record{State: approval.Done}}, view.Rollout{Record: approval.Record{State: approval.Running}}
	if got := Recent([]view.Rollout{old, done, done, done, done, open}, now); len(got) != 4 || got[0].Record.Since.IsZero() || got[3].Record.Ended() {
		t.Errorf("%+v", got)
	}
}

// joiningHub has a host that reports after the first request, and one that has never joined.
type joiningHub struct{ asked int }

func (h *joiningHub) Get(_ context.Context, _ string, out any) error {
	host := view.Host{State: filter.New, Joined: time.Now(), ReleasedAt: time.Now()}
	if h.asked++; h.asked > 1 {
		host.State, host.Reported = filter.Drift, time.Now()
	}
	out.(*view.Fleet).Hosts = []view.Host{host, {State: filter.New, ReleasedAt: time.Now()}}
	return nil
}

func TestApproveWaitsForTheFirstReport(t *testing.T) {
	if v, err := CaughtUp(t.Context(), &joiningHub{}, "", t.Logf); err != nil || v.Hosts[0].State != filter.Drift {
		t.Errorf("%+v: %v", v, err)
	}
}
