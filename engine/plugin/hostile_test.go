package plugin

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"gyrum.ai/internal/drift"
)

// The ways in which a plugin can fail in a call, and the expected text in its item. The other resources in the same
// batch must have their normal results.
var hostileObserve = []struct{ do, want string }{
	{"loop", "it computed longer than"},
	{"recurse", "trapped"},
	{"memory", "trapped"},
	{"flood", "flood flood"},
	{"panic", `panic: a bug`},
	{"nil", "trapped"},
	{"exit", "it exited with status 0"},
	{"bad-input", "points outside its memory"},
	{"bad-output", "points outside its memory"},
	{"long-output", "over its budget"},
	{"bad-take", "points outside its memory"},
	{"bad-request", "points outside its memory"},
	{"long-request", "at most"},
	{"many-calls", "more capability calls than its budget"},
	{"many-bytes", "budget"},
	{"many-inputs", "budget"},
	{"silent", "without an answer"},
	{"status", "returned the status 7"},
	{"refuse", "no-luck: will not"},
	{"bad-error", "reason"},
	{"bad-json", "malformed"},
	{"empty", "malformed"},
	{"wide", "200001 results"},
	{"other-path", `reaches for path "/etc/shadow"`},
	{"dotted-path", `reaches for path "/bad/../shadow"`},
	{"other-id", `none of the declared resources'`},
	{"spaced-request", "not canonical JSON"},
	{"twice-named", "occurs twice"},
	{"keyless", "names no [path]"},
	{"listed-path", "not a string"},
	{"unknown-member", `unknown member "resource"`},
	{"other-case", `has no "observed"`},
	{"member-twice", "occurs twice"},
	{"listed", "neither an object nor null"},
	{"both", "unobservable and observed"},
	{"none-and-more", "results for"},
	{"nothing", "0 results for 1"},
	{"bad-code", "not in kebab-case"},
	{"long-text", "more than 16384 bytes"},
	{"long", "too long for a report"},
	{"deep", "nested"},
	{"not-utf8", "not UTF-8"},
}

// everywhere runs a test twice: with modules in this process and with modules in separate processes.
func everywhere(t *testing.T, test func(t *testing.T, open func(testing.TB, Limits) *Store)) {
	t.Run("in this process", func(t *testing.T) { test(t, probeStore) })
	t.Run("in its own", func(t *testing.T) { test(t, foreignProbe) })
}

// skipLoopIfShort skips the case in which a plugin computes until its time limit.
func skipLoopIfShort(t *testing.T, do string) {
	if testing.Short() && do == "loop" {
		t.Skip("it computes for seconds")
	}
}

// Security claim: Loops, excessive calls, bad arguments and malformed results are errors that name
// the plugin. The other resources are still checked.
func TestHostileObserve(t *testing.T) { everywhere(t, hostileObserving) }

func hostileObserving(t *testing.T, open func(testing.TB, Limits) *Store) {
	l := testLimits()
	patient := open(t, l)
	l.Time = 8 * time.Second // each neighbour of the loop gets a tenth
	hasty := open(t, l)
	digest, _ := patient.types["probe"].observe.identity()
	for _, c := range hostileObserve {
		t.Run(c.do, func(t *testing.T) {
			skipLoopIfShort(t, c.do)
			s := patient
			if c.do == "loop" {
				s = hasty
			}
			h := &fakeHost{stats: map[string]string{"/a": statReply("0644"), "/ok": `{"exists":true}`}}
			o := observeOne(t, s, h, probeResource("/a"), probeResource("/bad", "do", c.do), probeResource("/c"))
			u := o[1].Unobservable
			if u == nil || u.Code != CodeFailed || o[1].Observed != nil {
				t.Fatalf("it passed: %+v", o[1])
			}
			for _, part := range []string{c.want, "type probe", digest} {
				if !strings.Contains(u.Text, part) {
					t.Errorf("the text lacks %q: %s", part, u.Text)
				}
			}
			if len(u.Text) > 8<<10 {
				t.Errorf("the text has %d bytes", len(u.Text))
			}
			if string(o[0].Observed) != statReply("0644") || o[0].Unobservable != nil {
				t.Errorf("the neighbour before it: %+v", o[0])
			}
			if o[2].Observed != nil || o[2].Unobservable != nil {
				t.Errorf("the neighbour after it: %+v", o[2])
			}
			for _, q := range h.asked {
				if strings.Contains(q, "shadow") || strings.Contains(q, "elsewhere") {
					t.Errorf("the host was asked %s", q)
				}
			}
		})
	}
}

