// Package sweep interrupts an apply at every possible point: before and after each effect, and at each write of the
// journal. It runs on the in-memory host. Each time it checks that the next apply reports correctly what happened, and
// that it reaches the declared state.
package sweep

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/cryptotest"

	"gyrum.ai/engine/apply"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/seed"
)

var only = flag.Int("cut", -1, "cut at this point only")

// sample returns the points from 0 to last at which a sweep cuts: all of them in a full run, and otherwise one of each stretch.
func sample(t *testing.T, last, stretch int) []int {
	if *only >= 0 {
		return []int{min(*only, last)}
	}
	if seed.Full() {
		stretch = 1
	}
	random := seed.Rand(t)
	var points []int
	for first := 0; first <= last; first += stretch {
		points = append(points, min(first+random.IntN(stretch), last))
	}
	return points
}

// ways are the ways in which a run is interrupted.
var ways = []struct {
	name string
	// loses reports whether a power failure loses a change that was not synced yet. n counts those changes. It is nil
	// when only the program ends.
	loses func(c cut, n int, change hosttest.Change) bool
}{
	{"the program is killed", nil},
	{"the power fails and nothing unsynced is left", func(cut, int, hosttest.Change) bool { return true }},
	{"the power fails and all unsynced is there", func(cut, int, hosttest.Change) bool { return false }},
	{"the power fails and takes every second change", func(c cut, n int, _ hosttest.Change) bool { return (c.at+n)%2 == 0 }},
	{"the power fails and takes contents", func(_ cut, _ int, change hosttest.Change) bool { return change.Call == "write" }},
	{"the power fails and takes names", func(_ cut, _ int, change hosttest.Change) bool { return change.Call != "write" }},
	{"the power fails and takes anything", func(c cut, n int, _ hosttest.Change) bool { return c.random(n).IntN(2) == 0 }},
}

// cut says where and how an apply is interrupted.
type cut struct {
	// at is the number of effects and writes that still happen. roles is the number of roles that run in parallel.
	at, roles int
	seed      uint64
}

// random returns a generator that gives the same numbers for the same cut and purpose.
func (c cut) random(purpose int) *rand.Rand {
	return rand.New(rand.NewPCG(c.seed, uint64(c.at)<<32|uint64(c.roles)<<24|uint64(purpose)))
}

func (c cut) String() string {
	return fmt.Sprintf("cut at %d (again: %s=%d go test -args -cut %[1]d)", c.at, seed.Env, c.seed)
}

// apply runs an apply until the cut. It returns the actions that began.
func (c cut) apply(t *testing.T, h *hosttest.Host, target plan.Target) (actions []string) {
	h.Power.Cut(c.at)
	s := &turns{random: c.random(1 << 20)}
	s.take(t, func() { _, actions, _ = run(h, target, c.roles, s) })
	return actions
}

// crash returns a copy of the host after the interruption, and which changes were lost.
func (c cut) crash(h *hosttest.Host, loses func(c cut, n int, change hosttest.Change) bool) (after *hosttest.Host, lost string, err error) {
	after = scripted(h.Clone())
	if loses == nil {
		after.Power.Restore()
		return after, "the program", nil
	}
	after.FS.Crash(func(n int, change hosttest.Change) bool {
		if !loses(c, n, change) {
			return false
		}
		lost += fmt.Sprintf("%d ", n)
		return true
	})
	return after, lost, after.Units.Reboot()
}

// recording is an executor that records which actions began.
type recording struct {
	executor
	turns   *turns
	mu      *sync.Mutex
	actions *[]string
}

func (b recording) Apply(ctx context.Context, actions []drift.ApplyInput) []drift.ApplyOutput {
	b.turns.wait("apply " + actions[0].Resource.ID)
	b.mu.Lock()
	for _, a := range actions {
		*b.actions = append(*b.actions, string(a.Action.Verb)+" "+a.Resource.ID)
	}
	b.mu.Unlock()
	return b.executor.Apply(ctx, actions)
}

// pausing is an observer that waits for its turn before each observation.
type pausing struct {
	plan.Observer
	turns *turns
}

func (l pausing) Observe(ctx context.Context, typ string, rs []drift.Resource) ([]drift.Observation, error) {
	l.turns.wait("look at " + rs[0].ID)
	return l.Observer.Observe(ctx, typ, rs)
}

// run runs one apply and returns the actions that began.
func run(h *hosttest.Host, target plan.Target, parallel int, s *turns) (*apply.Result, []string, error) {
	var actions []string
	var mu sync.Mutex
	o := program(h, target)
	o.Parallel = parallel
	h.Units.Slept = func() { s.wait("watch") }
	look, build := o.NewObserver, o.NewExecutor
	o.NewObserver = func(ctx context.Context) plan.Observer { return pausing{look(ctx), s} }
	o.NewExecutor = func(ctx context.Context, on host.EffectFunc) (apply.Executor, error) {
		built, err := build(ctx, s.effect(on))
		if err != nil {
			return nil, err
		}
		return recording{built.(executor), s, &mu, &actions}, nil
	}
	result, err := apply.Run(context.Background(), o)
	return result, actions, err
}

