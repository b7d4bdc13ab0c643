package apply

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
)

func TestApplyConvergesAndASecondOneDoesNothing(t *testing.T) {
	b := newBench(t, prober()...)
	b.after["package:gyrum-prober"] = func() { b.groups["gyrum"] = true }
	plan := b.check()
	b.o.AutoConfirm, b.o.ConfirmPlan = false, plan.PlanHash
	result := b.apply()
	if code := result.ExitCode(); code != drift.ExitOK {
		t.Fatalf("exit code %d: %v, %v", code, results(result.Executed), result.Err)
	}
	same(t, "results", results(result.Executed), []string{
		"package:gyrum-prober applied", "directory:/etc/gyrum applied", "file:/etc/gyrum/prober.yaml applied", "systemd_unit:gyrum-prober.service applied"})
	if result.Executed.DryRun || result.After.Follows != result.Executed.RunID || result.After.RunID == result.Executed.RunID || len(result.After.Items) != 0 {
		t.Errorf("reports: %+v, %+v", result.Executed, result.After)
	}
	if result.Executed.Items[0].Pass != 1 || result.Executed.PlanHash != plan.PlanHash {
		t.Errorf("executed: %+v", result.Executed)
	}
	if n := b.state().Number; n != 1 {
		t.Errorf("apply number %d", n)
	}
	if b.lock.owner != nil {
		t.Error("the lock is still held")
	}

	// An approval is spent once, even when the host is where it was.
	again := b.apply()
	if !again.Refused || again.ExitCode() != drift.ExitRefused || again.Executed != nil || len(again.Plan.Items) != 0 {
		t.Errorf("a spent approval: %+v", again)
	}
	b.o.ConfirmPlan = ""
	b.did = nil
	quiet := b.apply()
	if code := quiet.ExitCode(); code != drift.ExitOK || len(b.did) != 0 || len(quiet.Executed.Items) != 0 || b.ended != 2 {
		t.Errorf("second apply: exit code %d, did %v, finished %d times", code, b.did, b.ended)
	}
	if n := b.state().Number; n != 1 {
		t.Errorf("apply number %d after an apply that did nothing", n)
	}
}

func TestAPlanIsConfirmedOrNothingHappens(t *testing.T) {
	yes := func(*drift.Report) (bool, error) { return true, nil }
	no := func(*drift.Report) (bool, error) { return false, nil }
	for name, tt := range map[string]struct {
		set     func(*Options, string)
		refused string
		how     string
	}{
		"by its hash":         {func(o *Options, hash string) { o.ConfirmPlan = hash }, "", journal.ByHash},
		"by a yes":            {func(o *Options, _ string) { o.Confirm = yes }, "", journal.ByYes},
		"by a flag":           {func(o *Options, _ string) { o.AutoConfirm = true }, "", journal.ByFlag},
		"not by another hash": {func(o *Options, _ string) { o.ConfirmPlan = "sha256:00" }, "is not the plan that the host needs now", ""},
		"not by a no":         {func(o *Options, _ string) { o.Confirm = no }, "was not confirmed", ""},
		"not by nobody":       {func(*Options, string) {}, "no terminal", ""},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, "r", file("/a", "1"))
			b.o.AutoConfirm = false
			tt.set(&b.o, b.check().PlanHash)
			b.o.Confirmer = journal.Confirmer{User: "root", SudoUser: "jo", Via: "terminal"}
			before := b.fs.Power.Count()
			result := b.apply()
			if tt.refused == "" {
				if result.Refused || len(b.did) != 1 {
					t.Fatalf("refused %v (%s), did %v", result.Refused, result.Why, b.did)
				}
				want := journal.Confirmer{How: tt.how, User: "root", SudoUser: "jo", Via: "terminal"}
				if got := readStart(t, b).Confirmed; got != want {
					t.Errorf("confirmed %+v, want %+v", got, want)
				}
				return
			}
			if !result.Refused || !strings.Contains(result.Why, tt.refused) || result.ExitCode() != drift.ExitRefused || len(result.Plan.Items) != 1 {
				t.Errorf("result %+v", result)
			}
			if len(b.did) != 0 || b.fs.Power.Count() != before {
				t.Errorf("did %v and wrote to the state folder", b.did)
			}
		})
	}
}

