package main

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/fleet/member"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/invite"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/pipe"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/protocol/signature/signaturetest"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/plan"
)

// everybody lets all hosts change and waits until they have.
func everybody(t *testing.T) (f *testFleet, id string) {
	t.Helper()
	f, _ = joined(t, small)
	for _, h := range f.hosts {
		h.FS.AddFile("/etc/motd", "old", 0o644)
		h.check(t.Context())
	}
	v := f.await("all have another content", func(v *view.Fleet) bool {
		return len(v.Changes) == 1 && len(v.Changes[0].Hosts) == 3 && v.Changes[0].Reason.Code != "missing"
	})
	id = f.approve(v, "", nil, nil)
	f.await("all are as declared", states(map[filter.State]int{filter.InSync: 3}))
	f.rollout(id, "the soak is over", hasEnded)
	return f, id
}

// changeCanary lets web-1 apply a rollout. A gate that never answers holds back the other hosts, whose clocks would let them begin.
func changeCanary(t *testing.T) (f *testFleet, id string) {
	t.Helper()
	f = newTestFleet(t, small)
	f.gate = []string{"sleep", "3600"}
	f.restartHub()
	id = f.approve(f.joinAll(), "", [][]string{{"web-1"}}, nil)
	f.rollout(id, "the first has changed", canaryIsGood)
	return f, id
}

func othersHeld(r view.Rollout) bool { return results(r) == "web-1 good, web-2 held, web-3 held" }

func TestAStolenHubCannotUseAnApprovalAgain(t *testing.T) {
	t.Parallel()
	f, id := everybody(t)
	h := f.hosts["web-1"]
	h.FS.AddFile("/etc/motd", "old", 0o644) // somebody wants it like this again
	h.check(t.Context())
	f.await("one differs", states(map[filter.State]int{filter.InSync: 2, filter.Drift: 1}))
	replay := f.rollout(id, "it exists", anyState).Record
	replay.State = approval.Running
	const alias = "01MA1EBZ7M3K5V9Q2W8XN4RTYD"
	for _, name := range []string{id, alias} {
		h.forge(name, replay)
		if h.decided(); h.count() != 1 {
			t.Fatalf("offered as %s, web-1 has applied the change %d times", name, h.count())
		}
	}
	if _, said := h.log.Load("approval " + alias + ": the hub offers the approval " + id + " under this name"); !said {
		t.Error("web-1 does not object to the other name")
	}
}

func TestAStolenHubCannotGoOnAfterAStop(t *testing.T) {
	t.Parallel()
	f, id := changeCanary(t)
	f.must(http.MethodPost, "/infra/rollouts/"+id+"/stop", nil, nil)
	resumed := f.rollout(id, "the others have heard it", othersHeld).Record
	resumed.State, resumed.Wave = approval.Running, 1
	h := f.hosts["web-2"]
	h.forge(id, resumed)
	if h.decided(); h.count() != 0 {
		t.Errorf("web-2 has applied %d times", h.count())
	}
}