func TestHostileDiff(t *testing.T) { everywhere(t, hostileDiffing) }

func hostileDiffing(t *testing.T, open func(testing.TB, Limits) *Store) {
	s := open(t, testLimits())
	for diff, want := range map[string]string{
		"asks":            "where a plugin may ask nothing",
		"panics":          "a bug in diff",
		"unknown-verb":    "not one of the manifest's verbs",
		"foreign-verb":    "not one of the manifest's verbs",
		"bad-severity":    `no severity "fatal"`,
		"quietly-blocked": "blocked and of severity drift",
		"bad-need":        `kind of need "planet"`,
		"long":            "too long for a report",
	} {
		t.Run(diff, func(t *testing.T) {
			t.Parallel()
			h := &fakeHost{}
			r := s.Reading(t.Context(), h)
			defer r.Close()
			d, err := r.Diff(t.Context(), "probe", []drift.DiffInput{
				{Resource: probeResource("/a")},
				{Resource: probeResource("/bad", "diff", diff)},
			})
			if err != nil {
				t.Fatal(err)
			}
			if d[0] == nil || d[0].Reason.Code != "missing" {
				t.Errorf("the neighbour: %+v", d[0])
			}
			if d[1] == nil || d[1].Severity != drift.SeverityError || d[1].Verb != drift.Noop || d[1].Reason.Code != CodeFailed {
				t.Fatalf("it passed: %+v", d[1])
			}
			if !strings.Contains(d[1].Reason.Text, want) {
				t.Errorf("the text lacks %q: %s", want, d[1].Reason.Text)
			}
			if len(h.asked) > 0 {
				t.Errorf("the host was asked %v", h.asked)
			}
		})
	}
}

func TestHostileApply(t *testing.T) { everywhere(t, hostileApplying) }

func hostileApplying(t *testing.T, open func(testing.TB, Limits) *Store) {
	l := testLimits()
	l.Time = 4 * time.Second
	s := open(t, l)
	for do, want := range map[string]string{
		"other-path":   `reaches for path "/bin/sh"`,
		"dotted-path":  "outside the declared resources",
		"slashed-path": "outside the declared resources",
		"other-id":     "none of the declared resources'",
		"halfway":      "between two effects",
		"loop":         "it computed longer than",
		"bad-answer":   `unknown member "results"`,
		"long":         "the output of its action has",
		"fail-long":    "the output of its action has",
	} {
		t.Run(do, func(t *testing.T) {
			skipLoopIfShort(t, do)
			t.Parallel()
			h := &fakeHost{}
			out, err := s.Writing(t.Context(), h, h).Apply(t.Context(), probeResource("/a", "do", do), drift.Observation{}, drift.Action{Verb: drift.Write})
			var b *Broken
			if !errors.As(err, &b) || out != nil {
				t.Fatalf("it passed: %s %v", out, err)
			}
			if !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), b.Digest) {
				t.Errorf("the text lacks %q or the digest: %v", want, err)
			}
			for _, e := range h.done {
				if !strings.Contains(e, `"path":"/a"`) {
					t.Errorf("outside the resource: %s", e)
				}
			}
			if do != "halfway" && do != "bad-answer" && len(h.done) > 0 {
				t.Errorf("done %v", h.done)
			}
		})
	}
}

