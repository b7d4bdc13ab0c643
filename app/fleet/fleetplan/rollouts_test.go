package fleetplan

import (
	"context"
	"testing"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
)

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
