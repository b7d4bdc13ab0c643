package main

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"gyrum.ai/app/change/changetest"
	"gyrum.ai/app/fleet/member"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/leftover"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/fsys"
)

// offerStories lead a fleet through the states that the pages distinguish.
var offerStories = map[string]func(*offerFleet){
	"a new fleet":          (*offerFleet).newFleetStory,
	"a stopped rollout":    (*offerFleet).stoppedStory,
	"a crashed service":    (*offerFleet).crashStory,
	"a missing package":    (*offerFleet).missingPackageStory,
	"a half done failure":  (*offerFleet).halfDoneStory,
	"nothing to undo":      (*offerFleet).nothingToUndoStory,
	"two signatures":       (*offerFleet).twoPeopleStory,
	"a silent host":        (*offerFleet).silenceStory,
	"diffs that are cut":   (*offerFleet).cutDiffsStory,
	"updates":              (*offerFleet).updatesStory,
	"hosts with troubles":  (*offerFleet).troublesStory,
	"a pool and its stage": (*offerFleet).poolStory,
}

const (
	motd       = "{type: file, path: /etc/motd, content: hello}"
	appService = "{type: systemd_unit, name: app.service, state: started, " +
		"restart_on: ['file:" + changetest.AppConfig + "']}"
	otherFile = "{type: file, path: " + changetest.BootFirewall + ", content: working}"
	// warnedFile lacks a mode, which a program needs.
	warnedFile = "{type: file, path: /usr/local/bin/tool, content: '#!/bin/sh'}"
)

func appConfig(content string) string {
	return "{type: file, path: " + changetest.AppConfig + ", content: " + content + "}"
}

// declare publishes the role web with some resources, lets hosts join, and waits until all that have
// joined have checked it.
func (f *offerFleet) declare(resources []string, joining ...string) {
	f.t.Helper()
	f.write("host-roles/web.yaml", "role: web\nversion: 1\nresources:\n  - "+strings.Join(resources, "\n  - ")+"\n")
	f.publish()
	noError(f.t, f.hub.store.Sync(f.t.Context()))
	for _, name := range joining {
		f.join(name)
	}
	f.await("all have checked the catalog", func(v *view.Fleet) bool {
		return !slices.ContainsFunc(v.Hosts, func(h view.Host) bool {
			return f.hosts[h.Name] != nil && (h.State == filter.New || h.Behind)
		})
	})
}

// ended waits for the end of a rollout, and for what the hosts report after it.
func (f *offerFleet) ended(id string, want approval.State) {
	f.t.Helper()
	if r := f.rollout(id, "it ends", hasEnded); r.Record.State != want {
		f.t.Fatalf("the rollout is %s: %s: %+v", r.Record.State, r.Record.Note, r.Progress)
	}
	for _, h := range f.hosts {
		h.reported()
	}
}

func (h *testHost) edit(path string) {
	h.FS.AddFile(path, "by hand", 0o644)
	h.reported()
}

func (f *offerFleet) newFleetStory() {
	f.in("an empty hub").command("fleet publish")
	f.in("no host has joined").command("ssh join web-2")

	blocked := "{type: file, path: /etc/blocked, mode: '0600', content: {secret_ref: 'file:/etc/missing'}}"
	f.declare([]string{appConfig("new"), appService, blocked}, "web-1", "web-2")
	o := f.in("drift and a blocked resource")
	o.says(o.link("/infra/hosts/web-1", "app.service"), "approved with its cause", "!fleet approve")

	pause := status.Pause{Until: time.Now().Add(time.Hour), Reason: "lunch"}
	noError(f.t, status.BeginPause(fsys.System("/"), f.hosts["web-1"].machine.StateDir, pause))
	f.hosts["web-1"].reported()
	f.in("a paused host").command("approve --change")

	f.write("catalog.yaml", "freeze: [{reason: sale, from: '2020-01-01', until: '2099-01-01'}]\n")
	f.declare([]string{motd})
	f.in("a freeze").command("approve --change")
}

func (f *offerFleet) stoppedStory() {
	f.declare([]string{motd}, "web-1", "web-2")
	id := f.sign(f.in("drift").command("approve --change"), "--soak 1h")
	f.rollout(id, "the canary has changed", canaryIsGood)
	f.in("running").lacks("approve|undo")

	f.join("web-3")
	f.await("it differs", states(map[filter.State]int{filter.InSync: 1, filter.Drift: 2}))
	o := f.in("running without a host that needs the change")
	o.says(o.link("/infra", "/etc/motd"), "the running rollout")

	f.must(http.MethodPost, "/infra/rollouts/"+id+"/stop", nil, nil)
	f.ended(id, approval.Stopped)
	o = f.in("stopped by a person")
	o.says("/infra", "Stopped by alice", "!has failed", "!>failed<")
	o.lacks("retry")

	undo := f.sign(o.command("fleet undo"), "--soak 1h")
	f.rollout(undo, "the host is restored", canaryIsGood)
	f.in("an undo soaks").lacks("undo")
}