func TestAnApplyCutAnywhereIsHealedByTheNext(t *testing.T) {
	target, drifted := target(t), scene(t)
	whole := scripted(drifted.Clone())
	result, actions, err := run(whole, target, 1, nil)
	if err != nil || result.ExitCode() != drift.ExitOK {
		t.Fatalf("uncut: %v, %s", err, results(result.Executed))
	}
	verbs := map[string]bool{}
	for _, action := range actions {
		verb, _, _ := strings.Cut(action, " ")
		verbs[verb] = true
	}
	for _, verb := range drift.Verbs() {
		if verb != drift.Noop && !verbs[string(verb)] {
			t.Errorf("the scene has no %s", verb)
		}
	}
	// Most memory is garbage soon, so a rare collection saves time.
	percent := debug.SetGCPercent(800)
	t.Cleanup(func() { debug.SetGCPercent(percent) })
	points := sample(t, whole.Power.Count(), 17)
	for roles, name := range []string{"role by role", "roles beside each other"} {
		for first, which := range []string{"even", "odd"} {
			t.Run(name+", "+which, func(t *testing.T) {
				t.Parallel()
				ends := 0
				for i := first; i < len(points) && !t.Failed(); i += 2 {
					ends += cut{points[i], roles + 1, seed.Value()}.everyWay(t, target, drifted, whole)
				}
				t.Logf("%d points, %d ends", len(points), ends)
			})
		}
	}
}

// everyWay interrupts one apply in every way and returns how many different hosts resulted. Ways that lose the same
// changes count once. With parallel roles it uses only half of the ways at each point, in turn, to save time.
func (c cut) everyWay(t *testing.T, target plan.Target, drifted, whole *hosttest.Host) int {
	h := scripted(drifted.Clone())
	actions := c.apply(t, h, target)
	seen := map[string]bool{}
	for n, way := range ways {
		if c.roles > 1 && (c.at/2+n)%2 > 0 && *only < 0 {
			continue
		}
		after, lost, err := c.crash(h, way.loses)
		if err != nil {
			t.Fatalf("%v, %s: the host does not come up: %v", c, way.name, err)
		}
		if seen[lost] {
			continue
		}
		seen[lost] = true
		for _, wrong := range slices.Concat(torn(after, contents(drifted), contents(whole)), resume(after, target, actions, whole)) {
			t.Errorf("%v, %s: %s", c, way.name, wrong)
		}
	}
	return len(seen)
}

// The same cut always has the same result, so that a failure can be repeated.
func TestTheSameCutIsTheSameAgain(t *testing.T) {
	target, drifted := target(t), scene(t)
	different := map[string]bool{}
	for n := range 16 {
		c := cut{at: 200, roles: 1 + n%2, seed: uint64(n)}
		var first map[string]string
		for range 3 {
			t.Run(c.String(), func(t *testing.T) {
				cryptotest.SetGlobalRandom(t, c.seed) // the key of digests
				h := scripted(drifted.Clone())
				c.apply(t, h, target)
				after, lost, err := c.crash(h, ways[len(ways)-1].loses)
				if err != nil {
					t.Fatal(err)
				}
				state := after.FS.Dump()
				state["lost"] = lost
				if first == nil {
					first = state
					different[fmt.Sprint(state)] = true
				} else if !maps.Equal(first, state) {
					t.Errorf("%d roles at once: %v", c.roles, difference(state, first))
				}
			})
		}
	}
	if len(different) < 9 {
		t.Errorf("16 cuts came to %d hosts only", len(different))
	}
}

// contents returns the contents of the managed files.
func contents(h *hosttest.Host) map[string]string {
	dump := h.FS.Dump(hosttest.StateDir)
	out := map[string]string{}
	for _, p := range managed {
		if s, there := dump[p]; there {
			_, content, _ := strings.Cut(s, `"`)
			out[p] = content
		}
	}
	return out
}

// torn returns the managed files that have neither the old content nor the declared one.
func torn(h *hosttest.Host, before, after map[string]string) []string {
	var wrong []string
	now := contents(h)
	for _, p := range managed {
		is, there := now[p]
		old, was := before[p]
		declared, will := after[p]
		if (there != was || is != old) && (there != will || is != declared) {
			wrong = append(wrong, fmt.Sprintf("%s is torn: %q", p, is))
		}
	}
	return wrong
}

// intentsOfLastGroup counts the intents that a run recorded together with its last one: no sync lies between them.
func intentsOfLastGroup(log *journal.Log) int {
	count, synced := 0, -1
	for _, rec := range log.Records {
		if rec.Intent == nil {
			continue
		}
		if rec.Synced != synced {
			count, synced = 0, rec.Synced
		}
		count++
	}
	return count
}

