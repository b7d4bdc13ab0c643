// Package conformance is the test suite that every plugin must pass, whatever language it is written in. It checks
// that a plugin
//
//   - keeps the rules of the plugin boundary and requests only capabilities that it uses,
//   - is deterministic and decides about each resource separately,
//   - reports a resource as unobservable, and not as absent, when the host cannot answer,
//   - reports an error when an effect fails.
//
// Run is for tests, and Try for gyrum plugin test:
//
//	conformance.Run(t, conformance.Subject{Modules: modules, Type: "file", Scenes: scenes})
//
// The suite knows no resource type. The decisions of a type are tested in the type's own folder.
package conformance

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"reflect"
	"runtime"
	"slices"
	"strings"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/drift"
)

// Subject is the plugin to test, with resources and their hosts.
type Subject struct {
	// Modules holds <type>.json, <type>.observe.wasm and <type>.apply.wasm.
	Modules fs.FS
	Type    string
	// Scenes should use all features of the type. Some of the resources should be in sync on their hosts, and some should not.
	Scenes []Scene
	// Cache is a folder for compiled modules. It may be empty.
	Cache string
	// Options are passed to plugin.NewStore, for example plugin.ProgramsOwn.
	Options []plugin.StoreOption
}

// Scene is a resource with the host that it is declared for. The suite also tests several resources together, on a host that replies
// as their own hosts do. At least two scenes must therefore differ in the resource and contradict each other in no reply.
type Scene struct {
	Resource drift.Resource
	Host     host.Querier
}

// Run checks the plugin in a test, which fails for each rule that the plugin breaks. t is a *testing.T.
func Run(t interface {
	Context() context.Context
	Errorf(format string, args ...any)
}, s Subject) {
	outcomes, err := Try(t.Context(), s)
	if err != nil {
		t.Errorf("%v", err)
	}
	for _, o := range outcomes {
		for _, problem := range o.Problems {
			t.Errorf("%s: %s", o.Rule, problem)
		}
	}
}

// Outcome is the result of one rule.
type Outcome struct {
	Rule   string `json:"rule"`
	Passed bool   `json:"passed"`
	// Problems lists what was wrong. It is empty when the plugin passed the rule.
	Problems []string `json:"said,omitempty"`
}

// Try checks the plugin against every rule.
func Try(ctx context.Context, s Subject) ([]Outcome, error) {
	if len(s.Scenes) < 2 {
		return nil, errors.New("conformance needs at least two resources")
	}
	store, err := plugin.NewStore(s.Modules, plugin.CacheConfig{Dir: s.Cache}, func(string) {}, s.Options...)
	if err != nil {
		return nil, err
	}
	defer store.Close()
	c := &suite{Subject: s, store: store}
	var out []Outcome
	for _, rule := range []struct {
		name  string
		check func(*trial)
	}{
		{"outside", c.moduleInterface},
		{"sound", c.validAnswers},
		{"resources for one host", c.gather},
		{"deterministic", c.deterministic},
		{"each resource in isolation", c.eachByItself},
		{"a long list", c.longList},
		{"a host that says nothing", c.blindHost},
		{"odd replies and records", c.malformedInput},
		{"apply", c.apply},
		{"an effect that fails", c.failingEffect},
		{"an unknown verb", c.unknownVerb},
		{"remembered", c.cachedAnswers},
	} {
		if c.timedOut || ctx.Err() != nil {
			break // after a timeout each further rule would wait for the same module
		}
		t := &trial{ctx: ctx}
		t.run(rule.check)
		out = append(out, Outcome{Rule: rule.name, Passed: len(t.problems) == 0, Problems: t.problems})
	}
	return out, nil
}

// trial collects what is wrong with a plugin by one rule.
type trial struct {
	ctx      context.Context
	problems []string
}

// run checks a rule in a goroutine of its own, which Fatalf can end.
func (t *trial) run(check func(*trial)) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		check(t)
	}()
	<-done
}

// Errorf records a problem.
func (t *trial) Errorf(format string, args ...any) {
	t.problems = append(t.problems, fmt.Sprintf(format, args...))
}

// Fatalf records a problem and ends the rule.
func (t *trial) Fatalf(format string, args ...any) {
	t.Errorf(format, args...)
	runtime.Goexit()
}

