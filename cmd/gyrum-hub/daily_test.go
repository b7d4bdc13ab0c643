package main

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/hub/web"
	"gyrum.ai/app/hub/webhook"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/protocol/signature/signaturetest"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/leftover"
)

func TestInitWritesTheFirstConfiguration(t *testing.T) {
	file := filepath.Join(t.TempDir(), "config.yaml")
	noError(t, os.WriteFile(file, []byte("# a comment\n"), 0o600))
	admin := web.Person{Name: "no: {x}", Role: view.Admin, Key: signaturetest.New("alice").Public()}
	noError(t, wantError(writeFirstConfig(file, "hub.example.org", web.Person{Name: "a", Role: view.Admin, Key: "nonsense"}), "SSH public key"))
	noError(t, wantError(writeFirstConfig(file, "hub.example.org:https", admin), "nothing was written"))
	noError(t, wantError(writeFirstConfig(file, "https://hub.example.org", admin), "nothing was written"))
	for range 2 {
		noError(t, writeFirstConfig(file, "hub.example.org:443", admin))
	}
	noError(t, wantError(writeFirstConfig(file, "other.example.org", admin), "already has settings"))
	c, err := readConfig(file)
	noError(t, err)
	if c.Listen != "0.0.0.0:443" || c.Address != "hub.example.org" || len(c.People) != 1 || c.People[0] != admin {
		t.Errorf("%+v", c)
	}
}

// hookedFleet returns three simulated hosts, of which web-1 differs, and a webhook for some kinds of events.
func hookedFleet(t *testing.T, kinds ...string) (*testFleet, *simulated, *receiver) {
	t.Parallel()
	f, hook := newTestFleet(t, small), newReceiver(t)
	f.heartbeat = time.Hour
	f.restartWith(func(c *config) { c.Webhook = &webhook.Config{URL: hook.URL, SecretFile: secretFile(t), Events: kinds} })
	return f, f.simulate(3), hook
}

func TestEventsAboutTheConditionOfAHost(t *testing.T) {
	f, s, hook := hookedFleet(t)
	report := func(number int64, problem string, findings ...string) {
		r := s.report(1)
		r.Number, r.Problem, r.Health.Findings = number, problem, findings
		publish(t, f.broker.Conn, r)
	}
	report(2, "", "backup.service has failed")
	wantText(t, nextEvent(t, hook.accepted, "host-degraded", "web-2").Text, "backup.service")
	report(3, "the catalog is invalid", "backup.service has failed")
	wantText(t, nextEvent(t, hook.accepted, "host-error", "web-2").Text, "the catalog is invalid")
	report(4, "the catalog is still invalid")
	f.hubDecided()
	report(5, "")
	nextEvent(t, hook.accepted, "host-recovered", "web-2")
	for query, want := range map[string]int{"host=web-2&kind=host-error": 1, "host=web-1&kind=host-error": 0, "text=BACKUP": 1, "text=alice": 1, "kind=none": 0} {
		var events []view.Event
		if f.must(http.MethodGet, "/infra/events.json?"+query, nil, &events); len(events) != want {
			t.Errorf("%s: %+v", query, events)
		}
	}
}

func TestNoOtherTroubleHidesDroppedAccess(t *testing.T) {
	f, s, hook := hookedFleet(t, "host-degraded")
	r := s.report(1)
	r.Number = 2
	r.Health.Findings = []string{"backup.service has failed"}
	publish(t, f.broker.Conn, r)
	nextEvent(t, hook.accepted, "host-degraded", "web-2")

	r.Number++
	r.Dropped = 1
	r.Status.DroppedAccess = []leftover.Access{{ID: "ssh_key:root#dave"}}
	publish(t, f.broker.Conn, r)
	wantText(t, nextEvent(t, hook.accepted, "host-degraded", "web-2").Text, "root#dave")
	wantText(t, f.fleet.View(filter.Filter{}, time.Now()).Hosts[1].Finding, "backup.service", "root#dave")
	wantText(t, f.get("/infra/hosts"), "root#dave")

	r.Number++
	r.Problem = "the catalog is invalid"
	r.Status.DroppedAccess = append(r.Status.DroppedAccess, leftover.Access{ID: "user:eve", SessionOf: "eve"})
	publish(t, f.broker.Conn, r)
	wantText(t, nextEvent(t, hook.accepted, "host-degraded", "web-2").Text, "1 of 2 problems")
}

