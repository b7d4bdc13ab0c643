package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"gyrum.ai/app/fleet/member"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/invite"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/pipe"
	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/engine"
	"gyrum.ai/engine/apply"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
)

// servePool lets the host apply the approved catalog of its pool.
func (h *testHost) servePool(c *member.Config) {
	with := func(dir string, do func(*engine.Engine) error) error {
		h.mu.Lock()
		defer h.mu.Unlock()
		if _, err := os.Stat(filepath.Join(dir, catalog.RevisionFile)); err != nil {
			return fmt.Errorf("the default of strict could refuse the approved state: %w", err)
		}
		e, err := engine.Open(engine.Config{Catalog: dir, Host: h.name, Store: h.f.store, Machine: h, StateDir: hosttest.StateDir, Locker: noLock{}})
		if err != nil {
			return err
		}
		defer e.Close()
		return do(e)
	}
	c.PlanCatalog = func(ctx context.Context, dir string) (report *drift.Report, err error) {
		err = with(dir, func(e *engine.Engine) error { report, err = e.Check(ctx, engine.CheckOptions{}); return err })
		return report, err
	}
	c.ApplyCatalog = func(ctx context.Context, dir, hash, id string, _ []string) error {
		defer h.check(ctx)
		return with(dir, func(e *engine.Engine) error {
			h.applies.Add(1)
			_, err := e.Apply(ctx, engine.ApplyOptions{Settings: apply.Settings{ConfirmPlan: hash, Parallel: 1, Confirmer: journal.Confirmer{Approval: id}}})
			return err
		})
	}
}

// newPool publishes the pool web and returns an invitation for it.
func (f *guardedFleet) newPool(expire string, count int) *invite.Invite {
	f.write("hosts/web.yaml", "name: web\nroles: [web]\npool: {expire_after: "+expire+"}\n")
	f.publish()
	i := invite.New("web", pipe.Hub{Address: f.address, Pin: f.pin}, f.signers(), time.Hour, time.Now())
	i.Pool = "web"
	entry := i.Entry(f.signers(), false)
	entry.Count = count
	f.must(http.MethodPost, "/infra/invites", entry, nil)
	return i
}

func (f *guardedFleet) joinPool(i invite.Invite) *testHost {
	i.NameMember("machine")
	m, signed, err := member.Join(f.t.Context(), f.link, &i)
	h := &testHost{Host: hosttest.NewHost(), f: f.testFleet, name: i.Pool, dir: f.t.TempDir()}
	if err == nil {
		err = os.WriteFile(filepath.Join(h.dir, signers), []byte(signed), 0o600)
	}
	if err != nil {
		f.t.Fatal(err)
	}
	h.start(*m)
	return h
}

// proposePool has alice sign the published state of the pool.
func (f *guardedFleet) proposePool() approval.PoolState {
	var states view.PoolStates
	f.must(http.MethodGet, "/infra/pools/web", nil, &states)
	id := f.approve(&view.Fleet{}, "pool:web", nil, func(x *approval.Text) {
		x.ScheduleNoHost()
		x.Pools = map[string]string{"web": approval.StateDigest("web", states.Files)}
	})
	return approval.PoolState{ID: id, Files: states.Files, Signed: f.rollout(id, "it exists", anyState).Record.Signed}
}

// Security claim: A pool's invitation admits a limited number of machines. Apart from enforced
// roles, they apply only an approved state, and not during a freeze.
func TestAPoolInvitationIsLimited(t *testing.T) {
	f := newGuardedFleet(t)
	join := func(i invite.Invite, name string) error {
		i.Host = name
		_, _, err := member.Join(t.Context(), f.link, &i)
		return err
	}
	i := f.newPool("1h", 3)
	for _, name := range []string{"web", "web-1", "db-1", "web-*", "web-a/b"} {
		if join(*i, name) == nil {
			t.Errorf("a machine has joined as %s", name)
		}
	}
	var joined atomic.Int32
	var all sync.WaitGroup
	for n := range 8 {
		all.Go(func() {
			if join(*i, fmt.Sprint("web-x", n)) == nil {
				joined.Add(1)
			}
		})
	}
	if all.Wait(); joined.Load() != 3 {
		t.Errorf("%d machines have joined", joined.Load())
	}
	i = f.newPool("1h", 3)
	if f.must(http.MethodDelete, "/infra/pools/web/invites", nil, nil); join(*i, "web-late") == nil {
		t.Error("a revoked invitation works")
	}
}