func TestARunRecordsSoMuchOutput(t *testing.T) {
	b := newBench(t, "r", command("a", false), command("b", false), command("c", false))
	long, short := raw(`"%s"`, strings.Repeat("x", maxOutput*2/3)), raw(`"short"`)
	b.prints = map[string]json.RawMessage{"command:a": long, "command:b": long, "command:c": short}
	items := b.apply().Executed.Items
	if len(items) != 3 || len(items[0].Result.Output) != len(long) || string(items[2].Result.Output) != string(short) {
		t.Fatalf("%d items, or an output is missing", len(items))
	}
	if r := items[1].Result; r.Output != nil || r.Status != drift.Applied || !strings.Contains(r.Note, "command:b") {
		t.Errorf("%d bytes are recorded, %s, %s", len(r.Output), r.Status, r.Note)
	}
}

func TestAPlanThatMovedIsRefusedWithTheFreshOne(t *testing.T) {
	b := newBench(t, "r", file("/a", "1"))
	b.o.AutoConfirm, b.o.ConfirmPlan = false, b.check().PlanHash
	b.values["file:/a"] = "another hand's"
	result := b.apply()
	if !result.Refused || len(result.Plan.Items) != 1 || result.Plan.PlanHash == b.o.ConfirmPlan {
		t.Errorf("result %+v", result)
	}
}

func TestAnotherApplyInBetween(t *testing.T) {
	b := newBench(t, "r", file("/a", "1"))
	b.o.AutoConfirm = false
	// While a person reads the plan, a timer's apply does it.
	b.o.Confirm = func(*drift.Report) (bool, error) {
		other := b.o
		other.AutoConfirm, other.Confirm = true, nil
		if _, err := Run(context.Background(), &other); err != nil {
			t.Error(err)
		}
		b.values["file:/a"] = "moved on"
		return true, nil
	}
	result := b.apply()
	if !result.Refused || !strings.Contains(result.Why, "another apply ran") || len(b.did) != 1 {
		t.Errorf("result %+v, did %v", result, b.did)
	}
}

func TestASecondApplyIsTurnedAway(t *testing.T) {
	b := newBench(t, "r", file("/a", "1"))
	b.lock.owner = &journal.Owner{PID: 42, StartedAt: epoch}
	_, err := Run(context.Background(), &b.o)
	if !errors.Is(err, journal.ErrLocked) || drift.ErrorCode(err) != drift.ExitLocked || !strings.Contains(err.Error(), "process 42, started 2026-05-06T10:00:00Z") {
		t.Errorf("error %v", err)
	}
	// Also when it is the running apply that spoils the second one's plan.
	b.o.AutoConfirm, b.o.ConfirmPlan = false, "sha256:0"
	b.lock.owner = nil
	b.before["file:/a"] = func() { b.lock.owner = &journal.Owner{PID: 42, StartedAt: epoch} }
	if _, err := Run(context.Background(), &b.o); !errors.Is(err, journal.ErrLocked) {
		t.Errorf("error %v", err)
	}
	if r := b.check(); len(r.Items) != 1 {
		t.Errorf("a check beside it: %v", entries(r))
	}
}

func TestAnotherHandBetweenPlanAndAction(t *testing.T) {
	for name, tt := range map[string]struct {
		declared []any
		// meddle happens just before the last file is looked at for its action.
		meddle func(*bench)
		want   []string
		code   int
	}{
		"blocks the item": {[]any{"r", file("/a", "1"), file("/b", "1")},
			func(b *bench) { b.values["file:/b"] = "theirs" }, []string{"file:/a applied", "file:/b blocked"}, drift.ExitError},
		"blocks it also when it did what was declared": {[]any{"r", file("/a", "1"), file("/b", "1")},
			func(b *bench) { b.values["file:/b"] = "1" }, []string{"file:/a applied", "file:/b blocked"}, drift.ExitError},
		"is not told apart from a package's scripts": {[]any{"r", pkg("p"), file("/b", "1")},
			func(b *bench) { b.values["file:/b"] = "theirs" }, []string{"package:p applied", "file:/b applied"}, drift.ExitOK},
		"is not told apart from a command": {[]any{"r", command("c", false), file("/b", "1")},
			func(b *bench) { b.values["file:/b"] = "1" }, []string{"command:c applied", "file:/b skipped"}, drift.ExitOK},
		"that changes only what is volatile is none": {[]any{"r", file("/a", "1"), file("/b", "1")},
			func(b *bench) { b.noise++ }, []string{"file:/a applied", "file:/b applied"}, drift.ExitOK},
		"that hides the state": {[]any{"r", file("/a", "1"), file("/b", "1")},
			func(b *bench) { b.unseen["file:/b"] = "gone dark" }, []string{"file:/a applied", "file:/b blocked"}, drift.ExitError},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, tt.declared...)
			b.o.AutoConfirm, b.o.ConfirmPlan = false, b.check().PlanHash
			var once sync.Once
			b.acting["file:/b"] = func() { once.Do(func() { tt.meddle(b) }) }
			result := b.apply()
			same(t, "results", results(result.Executed), tt.want)
			if code := result.ExitCode(); code != tt.code {
				t.Errorf("exit code %d, want %d", code, tt.code)
			}
		})
	}
}

