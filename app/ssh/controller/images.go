package controller

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/app/change"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/drift"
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
	if len(s.troubledProjects()) > 0 {
		s.Style.Idle = "nothing that can be updated"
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
		own.Patch.Projects = nil // a project that is held back may share an image with another one
		for _, u := range imagesOf(h).Updates {
			own.Patch.Projects = append(own.Patch.Projects, u.Resource)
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

func notesOnImages(r *remote.Reply) (lines string) {
	if r.Plan == nil {
		return ""
	}
	for _, note := range r.Plan.Patch.Notes {
		lines += "note: " + note + "\n"
	}
	for _, trouble := range text.ProjectTroubles(r.Plan.Patch) {
		lines += trouble + "\n"
	}
	return lines
}

// troubledProjects names the projects that are held back or down. A host that has executed its plan
// has looked at the updated ones again.
func (s *patching) troubledProjects() (projects []string) {
	for _, h := range s.hosts {
		if h.planned == nil || h.planned.Plan == nil {
			continue
		}

		ids := text.TroubledProjects(h.planned.Plan.Patch)
		if h.reply != nil && h.reply.Patch != nil {
			for _, u := range imagesOf(h).Updates {
				ids = slices.DeleteFunc(ids, func(id string) bool { return id == u.Resource })
			}
			ids = append(ids, text.TroubledProjects(h.reply.Patch)...)
		}
		for _, id := range ids {
			projects = append(projects, text.Clean(id)+" on "+h.Name)
		}
	}
	return projects
}

// failedProjects returns the names of the projects that a patch of images has broken on a host.
func (c *Controller) failedProjects(h *host) []string {
	known := c.knownFailures().Filter(h.attempt.IsCopyOf)
	if len(known) == 0 {
		return nil
	}
	return known[0].Projects
}

// undoOfFailedProjects has one command for all hosts on which the same projects have failed, since
// a project may work on the others.
func (c *Controller) undoOfFailedProjects() nextStep {
	var commands []string
	failed := c.hostsWith(keepsChange, awaitsTimer)
	for _, h := range failed {
		projects := c.failedProjects(h)
		differs := func(other *host) bool { return !slices.Equal(c.failedProjects(other), projects) }
		alike := slices.DeleteFunc(slices.Clone(failed), differs)
		if alike[0] == h {
			commands = append(commands, c.undoCommand(strings.Join(namesOf(alike), " "), c.origin.Rollout, projects...))
		}
	}
	return nextStep{text.ToUndo, strings.Join(commands, " && ")}
}

// refuseOtherProjects returns an error for a project of an undo that its target, which may be
// empty, is known to have updated on no host.
func (c *Controller) refuseOtherProjects(q change.Request, target string, onlyRollout bool) error {
	var known []string
	for _, h := range c.hosts {
		run := h.planned.Ledger.ToUndo
		isUnknown := h.planned.Exit == drift.ExitError || q.Run != "last" && !onlyRollout
		switch {
		case run == nil && isUnknown: // a host checks the projects of a single run itself
			return nil
		case run != nil && (target == "" || run.Identity() == target):
			known = append(known, run.Projects...)
		}
	}
	return change.RefuseOtherProjects(q.Projects, known)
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
