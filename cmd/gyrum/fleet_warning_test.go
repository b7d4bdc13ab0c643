package main

import (
	"testing"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/internal/drift"
)

func TestApproveRefusesOnlyTheChangeThatFailed(t *testing.T) {
	rollout := func(content string, p approval.Progress) view.Rollout {
		return view.Rollout{Text: approval.Text{What: []approval.What{{Digest: content}, {Digest: "restart"}}}, Progress: []approval.Progress{p}}
	}
	failed := rollout("bad", approval.Progress{Host: "web-1", Result: approval.Failed})
	fixed := rollout("fix", approval.Progress{Host: "web-1", Result: approval.Good})
	stopped := rollout("bad", approval.Progress{Host: "web-2", Result: approval.Held})
	stopped.Record.State = approval.Stopped
	retried := rollout("bad", approval.Progress{Host: "web-2", Result: approval.Good})
	retried.Record.State = approval.Done
	for name, c := range map[string]struct {
		content string
		earlier []view.Rollout
		refused bool
	}{
		"the same change":                {"bad", []view.Rollout{failed}, true},
		"a fix with the same restart":    {"fix", []view.Rollout{failed}, false},
		"the same change, after a fix":   {"bad", []view.Rollout{fixed, failed}, true},
		"after a retry that was stopped": {"bad", []view.Rollout{stopped, failed}, true},
		"after a retry that succeeded":   {"bad", []view.Rollout{retried, failed}, false},
	} {
		v := &view.Fleet{Changes: []view.Change{
			{Digest: c.content, Resource: drift.ResourceRef{ID: "file:/etc/app.conf"}},
			{Digest: "restart", Resource: drift.ResourceRef{ID: "systemd_unit:app.service"}, BecauseOf: []string{"file:/etc/app.conf"}},
		}}
		if got := view.FailedChange(v.Changes, c.earlier); (got != nil) != c.refused {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
