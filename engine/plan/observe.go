package plan

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// observe asks for the state of every resource and for a first decision, all types at once.
func observe(ctx context.Context, o *Options, observer Observer, resources []drift.Resource) []*Step {
	steps := make([]*Step, len(resources))
	byType := map[string][]*Step{}
	for i, r := range resources {
		steps[i] = &Step{Resource: r, position: i, footprint: footprintOf(r, o.Type(r.Type)), rerun: slices.Contains(o.Selection.Rerun, r.ID)}
		byType[r.Type] = append(byType[r.Type], steps[i])
	}
	var group sync.WaitGroup
	for typ, steps := range byType {
		group.Go(func() {
			observeType(ctx, observer, typ, steps)
			at := Stamp(o.Now())
			for _, s := range steps {
				s.observedAt = at
			}
			diffType(ctx, observer, typ, steps, nil)
		})
	}
	group.Wait()
	return steps
}

// observeType fills in the observations of steps of one type.
func observeType(ctx context.Context, observer Observer, typ string, steps []*Step) {
	resources := make([]drift.Resource, len(steps))
	for i, s := range steps {
		resources[i] = s.Resource
	}
	observations, err := observer.Observe(ctx, typ, resources)
	if err == nil && len(observations) != len(steps) {
		err = fmt.Errorf("it answered for %d of %d resources", len(observations), len(steps))
	}
	for i, s := range steps {
		if err != nil {
			s.Observation = drift.Observation{Unobservable: &drift.Reason{
				Code: ReasonPluginFailed, Text: fmt.Sprintf("the %s plugin could not observe: %v", typ, err)}}
			continue
		}
		s.Observation = observations[i]
	}
}

// Recheck observes the resources of steps again, just before their actions, and returns what is to be done about each now.
// remaining returns what later steps will still change of a resource's inputs.
func Recheck(ctx context.Context, observer Observer, steps []*Step, remaining func(*Step) drift.Changing) []*Step {
	all := make([]*Step, len(steps))
	byType := map[string][]*Step{}
	for i, s := range steps {
		all[i] = &Step{Resource: s.Resource, position: s.position, footprint: s.footprint, realPath: s.realPath, rerun: s.rerun}
		byType[s.Resource.Type] = append(byType[s.Resource.Type], all[i])
	}
	for typ, some := range byType {
		observeType(ctx, observer, typ, some)
	}
	again := map[string][]*Step{}
	for i, now := range all {
		s := steps[i]
		switch {
		case now.Observation.Unobservable != nil:
		case !s.Derived && sameJSON(s.Observation.Observed, now.Observation.Observed) && sameJSON(s.Observation.Facts, now.Observation.Facts):
			now.Decision = s.Decision
		default:
			again[s.Resource.Type] = append(again[s.Resource.Type], now)
		}
	}
	for typ, some := range again {
		diffType(ctx, observer, typ, some, remaining)
	}
	for i, now := range all {
		if steps[i].StartsUnit() && now.Decision != nil && !now.lacksOnlyImplied() {
			now.Decision = restartForReload(*now.Decision)
		}
	}
	return all
}

// restartForReload returns the decision for a unit that the plan starts, and that runs by now
// because its package has started it. A reload would leave out the settings that a service takes
// only at its start.
func restartForReload(d drift.Decision) *drift.Decision {
	var params map[string]json.RawMessage
	_ = json.Unmarshal(d.Params, &params) // an action need not have any
	if reload, ok := params["reload"]; ok {
		params["restart"] = reload
		delete(params, "reload")
		d.Params, _ = canonical.Marshal(params) // it was decoded from JSON
	}

	d.Changes = slices.Clone(d.Changes)
	for i := range d.Changes {
		if d.Changes[i].What == "reload" {
			d.Changes[i].What = "restart"
		}
	}
	return &d
}
