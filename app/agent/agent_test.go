package agent

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/system/fsys"
)

// world is a machine whose checks take no time. The tests run on a clock of their own, so hours pass at once.
type world struct {
	due     *Due
	checks  []string // what each check looked at, and "all"
	opened  int
	open    error
	watch   error
	check   func(context.Context) error
	plan    Apply
	applied []string
	roles   []string

	state   State
	cpu     time.Duration
	said    []string
	log     []string
	changes []status.Change
	passed  int // how often others were told about a new status
	reload  chan os.Signal
}

func (w *world) Watch(_ context.Context, due *Due) error {
	awaitTurn()
	w.due = due
	return w.watch
}

func (w *world) Check(ctx context.Context, ids map[string]bool, _ []status.Difference) (Result, error) {
	awaitTurn()
	w.cpu += 20 * time.Millisecond
	looked := "all"
	if ids != nil {
		var names []string
		for id := range ids {
			names = append(names, id)
		}
		slices.Sort(names)
		looked = strings.Join(names, " ")
	}
	w.checks = append(w.checks, looked)
	if w.check != nil {
		return Result{}, w.check(ctx)
	}
	return Result{Resources: 3, Changes: w.changes}, nil
}

func (w *world) Plan(context.Context) (Apply, error) { awaitTurn(); return w.plan, nil }

func (w *world) Apply(_ context.Context, a Apply) error {
	awaitTurn()
	w.applied = append(w.applied, a.PlanHash)
	return nil
}

func (w *world) Enforced() []string { awaitTurn(); return w.roles }
func (w *world) Close()             {}

// run runs an agent while test changes the world.
func (w *world) run(t *testing.T, test func()) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w.reload = make(chan os.Signal, 1)
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() {
			ended <- Run(ctx, Config{
				Open: func(context.Context) (Host, error) {
					awaitTurn()
					w.opened++
					if w.open != nil {
						return nil, w.open
					}
					return w, nil
				},
				Interval: 30 * time.Minute, MaxChanges: 5, Watchdog: 10 * time.Minute, Reload: w.reload,
				State: w.state, Remember: func(s State) error { awaitTurn(); w.state = s; return nil },
				Notify: func(s string) { awaitTurn(); w.said = append(w.said, s) },
				Log:    func(e Event) { awaitTurn(); w.log = append(w.log, e.Text) },
				PassOn: func(context.Context) error { awaitTurn(); w.passed++; return nil },
				CPU:    func() time.Duration { awaitTurn(); return w.cpu },
			})
		}()
		func() {
			turn.Lock()
			defer turn.Unlock()
			pass(time.Second)
			test()
		}()
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}

// turn is held by the test except while time passes, so that the agent sees the world only between the test's changes.
var turn sync.Mutex

func awaitTurn() {
	turn.Lock()
	defer turn.Unlock()
}

func pass(d time.Duration) {
	turn.Unlock()
	defer turn.Lock()
	time.Sleep(d)
	synctest.Wait()
}

func (w *world) want(t *testing.T, checks ...string) {
	t.Helper()
	if !slices.Equal(w.checks, checks) {
		t.Errorf("the agent checked %q, want %q", w.checks, checks)
	}
	w.checks = nil
}

func TestAChangeIsCheckedWithinASecond(t *testing.T) {
	w := &world{}
	w.run(t, func() {
		w.want(t, "all")
		w.due.Resource("file:/b")
		w.due.Resource("file:/a")
		w.due.Resource("file:/b")
		pass(time.Second)
		w.want(t, "file:/a file:/b")
		w.due.Host()
		pass(time.Second)
		w.want(t, "")
		pass(20 * time.Minute)
		w.want(t)
		pass(13 * time.Minute)
		w.want(t, "all")
	})
	if w.opened != 2 {
		t.Errorf("the catalog was read %d times", w.opened)
	}
}

// A file that changes all the time must not cause a mail each time.
func TestOthersAreToldOnceAMinute(t *testing.T) {
	w := &world{changes: []status.Change{{Differs: true}}}
	w.run(t, func() {
		if w.passed != 1 {
			t.Errorf("others were told %d times at the start", w.passed)
		}
		for range 100 {
			w.due.Resource("file:/a")
			pass(time.Second)
		}
		w.changes = nil
		pass(time.Minute)
		if w.passed != 3 {
			t.Errorf("others were told %d times", w.passed)
		}
		w.changes = []status.Change{{Differs: true}}
		w.due.Resource("file:/a")
		pass(time.Second)
	})
	w.changes = nil
	w.run(t, func() { // the next agent tells them what the last one could not
		if w.passed != 4 {
			t.Errorf("after a restart, others were told %d times", w.passed)
		}
	})
}

