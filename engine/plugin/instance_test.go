package plugin

import (
	"context"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
)

// applyCounting applies a resource whose plugin counts the calls of its instance. It returns the count as JSON.
func applyCounting(t *testing.T, w *Writing) string {
	t.Helper()
	out, err := w.Apply(t.Context(), probeResource("/a", "do", "count"), drift.Observation{}, drift.Action{Verb: drift.Write})
	if err != nil {
		t.Fatal(err)
	}
	return string(out)
}

func TestActionsShareAnInstanceUntilOneGoesWrong(t *testing.T) {
	l := testLimits()
	l.Time = 2 * time.Second
	s := probeStore(t, l)
	h := &fakeHost{}
	w := s.Writing(t.Context(), h, h)
	for _, do := range []string{"halfway", "loop", "fail", "bad-answer", "other-path"} {
		for _, want := range []string{`{"calls":1}`, `{"calls":2}`} {
			if got := applyCounting(t, w); got != want {
				t.Errorf("before %s: %s, want %s", do, got, want)
			}
		}
		if _, err := w.Apply(t.Context(), probeResource("/a", "do", do), drift.Observation{}, drift.Action{Verb: drift.Write}); err == nil {
			t.Fatalf("%s: it went well", do)
		}
	}
	if got := applyCounting(t, w); got != `{"calls":1}` {
		t.Errorf("after the last: %s", got)
	}
}

// A plugin that always fails must not use up the address space of the process.
func TestTheMemoryOfAFailedInstanceIsReleased(t *testing.T) {
	s := probeStore(t, testLimits())
	h := &fakeHost{}
	w := s.Writing(t.Context(), h, h)
	fail := func(times int) {
		for range times {
			for _, do := range []string{"halfway", "fail", "bad-answer", "other-path"} {
				if _, err := w.Apply(t.Context(), probeResource("/a", "do", do), drift.Observation{}, drift.Action{Verb: drift.Write}); err == nil {
					t.Fatalf("%s: it went well", do)
				}
			}
		}
	}
	fail(1)
	before := addressSpace(t)
	fail(20)
	if grown := addressSpace(t) - before; grown > 20*int(s.limits.Pages)<<16 {
		t.Errorf("80 failures left %d MiB behind", grown>>20)
	}
}

// addressSpace returns the size of the process's address space in bytes.
func addressSpace(t *testing.T) int {
	t.Helper()
	raw, err := os.ReadFile("/proc/self/statm")
	if err != nil {
		t.Fatal(err)
	}
	pages, err := strconv.Atoi(strings.Fields(string(raw))[0])
	if err != nil {
		t.Fatal(err)
	}
	return pages * os.Getpagesize()
}

// meeting is a host that replies only after all expected requests have arrived.
type meeting struct {
	fakeHost
	all sync.WaitGroup
}

func (m *meeting) Ask(ctx context.Context, capability string, request []byte) ([]byte, error) {
	m.all.Done()
	m.all.Wait()
	return m.fakeHost.Ask(ctx, capability, request)
}

var _ host.Querier = (*meeting)(nil)

func TestWorkersDoNotShareAnInstance(t *testing.T) {
	const workers = 4
	s := probeStore(t, testLimits())
	h := &meeting{}
	h.all.Add(workers)
	w := s.Writing(t.Context(), h, h)
	var group sync.WaitGroup
	for range workers {
		group.Go(func() {
			if _, err := w.Apply(t.Context(), probeResource("/a"), drift.Observation{}, drift.Action{Verb: drift.Write}); err != nil {
				t.Error(err)
			}
		})
	}
	group.Wait()
	idle := map[*instance]bool{}
	for i := s.types["probe"].apply.takeIdle(); i != nil; i = s.types["probe"].apply.takeIdle() {
		idle[i] = true
	}
	if len(idle) != workers {
		t.Errorf("%d instances served %d workers at once", len(idle), workers)
	}
}

// A trace must not depend on earlier calls, so its answer must come from a new instance.
func TestATraceComesFromAnInstanceThatServedNobody(t *testing.T) {
	s := newTestStore(t, probeModules(t), CacheConfig{Dir: filepath.Join(t.TempDir(), "cache")}, testLimits())
	res := probeResource("/a", "do", "count")
	observe := func(want string, ran bool, options ...Option) {
		t.Helper()
		r := s.Reading(t.Context(), &fakeHost{}, options...)
		defer r.Close()
		o, err := r.Observe(t.Context(), "probe", []drift.Resource{res})
		if err != nil || string(o[0].Observed) != want || len(r.Ran()) > 0 != ran {
			t.Errorf("%s %v, the module ran: %v; want %s and %v", o[0].Observed, err, r.Ran(), want, ran)
		}
	}
	observe(`{"calls":1}`, true, Untraced())
	observe(`{"calls":2}`, true, Untraced())
	observe(`{"calls":1}`, true)              // recorded
	observe(`{"calls":1}`, false)             // replayed
	observe(`{"calls":1}`, true, AlwaysRun()) // recorded once more
	observe(`{"calls":3}`, true, Untraced())
}

func TestAnInstanceThatServesLongStaysSmall(t *testing.T) {
	s := probeStore(t, DefaultLimits())
	h := &fakeHost{}
	w := s.Writing(t.Context(), h, h)
	size := 0
	ctx := Inspect(t.Context(), func(memory []byte) { size = len(memory) })
	for range 1000 {
		if _, err := w.Apply(ctx, probeResource("/a"), drift.Observation{}, drift.Action{Verb: drift.Write}); err != nil {
			t.Fatal(err)
		}
	}
	const most = 8 << 20
	if size == 0 || size > most {
		t.Errorf("after 1,000 actions it has %d bytes; at most %d are expected", size, most)
	}
}