func TestASignerWhoWasRemoved(t *testing.T) {
	t.Parallel()
	f, v := joined(t, small)
	bob := signaturetest.New("bob")
	h := f.hosts["web-1"]
	if err := os.WriteFile(filepath.Join(h.dir, signers), []byte("bob "+bob.Public()+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	id := f.approve(v, "", nil, nil)
	f.rollout(id, "web-1 refuses", func(r view.Rollout) bool {
		return strings.Count(results(r), "good") == 2 && strings.Contains(results(r), "refused")
	})
	if h.count() != 0 {
		t.Error("web-1 follows somebody who is no signer any more")
	}
}

// A restored hub does not know what was stopped after the backup.
func TestABackupStopsRollouts(t *testing.T) {
	t.Parallel()
	f, id := changeCanary(t)
	dir := t.TempDir()
	settings, file := filepath.Join(dir, "config.yaml"), filepath.Join(dir, "hub.tar")
	if err := os.WriteFile(settings, []byte("disk: 1\nlisten: "+f.listen.Addr().String()+"\nmessages: "+f.broker.Address()+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	commands := &flags{config: settings, state: f.state}
	if err := commands.backup(t.Context(), file); err != nil {
		t.Fatal(err)
	}
	f.stop()
	<-f.end
	commands.state = filepath.Join(dir, "new")
	if err := commands.restore(t.Context(), file); err != nil {
		t.Fatal(err)
	}
	f.gate = nil
	f.start(commands.state)
	f.rollout(id, "it is stopped", func(r view.Rollout) bool {
		return r.Record.State == approval.Stopped && strings.Contains(r.Record.Note, "backup")
	})
	f.await("the hosts and their reports are there", func(v *view.Fleet) bool { return v.States[filter.InSync] == 1 && v.States[filter.Drift] == 2 })
	f.rollout(id, "the others have heard it", othersHeld)
	f.hostsDecided()
	if n := f.hosts["web-2"].count(); n != 0 {
		t.Errorf("web-2 has applied %d times", n)
	}
	if err := commands.restore(t.Context(), file); err == nil || !strings.Contains(err.Error(), "is not empty") {
		t.Errorf("a restore over a hub: %v", err)
	}
}

// The hub can die after it has stored an approval and before hosts can find it.
func TestAnApprovalThatWasStoredInPart(t *testing.T) {
	t.Parallel()
	f, v := joined(t, small)
	id, _ := journal.NewID(time.Now(), nil, "")
	text := approval.Text{ID: id, Soak: "0s", NotAfter: time.Now().Add(time.Hour)}
	for _, c := range v.Plans(plan.Selection{}) {
		text.Changes = []string{c}
	}
	signed, err := text.Sign(time.Now(), func(raw []byte) ([]byte, error) { return f.alice.Sign(signature.Approval, raw), nil })
	if err == nil {
		err = f.hub.store.Update(t.Context(), message.Approvals, id, approval.Record{State: approval.Running, Signed: []approval.Signed{signed}, Since: time.Now()}, 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	state := f.state
	f.stop()
	<-f.end
	f.start(state)
	f.await("all are as declared", states(map[filter.State]int{filter.InSync: 3}))
}

// Its reports begin with the same numbers as those of the machine before.
func TestAMachineThatWasMadeAnew(t *testing.T) {
	t.Parallel()
	f, _ := joined(t, small)
	f.hosts["web-1"].stop()
	i := invite.New("web-1", pipe.Hub{Address: f.address, Pin: f.pin}, f.signers(), time.Hour, time.Now())
	f.must(http.MethodPost, "/infra/invites", i.Entry(f.signers(), true), nil)
	m, signed, err := member.Join(t.Context(), f.link, i)
	if err != nil {
		t.Fatal(err)
	}
	h := &testHost{Host: hosttest.NewHost(), f: f, name: "web-1", dir: t.TempDir()}
	if err := os.WriteFile(filepath.Join(h.dir, signers), []byte(signed), 0o600); err != nil {
		t.Fatal(err)
	}
	h.FS.AddFile("/etc/motd", "hello", 0o644)
	h.start(*m)
	f.await("the new one is as declared", states(map[filter.State]int{filter.InSync: 1, filter.Drift: 2}))
}

func TestAHostLeaves(t *testing.T) {
	t.Parallel()
	f, _ := joined(t, small)
	state := f.state
	f.must(http.MethodDelete, "/infra/hosts/web-1", nil, nil)
	f.hosts["web-1"].stop()
	gone := func(v *view.Fleet) bool {
		return len(v.Hosts) == 3 && v.States[filter.New] == 1 && v.States[filter.Drift] == 2 // the catalog still has it
	}
	f.await("it has not joined any more", gone)
	f.stop()
	<-f.end
	f.start(state)
	f.await("the same after a restart", gone)

	if err := os.Rename(filepath.Join(f.dir, "hosts/web-3.yaml"), filepath.Join(f.dir, "hosts/web-9.yaml")); err != nil {
		t.Fatal(err)
	}
	f.write("hosts/web-9.yaml", "name: web-9\nroles: [web]\n")
	f.publish()
	f.await("a host that the catalog does not have says so", func(v *view.Fleet) bool {
		for _, h := range v.Hosts {
			if h.Name == "web-3" {
				return h.State == filter.Error && strings.Contains(h.Note, "does not have this host")
			}
		}
		return false
	})
}

// A program decides before each wave.
func TestAGate(t *testing.T) {
	t.Parallel()
	f := newTestFleet(t, small)
	state := f.state
	f.stop()
	<-f.end
	f.gate = []string{"sh", "-c", "echo the error rate is too high; exit 1"}
	f.start(state)
	f.publish()
	for _, name := range []string{"web-1", "web-2"} {
		f.join(name)
	}
	v := f.await("both differ", func(v *view.Fleet) bool { return v.States[filter.Drift] == 2 })
	id := f.approve(v, "", [][]string{{"web-1"}}, nil)
	r := f.rollout(id, "it is stopped", func(r view.Rollout) bool { return r.Record.State == approval.Stopped })
	if r.Record.Note != "the gate refuses wave 2: the error rate is too high" || f.hosts["web-2"].count() != 0 {
		t.Errorf("%q, and web-2 has applied %d times", r.Record.Note, f.hosts["web-2"].count())
	}
}

// Something that nobody can apply must not make an approved change look like a failure.
func TestABlockedItemBesideOthers(t *testing.T) {
	t.Parallel()
	files := map[string]string{"host-roles/web.yaml": "role: web\nversion: 1\nresources:\n  - {type: file, path: /etc/motd, content: hello}\n  - {type: file, path: /etc/dir, content: hello}\n", "hosts/web-1.yaml": small["hosts/web-1.yaml"]}
	f := newTestFleet(t, files)
	f.publish()
	h := f.join("web-1")
	h.FS.AddDir("/etc/dir", 0o755, 0, 0)
	h.FS.AddFile("/etc/dir/x", "x", 0o644)
	h.check(t.Context())
	v := f.await("one is blocked", func(v *view.Fleet) bool { return v.States[filter.Error] == 1 && len(v.Changes) == 2 })
	id := f.approve(v, "", nil, nil)
	f.rollout(id, "the other one has changed", func(r view.Rollout) bool { return strings.Contains(results(r), "good") })
}