func (f *offerFleet) crashStory() {
	f.declare([]string{appConfig(changetest.Broken), appService, otherFile}, "web-1", "web-2")
	id := f.sign(f.in("drift").command("approve --change"))
	f.ended(id, approval.Stopped)
	failed := f.hosts[f.rollout(id, "it exists", anyState).Progress[0].Host]
	failed.edit(changetest.BootFirewall)

	o := f.in("failed with changes")
	o.says("/infra", "A rollout has failed.", "1 of 2 hosts changed")
	o.says("/infra", "Left by a failed rollout", "Changed on the hosts")
	o.says(o.link("/infra", "app.service"), "a failed rollout</a>", "!fleet approve")
	o.says(o.link("/infra", changetest.BootFirewall), "changed on the host", "fleet approve", "!a failed rollout")
	o.says(o.link("/infra", changetest.AppConfig), "--retry-failed")

	f.ended(f.sign(o.command("fleet undo")), approval.Done)
	o = f.in("undone")
	o.says("/infra", "!A rollout has failed", "failed and undone", "Revert it in the catalog", "!Left by")
	o.lacks("undo")

	id = f.sign(o.command("--retry-failed"), "--undo-on-failure")
	f.rollout(id, "the host has restored itself", func(r view.Rollout) bool { return r.Undone() })
	o = f.in("restored by the host")
	o.says("/infra", "!A rollout has failed", "Revert it in the catalog")
	o.lacks("undo")

	f.declare([]string{appConfig(changetest.Working), appService})
	f.in("reverted").says("/infra", "!undone", "!failed")
}

func (f *offerFleet) missingPackageStory() {
	f.declare([]string{"{type: package, name: no-such-package}", otherFile}, "web-1", "web-2")
	id := f.sign(f.in("drift").command("approve --change"), "--undo-on-failure")
	f.ended(id, approval.Stopped)
	f.hosts[f.rollout(id, "it exists", anyState).Progress[0].Host].edit(changetest.BootFirewall)

	o := f.in("failed without changes")
	o.says("/infra", "A rollout has failed.", "0 of 2 hosts changed, 1 failed", "!Left by", "!Restore")
	o.says(o.link("/infra", changetest.BootFirewall), "fleet approve", "!a failed rollout")
	o.lacks("undo")

	for _, h := range f.hosts {
		h.Packages.Offer(hosttest.Package{Name: "no-such-package", Version: "1"})
		h.reported()
	}
	o = f.in("the cause is fixed")
	f.ended(f.sign(f.commandsOn(f.get(o.link("/infra", "package no-such-package")))[0]), approval.Done)
	f.in("done").says("/infra", "!A rollout has failed")
}

func (f *offerFleet) halfDoneStory() {
	f.configure = func(h *testHost, c *member.Config) {
		h.useMachine(c)
		h.FS.AddFile("/opt", "no directory", 0o644)
		h.Packages.Offer(hosttest.Package{Name: "half", Version: "1", Files: map[string]string{"/opt/half": ""}})
		snapshot := c.Snapshot
		c.Snapshot = func(ctx context.Context) verdict.Snapshot {
			if f.sick.Load() {
				return unitsHaveFailed("other.service")
			}
			return snapshot(ctx)
		}
	}
	f.declare([]string{"{type: package, name: half}"}, "web-1")
	id := f.sign(f.in("drift").command("approve --change"))
	f.ended(id, approval.Stopped)
	o := f.in("failed half way")
	o.says("/infra/rollouts/"+id, "1 of 1 host changed, 1 failed")

	undo := f.sign(o.command("fleet undo"), "--soak 1h")
	f.rollout(undo, "the host is restored", canaryIsGood)
	f.sick.Store(true)
	f.hosts["web-1"].reported()
	f.ended(undo, approval.Stopped)
	o = f.in("a failed undo")
	o.says("/infra", "A rollout has failed.", "Restore failed", "!and undone")
	o.lacks("undo")
}

