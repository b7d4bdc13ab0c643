package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/drift"
	"gyrum.ai/plugins"
	"gyrum.ai/plugins/corpus"
)

// A module frees no memory. These tests run inputs that make much garbage.

// fits fails if the modules need more than a number of MiB for an input, or answer it wrongly.
func (c *comparison) fits(input corpus.Case, copies int, limit uint32) {
	c.t.Helper()
	c.same(input, copies)
	if peak := max(c.observe.peak, c.apply.peak) >> 20; peak > limit {
		c.t.Fatalf("%s:%d: it needs %d MiB; look for a loop that copies a growing value", input.File, input.Line, peak)
	}
}

// The engine passes at most 250 resources to an observe module.
func TestAFullBatchOfLargeObservations(t *testing.T) {
	smallBuild(t)
	forEachType(t, func(t *testing.T, c *comparison) {
		for _, input := range c.cases {
			c.fits(enlarged(input, 10), 250, 100)
		}
	})
}

func TestOneResourceWithThousandsOfEntries(t *testing.T) {
	smallBuild(t)
	// The lists of the other types are short: a module has few options, and a server few extensions.
	types := []string{"command", "directory", "env", "git", "line", "mysql_user", "package", "postgres_grant",
		"ssh_key", "systemd_unit", "user"}
	for _, typ := range types {
		t.Run(typ, func(t *testing.T) {
			t.Parallel()
			c := newComparison(t, "../../plugins/dist", typ)
			for _, input := range c.cases {
				c.fits(enlarged(input, 1000), 1, 20)
			}
		})
	}
}

// watchedStore returns a store with the built-in modules, and a context under which peak gets the
// largest memory of an instance.
func watchedStore(t *testing.T) (ctx context.Context, store *plugin.Store, peak *atomic.Int64) {
	smallBuild(t)
	log := func(line string) { t.Log(line) }
	store, err := plugin.NewStore(plugins.Modules(), plugin.CacheConfig{}, log, plugin.ProgramsOwn())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(store.Close)

	peak = new(atomic.Int64)
	ctx = plugin.Inspect(t.Context(), func(memory []byte) { peak.Store(max(peak.Load(), int64(len(memory)))) })
	return ctx, store, peak
}

// countingHost records the requests for effects.
type countingHost struct{ effects []string }

func (h *countingHost) Do(_ context.Context, _ string, request []byte) ([]byte, error) {
	h.effects = append(h.effects, string(request))
	return []byte("{}"), nil
}

func TestAnApplyOfManyActionsNeedsLittleMemory(t *testing.T) {
	ctx, store, peak := watchedStore(t)
	var actions []drift.ApplyInput
	var want []string
	for n := range 20_001 {
		path := fmt.Sprint("/", n)
		view := fmt.Appendf(nil, `{"id":"symlink:%s","path":%q,"target":"a","type":"symlink"}`, path, path)
		actions = append(actions, drift.ApplyInput{
			Resource: drift.Resource{Type: "symlink", ID: "symlink:" + path, View: view, Declared: view},
			Action:   drift.Action{Verb: "write", Params: []byte(`{"group":"root","owner":"root","target":"a"}`)},
		})
		want = append(want, fmt.Sprintf(`{"group":"root","id":"symlink:%s","owner":"root","path":%q}`, path, path))
	}

	h := &countingHost{}
	outputs, err := store.Writing(ctx, linkHost, h).ApplyAll(ctx, actions)
	if err != nil || len(outputs) != len(actions) {
		t.Fatalf("%d outputs: %v", len(outputs), err)
	}
	if !slices.Equal(h.effects, want) {
		t.Errorf("there are %d effects, beginning with %.1q", len(h.effects), h.effects)
	}
	if peak.Load() > 8<<20 {
		t.Errorf("an instance has %d bytes", peak.Load())
	}
}

// envWith returns a resource with many variables, and a host whose file has them all.
func envWith(variables int) (drift.Resource, fixed) {
	var members []string
	for n := range variables {
		members = append(members, fmt.Sprintf(`"V%06d":"a"`, n))
	}
	vars := "{" + strings.Join(members, ",") + "}"

	view := []byte(`{"id":"env:/a","path":"/a","state":"present","type":"env","vars":` + vars + `}`)
	return drift.Resource{Type: "env", ID: "env:/a", View: view, Declared: view},
		fixed(`{"exists":true,"kind":"file","nlink":1,"readable":true,"same":true,"vars":` + vars + `}`)
}

func TestGarbageMayExceedTheLimitOfOtherModules(t *testing.T) {
	ctx, store, peak := watchedStore(t)
	env, host := envWith(2000)

	observed, err := store.Reading(ctx, host).Observe(ctx, "env", slices.Repeat([]drift.Resource{env}, 100))
	if err != nil {
		t.Fatal(err)
	}
	for _, o := range observed {
		if o.Unobservable != nil || !strings.Contains(string(o.Observed), `"V001999":"a"`) {
			t.Fatalf("%.200s: %v", o.Observed, o.Unobservable)
		}
	}
	if limit := int64(plugin.DefaultLimits().Pages) << 16; peak.Load() <= limit {
		t.Errorf("one call should have needed more than %d bytes, and had %d", limit, peak.Load())
	}
}

// The interpreter would need minutes to compare these variables.
func TestAFirstRunCompilesForALargeResource(t *testing.T) {
	ctx, store, _ := watchedStore(t)
	env, host := envWith(6000)
	reading := store.Reading(ctx, host)
	reading.Warm("env")

	observed, err := reading.Observe(ctx, "env", []drift.Resource{env})
	if err != nil || observed[0].Unobservable != nil {
		t.Fatalf("%v, %v", observed[0].Unobservable, err)
	}
	decisions, err := reading.Diff(ctx, "env", []drift.DiffInput{{Resource: env, Observation: observed[0]}})
	if err != nil || decisions[0] != nil {
		t.Errorf("it is not in sync: %+v, %v", decisions[0], err)
	}
}