func TestWhatWasLostIsCheckedOnce(t *testing.T) {
	w := &world{}
	w.run(t, func() {
		w.checks = nil
		for i := range 30000 {
			w.due.Resource(fmt.Sprint("file:/", i%200))
		}
		w.due.Everything("the inotify queue overflowed")
		w.due.Everything("the connection to systemd was lost")
		pass(5 * time.Second)
		w.want(t, "all")
	})
}

func TestAProblemIsTriedAgain(t *testing.T) {
	w := &world{open: errors.New("the catalog has 1 error")}
	w.run(t, func() {
		pass(10 * time.Minute)
		if w.opened < 10 || w.opened > 20 || w.state.Problem != "the catalog has 1 error" || len(w.log) != 1 {
			t.Errorf("opened %d times, problem %q, log %q", w.opened, w.state.Problem, w.log)
		}
		if w.passed != 1 {
			t.Errorf("others were told %d times about one problem", w.passed)
		}
		w.open = nil
		pass(time.Minute)
		w.want(t, "all")
		if w.state.Problem != "" || w.passed != 2 {
			t.Errorf("the problem stays: %q, and others were told %d times", w.state.Problem, w.passed)
		}
		w.open = errors.New("the catalog has 2 errors")
		w.due.Everything("the catalog has changed")
		pass(10 * time.Minute)
		w.open = nil
		w.reload <- syscall.SIGHUP
		pass(time.Second)
		w.want(t, "all")
	})
}

func TestTheAgentWaitsForAnApply(t *testing.T) {
	w := &world{}
	w.run(t, func() {
		w.checks, w.open = nil, &journal.LockedError{}
		w.due.Everything("packages have changed")
		pass(time.Minute)
		w.want(t)
		w.open = nil
		pass(time.Second)
		w.want(t, "all")
		if w.state.Problem != "" {
			t.Error(w.state.Problem)
		}
	})
}

// Security claim: The agent applies only enforced roles, and stops when it has made --max-changes
// changes within an hour. It remembers that count even if it is killed.
func TestEnforcementHasALimit(t *testing.T) {
	w := &world{roles: []string{"web"}}
	w.run(t, func() {
		change := func(plan string, resources ...string) {
			w.plan = Apply{PlanHash: plan, Changes: resources}
			w.due.Resource("file:/a")
			pass(time.Second)
		}
		applied := func(want ...string) {
			t.Helper()
			if !slices.Equal(w.applied, want) {
				t.Errorf("applied %q, want %q", w.applied, want)
			}
		}
		change("1", "a", "b")
		change("2", "a", "b") // the apply had no effect
		applied("1")
		pass(6 * time.Minute)
		applied("1", "2")
		change("3")
		w.plan.Converged = time.Now()
		change("4", "a", "b") // one more than the limit of 5
		applied("1", "2")
		if !strings.Contains(w.state.Stopped, "4 changes") || !strings.Contains(w.log[len(w.log)-1], "has stopped applying") {
			t.Errorf("stopped %q, log %q", w.state.Stopped, w.log)
		}
		pass(3 * time.Hour)
		applied("1", "2")
		w.reload <- syscall.SIGHUP
		pass(time.Second)
		applied("1", "2", "4")
	})
	// Another process goes on with the same limit.
	w.state.Stopped, w.applied = "it was killed", nil
	w.run(t, func() {
		if w.state.Stopped != "it was killed" || w.applied != nil {
			t.Errorf("a new agent applies %q, although the last one had stopped: %q", w.applied, w.state.Stopped)
		}
	})
}

func TestTheAgentWaitsUntilItMayApply(t *testing.T) {
	w := &world{roles: []string{"web"}, plan: Apply{Waits: "the host is paused", Again: time.Minute}}
	w.run(t, func() {
		if w.applied != nil || w.state.Waits != "the host is paused" {
			t.Errorf("applied %q, waits %q", w.applied, w.state.Waits)
		}
		w.plan = Apply{PlanHash: "1", Changes: []string{"a", "b"}}
		pass(time.Minute)
		if !slices.Equal(w.applied, []string{"1"}) || w.state.Waits != "" {
			t.Errorf("after the pause, applied %q, waits %q", w.applied, w.state.Waits)
		}
		w.reload <- syscall.SIGHUP
		pass(time.Second)
		if n := w.state.Changes(time.Now()); n != 2 {
			t.Errorf("after a reload, %d changes count", n)
		}
	})
}

