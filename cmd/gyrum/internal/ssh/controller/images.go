package controller

import (
	"errors"
	"fmt"
	"slices"

	"gyrum.ai/cmd/gyrum/internal/change"
	"gyrum.ai/cmd/gyrum/internal/ssh/remote"
	"gyrum.ai/cmd/gyrum/internal/ui/exit"
	"gyrum.ai/engine/drift"
)

// patchImages is Patch for container images. A host judges and undoes it as it does an apply.
func (s *patching) patchImages(r Rollout) error {
	q := s.asked
	s.Style.Idle = "nothing to update"
	s.each(changeTimeout, s.planImages) // it pulls
	if err := s.checkMachines(); err != nil {
		return err
	}
	if unknown := unknownProjects(s.hosts, q.Patch.Projects); len(unknown) > 0 {
		return change.UnknownProjects(unknown)
	}
	plan := s.showPlan(q)
	s.printOnce(notesOnImages)
	if q.DryRun {
		s.printHash(plan)
		return s.finish(plan)
	}
	if err := refuseToSpreadImages(s.hosts); err != nil && !r.RetryFailed {
		_ = s.finish(plan) // the refusal decides the exit code
		return err
	}
	s.Forks = min(s.Forks, s.limits.MaxUnavailable)
	update := func(h *host) {
		own := q
		own.Patch.Digests = map[string]string{}
		for _, u := range imagesOf(h).Updates {
			if u.To.Digest != "" {
				own.Patch.Digests[u.Image] = u.To.Digest
			}
		}
		job := s.job(h, own)
		job.Ledger.SoakTime = plan.soak
		h.reply = s.callWithCatalog(h, job)
		s.logInAgain(h, own)
	}
	return s.rollOut(plan, q, r, steps{change: update, judge: s.askForVerdict})
}

func (s *patching) planImages(h *host) {
	q := s.asked
	q.DryRun = true
	reply := h.verified(s.callWithCatalog(h, s.changeRequest(h, q)))
	if reply.Plan != nil && (reply.Plan.Patch == nil || reply.Plan.Patch.Images == nil) {
		reply = remote.Failure(errors.New("the host's report is not about images"))
	}
	h.setPlan(reply)
	s.protect(h, s.asked)
}

// imagesOf returns the zero value for a host without a plan.
func imagesOf(h *host) drift.Images {
	if h.planned.Plan == nil {
		return drift.Images{}
	}
	return *h.planned.Plan.Patch.Images
}

func notesOnImages(r *remote.Reply) (text string) {
	if r.Plan == nil {
		return ""
	}
	for _, note := range r.Plan.Patch.Notes {
		text += "note: " + note + "\n"
	}
	return text
}

// unknownProjects returns the requested projects that every host is known to lack.
func unknownProjects(hosts []*host, requested []string) []string {
	return slices.DeleteFunc(slices.Clone(requested), func(name string) bool {
		return slices.ContainsFunc(hosts, func(h *host) bool { return !slices.Contains(imagesOf(h).Unknown, name) })
	})
}

// refuseToSpreadImages is refuseToSpread for an image that a failing project runs.
func refuseToSpreadImages(hosts []*host) error {
	for _, failing := range hosts {
		for _, other := range hosts {
			for _, u := range imagesOf(other).Updates {
				if u.HeldBack == "" && slices.Contains(imagesOf(failing).Failing, u.To.Digest) {
					return exit.With(drift.ExitError, fmt.Errorf("nothing was changed: a project on %s is failing with the new image of %s; "+
						"repair that host or undo its patch first, or add --retry-failed", failing.Name, u.Image))
				}
			}
		}
	}
	return nil
}
