package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"gyrum.ai/app/hub/keys"
	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/engine/catalog"
)

// clusters limits how many NATS clusters run at once. Servers that get too little CPU time lose their quorum.
var clusters = make(chan struct{}, 2)

func clusterTest(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a NATS cluster")
	}
	t.Parallel()
	clusters <- struct{}{}
	t.Cleanup(func() { <-clusters })
}

// moveTo restores a backup of the hub on other NATS servers, or on the embedded one, and starts the hub there.
func (f *testFleet) moveTo(urls string) {
	t, dir := f.t, f.t.TempDir()
	t.Helper()
	settings, file, text := filepath.Join(dir, "config.yaml"), filepath.Join(dir, "hub.tar"), "disk: 1\n"
	if f.nats == "" {
		text += "messages: " + f.broker.Address() + "\n"
	}
	noError(t, os.WriteFile(settings, []byte(text), 0o600))
	noError(t, (&flags{config: settings, state: f.state, nats: f.nats}).backup(t.Context(), file))
	f.stop()
	<-f.end
	noError(t, os.RemoveAll(f.state))
	noError(t, (&flags{config: settings, state: f.state, nats: urls}).restore(t.Context(), file))
	f.nats = urls
	f.start(f.state)
}

// secondHub starts a hub process on the same cluster, and returns it with a client for it.
func (f *testFleet) secondHub() (*process, *testFleet) {
	t, listen := f.t, spareAddresses(f.t, 1)[0]
	p := &process{t: t, dir: t.TempDir()}
	shared, err := os.ReadFile(filepath.Join(f.state, keys.FileName))
	noError(t, errors.Join(err, os.Mkdir(filepath.Join(p.dir, "state"), 0o700), os.WriteFile(filepath.Join(p.dir, "state", keys.FileName), shared, 0o600),
		os.WriteFile(filepath.Join(p.dir, "config.yaml"), fmt.Appendf(nil, "listen: %s\nnats: %s\ndisk: 1\n", listen, f.nats), 0o600)))
	p.start()
	t.Cleanup(p.kill)
	return p, &testFleet{t: t, hub: &hub{address: "https://" + listen, pin: f.pin}, link: f.link, token: f.token}
}

func (f *testFleet) awaitHealth(name string, good bool, text string) {
	f.t.Helper()
	eventually(f.t, fmt.Sprintf("health: %s: %s", name, text), func() error {
		var h view.HubHealth
		err := f.call(http.MethodGet, "/infra/health.json", nil, &h)
		if err == nil && !slices.ContainsFunc(h.Checks, func(c view.Health) bool { return c.Name == name && c.Good == good && strings.Contains(c.Text, text) }) {
			return fmt.Errorf("%+v", h.Checks)
		}
		return err
	})
}

// awaitRollout waits for the only rollout. Unlike rollout, it tolerates an outage.
func (f *testFleet) awaitRollout(what string, done func(view.Rollout) bool) {
	f.t.Helper()
	eventually(f.t, what, func() error {
		var all []view.Rollout
		err := f.call(http.MethodGet, "/infra/rollouts.json", nil, &all)
		if err == nil && (len(all) != 1 || !done(all[0])) {
			return fmt.Errorf("%+v", all)
		}
		return err
	})
}

// hold keeps a host from planning, and so its wave from ending, until the result is called.
func (h *testHost) hold() (release func()) {
	h.mu.Lock()
	release = sync.OnceFunc(h.mu.Unlock)
	h.f.t.Cleanup(release)
	return release
}

// flood sends reports until the result is called, which returns the subjects of those that were acknowledged.
func (c *natsCluster) flood() (stop func() []string) {
	ctx, cancel := context.WithCancel(c.t.Context())
	var acknowledged []string
	var running sync.WaitGroup
	running.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			subject := fmt.Sprint(message.ReportPrefix, "flood-", i)
			if _, err := c.js.Publish(ctx, subject, []byte(subject)); err == nil {
				acknowledged = append(acknowledged, subject)
			}
			time.Sleep(20 * time.Millisecond)
		}
	})
	return func() []string { cancel(); running.Wait(); return acknowledged }
}

