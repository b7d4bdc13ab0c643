package patch

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"gyrum.ai/engine/apply"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
)

// Planned is a patch of packages or of images, or the undo of the latter, that is ready to run.
type Planned struct {
	Target plan.Target
	// Summary is nil for an undo.
	Summary *drift.Patch
	// Check is that of the whole catalog after the patch, or nil.
	Check *drift.Report

	// Either Packages or images is nil.
	Packages *Patch
	images   *Images
	// projects are those to which the user has restricted a patch of images.
	projects []string
}

// Plan completes a result of Planner.Packages. check is that of the whole catalog before the patch.
func (p *Patch) Plan(ctx context.Context, declared plan.Target, check *drift.Report) (*Planned, error) {
	target, err := p.Prepare(ctx, declared, check)
	if err != nil {
		return nil, err
	}

	summary, err := p.Summary(ctx, check)
	if err != nil {
		return nil, err
	}
	return &Planned{Packages: p, Target: target, Summary: summary}, nil
}

// Observer returns the observer for the target of the patch.
func (p *Planned) Observer(plugins plan.Observer) plan.Observer {
	if p.images != nil {
		return p.images.Observer(plugins)
	}
	return p.Packages.Observer(plugins)
}

// Apply executes a group of actions.
func (p *Planned) Apply(
	ctx context.Context, w *host.Writer, actions []drift.ApplyInput, plugins host.Request,
) []drift.ApplyOutput {
	if p.images != nil {
		return p.images.Apply(ctx, w, actions)
	}
	return p.Packages.Apply(ctx, w, actions, plugins)
}

// Options returns the options that execute the patch. plain are those of an ordinary apply.
func (p *Planned) Options(plain *apply.Options, planning plan.Options) *apply.Options {
	o := *plain
	o.Options = planning
	o.Parallel = 1
	o.Observer = p.Observer(plain.Observer)
	o.NewObserver = func(ctx context.Context) plan.Observer { return p.Observer(plain.NewObserver(ctx)) }
	o.BeforeAction = func(ctx context.Context) plan.Observer { return p.Observer(plain.BeforeAction(ctx)) }

	if plain.Confirm != nil {
		o.Confirm = func(plan *drift.Report) (bool, error) {
			plan.Patch = p.Summary
			return plain.Confirm(plan)
		}
	}
	return &o
}

// End probes the services, checks the whole catalog with check, and adds the summary to the last
// report of a patch.
func (p *Planned) End(ctx context.Context, after *drift.Report, check func() (*drift.Report, error)) (err error) {
	if p.Summary == nil {
		return nil
	}
	if p.images != nil { // their actions have waited for the probes
		after.Patch = p.Summary
		p.Check, err = check()
		return err
	}

	unhealthy := p.Packages.Unhealthy()
	p.Check, err = check()
	if err != nil {
		return err
	}

	after.Patch, err = p.Packages.Summary(ctx, p.Check)
	if after.Patch.Unhealthy = unhealthy; len(unhealthy) > 0 {
		err = errors.Join(err, fmt.Errorf("unhealthy after the patch: %s", strings.Join(unhealthy, "\n")))
	}
	return errors.Join(err, p.Packages.End(after))
}

// KeepImages leaves out those updates of an undo for which why returns a reason, and reports
// whether there are any.
func (p *Planned) KeepImages(why func(drift.ImageUpdate) string) (keepsSome bool) {
	for i, u := range p.images.Updates {
		reason := why(u)
		p.images.Updates[i].HeldBack = reason
		keepsSome = keepsSome || reason != ""
	}
	return keepsSome
}
