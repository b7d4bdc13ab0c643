package plugin

import (
	"context"
	"encoding/json"
	"errors"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/internal/program"
)

// Writing executes actions on a host. It runs the apply modules of a store. asker answers their questions about the
// host, and doer changes the host.
type Writing struct {
	store *Store
	asker host.Querier
	doer  host.Mutator

	restrictions *Restrictions // a pointer keeps Writing comparable
}

// Writing returns a new Writing for the host behind asker and doer.
func (s *Store) Writing(_ context.Context, asker host.Querier, doer host.Mutator) *Writing {
	return &Writing{store: s, asker: asker, doer: doer, restrictions: new(Restrictions)}
}

// Request is the host.Request of the store's plugins.
func (s *Store) Request(ctx context.Context, g *host.Group, actions []drift.ApplyInput) ([]drift.ApplyOutput, error) {
	return s.Writing(ctx, g, g).ApplyAll(ctx, actions)
}

// ApplyAll executes actions on resources of one type, with one call of the module. Each action can change only the resources of
// the call. It returns the output and the error of each action. An error of its own means that the plugin failed or cannot answer
// for several actions at once.
func (w *Writing) ApplyAll(ctx context.Context, actions []drift.ApplyInput) ([]drift.ApplyOutput, error) {
	if len(actions) == 1 {
		a := actions[0]
		output, err := w.Apply(ctx, a.Resource, a.Observation, a.Action)
		if _, failed := errors.AsType[*ActionError](err); err != nil && !failed {
			return nil, err
		}
		return []drift.ApplyOutput{{Output: output, Err: err}}, nil
	}
	body, err := applyAllRequest(actions)
	if err != nil {
		return nil, err
	}
	views := make([]json.RawMessage, len(actions))
	for i, a := range actions {
		views[i] = a.Resource.View
	}
	var outputs []drift.ApplyOutput
	ctx = program.WithActions(ctx, actions...)
	err = w.run(ctx, actions[0].Resource.Type, body, views, func(answer []byte) error {
		results, err := readResults(answer)
		if err == nil {
			outputs, err = readEach(results, len(actions), readApplied)
		}
		return err
	})
	return outputs, err
}

// Apply executes one action on one resource. The action can change only that resource. Apply returns the output of the
// action, such as the record of a command, or nil if there is none. The error is an *ActionError if the action did not
// succeed, and a *Broken if the plugin failed. In both cases the host may have been changed.
func (w *Writing) Apply(ctx context.Context, r drift.Resource, o drift.Observation, a drift.Action) (json.RawMessage, error) {
	body, err := applyRequest(r, o, a)
	if err != nil {
		return nil, err
	}
	var output json.RawMessage
	ctx = program.WithActions(ctx, drift.ApplyInput{Resource: r, Action: a})
	err = w.run(ctx, r.Type, body, []json.RawMessage{r.View}, func(answer []byte) (err error) { output, err = readOutput(answer); return err })
	if failed, ok := errors.AsType[*ActionError](err); ok {
		return failed.Output, failed
	}
	return output, err
}

// run calls the apply module of a type for the resources with these views.
func (w *Writing) run(ctx context.Context, typ string, body []byte, views []json.RawMessage, accept func(answer []byte) error) error {
	p, err := w.store.pair(typ)
	if err != nil {
		return err
	}
	l := w.store.limits
	talk := w.restrictions.restrict(&dialogue{asker: w.asker, doer: w.doer, scope: newScope(p.manifest.Apply, views)}, typ, ApplyPhase)
	_, err = p.apply.run(ctx, request{export: "apply", body: body, talk: talk, budget: l.budget(len(views)), limit: l.Time, accept: accept})
	return err
}
