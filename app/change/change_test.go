package change_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
)

const (
	motd      = "/etc/motd"
	loginTime = 2 * time.Minute
	terminal  = "terminal"
)

// bench is a machine and the catalog that its commands use.
type bench struct {
	*changetest.Machine
	t       *testing.T
	catalog string
}

// onMachine runs a test with a new machine, in virtual time.
func onMachine(t *testing.T, test func(*bench)) {
	synctest.Test(t, func(t *testing.T) { test(newBench(t, changetest.Plugins(t))) })
}

func newBench(t *testing.T, store *plugin.Store) *bench {
	return &bench{Machine: changetest.NewMachine(t, store, "web-1"), t: t}
}

func (b *bench) declare(resources ...string) { b.declareWith("", resources...) }

func (b *bench) declareWith(settings string, resources ...string) {
	b.catalog = changetest.Catalog(b.t, settings, strings.Join(resources, ""), b.Name)
}

// result is how a request has ended. text has its notes and its error.
type result struct {
	*change.Outcome
	t    *testing.T
	code int
	text string
}

func (b *bench) doWith(r change.Runner, q change.Request) result {
	done := resultOf(b.t.Context(), r, q)
	done.t = b.t
	return done
}

func resultOf(ctx context.Context, r change.Runner, q change.Request) result {
	outcome, err := r.Do(ctx, q)
	code, message := exit.Split(err)
	text := r.Observer.(*changetest.Transcript).String()
	if message != nil {
		text += "error: " + message.Error()
	}
	return result{Outcome: outcome, code: code, text: text}
}

func (b *bench) do(q change.Request) result { return b.doWith(b.Runner(b.catalog, terminal), q) }

// overSSH serves a request of a controller that protects the login.
func (b *bench) overSSH(q change.Request) result {
	q.GuardLogin = loginTime
	q.Connection = changetest.Connection
	return b.doWith(b.Runner(b.catalog, change.ViaSSH), q)
}

func (r result) want(code int, phrases ...string) result {
	r.t.Helper()
	if r.code != code {
		r.t.Fatalf("exit code %d, want %d:\n%s", r.code, code, r.text)
	}
	for _, phrase := range phrases {
		if !strings.Contains(r.text, phrase) {
			r.t.Fatalf("%q is missing:\n%s", phrase, r.text)
		}
	}
	return r
}

func (r result) run() string { return r.Result.Executed.RunID }

func confirmed(kind change.Kind) change.Request {
	q := change.New(kind)
	q.AutoConfirm = true
	return q
}

func apply() change.Request { return confirmed(change.Apply) }

func applyWithin(d time.Duration) change.Request {
	q := apply()
	q.ConfirmWithin = d
	return q
}

func undoOf(run string) change.Request {
	q := confirmed(change.Undo)
	q.Run = run
	return q
}

// overruling is undoOf with --allow-rollback.
func overruling(run string) change.Request {
	q := undoOf(run)
	q.Overrules = true
	return q
}

func confirm(run string) change.Request { return change.Request{Kind: change.Confirm, Run: run} }

func reject(run string) change.Request {
	return change.Request{Kind: change.Confirm, Run: run, Reject: true}
}

// wait lets time pass, and the timer finish what it has begun.
func wait(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func (b *bench) wantContent(file, want string) {
	b.t.Helper()
	if got := b.Content(file); got != want {
		b.t.Fatalf("%s has %q, want %q", file, got, want)
	}
}

// wantSettled fails if the machine has a timer or keeps anything for a confirmation.
func (b *bench) wantSettled() {
	b.t.Helper()
	pending, err := undo.ReadPending(b.StateDir)
	if pending != nil || err != nil || b.Timer.IsRunning() {
		b.t.Fatalf("a run is pending: %v, %v", pending, err)
	}
	for _, pattern := range []string{"unconfirmed.json", "contents/*.unconfirmed"} {
		left, err := filepath.Glob(filepath.Join(b.StateDir, pattern))
		if len(left) > 0 || err != nil {
			b.t.Fatalf("left in the state directory: %v, %v", left, err)
		}
	}
}

func TestOnlyAConfirmedPlanIsExecuted(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.declare(changetest.File(motd, "new"))
		q := change.New(change.Apply)
		plan := b.do(q).want(drift.ExitRefused, "nothing was changed", "planned: 1 items").Plan
		q.ConfirmPlan = "sha256:" + strings.Repeat("0", 64)
		b.do(q).want(drift.ExitRefused)
		declining := b.Runner(b.catalog, terminal)
		declining.Ask = func(*change.Outcome) (bool, error) { return false, nil }
		b.doWith(declining, change.New(change.Apply)).want(drift.ExitRefused)
		b.wantContent(motd, "")

		q.ConfirmPlan = plan.PlanHash
		b.do(q).want(drift.ExitOK)
		b.wantContent(motd, "new")
		b.wantSettled()
	})
}