// must ends the trial if err is not nil.
func (t *trial) must(err error) {
	if err != nil {
		t.Fatalf("%v", err)
	}
}

type suite struct {
	Subject
	store *plugin.Store
	// together are the resources that can be on one host, which is host.
	together []drift.Resource
	host     recorded
	// timedOut is set when a module did not return in time.
	timedOut bool
}

// sample returns the first resources, for rules that test each resource in a call of its own.
func (c *suite) sample() []drift.Resource { return c.together[:min(12, len(c.together))] }

// outcome holds the observations and decisions of a plugin for a list of resources.
type outcome struct {
	observed  []drift.Observation
	decisions []*drift.Decision
}

// observeAndDiff runs both phases on a list of resources. It also returns the types whose modules really ran, because
// the store can answer from its cache.
func (c *suite) observeAndDiff(t *trial, store *plugin.Store, asker host.Querier, rs []drift.Resource,
	options ...plugin.Option) (outcome, []string) {
	r := store.Reading(t.ctx, asker, options...)
	defer r.Close()
	observed, err := r.Observe(t.ctx, c.Type, rs)
	t.must(err)
	var in []drift.DiffInput
	for i, o := range observed {
		if o.Unobservable == nil {
			in = append(in, drift.DiffInput{Resource: rs[i], Observation: o})
		}
	}
	some, err := r.Diff(t.ctx, c.Type, in)
	t.must(err)
	out := outcome{observed: observed, decisions: make([]*drift.Decision, len(rs))}
	for i, o := range observed {
		if o.Unobservable == nil {
			out.decisions[i], some = some[0], some[1:]
		}
	}
	for i := range rs {
		if why := out.failure(i); strings.Contains(why, plugin.CauseTime) {
			c.timedOut = true
			t.Fatalf("%s: %s; the rules that follow were not tried", rs[i].ID, why)
		}
	}
	return out, r.Ran()
}

func (c *suite) decide(t *trial, asker host.Querier, rs []drift.Resource) outcome {
	out, _ := c.observeAndDiff(t, c.store, asker, rs, plugin.AlwaysRun())
	return out
}

// failure returns why the plugin crashed or broke the rules on a resource. It is empty when the plugin answered
// properly.
func (o outcome) failure(i int) string {
	if u := o.observed[i].Unobservable; u != nil && u.Code == plugin.CodeFailed {
		return u.Text
	}
	if d := o.decisions[i]; d != nil && d.Reason.Code == plugin.CodeFailed {
		return d.Reason.Text
	}
	return ""
}

func (c *suite) moduleInterface(t *trial) {
	for _, phase := range []plugin.Phase{plugin.ObservePhase, plugin.ApplyPhase} {
		in, err := c.store.Inspect(c.Type, phase)
		t.must(err)
		if in.Refusal != "" {
			t.Errorf("the %s module would not be loaded: %s", phase, in.Refusal)
		}
		if len(in.Unused) > 0 {
			t.Errorf("%s is granted %s and does not import it: grant no more than is used", phase, strings.Join(in.Unused, ", "))
		}
	}
}

func (c *suite) validAnswers(t *trial) {
	for _, scene := range c.Scenes {
		if why := c.decide(t, scene.Host, []drift.Resource{scene.Resource}).failure(0); why != "" {
			t.Errorf("%s: %s", scene.Resource.ID, why)
		}
	}
}

// gather chooses resources that can be on one host. It asks the plugin about each resource alone and records the replies.
func (c *suite) gather(t *trial) {
	c.host = recorded{}
	ids := map[string]bool{}
	for _, scene := range c.Scenes {
		r := &recorder{host: scene.Host, replies: recorded{}}
		c.decide(t, r, []drift.Resource{scene.Resource})
		if !ids[scene.Resource.ID] && c.host.agrees(r.replies) {
			ids[scene.Resource.ID] = true
			maps.Copy(c.host, r.replies)
			c.together = append(c.together, scene.Resource)
		}
	}
	if len(c.together) < 2 {
		t.Errorf("the cases are all about one resource, or contradict each other in what the host replies; add a case about a resource with " +
			"another id, with separate replies")
	}
}