func TestARestartThatProvesUnnecessaryIsSkipped(t *testing.T) {
	conf := file("/etc/a", "1")
	b := newBench(t, "r", conf, unit("u.service", conf.ID))
	b.values[conf.ID] = "0"
	b.units["u.service"] = map[string]string{conf.ID: "0"}
	b.after[conf.ID] = func() { b.units["u.service"] = map[string]string{conf.ID: "1"} } // something restarted it already
	result := b.apply()
	same(t, "results", results(result.Executed), []string{"file:/etc/a applied", "systemd_unit:u.service skipped"})
	if code := result.ExitCode(); code != drift.ExitOK || len(b.did) != 1 {
		t.Errorf("exit code %d, did %v", code, b.did)
	}
}

func TestALoopThatEndsDuringTheApplyStillGetsItsStart(t *testing.T) {
	conf := file("/etc/a", "1")
	for name, inputs := range map[string][]string{"the file is an input": {conf.ID}, "it is none": nil} {
		t.Run(name, func(t *testing.T) {
			service := unit("u.service", inputs...)
			service.Loops = true
			b := newBench(t, "r", conf, service)
			b.after[conf.ID] = func() { b.units["u.service"] = map[string]string{conf.ID: "1"} }

			result := b.apply()

			same(t, "actions", b.did, []string{"write " + conf.ID, "start " + service.ID})
			if code := result.ExitCode(); code != drift.ExitOK {
				t.Errorf("exit code %d", code)
			}
		})
	}
}

func TestWhatAProviderDidNotBringBlocksTheItem(t *testing.T) {
	conf := file("/f", "1")
	conf.Group = "g"
	b := newBench(t, "r", pkg("p"), conf)
	result := b.apply()
	same(t, "results", results(result.Executed), []string{"package:p applied", "file:/f blocked"})
	if text := result.Executed.Items[1].Result.Error; text != "group g does not exist (no earlier package or command created it)" {
		t.Errorf("error %q", text)
	}
}

// Contract: what lies below the path of what failed, and what names it. After a package or a command, the rest of its role and
// the roles that require it.
func TestAFailureHoldsBackWhatCouldHaveNeededIt(t *testing.T) {
	conf := file("/etc/conf", "1")
	owned := file("/owned", "1")
	owned.Group = "g"
	declared := []any{"host", pkg("h"), "a", dir("/srv"), file("/srv/x", "1"), conf, unit("u.service", conf.ID), owned, file("/a", "1"),
		"b<a", file("/b", "1"), "c<b", file("/c", "1"), "d", file("/d", "1")}
	all := []string{"package:h", "directory:/srv", "file:/srv/x", "file:/etc/conf", "systemd_unit:u.service", "file:/owned", "file:/a",
		"file:/b", "file:/c", "file:/d"}
	for name, tt := range map[string]struct {
		set func(*bench)
		// ended is how the item that the case is about ends, held are those that wait for it.
		ended string
		held  []string
	}{
		"a file":                     {func(b *bench) { b.fail["file:/a"] = errors.New("EIO") }, "file:/a failed", nil},
		"a folder":                   {func(b *bench) { b.fail["directory:/srv"] = errors.New("EIO") }, "directory:/srv failed", []string{"file:/srv/x"}},
		"an input":                   {func(b *bench) { b.fail[conf.ID] = errors.New("EIO") }, "file:/etc/conf failed", []string{"systemd_unit:u.service"}},
		"a file that nobody can see": {func(b *bench) { b.unseen[conf.ID] = "EACCES" }, "file:/etc/conf blocked", []string{"systemd_unit:u.service"}},
		"a package of a role that nobody requires": {func(b *bench) { b.fail["package:h"] = errors.New("EIO") }, "package:h failed", nil},
		"a command": {func(b *bench) {
			b.declare(slices.Insert(slices.Clone(declared), 3, any(command("c", false)))...)
			b.fail["command:c"] = errors.New("exit status 1")
		}, "command:c failed", all[1:9]},
	} {
		for _, parallel := range []int{1, 3} {
			t.Run(name, func(t *testing.T) {
				b := newBench(t, declared...)
				b.groups["g"] = true
				tt.set(b)
				b.o.Parallel = parallel
				id, _, _ := strings.Cut(tt.ended, " ")
				result := b.apply()
				for _, it := range result.Executed.Items {
					got, want := it.Resource.ID+" "+string(it.Result.Status), it.Resource.ID+" applied"
					if it.Resource.ID == id {
						want = tt.ended
					} else if slices.Contains(tt.held, it.Resource.ID) {
						want = it.Resource.ID + " skipped"
						if it.Result.Error != "held back: "+tt.ended {
							t.Errorf("%s: %q", it.Resource.ID, it.Result.Error)
						}
					}
					if got != want {
						t.Errorf("got %s, want %s", got, want)
					}
				}
				if code := result.ExitCode(); code != drift.ExitError {
					t.Errorf("exit code %d", code)
				}
			})
		}
	}
}

