package main

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"gyrum.ai/app/hub/webhook"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/signature/signaturetest"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
)

const testSecret = "a-secret"

func secretFile(t *testing.T) string {
	file := filepath.Join(t.TempDir(), "secret")
	noError(t, os.WriteFile(file, []byte(testSecret+"\n"), 0o600))
	return file
}

// receiver is the other end of a webhook. It verifies signatures, and refuses events while it is down.
type receiver struct {
	*httptest.Server
	down              atomic.Bool
	lastRefusal       atomic.Pointer[time.Time]
	accepted, refused chan webhook.Event
}

func newReceiver(t *testing.T) *receiver {
	hook := &receiver{accepted: make(chan webhook.Event, 100), refused: make(chan webhook.Event, 100)}
	hook.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var e webhook.Event
		mac := hmac.New(sha256.New, []byte(testSecret))
		body, _ := io.ReadAll(io.TeeReader(r.Body, mac))
		if json.Unmarshal(body, &e) != nil || r.Header.Get("Gyrum-Signature") != fmt.Sprintf("sha256=%x", mac.Sum(nil)) || r.Header.Get("Gyrum-Event-Id") != e.ID {
			t.Errorf("bad request: %v %s", r.Header, body)
		}
		if hook.down.Load() {
			if last := hook.lastRefusal.Swap(new(time.Now())); last != nil && time.Since(*last) < 2*time.Second {
				t.Errorf("a retry after %v ignores Retry-After", time.Since(*last))
			}
			w.Header().Set("Retry-After", "2")
			w.WriteHeader(http.StatusServiceUnavailable)
			hook.refused <- e
		} else {
			hook.accepted <- e
		}
	}))
	t.Cleanup(hook.Close)
	return hook
}

func nextEvent(t *testing.T, events <-chan webhook.Event, kind string, hosts ...string) (e webhook.Event) {
	t.Helper()
	select {
	case e = <-events:
	case <-time.After(patience):
	}
	if e.Kind != kind || len(e.ID) != 32 || !slices.Equal(e.Hosts, hosts) {
		t.Fatalf("got %+v, want %s %v", e, kind, hosts)
	}
	return e
}

func wantText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing in %.3000s", part, text)
		}
	}
}

func (f *testFleet) get(path string) (body string) {
	f.t.Helper()
	f.must(http.MethodGet, path, nil, &body)
	return body
}

// answer makes the first simulated host report what it did with an approval.
func (f *testFleet) answer(s *simulated, a message.Answer, findings ...string) {
	r := s.report(0)
	r.At, r.Number, a.At, a.Changed = time.Now(), time.Now().UnixNano(), time.Now(), true
	r.Approvals, r.Health = []message.Answer{a}, &message.Health{Findings: findings}
	publish(f.t, f.broker.Conn, r)
}

func TestFailedRolloutAlerts(t *testing.T) {
	t.Parallel()
	hook := newReceiver(t)
	f := newTestFleet(t, small)
	f.heartbeat = time.Hour
	f.restartWith(func(c *config) {
		c.Webhook = &webhook.Config{URL: hook.URL, SecretFile: secretFile(t), Events: []string{"rollout-failed"}}
	})
	s := f.simulate(3)
	v := f.fleet.View(filter.Filter{}, time.Now())
	f.must(http.MethodPost, "/infra/rollouts/"+f.approve(v, "", nil, nil)+"/stop", nil, nil) // not a failure
	wantText(t, f.get("/metrics"), `rollouts{state="failed"} 0`, `hosts{state="in-sync"} 2`)

	hook.down.Store(true)
	id := f.approve(v, "", nil, nil)
	f.answer(s, message.Answer{ID: id, Result: string(approval.Failed), Why: "it crashed", Ongoing: true}, "ssh.service has failed")
	first := nextEvent(t, hook.refused, "rollout-failed", "web-1")
	f.awaitHealth("Webhook", false, "failing")
	wantText(t, f.get("/metrics"), `rollouts{state="failed"} 1`, `{host="web-1",problem="error"} 1`, `{host="web-1",problem="degraded"} 1`, `{check="webhook"} 0`)
	f.restartWith(f.settings)
	hook.down.Store(false)
	if e := nextEvent(t, hook.accepted, "rollout-failed", "web-1"); e.ID != first.ID || e.Cause != "it crashed" || e.URL != f.address+"/infra/rollouts/"+id {
		t.Errorf("%+v after %+v", e, first)
	}
	f.awaitHealth("Webhook", true, "")
}

func TestWaitingApprovalAlerts(t *testing.T) {
	t.Parallel()
	hook := newReceiver(t)
	f := newTestFleet(t, small)
	f.restartWith(func(c *config) {
		c.Webhook = &webhook.Config{URL: hook.URL, SecretFile: secretFile(t), Events: []string{"approval-waiting"}}
	})
	noError(t, f.hub.store.Record(t.Context(), view.Event{Kind: "host-back"}))
	f.write("catalog.yaml", "approvals: {people: 2}\n")
	f.others = "bob " + signaturetest.New("bob").Public() + "\n"
	f.publish()
	f.join("web-1")
	id := f.approve(f.await("it differs", func(v *view.Fleet) bool { return v.States[filter.Drift] == 1 }), "", nil, nil)
	wantText(t, nextEvent(t, hook.accepted, "approval-waiting").Text, id, "1 of 2 signatures")
	noError(t, f.hub.store.Sync(t.Context()))
	wantText(t, f.get("/metrics"), `rollouts{state="waiting"} 1`)
}

func TestMetricsAccess(t *testing.T) {
	t.Parallel()
	f := newTestFleet(t, small)
	for _, access := range []metricsConfig{{}, {Public: true}, {TokenFile: secretFile(t)}} {
		f.restartWith(func(c *config) { c.Metrics = access })
		for _, f.token = range []string{"", "wrong", testSecret} {
			if err := f.call(http.MethodGet, "/metrics", nil, nil); (err == nil) != (access.Public || access.TokenFile != "" && f.token == testSecret) {
				t.Errorf("%+v with token %q: %v", access, f.token, err)
			}
			noError(t, wantError(f.call(http.MethodGet, "/infra.json", nil, nil), "sign in"))
		}
	}
}
