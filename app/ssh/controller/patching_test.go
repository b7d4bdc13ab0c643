package controller_test

import (
	"fmt"
	"testing"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/app/ssh/controller"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/engine"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/util/canonical"
)

// patchable answers for a host that has one update. The model machine has no apt, and no boot ID.
type patchable struct {
	*fakeHost
	boots     int
	hasUpdate bool
	// downTime is how long a reboot takes, and patched runs after the update.
	downTime time.Duration
	patched  func()
}

func (f *fleet) offerUpdate() map[string]*patchable {
	f.declare(site(changetest.Working))
	f.apply().want(drift.ExitOK)
	all := map[string]*patchable{}
	for name, h := range f.hosts {
		all[name] = &patchable{fakeHost: h, downTime: time.Minute, patched: func() {}}
		h.script = all[name].answer
	}
	return all
}

func (p *patchable) answer(r *remote.Request) *remote.Reply {
	isPatch := r.Kind == remote.Change && r.Change.Kind == change.Patch
	if !isPatch && r.Kind != remote.Inspect {
		return nil
	}
	e, err := engine.Open(p.Runner(p.catalog, change.ViaSSH).Config)
	p.fleet.must(err)
	defer e.Close()
	plan := &drift.Report{Host: p.Name, Catalog: e.Catalog(), PlanHash: "sha256:" + p.Name}
	switch {
	case !isPatch:
		now := verdict.Snapshot{BootID: fmt.Sprint(p.boots), Findings: e.Judge().Snapshot(p.fleet.t.Context()).Findings}
		return &remote.Reply{Plan: plan, Snapshot: &now}
	case r.Change.DryRun:
		plan.Patch = &drift.Patch{Versions: []string{"app=2"}}
		plan.Items = []drift.Item{{Role: drift.PatchRole, Severity: drift.SeverityDrift, Resource: drift.ResourceRef{ID: "package:app"},
			Changes: []drift.Change{{From: "1"}}}}
		return &remote.Reply{Plan: plan, Changes: map[string]string{"package:app": canonical.Digest(nil)}}
	}
	p.hasUpdate = true
	p.patched()
	if r.Change.Patch.Reboot {
		time.AfterFunc(time.Second, func() { p.down = true })
		time.AfterFunc(p.downTime, func() {
			p.boots++
			p.down = false
		})
	}
	return &remote.Reply{Run: "01KBCD", Patch: &drift.Patch{Rebooting: r.Change.Patch.Reboot}}
}

func (f *fleet) patch(flags ...flag) ending {
	o := parse(change.Patch, flags)
	limits := controller.PatchLimits{MaxUnavailable: 1, RebootTimeout: 10 * time.Minute}
	return f.run(func(c *controller.Controller) error { return c.Patch(o.filters, o.Request, o.Rollout, limits) })
}

func reboot(o *options) { o.Patch.Reboot = true }

func TestAPatchWaitsForEachHost(t *testing.T) {
	runAll(t, map[string]func(*fleet){
		"all return": func(f *fleet) {
			f.offerUpdate()
			f.patch(func(o *options) { o.DryRun = true }).want(drift.ExitDrift).changed("")
			f.patch(reboot, soak(time.Minute)).want(drift.ExitOK, "rebooted, checked and healthy after 1m").changed("a b")
		},
		"a service fails": func(f *fleet) {
			a := f.offerUpdate()["a"]
			a.patched = a.crashApp
			f.patch().want(drift.ExitError, "after the patch: app.service has failed").changed("a")
			f.handOver()
			f.check("host:a").want(drift.ExitDrift, "failed on a: after the patch")
		},
		"a service does not survive the reboot": func(f *fleet) {
			a := f.offerUpdate()["a"]
			a.patched = a.crashApp
			f.patch(reboot).want(drift.ExitError, "waiting for this to clear", "after the reboot: app.service has failed").changed("a")
		},
		"a host stays down": func(f *fleet) {
			f.offerUpdate()["a"].downTime = time.Hour
			f.patch(reboot, tolerant).want(drift.ExitError, "did not return within 10m0s").changed("a")
			f.patch(reboot).want(drift.ExitError, "a cannot be reached").changed("")
		},
	})
}