func TestARestoreIsAnEvent(t *testing.T) {
	f, _, hook := hookedFleet(t)
	id := f.approve(f.fleet.View(filter.Filter{}, time.Now()), "", nil, nil)
	dir := t.TempDir()
	commands, file := &flags{config: filepath.Join(dir, "config.yaml"), state: f.state}, filepath.Join(dir, "hub.tar")
	noError(t, os.WriteFile(commands.config, []byte("disk: 1\nwebhook: {url: '"+hook.URL+"'}\nmessages: "+f.broker.Address()+"\n"), 0o600))
	noError(t, commands.backup(t.Context(), file))
	f.stop()
	<-f.end
	commands.state = filepath.Join(dir, "new")
	noError(t, commands.restore(t.Context(), file))
	f.start(commands.state)
	wantText(t, nextEvent(t, hook.accepted, "rollout-failed").Text, id, "restored from a backup")
	wantText(t, f.get("/infra/events.json?kind=hub-restored"), "restored from a backup")
}

func TestADegradedHostIsNotReadyForPromotion(t *testing.T) {
	f, s, _ := hookedFleet(t)
	b := release.New("", 1, s.now.Add(time.Second))
	b.Add(release.Entry{Host: "web-2", Digest: s.digests["web-2"], Files: map[string]string{}})
	to, err := filter.Parse("host:web-2")
	noError(t, err)
	b.Stage(to)
	bundle, err := b.Sign(f.signers(), func(text []byte) ([]byte, error) { return f.alice.Sign(signature.Catalog, text), nil })
	noError(t, err)
	f.send(bundle, nil)
	noError(t, f.hub.store.Sync(t.Context()))
	if unready := f.fleet.Staged(time.Now()).Unready; len(unready) > 0 {
		t.Fatalf("a healthy host: %q", unready)
	}

	r := s.report(1)
	r.Number = 2
	r.Status.DroppedAccess = []leftover.Access{{ID: "ssh_key:root#dave", EndedBy: leftover.Cleanup}}
	publish(t, f.broker.Conn, r)
	f.await("deleted access degrades it", func(v *view.Fleet) bool { return v.Hosts[1].Health == view.Degraded })
	host := f.fleet.View(filter.Filter{}, time.Now()).Hosts[1]
	if host.State != filter.Drift || host.Sync != filter.Drift {
		t.Errorf("a host with a problem has the states %s and %s", host.State, host.Sync)
	}
	wantText(t, f.get("/infra/hosts/web-2"), "root#dave is no longer in the catalog", "gyrum ssh cleanup web-2")
	if unready := f.fleet.Staged(time.Now()).Unready; len(unready) > 0 {
		t.Fatalf("the problem of a check holds back the promotion: %q", unready)
	}

	r.Number, r.Health.Findings = 3, []string{"backup.service has failed"}
	publish(t, f.broker.Conn, r)
	f.await("it is degraded", func(*view.Fleet) bool {
		return strings.Join(f.fleet.Staged(time.Now()).Unready, "") == "web-2: degraded: backup.service has failed"
	})
	r.Number, r.Health = 4, nil
	publish(t, f.broker.Conn, r)
	f.await("its health is unknown", func(*view.Fleet) bool {
		return strings.HasPrefix(strings.Join(f.fleet.Staged(time.Now()).Unready, ""), "web-2: its health is unknown")
	})
}

func TestTheOverviewHasAFailureOnce(t *testing.T) {
	f, s, _ := hookedFleet(t)
	v := f.fleet.View(filter.Filter{}, time.Now())
	id := f.approve(v, "", nil, nil)
	r, why := s.report(0), "apt-get failed: "+strings.Repeat("Unpacking. ", 100)+"Run dpkg --configure -a"
	down := item("base", "systemd_unit", "app.service", drift.Start, drift.Reason{Code: "not-running", Text: "it has failed"})
	r.Number, r.Items, r.Health.Findings = 2, []drift.Item{down}, []string{"app.service has failed"}
	r.Changes, r.Change, _ = plan.ChangeDigests(s.types, r.Items)
	r.Status.Differences = []status.Difference{{Resource: down.Resource, Severity: down.Severity, Since: time.Now()}}
	r.Approvals = []message.Answer{{ID: id, Result: string(approval.Failed), At: time.Now(), Why: why, Ongoing: true, Changed: true}}
	r.Approvals[0].Broken = []string{down.Resource.ID}
	publish(t, f.broker.Conn, r)
	f.rollout(id, "it ends", hasEnded)
	page := f.get("/infra")
	wantText(t, page, "apt-get failed", "Run dpkg --configure -a", ">1</b> degraded", ">0</b> changes wait", "app.service</a>")
	if strings.Count(page, `href="/infra/hosts/web-1"`) != 1 || strings.Contains(page, "Review ") {
		t.Errorf("the host is listed again, or its failed service is offered: %s", page)
	}
	wantText(t, page, "<caption>Left by a failed rollout")
	wantText(t, f.get("/infra/hosts/web-1"), "left by a failed rollout")
	link := regexp.MustCompile(`href="([^"]+)">[^<]*app\.service</a>`).FindStringSubmatch(page)
	if link == nil {
		t.Fatalf("the failed service has no link: %s", page)
	}
	change := f.get(link[1])
	wantText(t, change, "a failed rollout</a>", "gyrum fleet undo "+id)
	if strings.Contains(change, "gyrum fleet approve") {
		t.Errorf("the page of the failed service offers an approval: %s", change)
	}
}

