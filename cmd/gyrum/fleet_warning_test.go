package main

import (
	"strings"
	"testing"

	"gyrum.ai/cmd/gyrum/internal/text"
	"gyrum.ai/engine/drift"
	"gyrum.ai/fleet/approval"
	"gyrum.ai/fleet/view"
)

func TestApproveWarnsOnlyAboutTheChangeThatFailed(t *testing.T) {
	rollout := func(content string, p approval.Progress) view.Rollout {
		return view.Rollout{Text: approval.Text{What: []approval.What{{Digest: content}, {Digest: "restart"}}}, Progress: []approval.Progress{p}}
	}
	failed := rollout("bad", approval.Progress{Host: "web-1", Result: approval.Failed})
	fixed := rollout("fix", approval.Progress{Host: "web-1", Result: approval.Good})
	for name, c := range map[string]struct {
		content string
		earlier []view.Rollout
		warns   bool
	}{
		"the same change":              {"bad", []view.Rollout{failed}, true},
		"a fix with the same restart":  {"fix", []view.Rollout{failed}, false},
		"the same change, after a fix": {"bad", []view.Rollout{fixed, failed}, true},
	} {
		v := &view.Fleet{Changes: []view.Change{
			{Digest: c.content, Resource: drift.ResourceRef{ID: "file:/etc/app.conf"}},
			{Digest: "restart", Resource: drift.ResourceRef{ID: "systemd_unit:app.service"}, BecauseOf: []string{"file:/etc/app.conf"}},
		}}
		if got := (text.Style{}).ApprovalWarnings(v, c.earlier); strings.Contains(got, "failed on web-1") != c.warns {
			t.Errorf("%s: %q", name, got)
		}
	}
}
