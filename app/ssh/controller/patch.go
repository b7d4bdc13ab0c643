package controller

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/drift"
)

// PatchLimits bound how many hosts a patch takes down, and for how long.
type PatchLimits struct {
	MaxUnavailable int
	RebootTimeout  time.Duration
}

// Discount lowers the limit for reboots by the selected hosts that are down already. Repeating a stopped rollout would otherwise take
// one more host down each time.
func (l *PatchLimits) Discount(reboot bool, down []string) error {
	if !reboot {
		return nil
	}
	if len(down) >= l.MaxUnavailable {
		return exit.With(drift.ExitError, fmt.Errorf("nothing was changed: --max-unavailable is %d, and %s cannot be reached; raise the limit, or add -- -host:%s",
			l.MaxUnavailable, text.SomeNames(down), down[0]))
	}
	l.MaxUnavailable -= len(down)
	return nil
}

// patching is one run of Patch.
type patching struct {
	*Controller
	asked  change.Request
	limits PatchLimits
}

// Patch shows the updates of the hosts that the words select, and installs exactly those versions.
func (c *Controller) Patch(words string, q change.Request, r Rollout, limits PatchLimits) error {
	q = q.WithSetting(c.catalog.Catalog)
	s := &patching{Controller: c, asked: q, limits: limits}
	if err := s.selectHosts(words); err != nil {
		return err
	}
	for _, h := range s.hosts {
		h.target.Types = h.patchedTypes()
	}
	if q.Patch.Images {
		err := s.patchImages(r)
		return change.WithTroubledProjects(err, s.troubledProjects())
	}
	plan := s.planHosts()
	if err := s.checkMachines(); err != nil {
		return err
	}
	if q.DryRun {
		s.printHash(plan)
		return s.finish(plan)
	}
	var down []string
	for _, h := range s.hosts {
		if h.lost {
			down = append(down, h.Name)
		}
	}
	var spreads error
	if !r.RetryFailed {
		spreads = refuseToSpread(s.hosts, r.MaxFailures)
	}
	if err := cmp.Or(s.limits.Discount(q.Patch.Reboot, down), spreads); err != nil && len(plan.changes) > 0 {
		_ = s.finish(plan) // the refusal decides the exit code
		return err
	}
	s.Forks, s.reconnectTime = min(s.Forks, s.limits.MaxUnavailable), s.limits.RebootTimeout
	return s.rollOut(plan, q, r, steps{change: s.patchHost, judge: s.verify})
}

// refuseToSpread returns an error if more than allowed hosts are failing and may already have a version that a working host would get.
// Repeating a rollout after a failed canary would otherwise break one more host each time.
func refuseToSpread(hosts []*host, allowed int) error {
	updatesOf := func(h *host) map[string]bool {
		versions := map[string]bool{}
		for _, u := range patchPlanOf(h.planned).Packages {
			if u.From != "" && u.To != drift.NoVersion {
				versions[u.Name+"="+u.To] = true
			}
		}
		return versions
	}
	var failing []*host
	offered := map[string]bool{}
	for _, h := range hosts {
		if p := h.planned.Plan; p != nil && p.Patch != nil && len(p.Patch.Failing) > 0 {
			failing = append(failing, h)
		} else {
			maps.Copy(offered, updatesOf(h))
		}
	}
	failing = slices.DeleteFunc(failing, func(h *host) bool {
		own := updatesOf(h)
		for version := range offered {
			if !own[version] {
				return false
			}
		}
		return true
	})
	if len(failing) <= allowed {
		return nil
	}
	h := failing[0]
	return exit.With(drift.ExitError, fmt.Errorf("nothing was changed: %s is failing on %s, which may already have these updates; repair that host first, or add -- -host:%[2]s or --retry-failed",
		h.planned.Plan.Patch.Failing[0], h.Name))
}