// Each answer alone is short enough, but a thousand of them would fill a disk. So would those of a hundred types.
func TestAllAnswersTogetherAreLimited(t *testing.T) {
	s := probeStore(t, testLimits())
	const types = 4
	for i := range types - 1 {
		other := fmt.Sprint("other", i)
		s.types[other] = s.types["probe"]
		defer delete(s.types, other)
	}
	var rs []drift.Resource
	var in []drift.DiffInput
	for i := range 60 {
		rs = append(rs, probeResource("/"+strings.Repeat("x", i+1), "do", "longish", "diff", "longish"))
		in = append(in, drift.DiffInput{Resource: rs[i]})
	}
	rs = append(rs, probeResource("/last"))
	kept, size := 0, 0
	observations := observeOne(t, s, &fakeHost{stats: map[string]string{"/last": statReply("0644")}}, rs...)
	for i, o := range observations {
		size += len(o.Observed)
		if o.Observed != nil {
			kept++
		} else if kept == 0 || !strings.Contains(o.Unobservable.Text, "type probe") || !strings.Contains(o.Unobservable.Text, "too long for a report") {
			t.Errorf("%d: %+v", i, o.Unobservable)
		}
	}
	if size > maxAnswers/types+60*(freeAnswer+4*len(rs[59].View)) || kept > 30 || observations[60].Observed == nil {
		t.Errorf("%d observations with %d bytes are left, the last is %+v", kept, size, observations[60])
	}
	r := s.Reading(t.Context(), &fakeHost{})
	defer r.Close()
	decisions, err := r.Diff(t.Context(), "probe", in)
	if err != nil {
		t.Fatal(err)
	}
	size = 0
	for _, d := range decisions {
		size += decisionSize(d)
	}
	if size > maxAnswers/types+60*(freeAnswer+4*len(rs[59].View)) || decisions[0].Verb != drift.Write || decisions[59].Reason.Code != CodeFailed {
		t.Errorf("decisions with %d bytes are left, the first is %.100v", size, decisions[0])
	}
}

func TestTakingAReplyBeforeAsking(t *testing.T) {
	s := probeStore(t, testLimits())
	u := observeOne(t, s, &fakeHost{}, probeResource("/a", "do", "early-take"))[0].Unobservable
	if u == nil || !strings.Contains(u.Text, "took a reply before it asked") {
		t.Errorf("%+v", u)
	}
}

// If a request has an id and a key, both must belong to the same resource. This also applies to resources in the same
// batch.
func TestOneResourceIsNotReachedInAnothersName(t *testing.T) {
	s := probeStore(t, testLimits())
	h := &fakeHost{}
	o := observeOne(t, s, h, probeResource("/a", "do", "crossed-id", "neighbour", "probe:/b"), probeResource("/b"))
	if o[0].Unobservable == nil || o[0].Unobservable.Code != CodeFailed {
		t.Errorf("%+v", o[0])
	}
	o = observeOne(t, s, h, probeResource("/a", "do", "own-id"), probeResource("/b"))
	if string(o[0].Observed) != `{"match":"match"}` {
		t.Errorf("%+v", o[0])
	}
}

// A plugin that always loops must not use more than the type's time, even with many resources.
func TestAPluginThatAlwaysLoopsCostsItsTime(t *testing.T) {
	l := testLimits()
	l.Time = time.Second
	s := probeStore(t, l)
	if err := s.types["probe"].observe.ready(); err != nil {
		t.Fatal(err)
	}
	var rs []drift.Resource
	for i := range 200 {
		rs = append(rs, probeResource("/"+strings.Repeat("x", i+1), "do", "loop"))
	}
	start := time.Now()
	for _, o := range observeOne(t, s, &fakeHost{}, rs...) {
		if o.Unobservable == nil {
			t.Fatalf("%+v", o)
		}
	}
	if took := time.Since(start); took > 30*time.Second { // a second for each resource would be 200
		t.Errorf("it took %v", took)
	}
}

// If the host refuses a request as malformed, only the plugin fails and the run continues.
func TestARequestThatTheHostRefuses(t *testing.T) {
	s := probeStore(t, testLimits())
	o := observeOne(t, s, &fakeHost{fault: errors.New("no such thing")}, probeResource("/a"))
	if u := o[0].Unobservable; u == nil || u.Code != CodeFailed || !strings.Contains(u.Text, "no such thing") {
		t.Errorf("%+v", o[0])
	}
}

// A plugin must not fail only because a host has many resources. If a slow machine can process a thousand resources in
// time, it must be able to process more.
func TestATypesTimeGrowsWithItsResources(t *testing.T) {
	limits := DefaultLimits()
	p := &pair{manifest: &Manifest{Type: "file"}}
	for resources, batches := range map[int]int{1: 1, 1000: 1, 1001: 2, 30000: 30} {
		r := &Reading{store: &Store{limits: limits}, times: map[string]time.Duration{}}
		r.begin(p, resources)
		r.begin(p, resources) // the diff after the observation gets no additional time
		if left, want := r.left(p, time.Second), time.Duration(batches)*limits.Time-time.Second; left != want {
			t.Errorf("%d resources: %v are left, want %v", resources, left, want)
		}
	}
}