// resume runs gyrum on a host after an interrupted run. It returns everything that is wrong.
func resume(h *hosttest.Host, target plan.Target, begun []string, whole *hosttest.Host) (wrong []string) {
	fail := func(format string, args ...any) { wrong = append(wrong, fmt.Sprintf(format, args...)) }
	o := program(h, target)
	p, err := plan.Make(context.Background(), &o.Options, o.Observer)
	if err != nil {
		fail("check: %v", err)
		return wrong
	}
	said, known := map[string]bool{}, map[string]bool{}
	for _, cut := range p.Report.Interrupted {
		said[string(cut.Verb)+" "+cut.Resource] = true
	}
	runs, err := journal.List(h.FS, hosttest.StateDir)
	if err != nil {
		fail("history: %v", err)
	}
	lastGroup := 0 // how many intents the last group recorded
	for _, r := range runs {
		log, err := journal.Read(h.FS, hosttest.StateDir, r.RunID)
		if err != nil {
			fail("show %s: %v", r.RunID, err)
			continue
		}
		lastGroup = intentsOfLastGroup(log)
		for _, it := range log.Items {
			if it.Result != nil {
				known[string(it.Action.Verb)+" "+it.Resource.ID] = true
			}
		}
	}
	for _, action := range begun {
		if !said[action] && !known[action] {
			fail("%s began, but neither the check nor the journal reports it", action)
		}
	}
	unbegun := 0
	for action := range said {
		if !slices.Contains(begun, action) {
			unbegun++
		}
	}
	if unbegun > lastGroup { // the last group may have recorded its intents and then not begun
		fail("%v are reported as interrupted, but only %v began", p.Report.Interrupted, begun)
	}

	result, again, err := run(h, target, 1, nil)
	if err != nil {
		fail("the next apply: %v", err)
		return wrong
	}
	if code := result.ExitCode(); code != drift.ExitOK {
		fail("the next apply ends with %d, %v:\n%sleft:\n%s", code, result.Err, results(result.Executed), results(result.After))
	}
	if said["run command:again"] && !slices.ContainsFunc(result.Executed.Items, func(it drift.Item) bool {
		return it.Resource.ID == "command:again" && strings.Contains(it.Note, "runs again")
	}) {
		fail("the command that is not idempotent ran again, and the report does not say so")
	}
	if known["run command:once"] && slices.Contains(again, "run command:once") {
		fail("a command that was done is done again")
	}
	if got, want := h.FS.Dump(hosttest.StateDir), whole.FS.Dump(hosttest.StateDir); !maps.Equal(got, want) {
		fail("the files are %v", difference(got, want))
	}
	if got, want := h.Packages.State(), whole.Packages.State(); !maps.Equal(got, want) {
		fail("the packages are %v", difference(got, want))
	}
	if declares(target, "systemd_unit:web.service") {
		wrong = append(wrong, units(h)...)
	}
	if verdict, err := journal.Verify(h.FS, hosttest.StateDir, ""); err != nil || len(verdict.Damage) > 0 {
		fail("the chain: %v, %v", verdict, err)
	}

	var repeated []string
	if declares(target, "command:again") {
		repeated = []string{"run command:again"}
	}
	result, again, err = run(h, target, 1, nil)
	if err != nil || result.ExitCode() != drift.ExitOK || !slices.Equal(again, repeated) || len(interrupted(result)) > 0 {
		fail("the apply after that did %v, %v, and says that %v are interrupted", again, err, interrupted(result))
	}
	return wrong
}

func declares(target plan.Target, id string) bool {
	return slices.ContainsFunc(target.Resources, func(r drift.Resource) bool { return r.ID == id })
}

// interrupted returns the interrupted actions that an apply reported.
func interrupted(r *apply.Result) []drift.Interrupted {
	if r == nil {
		return nil
	}
	return r.Executed.Interrupted
}

// units returns the unit states that are wrong. It also checks that web.service runs from the current files.
func units(h *hosttest.Host) []string {
	var wrong []string
	state := h.Units.State()
	is := func(name, word string) bool { return strings.Contains(state[name], word) }
	for name, holds := range map[string]bool{
		"web.service runs":        is("web.service", "running"),
		"web.service is enabled":  is("web.service", "enabled"),
		"app.service is stopped":  !is("app.service", "running"),
		"app.service is disabled": !is("app.service", "enabled"),
		"on.service is enabled":   is("on.service", "enabled"),
		"off.service is disabled": !is("off.service", "enabled"),
		"quiet.service is down":   !is("quiet.service", "running"),
	} {
		if !holds {
			wrong = append(wrong, "not so: "+name)
		}
	}
	for _, p := range []string{"/etc/systemd/system/web.service", "/etc/web.env"} {
		from, _ := h.Units.RunsFrom("web.service", p)
		if now, _ := h.FS.Content(p); from != now {
			wrong = append(wrong, fmt.Sprintf("web.service runs from %q of %s, but the file has %q", from, p, now))
		}
	}
	return wrong
}

// difference describes the differences between two states.
func difference(got, want map[string]string) []string {
	var lines []string
	for _, key := range slices.Sorted(maps.Keys(want)) {
		if got[key] != want[key] {
			lines = append(lines, fmt.Sprintf("%s: %s, not %s", key, got[key], want[key]))
		}
	}
	for _, key := range slices.Sorted(maps.Keys(got)) {
		if _, expected := want[key]; !expected {
			lines = append(lines, fmt.Sprintf("%s: %s, not there", key, got[key]))
		}
	}
	return lines
}
