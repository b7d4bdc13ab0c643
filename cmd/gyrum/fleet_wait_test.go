package main

import (
	"testing"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/internal/drift"
)

func TestWaitSucceedsOnlyIfNoHostFailed(t *testing.T) {
	for _, c := range []struct {
		state  approval.State
		result approval.Result
		code   int
	}{
		{approval.Done, approval.Good, drift.ExitOK}, {approval.Done, approval.Skipped, drift.ExitOK},
		{approval.Done, approval.Failed, drift.ExitDrift}, {approval.Done, approval.Refused, drift.ExitDrift}, {approval.Stopped, approval.Good, drift.ExitError},
	} {
		got, _ := exit.Split(rolloutResult(&view.Rollout{Record: approval.Record{State: c.state}, Progress: []approval.Progress{{Result: c.result}}}))
		if got != c.code {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}