// planHosts returns the joint plan, and prints it unless the output is JSON.
func (s *patching) planHosts() *jointPlan {
	q := s.asked
	q.DryRun, q.Rehearse = true, false
	s.Style.Idle = "nothing to install"
	s.each(readTimeout+q.PackageWait, func(h *host) {
		reply := h.verified(s.callWithCatalog(h, s.changeRequest(h, q)))
		if why := patchPlanOf(reply).Error; why != "" && reply.Plan != nil {
			reply = remote.Failure(errors.New(why))
		}
		h.setPlan(reply)
		s.protect(h, s.asked)
	})
	plan, plans := groupPlans(s.hosts), map[string]*view.PatchPlan{}
	plan.Total = len(s.catalog.HostNames())
	var patched []string
	for _, h := range s.hosts {
		if plans[h.Name] = patchPlanOf(h.planned); plan.changes[h.Name] != "" { // one canary stands for all hosts that get the same versions
			plan.changes[h.Name], patched = approval.PatchDigest(plans[h.Name].Versions()), append(patched, h.Name)
		}
	}
	if s.JSON {
		return plan
	}
	fmt.Fprint(s.Out, s.Style.PatchPlans(plans))
	if len(patched) > 0 {
		fmt.Fprintf(s.Out, "\n%s%s", s.Style.PatchTerms(s.limits.MaxUnavailable, q.Patch.Reboot, s.limits.RebootTimeout), s.Style.Paused(&plan.Fleet, patched))
	}
	return plan
}

// patchHost returns when the host is good or has failed.
func (s *patching) patchHost(h *host) {
	if err := s.takeBaseline(h); err != nil {
		h.reply = remote.Failure(fmt.Errorf("nothing was changed: %w", err))
		h.reply.Unchanged = true
		return
	}
	q := s.asked
	q.Patch = change.ExactVersions(h.planned.Plan.Patch.Versions, q.Patch.Reboot)
	h.reply = s.callWithCatalog(h, s.job(h, q))
	h.target.NewConnection = true
	rebooting := h.reply.Patch != nil && h.reply.Patch.Rebooting
	if rebooting { // the login after the reboot is the proof
		s.Transport.Release(&h.target)
	} else {
		s.logInAgain(h, q)
	}
	switch {
	case h.lost:
		s.halted.Store(true)
	case !h.succeeded():
	case rebooting:
		s.atConsole(func() { s.Say("%s is rebooting", h.Name) })
		s.awaitReboot(h)
	default:
		h.moment = "after the patch"
		s.verify(h)
	}
}

// awaitReboot waits until the host has booted again and is good. Problems count only at the timeout, because services take time to start.
func (s *patching) awaitReboot(h *host) {
	h.change.Reboot = true
	ctx, cancel := context.WithTimeout(s.ctx, s.limits.RebootTimeout)
	defer cancel()
	began, back, problem := time.Now(), false, errors.New("no answer")
	var explain sync.Once
	wait := func() error {
		h.target.Progress("waiting for the reboot")
		defer h.target.Progress("")
		return remote.Sleep(ctx, min(2*time.Second+time.Since(began)/8, 15*time.Second))
	}
	for wait() == nil {
		now, err := s.inspect(ctx, h, h.baseline.BootID)
		if err != nil && ctx.Err() != nil {
			break
		}
		if back, problem = err == nil, err; !back {
			continue
		}
		if problem = h.judge(now); now.RebootDue != "" { // waiting does not help
			break
		} else if problem == nil {
			h.rebootTime = time.Since(began)
			return
		}
		explain.Do(func() {
			s.atConsole(func() {
				s.Say("%s is back; waiting for this to clear: %s", h.Name, strings.Join(strings.Fields(problem.Error()), " "))
			})
		})
	}
	switch {
	case s.ctx.Err() != nil:
		s.fail(h, noVerdict, errors.New("not verified after its reboot"))
	case back:
		h.moment = "after the reboot"
		s.fail(h, worse, problem)
	default:
		s.fail(h, unreachable, fmt.Errorf("the host did not return within %s: %w", s.limits.RebootTimeout, problem))
	}
}

func replyError(r *remote.Reply) string {
	return cmp.Or(strings.TrimSpace(r.Stderr), fmt.Sprintf("gyrum ended with exit code %d", r.Exit))
}

// patchPlanOf summarizes the reply to the dry run of a patch.
func patchPlanOf(r *remote.Reply) *view.PatchPlan {
	if r.Plan == nil || r.Plan.Patch == nil {
		return &view.PatchPlan{Error: replyError(r)}
	}
	return change.PatchPlan(r.Plan)
}
