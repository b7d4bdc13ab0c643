package plan

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"gyrum.ai/internal/drift"
)

// Plan is what one look at a host found, and what an apply would do about it.
type Plan struct {
	// Report is the plan as people and other programs get it.
	Report *drift.Report
	// Steps are the resources that have an item, in the order of execution. Report.Items has the same order.
	Steps []*Step
	// Prior is what earlier applies left to know.
	Prior PriorState
	// Checked are the resources that the plan looked at.
	Checked []drift.Resource
	// Observations has what the plugins saw of them, in the same order.
	Observations []drift.Observation

	host                string
	accepted            drift.Accepted
	omitsHealthCommands bool
}

// Acts reports whether an apply of the plan would change the host.
func (p *Plan) Acts() bool { return slices.ContainsFunc(p.Steps, (*Step).Acts) }

// Make observes the host and returns the plan that brings it to what is declared. The error is about the run as a whole, such as
// a selection that names nothing or a cancelled context. What goes wrong with one resource is an item of the report.
func Make(ctx context.Context, o *Options, observer Observer) (*Plan, error) {
	started := o.Now()
	resources, err := o.Selection.pick(o.Target)
	if err != nil {
		return nil, err
	}
	if err := o.Selection.checkRerun(o.Target.Host, resources); err != nil {
		return nil, err
	}
	resources = o.withoutUnmounted(resources)
	types, err := o.typesOf(resources)
	if err != nil {
		return nil, err
	}
	observer.Warm(types...)
	displacements := o.displacements()
	prior := inBackground(o.prior)
	otherNames := inBackground(func() otherNames { return o.otherNames(displacements) })

	steps := observe(ctx, o, observer, resources)
	names := <-otherNames
	observations := make([]drift.Observation, len(steps))
	for i, s := range steps {
		observations[i] = s.Observation // a later stage may replace it by what it expects
		s.samePath, s.realPath = names.same[s.Resource.ID], names.real[s.Resource.ID]
	}
	o.findWorkplaces(steps)
	steps = beforeSuccessors(beforePackages(behindArchives(aroundMounts(steps))), displacements)
	diffUntilStable(ctx, observer, steps, displacements)
	o.settleRetired(steps)
	o.blockBeneathMounts(ctx, observer, steps)
	// What a cancelled call returned is no observation.
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("stopped while checking the host: %w", context.Cause(ctx))
	}
	noteWritersBeneath(steps)
	o.addWarnings(steps)
	p := &Plan{Steps: order(steps, &o.Target), Prior: <-prior, Checked: resources,
		Observations: observations, host: o.Target.Host}
	p.accepted, p.omitsHealthCommands = o.Accepted, o.OmitsHealthCommands
	findReplacements(steps)
	keepForSkipped(ctx, o, observer, p.Steps)
	retireLate(p.Steps)
	p.Steps = o.orderRemovals(p.Steps)
	o.blockUnremovable(p.Steps)
	o.blockExposing(p.Steps)
	markHeldBack(p.Steps, &o.Target)
	o.guard(ctx, p.Steps)
	announceEnds(p.Steps)
	if o.Origins != nil {
		o.Origins(ctx, p.Prior, steps)
	}
	if o.Simulate && len(p.Steps) > 0 {
		simulate(withoutClearing(steps, displacements), withoutClearing(p.Steps, displacements))
	}
	p.Report, err = o.report(p, types, started)
	return p, err
}

// Renew returns the plan with a report of now, without another look at the host. It is for an apply that had nothing to do: the
// observations are still the last ones, and only what earlier applies left to know may have changed.
func Renew(o *Options, p *Plan) (*Plan, error) {
	types, err := o.typesOf(p.Checked)
	if err != nil {
		return nil, err
	}
	renewed := *p
	renewed.Prior = o.prior()
	renewed.Report, err = o.report(&renewed, types, o.Now())
	return &renewed, err
}

// typesOf lists the types that occur, sorted. Each must have a plugin.
func (o *Options) typesOf(resources []drift.Resource) ([]string, error) {
	used := map[string]bool{}
	for _, r := range resources {
		if len(o.Types) == 0 {
			return nil, fmt.Errorf("%s: no plugin for resource type %s: this binary was built without resource types; run go generate and rebuild it", r.ID, r.Type)
		}
		if !slices.ContainsFunc(o.Types, func(t drift.Type) bool { return t.Name == r.Type }) {
			return nil, fmt.Errorf("%s: no plugin for resource type %s", r.ID, r.Type)
		}
		used[r.Type] = true
	}
	return slices.Sorted(maps.Keys(used)), nil
}

// inBackground calls f in a goroutine. The channel receives what f returns.
func inBackground[T any](f func() T) <-chan T {
	result := make(chan T, 1)
	go func() { result <- f() }()
	return result
}