func TestNewMembersApplyOnlyAnApprovedState(t *testing.T) {
	f := newGuardedFleet(t)
	i := f.newPool("1h", 2)
	approved := f.proposePool()
	approved.Signed = f.rollout(f.cosign(approved.ID), "it is done", hasEnded).Record.Signed
	f.await("the pool has it", func(v *view.Fleet) bool { return v.Pools[0].Current })
	f.write("host-roles/web.yaml", small["host-roles/web.yaml"]+"  - {type: file, path: /etc/unapproved, content: x}\n")
	f.publish()
	half := f.proposePool()
	f.restartHub()
	<-f.fleet.Ready()
	offer := func(state approval.PoolState) { // as a compromised hub could
		var record map[string]json.RawMessage
		_, err := f.hub.store.Get(t.Context(), message.Desired, "pool/web", &record)
		if record["approved"], _ = json.Marshal([]approval.PoolState{state}); err != nil || f.hub.store.Put(t.Context(), message.Desired, "pool/web", record) != nil {
			t.Fatal(err)
		}
	}
	f.frozen.Store(true)
	h := f.joinPool(*i)
	f.await("it reports", func(v *view.Fleet) bool { return v.States[filter.Drift] == 1 })
	h.decided()
	for why, state := range map[string]approval.PoolState{"1 of 2": half, "does not cover": {ID: approved.ID, Signed: approved.Signed, Files: half.Files}} {
		offer(state)
		f.await(why, func(v *view.Fleet) bool { return strings.Contains(v.Hosts[0].Note, why) })
		f.frozen.Store(false)
	}
	if h.decided(); h.count() != 0 {
		t.Fatal("the member has applied during a freeze, or without an approval")
	}
	offer(approved)
	f.await("only the unapproved file is missing", func(v *view.Fleet) bool {
		return len(v.Changes) == 1 && v.Changes[0].Resource.ID == "file:/etc/unapproved"
	})

	f.cosign(half.ID) // it joined while this one was open
	f.await("it catches up", func(v *view.Fleet) bool { return v.States[filter.InSync] == 1 })
	h.stop()
	h.stopped()
	noError(t, os.Remove(filepath.Join(h.dir, "approvals.json"))) // a host forgets old approvals
	h.start(h.joined)
	offer(approved)
	f.await("the hub replays the old state", func(v *view.Fleet) bool { return !v.Pools[0].Current })
	f.hubDecided()
	h.decided()
	if raw, err := os.ReadFile(filepath.Join(h.dir, "pool.json")); err != nil || !strings.Contains(string(raw), half.ID) || h.count() != 2 {
		t.Errorf("after %d applies: %s, %v", h.count(), raw, err)
	}
}

func TestANewMemberTriesAgain(t *testing.T) {
	f := newGuardedFleet(t)
	var attempts atomic.Int32
	configure := f.configure
	f.configure = func(h *testHost, c *member.Config) {
		configure(h, c)
		start := c.ApplyCatalog
		c.ApplyCatalog = func(ctx context.Context, dir, hash, id string, by []string) error {
			if attempts.Add(1) == 1 {
				return nil // as if another apply had the lock
			}
			return start(ctx, dir, hash, id, by)
		}
	}
	i := f.newPool("1h", 1)
	f.cosign(f.proposePool().ID)
	h := f.joinPool(*i)
	f.await("the first attempt", func(*view.Fleet) bool { return attempts.Load() == 1 })
	for _, state := range []filter.State{filter.Error, filter.InSync} {
		h.stop()
		h.stopped()
		var used []map[string]any
		file := filepath.Join(h.dir, "approvals.json")
		raw, _ := os.ReadFile(file)
		if err := json.Unmarshal(raw, &used); err != nil {
			t.Fatal(err)
		}
		used[0]["at"] = time.Now().Add(-time.Hour) // instead of waiting
		raw, _ = json.Marshal(used)
		if err := os.WriteFile(file, raw, 0o600); err != nil {
			t.Fatal(err)
		}
		h.start(h.joined)
		f.await(string(state), func(v *view.Fleet) bool { return v.States[state] == 1 })
	}
}

