package controller

import (
	"slices"
	"strings"
	"testing"

	"gyrum.ai/cmd/gyrum/internal/change"
	"gyrum.ai/cmd/gyrum/internal/exit"
	"gyrum.ai/cmd/gyrum/internal/remote"
	"gyrum.ai/engine/drift"
)

func TestAPausedHostIsNoCanary(t *testing.T) {
	var out strings.Builder
	c, plan := &Controller{client: &remote.Client{}}, &jointPlan{changes: map[string]string{}}
	c.ctx, c.Out, c.Err, c.Forks, c.Say = t.Context(), &out, &out, 1, func(string, ...any) {}
	for _, name := range []string{"a", "b", "c"} {
		h := &host{planned: &remote.Reply{Exit: drift.ExitDrift}}
		h.Name, h.result, plan.changes[name] = name, h.planned, "same"
		c.hosts = append(c.hosts, h)
	}
	c.hosts[0].Labels, c.hosts[0].planned.Paused = map[string]string{"rollout": "first"}, "lunch"
	var changed []string
	err := c.rollOut(plan, change.Request{AutoConfirm: true}, Rollout{Waves: []string{"1", "100%"}}, func(h *host) {
		h.result, changed = &remote.Reply{}, append(changed, h.Name)
	})
	slices.Sort(changed)
	if code, _ := exit.Split(err); code != drift.ExitRefused || !slices.Equal(changed, []string{"b", "c"}) ||
		!strings.Contains(out.String(), "2 hosts converged; left out because applies are blocked: a\n") {
		t.Errorf("exit code %d, changed %v:\n%s", code, changed, &out)
	}
}
