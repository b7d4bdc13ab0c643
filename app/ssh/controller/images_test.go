package controller

import (
	"testing"

	"gyrum.ai/app/change"
	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/internal/drift"
)

func TestTheUndoOfImagesNamesOnlyWhatHasFailed(t *testing.T) {
	q := change.New(change.Patch)
	q.Patch.Images = true
	for want, failedProjects := range map[string][]string{
		"gyrum ssh undo b --rollout R --project shop":                                                {"", "shop", ""},
		"gyrum ssh undo a c --rollout R --project shop":                                              {"shop", "", "shop"},
		"gyrum ssh undo a --rollout R --project shop && gyrum ssh undo b --rollout R --project wiki": {"shop", "wiki", ""},
	} {
		c := &Controller{ctx: t.Context()}
		c.origin.Rollout = "R"
		for i, project := range failedProjects {
			h := &host{}
			h.Name = string(rune('a' + i))
			h.stage = started
			h.attempt = ledger.Failure{Rollout: "R", Host: h.Name}
			h.reply = &remote.Reply{Run: "run"}
			c.hosts = append(c.hosts, h)
			if project != "" {
				h.reply.Exit = drift.ExitError
				c.failures = append(c.failures, ledger.Failure{Rollout: "R", Host: h.Name, Projects: []string{project}})
			}
		}

		if got := c.stepAfterFailure(q).command; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
