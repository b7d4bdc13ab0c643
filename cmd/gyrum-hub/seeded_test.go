package main

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"gyrum.ai/app/fleet/member"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/protocol/signature/signaturetest"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/engine"
	"gyrum.ai/engine/apply"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/util/seed"
)

var fleetSeeds = flag.Int("fleet-seeds", 4, "the number of seeds for TestRandomFleets")

const seededSoak = time.Second

var seededHosts = []string{"web-1", "web-2", "web-3"}

// world drives a real hub and real members. It keeps its own account of what happened on the hosts, and the rules compare the hub with that.
type world struct {
	*testFleet
	random *rand.Rand
	// bob is the second of the two people who have to sign.
	bob *signaturetest.Key
	// motd and secret are the published contents. serial makes new ones.
	motd, secret string
	serial       int
	off          map[string]bool
	// ended has each finished rollout as it was last seen.
	ended map[string]view.Rollout

	mu        sync.Mutex
	approvals map[string]*shown
	newest    *shown
	// failedUnits has the units that have failed on each host.
	failedUnits map[string][]string
	// examined and planned are when each host last ran its health check and began a plan.
	examined, planned map[string]time.Time
}

// shown is an approval as the approver saw it, with what the hosts then did.
type shown struct {
	approval.Text
	contents string
	hosts    map[string]string
	applied  map[string]time.Time
	// doomed has the hosts that broke within their soak, and stopped is when a stop was acknowledged.
	doomed  map[string]string
	stopped time.Time
	// superseded is set once a later catalog has been published.
	superseded bool
}

// The seed fixes the choice of steps. Their timing against the hub and the hosts is left to the machine, and the rules hold for any.
func TestRandomFleets(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for soaks and silences")
	}
	t.Parallel()
	var seeds sync.WaitGroup // they mostly sleep, so they need no CPU of their own
	for seed := range seed.Cases(*fleetSeeds) {
		seeds.Go(func() { t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { newWorld(t, seed).run() }) })
	}
	seeds.Wait()
}

func newWorld(t *testing.T, seed uint64) *world {
	w := &world{testFleet: newTestFleet(t, small), random: rand.New(rand.NewPCG(seed, 0)), motd: "first", secret: "first-value", off: map[string]bool{},
		ended: map[string]view.Rollout{}, approvals: map[string]*shown{}, failedUnits: map[string][]string{}, examined: map[string]time.Time{}, planned: map[string]time.Time{}}
	w.heartbeat, w.configure = time.Second, w.instrument
	w.restartHub()
	w.bob = signaturetest.New("bob")
	w.others = "bob " + w.bob.Public() + "\n"
	w.write("catalog.yaml", twoPeople)
	w.release()
	for _, name := range seededHosts {
		w.join(name)
	}
	return w
}

func (w *world) run() {
	steps := []struct {
		name string
		do   func()
	}{
		{"publish a file", w.newMotd}, {"publish a secret", func() { w.secret = w.next("value"); w.release() }},
		{"rotate a key", w.rotate}, {"weaken the policy", w.weaken},
		{"stop", w.stopRollout}, {"crash", w.crash}, {"drift", w.tamper}, {"silence", w.silence},
		{"restart an agent", w.restartAgent}, {"restart the hub", w.restartHub}, {"wait", func() { time.Sleep(3 * seededSoak) }},
	}
	w.checkRules()
	for _, i := range w.random.Perm(2 * len(steps))[:14] {
		step := steps[i%len(steps)]
		if w.random.IntN(4) > 0 && !w.running() {
			w.repair()
			w.approveShown()
		}
		time.Sleep(time.Duration(w.random.Int64N(int64(seededSoak))))
		w.t.Log("step:", step.name)
		step.do()
		w.checkRules()
	}
	// A hub that never advances would obey all rules.
	w.stopRollout()
	w.repair()
	w.newMotd()
	w.checkRules()
	w.approveShown()
	if r := w.rollout(w.newest.ID, "it ends", hasEnded); r.Record.State != approval.Done {
		w.t.Errorf("an undisturbed rollout: %s: %+v", r.Record.Note, r.Progress)
	}
	w.checkRules()
}

// instrument lets the world see what a member does.
func (w *world) instrument(h *testHost, c *member.Config) {
	digest, makePlan := c.Digest, c.Plan
	c.Digest = func(dir string) (string, error) { // the host in memory has no age key: its secret is the file of the release
		h.mu.Lock()
		defer h.mu.Unlock()
		raw, _ := os.ReadFile(filepath.Join(dir, "secrets/db.age"))
		h.Secrets = map[string]string{"age:secrets/db.age": string(raw)}
		return digest(dir)
	}
	c.Snapshot = func(context.Context) verdict.Snapshot {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.examined[h.name] = time.Now()
		return unitsHaveFailed(w.failedUnits[h.name]...)
	}
	c.Plan = func(ctx context.Context, s plan.Selection) (*drift.Report, error) {
		w.mu.Lock()
		w.planned[h.name] = time.Now()
		w.mu.Unlock()
		return makePlan(ctx, s)
	}
	c.Apply = func(ctx context.Context, _ string, s plan.Selection, id string, _ []string) error {
		defer h.check(ctx)
		h.mu.Lock()
		defer h.mu.Unlock()
		e, err := h.engine()
		if err != nil {
			return err
		}
		defer e.Close()
		// An apply outlives the agent. It ignores the plan hash here, so that only the member's decision protects the host.
		_, err = e.Apply(context.WithoutCancel(ctx), engine.ApplyOptions{Selection: s, Settings: apply.Settings{AutoConfirm: true, Parallel: 1, Confirmer: journal.Confirmer{Approval: id}}})
		w.checkApply(h, id)
		return err
	}
}

