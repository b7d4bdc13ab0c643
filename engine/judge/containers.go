package judge

import (
	"context"
	"fmt"
	"slices"

	"gyrum.ai/engine/containers"
	"gyrum.ai/engine/doctor"
	"gyrum.ai/engine/patch"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/advice"
)

// Containers returns the machine's Docker with the declared projects. A tape and an image have no Docker.
func (h Host) Containers() containers.Host {
	if h.IsTape || h.IsImage {
		return containers.Host{}
	}
	found := containers.Host{Docker: h.Machine.Reading().Docker}
	keeps := h.Keeper()
	for i := range h.Resources {
		r := &h.Resources[i]
		if !livestate.IsProject(r) {
			continue
		}
		p := containers.Project{Dir: r.Text("path"), IsUp: r.Text("state") == "up", UndoWithData: declares.UndoWithData(r)}
		if keeps(*r) {
			p.Resource = r.ID
		}
		found.Projects = append(found.Projects, p)
	}
	return found
}

// changedContainer reports whether some executed items have changed Docker itself, or a path that a container mounts.
func (h Host) changedContainer(ctx context.Context, executed []drift.Item, subject string) bool {
	container, _, err := h.Containers().Find(ctx, subject) // one that is gone mounts nothing
	h.LogError(err)
	return slices.ContainsFunc(executed, func(it drift.Item) bool {
		r := h.Resource.OfItem(it)
		return container.Reads(declares.Path(&r)) || h.BelongsTo(ctx, it, docker.Service)
	})
}

// ContainerRisks lists what the machine's containers have against the undo of a run, in the words of undo.Applied.Risks. items are those of the
// run, after is its last report or nil, and down are the services that it has brought down.
func (h Host) ContainerRisks(ctx context.Context, items []drift.Item, after *drift.Report, down []string) []string {
	run := containers.Run{Down: down}
	if after != nil && after.Verdict != nil {
		run.NewImages = after.Verdict.NewImages
	}
	updates := patch.UpdatesIn(items, down)
	if len(updates)+len(run.NewImages) == 0 && !slices.ContainsFunc(down, verdict.IsContainer) {
		return nil
	}
	for _, it := range drift.Begun(items) {
		run.Executed = append(run.Executed, it.Resource.ID)
	}
	examined := h.Containers().Examine(ctx)
	if len(updates) > 0 {
		run.NewImages = servicesOfUpdated(examined, updates)
	}
	return examined.Risks(run)
}

// Downgrades lists the working services with data to which the undo of a run gives an earlier
// image. The host has the catalog of that undo, and after is the last report of the run, or nil.
// actions returns those of the undo, and is called only if the run has changed an image.
func (h Host) Downgrades(ctx context.Context, after *drift.Report, actions func() []drift.Item) []string {
	var newImages []string
	if after != nil && after.Verdict != nil {
		newImages = after.Verdict.NewImages
	}
	if !h.IsPatch && len(newImages) == 0 {
		return nil
	}

	return h.Containers().Examine(ctx).Downgrades(func(s containers.Service) bool {
		if h.IsPatch {
			return slices.ContainsFunc(patch.UpdatesIn(actions(), nil), func(u drift.ImageUpdate) bool {
				return u.Project == s.Compose.Project && u.Service == s.Compose.Service
			})
		}

		bringsUp := func(it drift.Item) bool {
			return it.Resource.ID == s.Project.Resource && it.Action.Verb == drift.Start
		}
		return slices.Contains(newImages, s.Subject) && slices.ContainsFunc(actions(), bringsUp)
	})
}

// servicesOfUpdated returns all services of the projects of some updates.
func servicesOfUpdated(examined containers.Examination, updates []drift.ImageUpdate) (subjects []string) {
	for _, s := range examined.Services {
		if slices.ContainsFunc(updates, func(u drift.ImageUpdate) bool { return u.Project == s.Compose.Project }) {
			subjects = append(subjects, s.Subject)
		}
	}
	return subjects
}

// projectsDown returns a finding for each project that must be up, and lacks a container or has a stopped one. Only its type knows which
// services it needs. A failed container has a finding of its own, so its project gets none.
func (h Host) projectsDown(ctx context.Context, examined containers.Examination) (found []doctor.Finding) {
	problems := examined.Problems()
	for _, p := range h.Containers().Projects {
		isKnown := slices.ContainsFunc(problems, func(f containers.Problem) bool { return f.Kind == verdict.Failed && f.Resource == p.Resource })
		if !p.IsUp || p.Resource == "" || isKnown || examined.Err != nil {
			continue
		}
		f := doctor.Finding{Kind: verdict.Down, Subject: p.Resource, Next: advice.Command("check")}
		why, err := containers.WhyDown(ctx, h.Reader.Ask, p.Resource)
		switch {
		case err != nil:
			f.Kind = verdict.Unanswered
			f.What = fmt.Sprintf("it is unknown whether %s is up: %v", p.Resource, err)
		case why == "":
			continue
		default:
			f.What = p.Resource + " is declared as up, but " + why
		}
		found = append(found, f)
	}
	return found
}
