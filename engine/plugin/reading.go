package plugin

import (
	"context"
	"encoding/json"
	"maps"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
)

// Reading observes a host once and computes its drift. It runs the observe modules of a store, and asker answers their
// capability calls. Several goroutines may use it at the same time, each with another type.
type Reading struct {
	store *Store
	asker host.Querier
	ctx   context.Context
	// always is set if the modules run even if there are matching traces.
	always bool
	// parallel is set if the batches of a type are observed at the same time.
	parallel bool
	// untraced disables reading and writing traces.
	untraced bool
	// acting is set if the observations are followed by actions.
	acting       bool
	restrictions Restrictions
	// verbatim is set if decisions stay as the plugin made them.
	verbatim bool

	mu    sync.Mutex
	times map[string]time.Duration // the remaining time by type
	ran   map[string]bool          // the types whose observe module ran
	warm  chan struct{}
	first firstRun
}

// Option configures a Reading.
type Option func(*Reading)

// AlwaysRun makes a reading run the modules even if there are matching traces. It still stores traces for later readings.
func AlwaysRun() Option { return func(r *Reading) { r.always = true } }

// Parallel makes a reading use all processors for the resources of a type. The order of its questions differs from run to run, so it
// is not for tapes.
func Parallel() Option { return func(r *Reading) { r.parallel = true } }

// Untraced makes a reading neither use nor store traces. The replay of a tape uses it, because the replies on a tape do
// not come from a live host.
func Untraced() Option { return func(r *Reading) { r.untraced = true } }

// Verbatim makes a reading return decisions without the commands of their steps. It is for comparing them with a plugin's cases.
func Verbatim() Option { return func(r *Reading) { r.verbatim = true } }

// BeforeAction is for a reading right before the actions of a group. The reading uses the traces of the plan, if its resources are
// the same. It stores none, because the state of a resource in the middle of an apply rarely occurs again. Warm also loads the
// apply modules and starts them.
func BeforeAction() Option { return func(r *Reading) { r.untraced, r.acting = true, true } }

// Reading returns a new Reading. The asker answers the capability calls for the host. The caller must call Close at the
// end.
func (s *Store) Reading(ctx context.Context, asker host.Querier, options ...Option) *Reading {
	r := &Reading{
		store: s, asker: asker, ctx: ctx,
		times: map[string]time.Duration{},
		ran:   map[string]bool{},
		warm:  make(chan struct{}, runtime.GOMAXPROCS(0)),
	}
	for _, o := range options {
		o(r)
	}
	return r
}

// Warm starts to load the modules of the given types in the background, in this order. It loads as many modules at the
// same time as there are processors. It skips an observe module that has traces, because the module is probably not
// needed.
func (r *Reading) Warm(types ...string) {
	types = r.planFirstRun(types)
	r.store.loading.Go(func() {
		for _, typ := range types {
			p, err := r.store.pair(typ)
			if err != nil {
				continue // the first use of the type returns the error
			}
			if r.always || r.untraced && !r.acting || r.store.traces == nil || !r.store.traces.any(p.observe) {
				r.load(func() { _ = p.observe.ready() }) // the first use returns the error
			}
			if r.acting {
				r.load(func() { p.apply.warm(r.ctx) })
			}
		}
	})
}

// load loads a module in the background. It waits until a processor is free.
func (r *Reading) load(module func()) {
	r.warm <- struct{}{}
	r.store.loading.Go(func() {
		defer func() { <-r.warm }()
		if r.ctx.Err() == nil {
			module()
		}
	})
}

// Close waits until all traces are written to disk.
func (r *Reading) Close() {
	r.mu.Lock()
	r.first = firstRun{}
	r.mu.Unlock()
	if r.store.traces != nil {
		r.store.traces.writing.Wait()
	}
}

// Ran returns the types whose observe module has run so far, sorted. For all other types, traces had the answers.
func (r *Reading) Ran() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Sorted(maps.Keys(r.ran))
}

