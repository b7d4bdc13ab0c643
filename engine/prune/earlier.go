package prune

import (
	"context"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
	"slices"
)

// This file observes the host with declarations that the catalog has dropped.

// look is what a plugin says about a resource that is not in the target.
type look struct {
	drift.DiffInput
	decision  *drift.Decision
	isDecided bool
}

func (l look) isKnown() bool { return l.isDecided && (l.decision == nil || l.decision.Blocked == "") }

// effect is for a look at one of removedForms.
func (l look) effect() effect {
	observed := canonical.Members(l.Observation.Observed)
	switch {
	case !l.isDecided:
		return mayWork
	case l.decision != nil && l.decision.Reason.Code == drift.GroupRetained:
		return isRetained
	case l.decision.IsMatch() || l.decision.Reason.Code == "program-missing":
		return isGone
	case l.Resource.Traits().OwnsA(drift.Unit) && !drift.IsRunning(l.Observation.Observed):
		return isGone
	case l.decision.Reason.Code == "server-stopped" || string(observed.Get("login")) == "false" || string(observed.Get("locked")) == "true":
		return isDormant
	}
	return works
}

// observeEarlier observes resources with different ids beside those of the target, and returns a look for each.
func (p *Pruner) observeEarlier(ctx context.Context, earlier []drift.Resource) []look {
	if len(earlier) == 0 {
		return nil
	}

	isEarlier := map[string]bool{}
	for i := range earlier {
		isEarlier[earlier[i].ID] = true
	}
	others := slices.DeleteFunc(slices.Clone(p.Target.Resources), func(r drift.Resource) bool {
		return isEarlier[r.ID]
	})
	reader := p.NewReader(append(others, earlier...))
	defer reader.CloseFolders()
	observer := p.Observer(ctx, reader)

	looks := make([]look, len(earlier))
	byType := map[string][]*look{}
	for i, r := range earlier {
		looks[i].Resource = r
		byType[r.Type] = append(byType[r.Type], &looks[i])
	}
	for typ, ofType := range byType {
		decide(ctx, observer, typ, ofType)
	}
	return looks
}

// decide completes looks that have their resources. Those that cannot be observed stay undecided.
func decide(ctx context.Context, observer *plugin.Reading, typ string, looks []*look) {
	var resources []drift.Resource
	for _, l := range looks {
		resources = append(resources, l.Resource)
	}
	observations, err := observer.Observe(ctx, typ, resources)
	if err != nil || len(observations) != len(looks) {
		return
	}

	var observed []*look
	var inputs []drift.DiffInput
	for i, l := range looks {
		if observations[i].Unobservable == nil {
			l.Observation = observations[i]
			observed = append(observed, l)
			inputs = append(inputs, l.DiffInput)
		}
	}
	decisions, err := observer.Diff(ctx, typ, inputs)
	if err != nil || len(decisions) != len(observed) {
		return
	}

	for i, l := range observed {
		l.decision = decisions[i]
		l.isDecided = true
	}
}

// Matches reports whether the host is known to match an earlier declaration.
func (p *Pruner) Matches(ctx context.Context, earlier drift.Resource) bool {
	look := p.observeEarlier(ctx, []drift.Resource{earlier})[0]
	return look.isKnown() && look.decision.IsMatch()
}