func (f *offerFleet) nothingToUndoStory() {
	f.declare([]string{appConfig("new")}, "web-1")
	first := f.sign("gyrum fleet approve")
	f.ended(first, approval.Done)
	f.in("done").command("undo " + first)

	f.declare([]string{appConfig(changetest.Working)})
	second := f.sign("gyrum fleet approve")
	f.ended(second, approval.Done)
	o := f.in("replaced by a later rollout")
	o.lacks("undo " + first)

	f.ended(f.sign(o.command("undo "+second)), approval.Done)
	f.in("done and undone").says("/infra", "Revert it in the catalog")

	f.declare([]string{motd, "{type: command, id: 'command:once', run: /bin/true, creates: /etc/once}"})
	third := f.sign("gyrum fleet approve --only command")
	f.rollout(third, "it ends", hasEnded)
	o = f.in("only a command has run")
	o.says("/infra/rollouts/"+third, "1 of 1 host changed")
	o.lacks("undo " + third)
}

func (f *offerFleet) twoPeopleStory() {
	f.write("catalog.yaml", "approvals: {people: 2}\n")
	f.declare([]string{motd}, "web-1")
	approve := f.in("drift").command("approve --change")
	f.ended(f.sign(approve, "--valid 5s"), approval.Stopped)
	f.in("expired").lacks("retry")

	outdated := f.sign(approve)
	f.in("waiting").command("approve " + outdated)
	f.hosts["web-1"].edit("/etc/motd")
	o := f.in("waiting for a plan that has changed")
	o.says("/infra", "web-1 is silent or has another plan now")

	approve = o.command("approve --change")
	rival, id := f.sign(approve, "--soak 1h"), f.sign(approve)
	f.ended(f.sign(f.in("waiting twice").command("approve "+id)), approval.Done)
	o = f.in("done before another approval")
	o.lacks("approve " + rival)

	undo := f.sign(o.command("fleet undo"))
	f.ended(f.sign(f.in("an undo waits").command("approve "+undo)), approval.Done)
}

func (f *offerFleet) silenceStory() {
	f.heartbeat = 2 * time.Second
	f.restartHub()
	f.configure = func(h *testHost, c *member.Config) {
		h.useMachine(c)
		h.FS.AddDir("/usr/local/bin", 0o755, 0, 0)
	}
	f.declare([]string{warnedFile}, "web-1")
	f.ended(f.sign("gyrum fleet approve"), approval.Done)
	f.declare([]string{warnedFile, motd, otherFile})
	h := f.hosts["web-1"]
	h.edit(changetest.BootFirewall)

	const gone, unknown = "no longer reports it", "it is unknown whether"
	o := f.in("drift and a warning")
	item, repaired := o.link("/infra/hosts/web-1", "/etc/motd"), o.link("/infra/hosts/web-1", changetest.BootFirewall)
	o.says(o.link("/infra/hosts/web-1", "/usr/local/bin/tool"), "still reports it")
	change := o.link("/infra", "/etc/motd")
	h.FS.AddFile(changetest.BootFirewall, "by another hand", 0o644)
	h.reported()
	f.in("edited again").says(repaired, "another difference")
	h.FS.AddFile(changetest.BootFirewall, changetest.Working, 0o644)
	h.reported()
	f.in("repaired").says(repaired, gone)

	h.member.CannotCheck(errors.New("the catalog is damaged"))
	f.await("it is stale", func(v *view.Fleet) bool { return v.Hosts[0].Stale != "" })
	f.in("stale").says(item, unknown)

	h.stop()
	f.await("it is silent", func(v *view.Fleet) bool { return v.States[filter.Silent] == 1 })
	o = f.in("silent")
	o.lacks("approve|undo")
	o.says(item, unknown, "!"+gone)
	o.says(item+".json", `"presence":"unknown"`)
	o.says(change, "The current state of 1 host is unknown", "!fleet approve")
}

func (f *offerFleet) cutDiffsStory() {
	long := `{type: file, path: /etc/long, content: "` + strings.Repeat(`line\n`, 2*message.MaxDiffLines) + `"}`
	f.declare([]string{long, "{type: file, path: /etc/private, mode: '0600', content: x}"}, "web-1")
	f.hosts["web-1"].FS.AddFile("/etc/private", "old", 0o600)
	f.hosts["web-1"].reported()
	f.in("a long and a private diff").command("--show-private")

	f.ended(f.sign("gyrum fleet approve"), approval.Done)
	f.in("a rollout with cut diffs").command("gyrum show")
}