// During a long pause, the agent checks the whole host as often as at other times.
func TestALongPauseDelaysNoCheck(t *testing.T) {
	w := &world{roles: []string{"web"}, plan: Apply{Waits: "the host is paused", Again: 300 * time.Hour}}
	w.run(t, func() {
		w.checks = nil
		pass(3 * time.Hour)
		if len(w.checks) < 5 {
			t.Errorf("in three hours, the agent checked %q", w.checks)
		}
	})
}

// Many machines start with a wrong clock, and correct it later.
func TestAppliesOfTheFutureDoNotCount(t *testing.T) {
	w := &world{roles: []string{"web"}, plan: Apply{PlanHash: "1", Changes: []string{"a"}}}
	w.state.Applies = []Apply{{At: time.Now().AddDate(20, 0, 0), Changes: []string{"a", "b", "c", "d", "e"}}}
	w.run(t, func() {
		if !slices.Equal(w.applied, []string{"1"}) {
			t.Errorf("applied %q, stopped %q", w.applied, w.state.Stopped)
		}
	})
}

// An agent that cannot record anything, as on a full disk, must not look as if all was well.
func TestAnAgentThatRecordsNothingHasAProblem(t *testing.T) {
	dir := t.TempDir()
	if err := os.Chmod(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(folder(dir), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		runs, late time.Duration
		wrong      bool
	}{{3 * time.Hour, -time.Minute, false}, {3 * time.Hour, 10 * time.Minute, false}, {3 * time.Hour, 2 * time.Hour, true}, {time.Second, 9 * time.Hour, false}} {
		release, err := journal.KernelLock{}.Lock(lockFile(dir), journal.Owner{PID: os.Getpid(), StartedAt: time.Now().Add(-c.runs)})
		if err != nil {
			t.Fatal(err)
		}
		if err := Remember(dir)(State{NextAt: time.Now().Add(-c.late)}); err != nil {
			t.Fatal(err)
		}
		if s, process, err := Read(fsys.System("/"), dir); err != nil || process != os.Getpid() || (s.Problem != "") != c.wrong {
			t.Errorf("%+v: process %d, problem %q, %v", c, process, s.Problem, err)
		}
		release()
	}
}

// The watchdog of systemd has to notice if the loop hangs.
func TestTheLoopSaysThatItRuns(t *testing.T) {
	w := &world{}
	alive := func() int {
		return len(slices.DeleteFunc(slices.Clone(w.said), func(s string) bool { return s != "WATCHDOG=1" }))
	}
	w.run(t, func() {
		before := alive()
		pass(20 * time.Minute)
		if alive() < before+4 {
			t.Errorf("the watchdog heard only %d times", alive()-before)
		}
		w.check = func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }
		w.due.Host()
		pass(time.Second)
		before = alive()
		pass(time.Hour)
		if alive() != before {
			t.Error("the watchdog hears from an agent that hangs")
		}
	})
	if w.said[0] != "READY=1" || w.said[len(w.said)-1] != "WATCHDOG=1" && w.said[len(w.said)-1] != "STOPPING=1" {
		t.Errorf("%q", w.said)
	}
}

// Over a day, a file that changes all the time must neither keep a processor busy nor fill the memory.
func TestManyChangesCostLittle(t *testing.T) {
	w := &world{}
	memory := func() uint64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return m.HeapAlloc
	}
	w.run(t, func() {
		var before uint64
		for i := range 100000 {
			if i == 1000 {
				w.checks, w.said = nil, nil
				before = memory()
			}
			w.due.Resource(fmt.Sprint("file:/", i%200))
			pass(864 * time.Millisecond)
			w.checks, w.said = w.checks[:0], w.said[:0]
		}
		if after := memory(); after > before+1<<20 {
			t.Errorf("the memory grew from %d to %d bytes", before, after)
		}
		if share := float64(w.cpu) / float64(24*time.Hour); share > 0.055 {
			t.Errorf("the checks used %.3f of a processor", share)
		}
	})
}
