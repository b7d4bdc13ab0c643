package main

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"gyrum.ai/app/fleet/member"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/internal/drift"
)

// patchFleet has hosts that count their patches, each of which schedules a reboot. Real patches run in tools/tests/packaging.
type patchFleet struct {
	*guardedFleet
	patches, boots atomic.Int32
}

func newPatchFleet(t *testing.T) *patchFleet {
	f := &patchFleet{guardedFleet: newGuardedFleet(t)}
	guard, lists := f.configure, time.Now().Add(-50*time.Hour)
	f.configure = func(h *testHost, c *member.Config) {
		guard(h, c)
		var result atomic.Pointer[member.PatchResult]
		c.Patcher = &member.Patcher{
			Start: func(context.Context, *approval.Valid, []string) error {
				f.patches.Add(1)
				result.Store(&member.PatchResult{At: time.Now(), Rebooting: true})
				return nil
			},
			Result: func(string) (*member.PatchResult, error) { return result.Load(), nil },
			Boot:   func(context.Context) (string, bool) { return fmt.Sprint(f.boots.Load()), true },
		}
		c.Updates = func(context.Context) *drift.Updates {
			return map[string]*drift.Updates{
				"web-1": {Pending: new(0), Security: new(0), ListsAt: lists, Notes: []string{"snaps are not counted"}},
				"web-2": {Unknown: "there are no package lists"},
				"web-3": {Pending: new(2), Security: new(1), ListsAt: lists, RebootDue: "a newer kernel is installed",
					Packages: []drift.Update{{Name: "libssl3", From: "3.0.16-1", To: "3.0.17-1", Security: true}, {Name: "tzdata", From: "2026a", To: "2026b", HeldBack: "on hold"}}},
			}[h.name]
		}
	}
	f.joinAll()
	return f
}

// propose has alice sign a patch of some hosts in one wave.
func (f *patchFleet) propose(timeout string, hosts ...string) string {
	return f.approve(&view.Fleet{}, "", nil, func(x *approval.Text) {
		versions := map[string][]string{}
		for _, host := range hosts {
			versions[host] = []string{"libssl3=3.0.17-1"}
		}
		x.Patch = &approval.Patch{Reboot: true, RebootTimeout: timeout, MaxUnavailable: 1}
		noError(f.t, x.Schedule(x.Patch.Assign(versions), nil, []string{"100%"}, nil))
	})
}

// exactly waits for a number of patches, and fails if more follow.
func (f *patchFleet) exactly(n int32, when string) {
	f.t.Helper()
	f.hostsDecided()
	f.await(when, func(*view.Fleet) bool { return f.patches.Load() >= n })
	for _, h := range f.hosts {
		h.reported()
	}
	f.hubDecided()
	if f.hostsDecided(); f.patches.Load() != n {
		f.t.Fatalf("%s: %d patches, want %d", when, f.patches.Load(), n)
	}
}

// force has a stolen hub offer web-1 a patch as running, until the result is called.
func (f *patchFleet) force(id string) (end func()) {
	r, h := f.rollout(id, "it exists", anyState).Record, f.hosts["web-1"]
	r.State, r.Admitted = approval.Running, []string{h.name}
	h.forge(id, r)
	return func() { h.forged.Store(nil) }
}

func TestAPatchIsApprovedLikeAnyChange(t *testing.T) {
	f := newPatchFleet(t)
	alone := f.propose("10m", "web-1")
	end := f.force(alone)
	f.exactly(0, "with one signature")
	end()
	f.must(http.MethodPost, "/infra/rollouts/"+alone+"/stop", nil, nil)
	f.rollout(alone, "it ends", hasEnded)

	f.frozen.Store(true)
	id := f.cosign(f.propose("10m", "web-1", "web-2"))
	f.exactly(0, "during a freeze")
	f.frozen.Store(false)
	f.exactly(1, "before the first reboot")
	f.restartHub()
	f.sick.Store(true)
	f.boots.Add(1)
	f.exactly(1, "while the first host is unhealthy")
	f.sick.Store(false)
	f.exactly(2, "when it is healthy")
	f.boots.Add(1)
	if r := f.rollout(id, "it ends", hasEnded); r.Record.State != approval.Done {
		t.Fatalf("got %+v", r)
	}
	f.force(id)
	f.exactly(2, "after a replay")
}

func TestARebootThatHasNotWorkedFails(t *testing.T) {
	f := newPatchFleet(t)
	fails := func(id, why string) {
		if r := f.rollout(id, "it ends", hasEnded); r.Failure() == nil || !strings.Contains(r.Failure().Why, why) {
			t.Errorf("want %q, got %+v", why, r.Progress)
		}
	}
	fails(f.cosign(f.propose("1s", "web-1", "web-2")), "has not rebooted")
	id := f.cosign(f.propose("10s", "web-3"))
	f.await("it begins", func(*view.Fleet) bool { return f.patches.Load() == 2 })
	f.boots.Add(1)
	fails(id, "still due")
	f.exactly(2, "after the failures")
	f.await("the hosts have no errors", states(map[filter.State]int{filter.Drift: 3}))
	wantText(t, f.get("/metrics"), `gyrum_hub_rollouts{state="failed"} 1`)
}

func TestUnknownUpdatesAreNotZero(t *testing.T) {
	f := newPatchFleet(t)
	metrics := f.get("/metrics")
	wantText(t, metrics, `updates_pending{host="web-1"} 0`, `updates_pending{host="web-3"} 2`, `updates_security{host="web-3"} 1`,
		`reboot_due{host="web-3"} 1`, `lists_timestamp_seconds{host="web-1"}`, "hosts_updates_unknown 1", `updates_notes{host="web-1"} 1`)
	if strings.Count(metrics, `host="web-2"`) != 1 { // only whether a reboot is due
		t.Error(metrics)
	}
	wantText(t, f.get("/infra/hosts.csv"), "healthy,0,0,2", "healthy,,,,false", "healthy,2,1,2")
	id := f.propose("10m", "web-3")
	f.rollout(id, "it exists", anyState)
	b := newBrowser(t, f.testFleet)
	for _, page := range [][]string{
		{"", "pending on 1 host, security updates on 1, unknown on 1, reboot due on 1"},
		{"/hosts", "2 pending, 1 security", "none", "unknown", "reboot due"},
		{"/hosts/web-1", "Note: snaps are not counted."},
		{"/hosts/web-2", "unknown: there are no package lists"},
		{"/hosts/web-3", "libssl3 3.0.16-1 → 3.0.17-1 security", "a newer kernel"},
		{"/rollouts/" + id, "libssl3=3.0.17-1", "if due"},
	} {
		b.open("/infra" + page[0])
		wantText(t, b.text("main"), page[1:]...)
	}
}