// A check says the same before anything runs.
func TestACheckTellsWhatWouldBeHeldBack(t *testing.T) {
	b := newBench(t, "a", dir("/srv"), file("/srv/x", "1"), file("/a", "1"), "b<a", pkg("p"), file("/b", "1"), "c<b", file("/c", "1"), "d", file("/d", "1"))
	b.has(dir("/srv"))
	b.unseen["directory:/srv"], b.unseen["package:p"] = "EACCES", "EACCES"
	held := map[string]string{"file:/srv/x": "directory:/srv", "file:/b": "package:p", "file:/c": "package:p"}
	for _, it := range b.check().Items {
		by := held[it.Resource.ID]
		if note := "hold this back: " + by; it.HeldBack != by || strings.Contains(it.Note, "hold this back") != (by != "") || by != "" && !strings.Contains(it.Note, note) {
			t.Errorf("%s: held back by %q, note %q", it.Resource.ID, it.HeldBack, it.Note)
		}
	}
}

func TestAFailedActionFailsTheRunAlsoWhenItLeftWhatWasDeclared(t *testing.T) {
	b := newBench(t, "r", command("c", false))
	b.fail["command:c"] = errors.New("exit status 7")
	b.after["command:c"] = nil
	b.world.before["command:c"] = func() {
		if len(b.did) > 0 {
			b.values["command:c"] = "ran"
		}
	}
	result := b.apply()
	if code := result.ExitCode(); code != drift.ExitError || len(result.After.Items) != 0 {
		t.Errorf("exit code %d, left %v", code, entries(result.After))
	}
}

func TestACommandThatIsNotIdempotentRunsOnceAnApply(t *testing.T) {
	b := newBench(t, "r", command("c", true))
	if code := b.check().ExitCode(); code != drift.ExitOK {
		t.Errorf("check: exit code %d", code)
	}
	for range 2 {
		b.did = nil
		result := b.apply()
		same(t, "done", b.did, []string{"run command:c"})
		same(t, "left", entries(result.After), []string{"run command:c warn"})
		if code := result.ExitCode(); code != drift.ExitOK {
			t.Errorf("exit code %d", code)
		}
	}
	if n := b.state().Number; n != 2 {
		t.Errorf("apply number %d", n)
	}
}

func TestPasses(t *testing.T) {
	for name, tt := range map[string]struct {
		auto bool
		// undo is what else happens once /a is written.
		undo func(*bench)
		want []string
		code int
	}{
		"what was disturbed is healed by a second pass": {true, func(b *bench) { b.values["file:/z"] = "0" },
			[]string{"file:/a applied", "file:/z applied"}, drift.ExitOK},
		"which only a standing yes allows": {false, func(b *bench) { b.values["file:/z"] = "0" }, []string{"file:/a applied"}, drift.ExitDrift},
		"no progress ends it":              {true, func(b *bench) { delete(b.values, "file:/a") }, []string{"file:/a applied"}, drift.ExitDrift},
		"three passes are the end": {true, func(b *bench) {
			b.values["file:/z"] = "0"
			b.after["file:/z"] = func() { b.values["file:/a"] = "0" }
		}, []string{"file:/a applied", "file:/z applied", "file:/a applied"}, drift.ExitDrift},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, "r", file("/a", "1"), file("/z", "1"))
			b.has(file("/z", "1"))
			b.after["file:/a"] = func() { tt.undo(b) }
			if !tt.auto {
				b.o.AutoConfirm, b.o.ConfirmPlan = false, b.check().PlanHash
			}
			result := b.apply()
			same(t, "results", results(result.Executed), tt.want)
			for i, it := range result.Executed.Items {
				if it.Pass != i+1 {
					t.Errorf("%s: pass %d", it.Resource.ID, it.Pass)
				}
			}
			if code := result.ExitCode(); code != tt.code {
				t.Errorf("exit code %d, want %d", code, tt.code)
			}
		})
	}
}