func (f *offerFleet) updatesStory() {
	ssl := drift.Update{Name: "libssl3", From: "3.0.16-1", To: "3.0.17-1"}
	held := drift.Update{Name: "tzdata", From: "2026a", To: "2026b", HeldBack: "on hold"}
	var result atomic.Pointer[member.PatchResult]
	f.write("hosts/old-1.yaml", "name: old-1\nroles: [web]\n")
	f.configure = func(h *testHost, c *member.Config) {
		updates := drift.Updates{Pending: new(1), Security: new(0), ListsAt: time.Now(), Packages: []drift.Update{ssl}}
		plan := view.PatchPlan{Packages: updates.Packages}
		switch h.name {
		case "web-2":
			updates.RebootDue = "a newer kernel is installed"
		case "web-3":
			updates.Packages, plan = []drift.Update{held}, view.PatchPlan{HeldBack: []drift.Update{held}}
		case "old-1":
			c.Version = "0.10.0"
		}
		c.Updates = func(context.Context) *drift.Updates { return &updates }
		c.Patcher = &member.Patcher{
			Plan:   func(context.Context, view.PatchQuery) (*view.PatchPlan, error) { return &plan, nil },
			Start:  func(context.Context, *approval.Valid, []string) error { return nil },
			Result: func(string) (*member.PatchResult, error) { return result.Load(), nil },
			Boot:   func(context.Context) (string, bool) { return "1", true },
		}
	}
	f.declare([]string{motd}, "web-1", "web-2", "web-3", "old-1")
	o := f.in("updates, a reboot, a held package and an old gyrum")
	o.command("patch web-2 --reboot")

	id := f.sign(o.command("patch web-1"))
	f.rollout(id, "it has begun", func(r view.Rollout) bool { return r.Progress[0].Result == approval.Began })
	f.in("patching").lacks("patch web-1")

	result.Store(&member.PatchResult{At: time.Now(), Error: "the mirror is down", Untouched: true})
	f.ended(id, approval.Stopped)
	f.sign(f.in("a failed patch").command("patch web-2 --reboot --retry-failed"))
}

func (f *offerFleet) troublesStory() {
	f.heartbeat = time.Hour
	f.restartHub()
	s := f.simulate(26)
	troubles := map[int]func(*message.Report){
		1: func(r *message.Report) { r.Health.Findings = []string{"backup.service has failed"} },
		2: func(r *message.Report) { r.Dropped = 2 },
		3: func(r *message.Report) {
			r.Status.DroppedAccess = []leftover.Access{{ID: "ssh_key:root#dave", EndedBy: leftover.Cleanup}}
		},
		4: func(r *message.Report) {
			for i := range message.MaxApplies {
				r.Applies = append(r.Applies, message.Apply{ID: itoa(i), Kind: "apply", Started: s.now})
			}
		},
		12: func(r *message.Report) { r.Status.Apply.ExitCode, r.Status.Apply.At = drift.ExitError, s.now },
	}
	for i := range s.hosts {
		r := s.report(i)
		r.Number++
		if trouble := troubles[i]; trouble != nil {
			r.Changes = nil // simulated changes have no real digests
			trouble(r)
		} else {
			r.Gyrum = "0.10.0"
		}
		f.write("hosts/"+r.Host+".yaml", "name: "+r.Host+"\nroles: [web]\n")
		publish(f.t, f.broker.Conn, r)
	}
	f.await("many are too old", func(v *view.Fleet) bool { return len(v.Outdated()) == s.hosts-len(troubles) })
	o := f.in("degraded, dropped resources, a failed apply and old hosts")
	o.command("ssh cleanup web-3")
	o.command("ssh cleanup db-4")
}

func (f *offerFleet) poolStory() {
	f.configure = func(h *testHost, c *member.Config) {
		h.useMachine(c)
		h.servePool(c)
	}
	f.joinPool(*f.newPool("1h", 1))
	f.await("the member differs", func(v *view.Fleet) bool { return v.States[filter.Drift] == 1 })
	f.ended(f.sign(f.in("a pool").command("approve --change")), approval.Done)

	f.declare([]string{motd}, "web-1", "web-2")
	f.write("host-roles/web.yaml", small["host-roles/web.yaml"]+"  - "+appConfig("staged")+"\n")
	if out, code := f.enter("gyrum fleet publish --to host:web-1"); code != drift.ExitOK {
		f.t.Fatal(out)
	}
	f.await("the staged change waits", func(v *view.Fleet) bool { return len(v.Changes) == 2 })
	f.in("a staged catalog").says("/infra", "is staged on")
}
