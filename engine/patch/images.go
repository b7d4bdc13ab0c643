package patch

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/backend/compose"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/util/advice"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/tool"
)

// reasonImage marks the items whose parameters are imageParams.
const reasonImage = "image-differs"

// Images is one patch of container images, or its undo. Its items are those of the Compose projects, with actions of its own.
type Images struct {
	Docker  docker.Reader
	Updates []drift.ImageUpdate
	IsUndo  bool
	// reverted has the ids of the projects for which an undo has planned an action.
	reverted sync.Map
}

// imageParams are the parameters of an action. From them, an undo learns the old images.
type imageParams struct {
	Images []drift.ImageUpdate `json:"images"`
}

func (p *Images) updatesOf(id string) []drift.ImageUpdate {
	return slices.DeleteFunc(slices.Clone(p.Updates), func(u drift.ImageUpdate) bool { return u.Resource != id })
}

// AdviseRepair adds the next step to the description of each project that is down and gets no
// update.
func (p *Images) AdviseRepair(down map[string]string) {
	for id := range down {
		if !slices.ContainsFunc(p.updatesOf(id), isPlanned) {
			down[id] += "; to bring it up, run " + advice.Command("apply", "--only", tool.ShellQuote(id))
		}
	}
}

// Target returns a host's target with only the projects that have updates.
func (p *Images) Target(t plan.Target) plan.Target {
	t.Resources = slices.DeleteFunc(slices.Clone(t.Resources), func(r drift.Resource) bool { return len(p.updatesOf(r.ID)) == 0 })
	return t
}

// Observer returns the observer for that target. The plugin still observes, since an undo declares a project as it was observed.
func (p *Images) Observer(plugins plan.Observer) plan.Observer { return imageObserver{p, plugins} }

type imageObserver struct {
	images *Images
	plan.Observer
}

// Warm loads nothing, because no apply module runs.
func (imageObserver) Warm(...string) {}

func (o imageObserver) Diff(ctx context.Context, _ string, in []drift.DiffInput) ([]*drift.Decision, error) {
	state, err := o.images.Docker.Read(ctx)
	if err != nil {
		return nil, err
	}
	decisions := make([]*drift.Decision, len(in))
	for i := range in {
		isDone := func(u drift.ImageUpdate) bool { return runs(state, u) }
		pending := slices.DeleteFunc(o.images.updatesOf(in[i].Resource.ID), isDone)
		if o.images.IsUndo {
			decisions[i], err = o.images.decideUndo(in[i], state, pending)
		} else {
			decisions[i], err = decideImages(pending)
		}
		if err != nil {
			return nil, err
		}
	}
	return decisions, nil
}

// runs reports whether a service has containers, and all have the new image of an update.
func runs(state docker.State, u drift.ImageUpdate) bool {
	own := slices.DeleteFunc(state.Project(u.Project), func(c docker.Container) bool { return c.Compose.Service != u.Service })
	return len(own) > 0 && !slices.ContainsFunc(own, func(c docker.Container) bool { return c.ImageID != u.To.ID })
}

// decideImages returns the action for the pending updates of one project, or nil.
func decideImages(pending []drift.ImageUpdate) (*drift.Decision, error) {
	var params imageParams
	var changes []drift.Change
	var services, warnings []string
	for _, u := range pending {
		if u.HeldBack != "" {
			warnings = append(warnings, u.Service+" ("+u.Image+") is held back: "+u.HeldBack)
			continue
		}
		params.Images = append(params.Images, u)
		changes = append(changes, describeUpdate(u))
		services = append(services, u.Service)
	}
	switch {
	case len(pending) == 0:
		return nil, nil
	case len(services) == 0:
		reason := drift.Reason{Code: "image-held-back", Text: warnings[0]}
		return &drift.Decision{Verb: drift.Noop, Severity: drift.SeverityWarn, Reason: reason, Note: asWarnings(warnings[1:])}, nil
	}
	raw, err := canonical.Marshal(params)
	reason := drift.Reason{Code: reasonImage, Text: "another image is planned for " + strings.Join(services, ", ")}
	return &drift.Decision{Verb: drift.Start, Params: raw, Severity: drift.SeverityDrift, Reason: reason, Changes: changes, Note: asWarnings(warnings)}, err
}

// asWarnings returns the note of a decision from which a plan takes some warnings.
func asWarnings(texts []string) string {
	if len(texts) == 0 {
		return ""
	}
	return "warning: " + strings.Join(texts, "; warning: ")
}

func describeUpdate(u drift.ImageUpdate) drift.Change {
	short := func(v drift.ImageVersion) string { return compose.ShortDigest(cmp.Or(v.Digest, v.ID)) }
	change := drift.Change{What: u.Service + " (" + u.Image + ")", From: short(u.From), To: short(u.To)}
	if u.Data != "" {
		change.What = u.Service + " (" + u.Image + ", has writable data)"
	}
	return change
}

// Apply executes a group of actions.
func (p *Images) Apply(ctx context.Context, w *host.Writer, actions []drift.ApplyInput) []drift.ApplyOutput {
	outputs := make([]drift.ApplyOutput, len(actions))
	for i, a := range actions {
		var params imageParams
		outputs[i].Err = json.Unmarshal(a.Action.Params, &params)
		if outputs[i].Err == nil {
			outputs[i].Note, outputs[i].Err = w.UpdateImages(ctx, a.Resource.ID, params.Images)
		}
	}
	return outputs
}

// UpdatesIn returns the updates that an automatic undo of a run takes back, or all that the run may have begun if down is empty. down are
// the services that it has brought down. A project that works keeps its images, since the old ones may not read its data any more.
func UpdatesIn(items []drift.Item, down []string) []drift.ImageUpdate {
	var all, failed []drift.ImageUpdate
	for _, it := range items {
		var params imageParams
		wasLeftOut := it.Result != nil && (it.Result.Status == drift.Skipped || it.Result.Status == drift.Blocked)
		if it.Reason.Code != reasonImage || wasLeftOut || json.Unmarshal(it.Action.Params, &params) != nil {
			continue
		}
		for _, u := range params.Images {
			isOfProject := func(subject string) bool {
				return subject == u.Resource || strings.HasPrefix(subject, verdict.ContainerPrefix+u.Project+"/")
			}
			all = append(all, u)
			if slices.ContainsFunc(down, isOfProject) || it.Result != nil && it.Result.Status == drift.Failed {
				failed = append(failed, u)
			}
		}
	}
	if len(down) == 0 || len(failed) == 0 {
		return all
	}
	return failed
}