// noteRun records that the observe module of a type runs.
func (r *Reading) noteRun(p *pair) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ran[p.manifest.Type] = true
}

// Observe returns the observations of resources of one type, in the order of the resources. If the plugin fails on a
// resource, the observation has the reason in Unobservable. Observe returns an error only if the type is unknown or the
// context is done.
func (r *Reading) Observe(ctx context.Context, typ string, rs []drift.Resource) ([]drift.Observation, error) {
	p, err := r.store.pair(typ)
	if err != nil {
		return nil, err
	}
	f := &function[drift.Resource, drift.Observation]{reading: r, pair: p, export: "observe", read: readObservation,
		resource: func(r drift.Resource) drift.Resource { return r }, size: observationSize}
	f.request = func(batch []drift.Resource) ([]byte, *dialogue, error) {
		talk := &dialogue{asker: askerFor(r.asker, typ), scope: newScope(p.manifest.Observe, views(batch))}
		return observeRequest(batch), r.restrictions.restrict(talk, typ, ObservePhase), nil
	}
	f.broken = func(why drift.Reason) drift.Observation { return drift.Observation{Unobservable: &why} }

	observations, err := f.all(ctx, rs)
	hasCustomQueries := strings.HasPrefix(typ, "x_") && p.manifest.Programs != nil
	if hasCustomQueries && !r.verbatim {
		explainConfinement(observations)
	}
	return observations, err
}

// explainConfinement adds the limits of a query to each failure that a plugin has reported, because
// a program that meets them blames the host.
func explainConfinement(observations []drift.Observation) {
	for i, o := range observations {
		if o.Unobservable == nil || o.Unobservable.Code != "unobservable" {
			continue
		}
		reason := *o.Unobservable
		reason.Text += " (note that a query cannot open a file for writing or use the network)"
		observations[i].Unobservable = &reason
	}
}

// askerFor returns the Querier for one type. If a has a method For, as a tape has, each type gets its own Querier.
func askerFor(a host.Querier, typ string) host.Querier {
	if t, ok := a.(interface{ For(typ string) host.Querier }); ok {
		return t.For(typ)
	}
	return a
}

// Diff returns a decision for each resource of one type, or nil for a resource that is in sync. It does not ask the
// host.
func (r *Reading) Diff(ctx context.Context, typ string, in []drift.DiffInput) ([]*drift.Decision, error) {
	p, err := r.store.pair(typ)
	if err != nil {
		return nil, err
	}
	f := &function[drift.DiffInput, *drift.Decision]{reading: r, pair: p, export: "diff",
		resource: func(in drift.DiffInput) drift.Resource { return in.Resource }, size: decisionSize}
	f.request = func(batch []drift.DiffInput) ([]byte, *dialogue, error) {
		body, err := diffRequest(batch)
		return body, nil, err
	}
	f.read = func(raw json.RawMessage) (*drift.Decision, error) { return readDecision(raw, p.manifest.Verbs) }
	f.broken = func(why drift.Reason) *drift.Decision {
		return &drift.Decision{Verb: drift.Noop, Severity: drift.SeverityError, Reason: why}
	}
	decisions, err := f.all(ctx, in)
	if p.manifest.Programs != nil && !r.verbatim {
		for i, d := range decisions {
			p.manifest.Programs.Show(&in[i].Resource, d)
		}
	}
	r.restrictions.block(p.manifest, in, decisions)
	return decisions, err
}

// begin sets the time of a type at the first call. The time grows with the number of batches, so that a type does not
// run out of time only because a host has many resources.
func (r *Reading) begin(p *pair, resources int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, begun := r.times[p.manifest.Type]; !begun {
		batches := 1 + (resources-1)/r.store.limits.Batch
		r.times[p.manifest.Type] = time.Duration(batches) * r.store.limits.Time
	}
}

// left subtracts the used time from the time of a type and returns the rest.
func (r *Reading) left(p *pair, used time.Duration) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.times[p.manifest.Type] -= used
	return r.times[p.manifest.Type]
}
