package main

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"gyrum.ai/app/fleet/member"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/internal/util/compat"
)

func TestARolloutLeavesOutAHostThatIsTooOld(t *testing.T) {
	t.Parallel()
	f := newTestFleet(t, small)
	versions := map[string]string{"web-1": compat.Oldest, "web-2": "0.10.0", "web-3": compat.Current}
	f.configure = func(h *testHost, c *member.Config) { c.Version = versions[h.name] }
	f.publish()
	for name := range versions {
		f.join(name)
	}

	v := f.await("all differ", states(map[filter.State]int{filter.Drift: 3}))
	for _, h := range v.Hosts {
		isOld := h.Name == "web-2"
		if h.Outdated != isOld || h.CanUndo == isOld || h.CanPatch == isOld {
			t.Errorf("%+v", h)
		}
	}

	r := f.rollout(f.approveCanary(v, "0s"), "it ends", hasEnded)
	want := "[{[web-2] file:/etc/motd gyrum is too old for this hub; upgrade it on the host to " + compat.Oldest
	if got := fmt.Sprint(r.LeftOut); r.Record.State != approval.Done || !strings.HasPrefix(got, want) {
		t.Errorf("%s, left out %s", r.Record.State, got)
	}
	for name, want := range map[string]int{"web-1": 1, "web-2": 0, "web-3": 1} {
		if got := f.hosts[name].count(); got != want {
			t.Errorf("%s has applied %d times", name, got)
		}
	}

	var patch view.PatchPlan
	f.must(http.MethodPost, "/infra/hosts/web-2/patch-plan", view.PatchQuery{}, &patch)
	wantText(t, patch.Error, "too old")
	wantText(t, f.get("/infra/hosts/web-2"), "upgrade it on the host to "+compat.Oldest)
}
