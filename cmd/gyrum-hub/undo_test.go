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
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/protocol/signature/signaturetest"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
)

// guardedFleet has a two-person rule, and hosts that count the undos they would start. Real undos run in tools/tests/packaging.
type guardedFleet struct {
	*testFleet
	bob                  *signaturetest.Key
	frozen, sick, edited atomic.Bool
	undos                atomic.Int32
}

func newGuardedFleet(t *testing.T) *guardedFleet {
	if testing.Short() {
		t.Skip("waits for soaks and silences")
	}
	t.Parallel()
	f := &guardedFleet{testFleet: newTestFleet(t, small), bob: signaturetest.New("bob")}
	f.write("catalog.yaml", "approvals: {people: 2}\n")
	f.others = "bob " + f.bob.Public() + "\n"
	f.configure = func(h *testHost, c *member.Config) {
		self := c.Self
		c.Self = func() (approval.Site, error) {
			site, err := self()
			if f.frozen.Load() {
				site.Frozen = time.Now().Add(time.Hour)
			}
			return site, err
		}
		c.Snapshot = func(context.Context) verdict.Snapshot {
			if f.sick.Load() {
				return unitsHaveFailed("app.service")
			}
			return appRuns(0)
		}
		c.PlanUndo = func(context.Context, string) (*view.UndoPlan, error) {
			plan := &view.UndoPlan{Changes: []view.Change{{Resource: drift.ResourceRef{Type: "file", ID: "file:/etc/motd"}, Verb: drift.Remove}}}
			if f.edited.Load() {
				plan.Later = []string{"/etc/motd"}
			}
			return plan, nil
		}
		c.Undo = func(context.Context, string, string, []string) error { f.undos.Add(1); return nil }
		h.servePool(c)
	}
	return f
}

func anyState(view.Rollout) bool { return true }

// cosign adds bob's signature.
func (f *guardedFleet) cosign(id string) string {
	f.t.Helper()
	signed, err := f.rollout(id, "it exists", anyState).Text.Sign(time.Now(), func(raw []byte) ([]byte, error) { return f.bob.Sign(signature.Approval, raw), nil })
	if err != nil {
		f.t.Fatal(err)
	}
	f.must(http.MethodPost, "/infra/approvals", signed, nil)
	return id
}

// changeOne lets web-1 join and apply a rollout.
func (f *guardedFleet) changeOne(change func(*approval.Text)) string {
	f.publish()
	f.join("web-1")
	id := f.cosign(f.approve(f.await("it differs", func(v *view.Fleet) bool { return v.States[filter.Drift] == 1 }), "", nil, change))
	f.rollout(id, "it has changed", func(r view.Rollout) bool { return r.Changed() == 1 })
	return id
}

func TestAnUndoIsApprovedLikeAnyChange(t *testing.T) {
	f := newGuardedFleet(t)
	applied := f.changeOne(nil)
	f.rollout(applied, "it ends", hasEnded)
	var shown view.UndoPlan
	f.must(http.MethodPost, "/infra/rollouts/"+applied+"/undo/web-1", nil, &shown)
	undo := func() string {
		return f.approve(&view.Fleet{}, "", nil, func(x *approval.Text) {
			x.Undo = applied
			_ = x.Schedule(map[string]string{"web-1": shown.Digest(applied)}, nil, []string{"100%"}, nil)
		})
	}
	none := func(when string) {
		t.Helper()
		if f.hostsDecided(); f.undos.Load() != 0 {
			t.Fatal("the host undoes " + when)
		}
	}
	alone := f.rollout(undo(), "it exists", anyState)
	alone.Record.State = approval.Running
	f.hosts["web-1"].forge(alone.ID, alone.Record)
	none("with one signature")
	f.hosts["web-1"].forged.Store(nil)

	f.edited.Store(true)
	if r := f.rollout(f.cosign(undo()), "it ends", hasEnded); r.Progress[0].Result != approval.Refused {
		t.Errorf("got %+v", r.Progress)
	}
	none("more than was shown")

	f.edited.Store(false)
	f.frozen.Store(true)
	f.cosign(undo())
	none("during a freeze")

	f.frozen.Store(false)
	f.hostsDecided()
	f.await("the undo starts", func(*view.Fleet) bool { return f.undos.Load() == 1 })
}

// Security claim: A failed host restores itself only if the approvers allowed it.
func TestWhenAFailedHostRestoresItself(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		before func(*guardedFleet)
		want   string
	}{
		"allowed":     {func(*guardedFleet) {}, "running"},
		"not allowed": {func(*guardedFleet) {}, "[]"},
		"frozen":      {func(f *guardedFleet) { f.frozen.Store(true) }, "paused or frozen"},
		"edited":      {func(f *guardedFleet) { f.edited.Store(true) }, "changed again"},
		"published": {func(f *guardedFleet) {
			f.write("host-roles/web.yaml", small["host-roles/web.yaml"]+"  - {type: file, path: /etc/other, content: x}\n")
			f.publish()
			f.await("it arrives", func(v *view.Fleet) bool { return v.States[filter.Drift] == 1 })
		}, "a new catalog"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newGuardedFleet(t)
			id := f.changeOne(func(x *approval.Text) { x.Soak, x.UndoOnFailure = "10m", name != "not allowed" })
			c.before(f)
			f.sick.Store(true)
			f.hosts["web-1"].check(t.Context())
			r := f.rollout(id, "it ends", hasEnded)
			if got := fmt.Sprint(r.Restored); !strings.Contains(got, c.want) || (f.undos.Load() == 1) != (name == "allowed") || r.Failure() == nil {
				t.Errorf("got %s after %d undos, want %s; results: %+v", got, f.undos.Load(), c.want, r.Progress)
			}
		})
	}
}

func TestAHostRestoresItselfWithoutItsHub(t *testing.T) {
	f := newGuardedFleet(t)
	f.changeOne(func(x *approval.Text) { x.Soak, x.UndoOnFailure = "10m", true })
	f.stop()
	<-f.end
	f.sick.Store(true)
	if f.hosts["web-1"].check(t.Context()); f.undos.Load() != 1 {
		t.Errorf("%d undos", f.undos.Load())
	}
}

func TestAVerifiedHostRestoresItselfWhileTheRolloutRuns(t *testing.T) {
	f := newGuardedFleet(t)
	f.gate = []string{"sleep", "600"}
	f.restartHub()
	id := f.changeOne(func(x *approval.Text) { x.UndoOnFailure, x.Waves = true, [][]string{{"web-1"}} })
	f.rollout(id, "it is verified", func(r view.Rollout) bool { return r.Unverified() == 0 })
	f.sick.Store(true)
	f.await("the undo starts", func(*view.Fleet) bool { return f.undos.Load() == 1 })
}