func (w *world) next(what string) string {
	w.serial++
	return fmt.Sprintf("%s-%d", what, w.serial)
}

func (w *world) newMotd() {
	w.motd = w.next("motd")
	w.release()
}

func (w *world) release() {
	w.mu.Lock()
	for _, a := range w.approvals {
		a.superseded = true
	}
	w.mu.Unlock()
	w.write("secrets/db.age", w.secret)
	w.write("host-roles/web.yaml", "role: web\nversion: 1\nresources:\n  - {type: file, path: /etc/motd, content: "+w.motd+"}\n"+
		"  - {type: file, path: /etc/db, mode: \"0600\", content: {secret_ref: \"age:secrets/db.age\"}}\n")
	if err := w.publishWith(w.alice, w.bob); err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) running() bool {
	if w.newest == nil {
		return false
	}
	_, ended := w.ended[w.newest.ID]
	return !ended
}

func (w *world) approveShown() {
	v := w.checkRules()
	if len(v.Plans(plan.Selection{})) == 0 {
		w.newMotd()
		v = w.checkRules()
	}
	a := &shown{contents: w.motd + " " + w.secret, hosts: v.Plans(plan.Selection{}), applied: map[string]time.Time{}, doomed: map[string]string{}}
	w.approve(v, "role:web", nil, func(x *approval.Text) {
		x.Soak = seededSoak.String()
		if err := x.Schedule(a.hosts, map[string]string{seededHosts[w.random.IntN(3)]: "first"}, []string{"1", "100%"}, nil); err != nil {
			w.t.Fatal(err)
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		a.Text, w.approvals[x.ID], w.newest = *x, a, a
	})
	signed, err := a.Sign(time.Now(), func(raw []byte) ([]byte, error) { return w.bob.Sign(signature.Approval, raw), nil })
	if err != nil {
		w.t.Fatal(err)
	}
	w.must(http.MethodPost, "/infra/approvals", signed, nil)
	w.t.Log("approved:", a.ID, a.Waves)
}

func (w *world) stopRollout() {
	if w.newest == nil {
		return
	}
	err := w.call(http.MethodPost, "/infra/rollouts/"+w.newest.ID+"/stop", nil, nil)
	if err != nil && !strings.Contains(err.Error(), "is done") && !strings.Contains(err.Error(), "already stopped") {
		w.t.Fatal(err)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.newest.stopped = time.Now()
}

// victim returns a host that is soaking, or else any.
func (w *world) victim() *testHost {
	w.mu.Lock()
	defer w.mu.Unlock()
	order := w.random.Perm(len(seededHosts))
	for _, i := range order {
		if w.soaking(seededHosts[i]) {
			return w.hosts[seededHosts[i]]
		}
	}
	return w.hosts[seededHosts[order[0]]]
}

func (w *world) soaking(name string) bool {
	return w.newest != nil && time.Since(w.newest.applied[name]) < seededSoak
}

// crash breaks something that only the health check sees. Nothing tells the agent.
func (w *world) crash() {
	h := w.victim()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.failedUnits[h.name] = append(w.failedUnits[h.name], w.next("app")+".service")
	if w.soaking(h.name) && w.newest.doomed[h.name] == "" {
		w.newest.doomed[h.name] = "has failed"
	}
}

func (w *world) tamper() {
	h := w.victim()
	h.mu.Lock()
	h.FS.AddFile("/etc/motd", "by hand", 0o644)
	h.FS.AddFile("/etc/db", "by hand", 0o600)
	w.mu.Lock()
	if w.soaking(h.name) && w.newest.doomed[h.name] == "" {
		w.newest.doomed[h.name] = "differs again"
	}
	w.mu.Unlock()
	h.mu.Unlock()
	if !w.off[h.name] {
		h.check(w.t.Context())
	}
}

// silence switches a host off, or the one that is off on again.
func (w *world) silence() {
	h := w.victim()
	for name := range w.off {
		w.switchOn(w.hosts[name])
		return
	}
	h.stop()
	h.stopped()
	w.off[h.name] = true
}

func (w *world) restartAgent() { w.switchOn(w.victim()) }

func (w *world) switchOn(h *testHost) {
	h.stop()
	h.stopped()
	delete(w.off, h.name)
	h.start(h.joined)
	h.check(w.t.Context())
}

// repair cures all crashes.
func (w *world) repair() {
	w.mu.Lock()
	clear(w.failedUnits)
	w.newest = nil
	w.mu.Unlock()
	for name, h := range w.hosts {
		if !w.off[name] {
			h.check(w.t.Context())
		}
	}
}
