package main

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"gyrum.ai/app/fleet/member"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/internal/record/verdict"
)

func (b *browser) degradedHost(s *simulated) {
	r := s.report(1)
	r.Number, r.Health.Findings = 3, []string{"backup.service has failed (exit-code)"}
	r.Health.Log, r.Machine.Kernel = "rsync: No space left on device", "6.12.9-amd64"
	r.Applies = []message.Apply{{ID: r.Status.Apply.ID, Kind: "apply", Started: s.now.Add(-time.Hour), Finished: s.now.Add(4*time.Second - time.Hour), Executed: 2, ExitCode: new(0), By: "alice"},
		{ID: r.Status.Check.ID, Kind: "patch", Started: s.now.Add(-48 * time.Hour), Executed: 1, By: "root"}}
	publish(b.t, b.f.broker.Conn, r)
	b.open("/infra/hosts/web-2")
	b.await(`document.querySelector("#health").textContent === "degraded" && document.querySelector("#sync").textContent === "in sync"`)
	b.open("/infra/hosts/web-2")
	wantText(b.t, b.text("#findings"), "backup.service")
	wantText(b.t, b.text("aside"), "site=ams", "debian 13", "1.4.0")
	wantText(b.t, b.text("main"), r.Health.Log, r.Machine.Kernel, "192.0.2.2", "Serves the shop.", "Runs <nginx>.")
	wantText(b.t, b.text("#applies"), "succeeded", "4 s", "alice", "interrupted")
	wantText(b.t, b.text("#timeline"), "in sync", "differs")
	b.accessible("a degraded host")
	b.eval[chromedp.Void](`document.querySelector("#applies").scrollIntoView()`)
	b.picture("degraded")
	b.open("/infra/hosts?q=host:web-2")
	wantText(b.t, b.text("#host-web-2"), "in sync", "degraded", "site=ams", "debian 13", "1.4.0")
}

func (b *browser) failedRollout(s *simulated) {
	v := b.f.fleet.View(filter.Filter{}, time.Now())
	v.Changes = slices.DeleteFunc(v.Changes, func(c view.Change) bool { return !slices.Contains(c.Hosts, "web-1") })
	id := b.f.approve(v, "role:web", [][]string{{"web-1"}, {"web-13", "web-25"}}, func(x *approval.Text) {
		x.Soak, x.Why = "10m", "Harden sshd"
		for _, c := range v.Changes {
			x.What = append(x.What, approval.What{Key: c.Key, Digest: c.Digest, Text: c.Resource.ID + ": " + c.Changes[0].What})
		}
	})
	noError(b.t, b.f.hub.store.Sync(b))
	b.open("/infra/rollouts/" + id)
	b.f.answer(s, message.Answer{ID: id, Result: string(approval.Good), SoakEnds: time.Now().Add(10 * time.Minute)})
	b.await(`/\d min \d+ s of soak left/.test(document.querySelector("#wave-1").textContent) && document.querySelector(".stop") !== null`)
	b.await(`document.querySelector(".countdown").textContent !== "` + b.text(".countdown") + `"`)
	wantText(b.t, b.text("#wave-2"), "web-13, web-25", "queued")
	b.picture("soak")

	const cause = "ssh.service has failed (exit-code)"
	failed := message.Answer{ID: id, Result: string(approval.Failed), Ongoing: true, Why: "since the apply: " + cause,
		Log: "error: Bind to port 22 on 0.0.0.0 failed: Address already in use.\nfatal: Cannot bind any address."}
	failed.Started = time.Now().Add(-42 * time.Second)
	b.f.answer(s, failed, cause)
	b.await(`document.querySelector("h1").textContent.includes("failed") && document.querySelector(".stop, .countdown") === null`)
	wantText(b.t, b.text("main"), "+PermitRootLogin no", "Disable root logins over SSH")
	b.open("/infra/rollouts/" + id)
	wantText(b.t, b.text("#result-web-1"), "failed", cause, "UTC", " s")
	wantText(b.t, b.text("#result-web-13"), "not started")
	wantText(b.t, b.text("#finished"), "after")
	b.accessible("the results of a rollout")
	b.eval[chromedp.Void](`document.querySelector("#results").scrollIntoView()`)
	b.picture("results")
	b.open("/infra/hosts/web-1")
	wantText(b.t, b.text("#rollout-"+id), "Harden sshd", "failed")
	b.open("/infra/events")
	b.do(typeInto(`#filter [name="text"]`, "harden"+kb.Enter))
	b.await(`location.search.includes("text=harden") && /^\d events? match/.test(document.querySelector("h1")?.textContent)`)
	if events := b.text("table"); !strings.Contains(events, id) || strings.Contains(events, "catalog") {
		b.t.Errorf("the filtered events: %s", events)
	}
	b.accessible("filtered events")
	b.picture("filtered-events")
	b.open("/infra")
	wantText(b.t, b.text("h1 + #failures"), "Failed on web-1", cause, failed.Log, "gyrum fleet undo "+id)
	b.accessible("a failed rollout")
	b.picture("failure")
}

func TestHostsReportHealthAndTheLogOfAFailure(t *testing.T) {
	t.Parallel()
	f := newTestFleet(t, small)
	f.configure = func(h *testHost, c *member.Config) {
		c.UnitLog = func(_ context.Context, unit string) []string { return []string{unit + " says", "<no>"} }
		c.Snapshot = func(context.Context) verdict.Snapshot {
			if _, applied := h.FS.Content("/etc/motd"); !applied {
				return appRuns(0)
			}
			return unitsHaveFailed("app@1.service")
		}
	}
	f.publish()
	f.join("web-1")
	is := func(sync filter.State, health string) func(*view.Fleet) bool {
		return func(v *view.Fleet) bool {
			return slices.ContainsFunc(v.Hosts, func(h view.Host) bool { return h.Sync == sync && h.Health == health })
		}
	}
	id := f.approve(f.await("healthy with drift", is(filter.Drift, view.Healthy)), "", nil, nil)
	f.await("degraded and in sync", is(filter.InSync, view.Degraded))
	f.rollout(id, "it has stopped", func(r view.Rollout) bool { return r.Record.Ended() })
	wantText(t, f.get("/infra"), "A rollout has failed.", "app@1.service says\n&lt;no&gt;")
}