func TestTheRecordOfARollout(t *testing.T) {
	t.Parallel()
	f, hook := newTestFleet(t, small), newReceiver(t)
	f.restartWith(func(c *config) {
		c.Webhook = &webhook.Config{URL: hook.URL, SecretFile: secretFile(t), Events: []string{"rollout-done"}}
	})
	record, err := os.ReadFile(filepath.Join(f.dir, "hosts/web-1.yaml"))
	noError(t, err)
	f.write("hosts/web-1.yaml", string(record)+"\ndescription: The <shop>\naddress: 192.0.2.7\n")
	f.publish()
	f.join("web-1")
	id := f.approve(f.await("it differs", func(v *view.Fleet) bool { return v.States[filter.Drift] == 1 }), "", nil, func(x *approval.Text) { x.Why = "A greeting" })
	wantText(t, nextEvent(t, hook.accepted, "rollout-done").Text, "rollout "+id+" (A greeting): done")
	r := f.rollout(id, "it is done", hasEnded)
	if p := r.Progress[0]; r.Started.IsZero() || r.Finished.Before(r.Started) || p.Started.Before(r.Started) || p.Took() <= 0 {
		t.Errorf("from %s to %s: %+v", r.Started, r.Finished, p)
	}
	var host view.HostPage
	f.must(http.MethodGet, "/infra/hosts/web-1.json", nil, &host)
	if applies := host.Report.Applies; len(applies) != 1 || applies[0].Approval != id || applies[0].By != "alice" || applies[0].Executed == 0 {
		t.Errorf("the apply history: %+v", applies)
	}
	wantText(t, f.get("/infra/hosts/web-1"), "The &lt;shop&gt;", "192.0.2.7", "succeeded", `/infra/rollouts/`+id+`">A greeting`)
	if testing.Short() {
		return
	}
	run := func(line string) string {
		out, err := f.run(line)
		if err != nil {
			t.Errorf("%s: %v", line, err)
		}
		t.Logf("%s\n%s", line, out)
		return out
	}
	wantText(t, run("gyrum fleet rollouts"), id+"   done", "1 of 1", "A greeting")
	wantText(t, run("gyrum fleet rollouts "+id), "web-1   1      verified")
	wantText(t, run("gyrum fleet rollouts host:web-2"), "No rollouts.")
	wantText(t, run("gyrum fleet status host:web-1 -o json"), `"rollouts"`, id)
	var listed []view.Rollout
	if err := json.Unmarshal([]byte(run("gyrum fleet rollouts -o json")), &listed); err != nil || len(listed) != 1 || !listed[0].Finished.Equal(r.Finished) {
		t.Errorf("%+v: %v", listed, err)
	}
}

func TestACopyOfADiskIsNotGreenUntilItsRenewal(t *testing.T) {
	f, s, _ := hookedFleet(t)
	for i := range 4 {
		raw, err := json.Marshal(message.Beat{Number: 1, Checked: s.now.Add(time.Duration(1+i%2) * time.Second)})
		noError(t, err)
		noError(t, f.broker.Conn.Publish(message.BeatPrefix+"web-2", raw))
	}
	f.await("it has an error", func(v *view.Fleet) bool {
		return v.Hosts[0].Name == "web-2" && v.Hosts[0].State == filter.Error && strings.Contains(v.Hosts[0].Note, "its disk was copied")
	})
}