func TestRolloutSurvivesClusterFailures(t *testing.T) {
	clusterTest(t)
	files := maps.Clone(small)
	files["hosts/web-4.yaml"] = "name: web-4\nroles: [web]\n"
	f := newTestFleet(t, files)
	c := newNATSCluster(t, f.keys)
	f.stop()
	<-f.end
	f.nats = c.urls
	f.start(f.state)
	c.wantReplicas(3)
	process, second := f.secondHub()
	second.awaitHealth("Replicas", true, "3 current")
	f.publish()
	for _, name := range []string{"web-1", "web-2", "web-3", "web-4"} {
		f.join(name)
	}
	v := second.await("all differ", states(map[filter.State]int{filter.Drift: 4}))
	stopFlood := c.flood()
	releaseSecond, releaseThird := f.hosts["web-2"].hold(), f.hosts["web-3"].hold()
	id := f.approve(v, "", [][]string{{"web-1"}, {"web-2"}, {"web-3"}}, nil)
	wavesStarted := func(want int) {
		t.Helper()
		eventually(t, fmt.Sprint("waves started after the first: ", want), func() error {
			stored, err := f.hub.store.History(t.Context(), message.Events, message.EventPrefix+"rollout-running", false)
			if err == nil && len(stored) != want {
				return fmt.Errorf("%d events", len(stored))
			}
			return err
		})
	}
	wavesStarted(1)

	// The rollout goes on without the leader.
	const approvals = "KV_" + message.Approvals
	dead := c.leader(approvals)
	c.kill(dead)
	releaseSecond()
	wavesStarted(2)
	second.awaitRollout("the second hub sees the third wave", func(r view.Rollout) bool { return r.Record.Wave == 2 })
	f.awaitHealth("Replicas", false, dead)

	// A stop outlives the hub that acknowledged it, the next leader, and with that the quorum.
	dead = c.leader(approvals)
	second.must(http.MethodPost, "/infra/rollouts/"+id+"/stop", nil, nil)
	c.kill(dead)
	process.kill()
	releaseThird()
	if f.call(http.MethodGet, "/infra/hosts.json", nil, nil) == nil {
		t.Error("the hub serves a state without a quorum")
	}
	eventually(t, "programs get the cause", func() error { return wantError(f.call(http.MethodGet, "/infra/hosts.json", nil, nil), "no quorum") })
	f.awaitHealth("Storage", false, "no quorum")
	browser := f.client(t)
	address, _ := url.Parse(f.address)
	browser.Jar.SetCookies(address, []*http.Cookie{{Name: "__Host-gyrum", Value: f.token}})
	if _, page := browser.get("/infra/hosts"); !strings.Contains(page, "no quorum") || !strings.Contains(page, "web-4") {
		t.Errorf("want the last known state with a warning: %s", page)
	}
	f.hosts["web-4"].FS.AddFile("/etc/motd", "edited during the outage", 0o644)
	f.hosts["web-4"].check(t.Context())

	c.kill(natsServers...)
	c.start()
	f.awaitHealth("Replicas", true, "3 current")
	process.start()
	for _, hub := range []*testFleet{f, second} {
		hub.awaitRollout("the rollout is still stopped", func(r view.Rollout) bool {
			return r.Record.State == approval.Stopped && r.Record.Wave == 2 && strings.Contains(r.Record.Note, "alice")
		})
		hub.await("the report from the outage has arrived", func(v *view.Fleet) bool { return len(v.Changes) == 2 })
	}
	f.write("host-roles/web.yaml", strings.Replace(small["host-roles/web.yaml"], "hello", "edited during the outage", 1))
	f.publish()
	second.await("all hosts follow a publish after the restart", states(map[filter.State]int{filter.Drift: 3, filter.InSync: 1}))

	acknowledged := stopFlood()
	if len(acknowledged) == 0 {
		t.Error("no report was acknowledged")
	}
	for _, subject := range acknowledged {
		if m, err := f.hub.store.Last(t.Context(), message.Reports, subject); err != nil || string(m.Body) != subject {
			t.Errorf("the acknowledged report %s is lost: %v", subject, err)
		}
	}
	wavesStarted(2)
	for name, want := range map[string]int{"web-1": 1, "web-2": 1, "web-3": 0, "web-4": 0} {
		if got := f.hosts[name].count(); got != want {
			t.Errorf("%s applied %d times, want %d", name, got, want)
		}
	}
}

