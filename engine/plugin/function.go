package plugin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
)

// function is an exported function of an observe module. It returns one result for each resource.
type function[In, Out any] struct {
	reading *Reading
	pair    *pair
	export  string
	// request returns the body of a request. The dialogue is nil if the guest may not call any capability.
	request func([]In) ([]byte, *dialogue, error)
	read    func(json.RawMessage) (Out, error)
	// resource returns what a result is about, and size how much of it enters a report.
	resource func(In) drift.Resource
	size     func(Out) int
	// broken returns the result for a resource on which the plugin failed.
	broken func(why drift.Reason) Out
}

// With several processors, a call has between fewest and most resources, if the limits allow that. To start a call costs as much as some
// resources, and the size of a call decides how much memory a module needs.
const (
	fewest = 10
	most   = 250
)

// all calls the function for any number of resources, in batches.
func (f *function[In, Out]) all(ctx context.Context, in []In) ([]Out, error) {
	f.reading.begin(f.pair, len(in))
	box := f.reading.moduleFor(f.pair, len(in))
	size, processors := most, 1
	if f.reading.parallel {
		processors = runtime.GOMAXPROCS(0)
		size = min(most, max(fewest, (len(in)+processors-1)/processors))
	}
	batches := slices.Collect(slices.Chunk(in, min(size, f.reading.store.limits.Batch)))
	f.pair.observe.batches.Store(max(f.pair.observe.batches.Load(), int64(len(batches))))
	parts, errs := make([][]Out, len(batches)), make([]error, len(batches))
	slots := make(chan struct{}, processors)
	var running sync.WaitGroup
	for i, batch := range batches {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			parts[i], errs[i] = host.Attend(ctx, func(ctx context.Context) ([]Out, error) {
				return f.batch(ctx, box, batch)
			})
		})
	}
	running.Wait()
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	out := slices.Concat(parts...)
	f.limit(in, out)
	return out, nil
}

// batch calls the function with a batch. If the plugin fails, batch calls the function again for each resource alone,
// so that one bad record does not hide the results of the others. All these calls count towards the type's time.
func (f *function[In, Out]) batch(ctx context.Context, box *sandbox, in []In) ([]Out, error) {
	limits := f.reading.store.limits
	if box.standsFor != nil {
		// The interpreter is too slow for a large input, which the compiled module then gets.
		out, broken, err := f.try(ctx, box, in, limits.interpretedTime(), true)
		if err != nil || broken == nil {
			return out, err
		}
		box = box.standsFor
	}

	out, broken, err := f.try(ctx, box, in, limits.batchTime(), true)
	if err != nil || broken == nil {
		return out, err
	}
	for one := range slices.Chunk(in, 1) {
		var result []Out
		if len(in) > 1 && box.failed == nil {
			result, broken, err = f.try(ctx, box, one, limits.singleTime(), false)
			if err != nil {
				return nil, err
			}
		}
		if result == nil {
			result = []Out{f.broken(drift.Reason{Code: CodeFailed, Text: broken.Error()})}
		}
		out = append(out, result...)
	}
	return out, nil
}

// try calls the function once, within the remaining time of the type.
func (f *function[In, Out]) try(
	ctx context.Context, module *sandbox, in []In, limit time.Duration, first bool,
) ([]Out, *Broken, error) {
	r := f.reading
	limit = min(limit, r.left(f.pair, 0))
	if limit <= 0 {
		return nil, f.pair.observe.broken(fmt.Sprintf("its time for this run is used up, %v for every %d resources", r.store.limits.Time, r.store.limits.Batch), nil), nil
	}
	out, used, err := f.answer(ctx, module, in, limit, first)
	r.left(f.pair, used)
	if b, ok := errors.AsType[*Broken](err); ok {
		return nil, b, nil
	}
	return out, nil, err
}

// answer returns the results from a trace if the host still gives the same replies. Otherwise it calls the guest. It
// stores a new trace only if first is set, which is not so for the calls after a failure.
func (f *function[In, Out]) answer(
	ctx context.Context, module *sandbox, in []In, limit time.Duration, first bool,
) ([]Out, time.Duration, error) {
	r, box := f.reading, f.pair.observe
	body, talk, err := f.request(in)
	if err != nil {
		return nil, 0, err
	}
	var fresh *trace // nil if no trace is kept
	var key traceKey
	var known []*trace
	if first && r.store.traces != nil && (!r.untraced || r.acting) {
		key = box.traceKey(f.export, body)
		known = r.store.traces.load(box, key)
		if !r.acting {
			fresh = &trace{}
		}
	}
	if !r.always && (fresh != nil || len(known) > 0) {
		hit, made, err := walk(ctx, known, talk)
		if err != nil {
			return nil, 0, err
		}
		if hit != nil {
			if out, err := readEach(hit.results, len(in), f.read); err == nil {
				return out, 0, nil
			}
			known = nil
		}
		if talk != nil {
			talk.ahead = made
		}
	}
	if talk != nil {
		talk.heard = fresh
	}
	r.noteRun(f.pair)
	var results []json.RawMessage
	var out []Out
	used, err := module.run(ctx, request{
		export: f.export, body: body, talk: talk, limit: limit, alone: fresh != nil,
		budget: r.store.limits.budget(len(in)).growWith(body),
		accept: func(answer []byte) (err error) {
			if results, err = readResults(answer); err == nil {
				out, err = readEach(results, len(in), f.read)
			}
			return err
		},
	})
	if failed, ok := errors.AsType[*ActionError](err); ok {
		err = box.broken(fmt.Sprintf("%s: %s", failed.Code, failed.Text), nil)
	}
	if err == nil && fresh != nil {
		fresh.results = results
		r.store.traces.keep(box, key, fresh, known)
	}
	return out, used, err
}