func TestASignalLetsTheGroupInHandFinish(t *testing.T) {
	b := newBench(t, "r", file("/a", "1"), file("/b", "1"), command("c", false))
	ctx, stop := context.WithCancel(context.Background())
	b.after["file:/a"] = stop
	result, err := Run(ctx, &b.o)
	if err != nil {
		t.Fatal(err)
	}
	same(t, "results", results(result.Executed), []string{"file:/a applied", "file:/b applied", "command:c skipped"})
	if !result.Interrupted || result.ExitCode() != drift.ExitError || b.ended != 1 {
		t.Errorf("interrupted %v, exit code %d, finished %d times", result.Interrupted, result.ExitCode(), b.ended)
	}
	same(t, "left", entries(result.After), []string{"run command:c"})
	if _, err := Run(ctx, &b.o); !errors.Is(err, context.Canceled) || drift.ErrorCode(err) != drift.ExitError {
		t.Errorf("an apply that is stopped before it began: %v", err)
	}
}

// A file system hangs from the moment when the run is told to stop.
func TestAStoppedRunDoesNotWaitForTheLastLook(t *testing.T) {
	defer func(was time.Duration) { lastLook = was }(lastLook)
	lastLook = time.Millisecond
	b := newBench(t, "r", file("/a", "1"), command("c", false))
	stopped, stop := context.WithCancel(context.Background())
	b.after["file:/a"] = stop
	b.look = func(ctx context.Context) {
		if stopped.Err() != nil {
			<-ctx.Done()
		}
	}
	result, err := Run(stopped, &b.o)
	if err != nil {
		t.Fatal(err)
	}
	if !result.Interrupted || result.After != nil || !errors.Is(result.Err, context.Canceled) || result.ExitCode() != drift.ExitError {
		t.Errorf("%+v", result)
	}
	same(t, "results", results(result.Executed), []string{"file:/a applied", "command:c skipped"})
}

func TestAStateFolderThatCannotBeWrittenStopsTheApplyBeforeTheFirstAction(t *testing.T) {
	for _, failure := range []error{syscall.ENOSPC, syscall.EROFS, syscall.EACCES} {
		for _, call := range []string{"mkdir", "create", "write", "sync"} {
			b := newBench(t, "r", file("/a", "1"))
			b.fs.Inject = func(did, name string) error {
				if did == call {
					return failure
				}
				return nil
			}
			_, err := Run(context.Background(), &b.o)
			if !errors.Is(err, failure) || len(b.did) != 0 || drift.ErrorCode(err) != drift.ExitError || b.lock.owner != nil {
				t.Errorf("%s fails with %v: did %v, error %v", call, failure, b.did, err)
			}
		}
	}
}

func TestADiskThatFillsUpInTheMiddleLosesNoOutcome(t *testing.T) {
	b := newBench(t, "r", file("/a", "1"), file("/b", "1"))
	full := false
	b.after["file:/a"] = func() { full = true }
	b.fs.Inject = func(call, name string) error {
		switch {
		case call == "unlink" && name == ".reserve":
			full = false // the reserve is the room that the journal needs
		case call == "write" && full:
			return syscall.ENOSPC
		}
		return nil
	}
	result := b.apply()
	if code := result.ExitCode(); code != drift.ExitOK || result.Err != nil {
		t.Errorf("exit code %d, %v", code, result.Err)
	}
	if state := b.state(); len(state.Interrupted) != 0 || state.Number != 1 {
		t.Errorf("state %+v", state)
	}
}

func TestAJournalThatBreaksInTheMiddleStopsTheRun(t *testing.T) {
	b := newBench(t, "r", file("/a", "1"), pkg("p"))
	broken := false
	b.after["file:/a"] = func() { broken = true }
	b.fs.Inject = func(call, name string) error {
		if broken && call == "write" {
			return syscall.EIO
		}
		return nil
	}
	result := b.apply()
	same(t, "done", b.did, []string{"write file:/a"})
	if result.ExitCode() != drift.ExitError || !errors.Is(result.Err, syscall.EIO) || result.Executed.Items[1].Result.Status != drift.Skipped {
		t.Errorf("result %v, error %v", results(result.Executed), result.Err)
	}
	b.fs.Inject = nil
	r := b.check()
	if len(r.Interrupted) != 1 || r.Interrupted[0].Resource != "file:/a" {
		t.Errorf("interrupted %+v", r.Interrupted)
	}
}