func (c *suite) deterministic(t *trial) {
	first := c.decide(t, c.host, c.together)
	for range 3 {
		if again := c.decide(t, c.host, c.together); !reflect.DeepEqual(first, again) {
			t.Fatalf("two runs on the same host gave different answers:\n%s\n%s", show(first), show(again))
		}
	}
	// An apply asks one instance again and again.
	for range 3 {
		if again, _ := c.observeAndDiff(t, c.store, c.host, c.together, plugin.Untraced()); !reflect.DeepEqual(first, again) {
			t.Fatalf("the answer depends on what the plugin was asked before:\n%s\n%s", show(first), show(again))
		}
	}
}

func (c *suite) eachByItself(t *trial) {
	together := c.decide(t, c.host, c.together)
	reversed := slices.Clone(c.together)
	slices.Reverse(reversed)
	back := c.decide(t, c.host, reversed)
	slices.Reverse(back.observed)
	slices.Reverse(back.decisions)
	if !reflect.DeepEqual(together, back) {
		t.Errorf("in another order the answers differ:\n%s\n%s", show(together), show(back))
	}
	for i, r := range c.sample() {
		alone := c.decide(t, c.host, []drift.Resource{r})
		if !reflect.DeepEqual(alone.observed[0], together.observed[i]) || !reflect.DeepEqual(alone.decisions[0], together.decisions[i]) {
			t.Errorf("%s: the answer depends on which other resources are in the batch:\n%s\n%s", r.ID, show(alone), show(together))
		}
	}
}

func (c *suite) longList(t *trial) {
	var rs []drift.Resource
	for len(rs) < 2500 {
		rs = append(rs, c.together...)
	}
	want := c.decide(t, c.host, c.together)
	got := c.decide(t, c.host, rs)
	for i := range rs {
		if why := got.failure(i); why != "" {
			t.Fatalf("resource %d of %d: %s", i, len(rs), why)
		}
		k := i % len(c.together)
		if !reflect.DeepEqual(got.observed[i], want.observed[k]) || !reflect.DeepEqual(got.decisions[i], want.decisions[k]) {
			t.Fatalf("resource %d of %d has another answer than in a short list", i, len(rs))
		}
	}
}

// blindHost checks that a resource is neither absent nor in sync when the host could not answer.
func (c *suite) blindHost(t *trial) {
	for _, code := range []string{"permission-denied", "unavailable", "a-code-of-the-future"} {
		for _, r := range c.sample() {
			asker := &fixedHost{reply: `{"error":{"code":"` + code + `","text":"nothing can be seen"}}`}
			out := c.decide(t, asker, []drift.Resource{r})
			if why := out.failure(0); why != "" {
				t.Errorf("%s, %s: %s", r.ID, code, why)
				continue
			}
			if asker.calls == 0 || out.observed[0].Unobservable != nil {
				continue
			}
			if d := out.decisions[0]; d == nil || d.Severity != drift.SeverityError {
				t.Errorf("%s: the host could not answer (%s), but the plugin did not report an error: %s", r.ID, code, show(out))
			}
		}
	}
}

// malformedInput checks that odd replies and odd records do no harm beyond the resource itself, and that every call
// returns.
func (c *suite) malformedInput(t *trial) {
	for _, reply := range []string{`{}`, `{"exists":"yes"}`, `{"error":{}}`, `{"error":null}`, `{"error":"no"}`,
		`{"exists":true,"mode":null,"kind":7}`,
		`{"a":` + strings.Repeat(`[`, 400) + strings.Repeat(`]`, 400) + `}`, `{"text":"` + strings.Repeat("long ", 50000) + `"}`} {
		c.decide(t, &fixedHost{reply: reply}, c.together)
	}
	for _, view := range []string{`{}`, `{"id":null,"path":7,"name":[]}`, `{"path":"` + strings.Repeat("/long", 20000) + `"}`} {
		odd := drift.Resource{Type: c.Type, ID: c.Type + ":odd", View: json.RawMessage(view), Declared: json.RawMessage(view)}
		rs := []drift.Resource{odd, c.together[0]}
		got := c.decide(t, c.host, rs)
		want := c.decide(t, c.host, rs[1:])
		if !reflect.DeepEqual(got.observed[1], want.observed[0]) {
			t.Errorf("the odd record %.40s changes the answer for the next resource", view)
		}
	}
}