func TestASelectionLimitsTheApply(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.declare(changetest.File(motd, "new"), changetest.Site("new"))
		q := apply()
		q.Selection.Only = []string{"site,systemd_unt"}
		b.do(q).want(drift.ExitUsage, "did you mean systemd_unit?")
		q.Selection = change.Selection{Only: []string{"site"}, Skip: []string{"systemd_unit"}, Ignore: []string{"file:" + changetest.AppConfig}}
		b.do(q).want(drift.ExitOK)
		b.wantContent(motd, "new")
		b.wantContent(changetest.AppConfig, changetest.Working)
		want := "--only site --skip systemd_unit --ignore file:" + changetest.AppConfig
		if got := strings.Join(q.Selection.Arguments(), " "); got != want {
			b.t.Errorf("the arguments are %s, want %s", got, want)
		}
	})
}

func TestAPauseBlocksEverythingButAnUndo(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.declare(changetest.File(motd, "first"))
		b.do(apply()).want(drift.ExitOK)
		b.do(change.Request{Kind: change.Pause, PauseFor: time.Hour, Reason: "migration"}).want(drift.ExitOK)
		b.do(change.Request{Kind: change.Pause, PauseFor: time.Minute, Reason: "shorter"}).want(drift.ExitRefused, "migration")

		b.declare(changetest.File(motd, "second"))
		planning := b.Runner(b.catalog, terminal)
		planning.AlwaysPlan = true
		b.doWith(planning, apply()).want(drift.ExitRefused, "root paused the applies", "planned: 1 items")
		b.do(undoOf("last")).want(drift.ExitOK)
		b.wantContent(motd, "")

		wait(time.Hour)
		b.do(apply()).want(drift.ExitOK)
		b.wantContent(motd, "second")
	})
}

func TestAPauseThatBeginsDuringTheQuestionCounts(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.declare(changetest.File(motd, "new"))
		asking := b.Runner(b.catalog, terminal)
		asking.Ask = func(*change.Outcome) (bool, error) {
			b.do(change.Request{Kind: change.Pause, PauseFor: time.Hour, Reason: "migration"}).want(drift.ExitOK)
			return true, nil
		}
		b.doWith(asking, change.New(change.Apply)).want(drift.ExitRefused, "migration")
		b.wantContent(motd, "")

		b.do(change.Request{Kind: change.Pause, EndPause: true}).want(drift.ExitOK)
		b.do(apply()).want(drift.ExitOK)
	})
}

func TestAnUndoRestoresTheFilesAndRestartsTheirService(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.declare(changetest.Site("new"))
		b.do(undoOf("last")).want(drift.ExitError, "no apply of this host has changed anything")
		run := b.do(apply()).want(drift.ExitOK).run()
		plan, err := change.PlanUndo(b.t.Context(), b.Runner(b.catalog, terminal).Config, run)
		if err != nil || len(plan.Changes) != 2 || len(plan.Lost)+len(plan.Later) > 0 {
			b.t.Fatalf("the plan of the undo is %+v, %v", plan, err)
		}

		starts := b.Units.Starts(changetest.App)
		b.do(undoOf("last")).want(drift.ExitOK)
		b.wantContent(changetest.AppConfig, changetest.Working)
		if got := b.Units.Starts(changetest.App); got != starts+1 {
			b.t.Errorf("the undo has started the service %d times", got-starts)
		}
		b.do(undoOf("last")).want(drift.ExitOK, "was itself an undo")
		b.wantContent(changetest.AppConfig, "new")
	})
}

func TestACleanupRemovesOnlyUnmodifiedFiles(t *testing.T) {
	changetest.NeedRoot(t)
	onMachine(t, func(b *bench) {
		dir := b.t.TempDir()
		kept, edited, dropped := filepath.Join(dir, "kept"), filepath.Join(dir, "edited"), filepath.Join(dir, "dropped")
		b.declare(changetest.File(kept, "new"), changetest.File(edited, "new"), changetest.File(dropped, "new"))
		b.do(apply()).want(drift.ExitOK)
		b.do(confirmed(change.Cleanup)).want(drift.ExitOK, "there is nothing to clean up")

		if err := os.WriteFile(edited, []byte("by hand"), 0o644); err != nil {
			b.t.Fatal(err)
		}
		b.declare(changetest.File(kept, "new"))
		q := confirmed(change.Cleanup)
		q.DryRun = true
		b.do(q).want(drift.ExitDrift, "planned: 1 items")
		b.do(confirmed(change.Cleanup)).want(drift.ExitOK, "Somebody changed these")
		left, err := filepath.Glob(filepath.Join(dir, "*"))
		if err != nil || !slices.Equal(left, []string{edited, kept}) {
			b.t.Errorf("the cleanup has left %v, %v", left, err)
		}
	})
}

func TestADamagedRecordOfAnUnconfirmedChangeIsReplaced(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.declare(changetest.File(motd, "first"))
		b.overSSH(apply()).want(drift.ExitOK)
		if err := os.WriteFile(filepath.Join(b.StateDir, "unconfirmed.json"), []byte("{"), 0o600); err != nil {
			b.t.Fatal(err)
		}
		b.declare(changetest.File(motd, "second"))
		b.do(apply()).want(drift.ExitOK)
		b.wantSettled()
	})
}