func TestTimesAreUTCAndNothingEndsBeforeItBegan(t *testing.T) {
	b := newBench(t, "r", file("/a", "1"))
	kolkata := time.FixedZone("IST", 5*3600+1800)
	now := epoch.In(kolkata)
	var mu sync.Mutex
	b.o.Clock = func() time.Time {
		mu.Lock()
		defer mu.Unlock()
		now = now.Add(-time.Hour) // a clock that is set back all the time, without a monotonic reading
		return now
	}
	result := b.apply()
	for _, r := range []*drift.Report{result.Executed, result.After} {
		if r.FinishedAt.Before(r.StartedAt) || r.StartedAt.Location() != time.UTC {
			t.Errorf("from %v to %v", r.StartedAt, r.FinishedAt)
		}
	}
	if ms := result.Executed.Items[0].Result.DurationMS; ms != 0 {
		t.Errorf("took %d ms", ms)
	}
}

func TestRolesRunBesideEachOther(t *testing.T) {
	shared := file("/a2", "1")
	b := newBench(t, "host", file("/h", "1"), "a", file("/a1", "1"), shared, "b", file("/b1", "1"), unit("b.service", shared.ID), "c<a", file("/c1", "1"))
	b.values[shared.ID] = "0"
	b.o.Parallel = 4
	result := b.apply()
	if code := result.ExitCode(); code != drift.ExitOK || len(b.did) != 6 {
		t.Fatalf("exit code %d, did %v", code, b.did)
	}
	before := func(first, second string) {
		if slices.Index(b.did, first) > slices.Index(b.did, second) {
			t.Errorf("%s came before %s: %v", second, first, b.did)
		}
	}
	for _, id := range []string{"write file:/a1", "write file:/b1", "write file:/c1"} {
		before("write file:/h", id)
	}
	before("write file:/a1", "write file:/a2")
	before("write file:/a2", "write file:/c1")
	before("write file:/a2", "start systemd_unit:b.service")
}

// readStart reads the first record of the newest run.
func readStart(t *testing.T, b *bench) *journal.Start {
	t.Helper()
	run, err := journal.Read(b.fs, stateDir, b.state().LastRun)
	if err != nil {
		t.Fatal(err)
	}
	return run.Start
}

func TestAUnitIsLookedAtOnceItsReloadIsDone(t *testing.T) {
	b := newBench(t, "r", file("/etc/a", "1"), unit("u.service"), file("/etc/b", "1"))
	b.apply()
	if b.settled != 1 {
		t.Errorf("settled %d times for one unit", b.settled)
	}
	b = newBench(t, "r", file("/etc/a", "1"), unit("u.service"))
	b.unsettled = errors.New("daemon-reload: timed out")
	result := b.apply()
	same(t, "results", results(result.Executed), []string{"file:/etc/a applied", "systemd_unit:u.service blocked"})
	if text := result.Executed.Items[1].Result.Error; !strings.Contains(text, "daemon-reload: timed out") {
		t.Errorf("error %q", text)
	}
}

// The first apply records which host the machine is. A copied disk does not make another machine that host.
func TestAnotherHostsRecordIsRefused(t *testing.T) {
	const one, two = "0123456789abcdef0123456789abcdef\n", "fedcba9876543210fedcba9876543210\n"
	b := newBench(t, "r", file("/a", "1"))
	b.fs.AddFile("/etc/machine-id", one, 0o444)
	b.apply()
	b.declare("r", file("/b", "1"))
	b.o.Target.Host = "other"
	b.did = nil
	_, err := Run(t.Context(), &b.o)
	if code := drift.ErrorCode(err); code != drift.ExitRefused || len(b.did) != 0 {
		t.Errorf("exit code %d, did %v: %v", code, b.did, err)
	}
	b.o.Rename = true
	b.apply()
	b.o.Rename = false
	b.apply() // it is the other host now
	b.fs.AddFile("/etc/machine-id", two, 0o444)
	b.o.Target.Host = "t"
	b.apply()
	if got := b.state().Host; got != "t" {
		t.Errorf("the machine is %s", got)
	}
}