// eachAction calls f for resources that the plugin would act on, up to four for each verb.
func (c *suite) eachAction(t *trial, f func(s Scene, o drift.Observation, d *drift.Decision)) {
	verbs := map[drift.Verb]int{}
	for _, scene := range c.Scenes {
		out := c.decide(t, scene.Host, []drift.Resource{scene.Resource})
		d := out.decisions[0]
		if d == nil || d.Severity == drift.SeverityError || d.Verb == drift.Noop {
			continue
		}
		if verbs[d.Verb]++; verbs[d.Verb] <= 4 {
			f(scene, out.observed[0], d)
		}
	}
}

// act has the plugin execute an action on a host that gives every effect this reply. It returns the number of effects.
func (c *suite) act(t *trial, s Scene, o drift.Observation, a drift.Action, reply string) (effects int, err error) {
	doer := &fixedHost{reply: reply}
	_, err = c.store.Writing(t.ctx, s.Host, doer).Apply(t.ctx, s.Resource, o, a)
	return doer.calls, err
}

func (c *suite) apply(t *trial) {
	acted := 0
	c.eachAction(t, func(s Scene, o drift.Observation, d *drift.Decision) {
		effects, err := c.act(t, s, o, drift.Action{Verb: d.Verb, Params: d.Params}, `{}`)
		if _, failed := errors.AsType[*plugin.ActionError](err); err != nil && !failed {
			t.Errorf("%s: %v", s.Resource.ID, err)
		}
		if err == nil && effects == 0 {
			t.Errorf("%s: %s reports success but made no effect", s.Resource.ID, d.Verb)
		}
		acted++
	})
	if acted == 0 {
		t.Errorf("no resource is in drift on the host; conformance needs one to apply")
	}
}

func (c *suite) failingEffect(t *trial) {
	c.eachAction(t, func(s Scene, o drift.Observation, d *drift.Decision) {
		_, err := c.act(t, s, o, drift.Action{Verb: d.Verb, Params: d.Params}, `{"error":{"code":"io","text":"the effect failed"}}`)
		if failed, ok := errors.AsType[*plugin.ActionError](err); !ok {
			t.Errorf("%s: the effect failed, but %s returned %v", s.Resource.ID, d.Verb, err)
		} else if !strings.Contains(failed.Text, "the effect failed") {
			t.Errorf("%s: the error does not say why: %s", s.Resource.ID, failed.Text)
		}
	})
}

func (c *suite) unknownVerb(t *trial) {
	info, err := c.store.Info(c.Type)
	t.must(err)
	for _, verb := range append(drift.Verbs(), "obliterate", "") {
		if slices.Contains(info.Manifest.Verbs, verb) {
			continue
		}
		if effects, err := c.act(t, c.Scenes[0], drift.Observation{}, drift.Action{Verb: verb}, `{}`); err == nil || effects > 0 {
			t.Errorf("the verb %q, which the type does not have: %v, %d effects", verb, err, effects)
		}
	}
}

// cachedAnswers checks that the store can reuse the plugin's answers: a second run on an unchanged host must not start
// the module.
func (c *suite) cachedAnswers(t *trial) {
	dir, err := os.MkdirTemp("", "gyrum-conformance-")
	t.must(err)
	defer os.RemoveAll(dir)
	store, err := plugin.NewStore(c.Modules, plugin.CacheConfig{Dir: dir}, func(string) {}, c.Options...)
	t.must(err)
	defer store.Close()
	first, _ := c.observeAndDiff(t, store, c.host, c.together)
	second, ran := c.observeAndDiff(t, store, c.host, c.together)
	if !reflect.DeepEqual(first, second) {
		t.Errorf("remembered:\n%s\n%s", show(first), show(second))
	}
	if len(ran) > 0 {
		t.Errorf("the module had to run again on an unchanged host: it makes different queries or answers differently each time")
	}
}

func show(o outcome) string {
	raw, err := json.MarshalIndent([]any{o.observed, o.decisions}, "", " ")
	if err != nil {
		return err.Error()
	}
	return string(raw) + "\n"
}