// Hosts find NATS after each move, although its address and its certificate change.
func TestMoveToAClusterAndBack(t *testing.T) {
	clusterTest(t)
	f, _ := joined(t, small)
	c := newNATSCluster(t, f.keys)
	repair := func(name string, inSync int) {
		t.Helper()
		f.hosts[name].FS.AddFile("/etc/motd", "hello", 0o644)
		f.hosts[name].check(t.Context())
		f.await(name+" reports at the new address", states(map[filter.State]int{filter.InSync: inSync, filter.Drift: 3 - inSync}))
	}
	f.moveTo(c.urls)
	c.wantReplicas(3)
	f.awaitHealth("NATS servers", true, "n3")
	f.awaitHealth("Replicas", true, "3 current")
	repair("web-1", 1)
	var saved struct{ URLs []string }
	raw, err := os.ReadFile(filepath.Join(f.hosts["web-1"].dir, "membership.json"))
	if noError(t, errors.Join(err, json.Unmarshal(raw, &saved))); strings.Join(saved.URLs, ",") != c.urls {
		t.Errorf("after a restart, the host would connect to %v", saved.URLs)
	}
	f.moveTo("")
	c.kill(natsServers...)
	repair("web-2", 2)
}

func TestStoreOnACluster(t *testing.T) {
	clusterTest(t)
	k, err := keys.Open(t.TempDir())
	noError(t, err)
	c, ctx := newNATSCluster(t, k), t.Context()
	open := func(copies int) (*store.Store, error) {
		return store.Open(ctx, c.conn, store.Limits{Disk: 1 << 30, Copies: copies})
	}
	_, err = open(5)
	noError(t, wantError(err, "needs 5 running NATS servers"))
	s, err := open(1)
	noError(t, err)
	noError(t, s.Put(ctx, message.Hosts, "early", "stored once"))
	c.wantReplicas(1)
	s, err = open(0)
	noError(t, err)
	c.wantReplicas(3)
	eventually(t, "the new replicas are current", func() error { _, err := s.Replication(ctx); return err })

	for i := range 100 {
		var got int
		noError(t, s.Put(ctx, message.Hosts, "counter", i))
		revision, err := s.Get(ctx, message.Hosts, "counter", &got)
		if err != nil || got != i {
			t.Fatalf("read %d after writing %d: %v", got, i, err)
		}
		results := make(chan error, 2)
		for range 2 {
			go func() { results <- s.Update(ctx, message.Hosts, "counter", -1, revision) }()
		}
		if a, b := <-results, <-results; a != nil && b != nil || !errors.Is(errors.Join(a, b), store.ErrChanged) {
			t.Fatalf("want one success and one conflict, got %v and %v", a, b)
		}
	}
	noError(t, s.Delete(ctx, message.Hosts, "counter"))
	for _, key := range []string{"counter", "*", ">", ""} {
		if _, err := s.Get(ctx, message.Hosts, key, new(any)); !errors.Is(err, store.ErrNone) {
			t.Errorf("key %q: %v", key, err)
		}
	}
	largest, got := make([]byte, catalog.MaxFile), []byte{}
	_, _ = rand.Read(largest)
	noError(t, s.Put(ctx, message.Files, "largest", largest))
	if _, err := s.Get(ctx, message.Files, "largest", &got); err != nil || !bytes.Equal(got, largest) {
		t.Errorf("read %d bytes of the largest file: %v", len(got), err)
	}

	// A hub that starts while a server is down keeps all replicas.
	c.kill(c.leader("KV_" + message.Hosts))
	eventually(t, "the store opens", func() error { s, err = open(0); return err })
	c.wantReplicas(3)
	if names, err := s.Keys(ctx, message.Hosts); err != nil || !slices.Equal(names, []string{"early"}) {
		t.Errorf("keys %v: %v", names, err)
	}
	noError(t, s.Update(ctx, message.Hosts, "counter", 1, 0))
}
