package engine

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"gyrum.ai/engine/containers"
	"gyrum.ai/engine/doctor"
	"gyrum.ai/engine/patch"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/backend/compose"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/advice"
)

// containers returns the machine's Docker with the declared projects. A tape and an image have no Docker.
func (e *Engine) containers() containers.Host {
	if e.tape != nil || e.config.Image {
		return containers.Host{}
	}
	h := containers.Host{Docker: e.machine.Reading().Docker}
	keeps := e.withIgnored(plan.Selection{}).Keeper()
	for i := range e.target.Resources {
		r := &e.target.Resources[i]
		if !livestate.IsProject(r) {
			continue
		}
		p := containers.Project{Dir: r.Text("path"), IsUp: r.Text("state") == "up", UndoWithData: declares.UndoWithData(r)}
		if keeps(*r) {
			p.Resource = r.ID
		}
		h.Projects = append(h.Projects, p)
	}
	return h
}

// changedContainer reports whether some executed items have changed Docker itself, or a path that a container mounts.
func (e *Engine) changedContainer(ctx context.Context, executed []drift.Item, subject string) bool {
	container, _, err := e.containers().Find(ctx, subject) // one that is gone mounts nothing
	e.logError(err)
	return slices.ContainsFunc(executed, func(it drift.Item) bool {
		r := e.resourceOfItem(it)
		return container.Reads(declares.Path(&r)) || e.belongsTo(ctx, it, docker.Service)
	})
}

// ContainerRisks lists what the machine's containers have against the undo of a run, in the words of UndoRisks. items are those of the
// run, after is its last report or nil, and down are the services that it has brought down.
func (e *Engine) ContainerRisks(ctx context.Context, items []drift.Item, after *drift.Report, down []string) []string {
	run := containers.Run{Down: down}
	if after != nil && after.Verdict != nil {
		run.NewImages = after.Verdict.NewImages
	}
	updates := patch.UpdatesIn(items, down)
	if len(updates)+len(run.NewImages) == 0 && !slices.ContainsFunc(down, verdict.IsContainer) {
		return nil
	}
	for _, it := range executedOf(items) {
		run.Executed = append(run.Executed, it.Resource.ID)
	}
	examined := e.containers().Examine(ctx)
	if len(updates) > 0 {
		run.NewImages = servicesOfUpdated(examined, updates)
	}
	return examined.Risks(run)
}

// Downgrades lists the working services with data to which the undo of a run gives an earlier
// image. The engine has the catalog of that undo, and after is the last report of the run, or nil.
// actions returns those of the undo, and is called only if the run has changed an image.
func (e *Engine) Downgrades(ctx context.Context, after *drift.Report, actions func() []drift.Item) []string {
	var newImages []string
	if after != nil && after.Verdict != nil {
		newImages = after.Verdict.NewImages
	}
	if e.patch == nil && len(newImages) == 0 {
		return nil
	}

	return e.containers().Examine(ctx).Downgrades(func(s containers.Service) bool {
		if e.patch != nil {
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

// movedData returns the problems of a project whose containers use data that has left its place.
func movedData(s *plan.Step) (all []drift.Reason) {
	if !livestate.IsProject(&s.Resource) {
		return nil
	}

	var project compose.Reply
	_ = json.Unmarshal(s.Observation.Facts, &project) // one that was not observed has no facts
	for _, text := range project.MovedData {
		all = append(all, drift.Reason{Code: drift.DataMoved, Text: text})
	}
	return all
}

// dockerWarnings returns where a step's part of the firewall and Docker defeat each other.
func (e *Engine) dockerWarnings(ctx context.Context, s *plan.Step) []drift.Reason {
	if !containers.Concerns(&s.Resource, s.Acts()) {
		return nil
	}
	reader := e.containers().Docker
	if reader == (docker.Reader{}) {
		return nil
	}
	var action *drift.Decision
	if s.Acts() {
		action = s.Decision
	}
	f := containers.Firewall{Docker: reader, Lister: e.machine.Reading().Firewall, Resources: e.target.Resources, Files: unitfile.Disk()}
	return f.Warnings(ctx, &s.Resource, s.Observation.Observed, action)
}

// projectsDown returns a finding for each project that must be up, and lacks a container or has a stopped one. Only its type knows which
// services it needs. A failed container has a finding of its own, so its project gets none.
func (e *Engine) projectsDown(ctx context.Context, examined containers.Examination) (found []doctor.Finding) {
	problems := examined.Problems()
	for _, p := range e.containers().Projects {
		isKnown := slices.ContainsFunc(problems, func(f containers.Problem) bool { return f.Kind == verdict.Failed && f.Resource == p.Resource })
		if !p.IsUp || p.Resource == "" || isKnown || examined.Err != nil {
			continue
		}
		f := doctor.Finding{Kind: verdict.Down, Subject: p.Resource, Next: advice.Command("check")}
		why, err := containers.WhyDown(ctx, e.reader.Ask, p.Resource)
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