func TestARolloutSkipsAMemberThatLeftBefore(t *testing.T) {
	f := newGuardedFleet(t)
	f.heartbeat = time.Second
	f.restartHub()
	i := f.newPool("1h", 2)
	f.joinPool(*i)
	leaves := f.joinPool(*i)
	v := f.await("both report", func(v *view.Fleet) bool { return v.States[filter.Drift] == 2 })
	leaves.stop()
	f.await("one is silent", func(v *view.Fleet) bool {
		return v.States[filter.Silent] == 1 && time.Since(v.Hosts[0].Seen) > 5*time.Second
	})
	if r := f.rollout(f.cosign(f.approveCanary(v, "0s")), "it ends", hasEnded); r.Record.State != approval.Done || r.Changed() != 1 || len(r.Progress) != 2 {
		t.Errorf("%s: %+v", r.Record.Note, r.Progress)
	}
}

func TestSilentMembersExpire(t *testing.T) {
	f := newGuardedFleet(t)
	f.heartbeat = time.Second
	f.restartHub()
	i := f.newPool("12s", 2)
	stays, leaves, fixed := f.joinPool(*i), f.joinPool(*i), f.join("web-1")
	f.await("all report", func(v *view.Fleet) bool { return v.States[filter.Drift] == 3 })
	fixed.stop()
	leaves.stop()
	v := f.await("one expires", func(v *view.Fleet) bool { return v.Pools[0].Members == 1 && v.Total == 4 })
	if !slices.ContainsFunc(v.Hosts, func(h view.Host) bool { return h.Name == stays.joined.Host }) {
		t.Errorf("got %+v", v.Hosts)
	}
	for h, renews := range map[*testHost]bool{leaves: false, fixed: true} {
		if err := member.Renew(t.Context(), f.link, &h.joined, func(invite.Membership) error { return nil }); (err == nil) != renews {
			t.Errorf("%s renews its credentials: %v", h.joined.Host, err)
		}
	}
}

func TestNoMemberExpiresWhileAllHostsAreSilent(t *testing.T) {
	f := newGuardedFleet(t)
	f.heartbeat = time.Second
	f.restartHub()
	h := f.joinPool(*f.newPool("6s", 1))
	f.await("it reports", func(v *view.Fleet) bool { return v.States[filter.Drift] == 1 })
	h.stop()
	f.await("it is silent for twice as long as its pool allows", func(v *view.Fleet) bool {
		return !slices.ContainsFunc(v.Hosts, func(h view.Host) bool { return time.Since(h.Seen) < 12*time.Second })
	})
	f.hubDecided()
	if err := member.Renew(t.Context(), f.link, &h.joined, func(invite.Membership) error { return nil }); err != nil {
		t.Errorf("the member lost its credentials: %v", err)
	}
}

func TestAStagedReleaseIsSignedOnlyForItsHosts(t *testing.T) {
	f := newGuardedFleet(t)
	f.publish()
	f.write("host-roles/web.yaml", "role: web\nversion: 2\nresources:\n  - {type: file, path: /etc/staged, content: x}\n")
	stage := func() {
		c, err := engine.OpenCatalog(f.dir, f.store)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		b, err := release.Pack(c, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		to, _ := filter.Parse("host:web-1")
		b.Stage(to)
		bundle, err := b.Sign(f.signers(), func(text []byte) ([]byte, error) { return f.alice.Sign(signature.Catalog, text), nil })
		if err != nil || len(bundle.Entries) != 1 {
			t.Fatalf("got %+v, %v", bundle, err)
		}
		f.send(bundle, b.Content)
	}
	stage()
	f.join("web-1")
	f.join("web-2") // the files of its release must still be there
	v := f.await("both report", func(v *view.Fleet) bool { return v.States[filter.Drift] == 2 })
	if len(v.Changes) != 2 || !slices.Equal(v.Changes[1].Hosts, []string{"web-1"}) || len(v.Releases) != 2 || v.Releases[0].Stage != "host:web-1" || v.Releases[1].Hosts != 2 {
		t.Errorf("got %+v", v)
	}
	f.write("catalog.yaml", "approvals: {people: 2}\nenforce: [web]\n")
	stage()
	f.await("the host refuses an unsigned policy", func(v *view.Fleet) bool { return strings.Contains(v.Hosts[0].Note, "adds enforce web") })
}
