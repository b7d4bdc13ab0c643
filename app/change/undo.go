package change

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/change/local"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/outcome"
	"gyrum.ai/internal/util/advice"
)

// undo applies a temporary catalog that declares the state before a run.
func (r *run) undo(ctx context.Context) error {
	return r.withUndo(func(run *local.Run, result *undo.Result, c engine.Config) (err error) {
		id := run.Summary.RunID
		r.isAskedFor = r.mayRefuse(id)
		r.isGuardedUndo = r.isAskedFor && r.UndoOn != Never
		r.Origin.Undoes = id
		r.Origin.Incomplete = len(result.Impossible) > 0
		r.isPartialUndo = len(result.Impossible)+len(result.Kept) > 0
		r.outcome.Lost = result.Impossible
		r.outcome.EditedSince = result.Later
		r.undoneLog = run.Log
		r.reversal = result
		takesBackUndo := undo.IsUndo(run.Log) && !r.attended
		if takesBackUndo { // nothing returns that was not there a moment ago
			result.Returning = nil
		} else if undo.IsUndo(run.Log) {
			r.Observer.Note("run %s was itself an undo; this reapplies the changes that it reverted", id)
		}
		if len(run.Log.Damage) > 0 {
			r.Observer.Note("the record of run %s is damaged, so review this plan carefully: %s", id, run.Log.Damage[0])
		}
		r.Observer.List("This cannot be undone:", result.Impossible)
		r.Observer.List("These have changed again since that run, and the undo reverts any such change that is still in effect:", result.Later)
		r.Observer.List("These are new, but stay, because they have been written to since that run:", result.Kept)
		r.Observer.List("A restart may have reset these, and only the next apply sets them again:", leftReset(run.Log))
		if !r.AutoConfirm && r.ConfirmPlan == "" {
			r.noteEach("the undo restores", result.Returning)
		}
		if r.isOfPerson() && len(result.Unrestored) > 0 {
			files := text.SomeNames(result.Unrestored)
			r.outcome.Unrestored = "the undo is incomplete, because it cannot restore " + files
		} else if r.attended && len(result.Impossible) > 0 {
			r.ifIdle = fmt.Errorf("nothing was restored: what run %s changed either cannot be undone or is already as before", id)
		}
		if r.isAskedFor && r.Confirmer.Approval == "" { // a failure would stop the rollout of a hub
			r.mayStayDown = slices.Concat(failedBefore(run.Log), r.projectsOf(run.Log))
		}
		if r.testsUndo() {
			ctx = host.PartlyUndoing(ctx)
		}
		switch r.outcome.Undoes = &run.Summary; {
		case result.Resources > 0, r.outcome.Unrestored != "": // an empty run records that it is done
			err := r.apply(ctx, c)
			if r.outcome.Changed {
				r.noteEach("the undo has restored", result.Returning)
			}
			if err != nil {
				return err
			}
			r.noteIdleUndo(run)
		case len(result.Impossible) > 0:
			err = fmt.Errorf("nothing of run %s can be undone", id)
		case len(result.Kept) > 0:
			err = r.idle(ctx, c)
		default:
			r.Observer.Note("run %s changed nothing%s", id, r.wayFurtherBack(id))
			err = r.idle(ctx, c)
		}

		if len(r.Origin.Revoked) > 0 { // they may still lock somebody out, so the run awaits its confirmation
			r.noteEach("the undo has not restored the revoked", r.Origin.Revoked)
			unmarked := markUnconfirmed(r.Config.StateDir, id, func(u *unconfirmedRun) { u.Revokes = true })
			return errors.Join(err, unmarked)
		}
		return errors.Join(err, r.undone(ctx, id))
	})
}

// endUndo adds to the result of an undo that it is incomplete. The journal has it as done, and a
// controller first goes on to the other hosts.
func (r *run) endUndo(failure error) error {
	remains := r.outcome.Remains()
	if failure != nil || remains == "" || r.Confirmer.Via == ViaSSH {
		return failure
	}
	return exit.With(drift.ExitDrift, errors.New(remains))
}

// Remains returns the sentences about what an undo leaves unrestored or down, or "".
func (o *Outcome) Remains() string { return strings.TrimSpace(o.Unrestored + "\n" + o.LeftDown) }

// leftReset returns the resources of custom types that a run has not set, because their unit has
// failed. They are no objection to an automatic undo, because the service would then stay down.
func leftReset(log *journal.Log) (ids []string) {
	for _, it := range log.Items {
		followsUnit := it.Result != nil && outcome.IsHeldBackBy(it.Result.Error, "systemd_unit")
		if followsUnit && strings.HasPrefix(it.Resource.Type, catalog.OwnPrefix) {
			ids = append(ids, it.Resource.ID)
		}
	}
	return ids
}

// noteIdleUndo leads further back from a failed apply of which nothing is left to undo. Such an
// apply may have repeated an earlier one, whose change stays. A controller gives its own advice.
func (r *run) noteIdleUndo(run *local.Run) {
	hasFailed := slices.ContainsFunc(run.Log.Items, hasFailedAction)
	needsAdvice := hasFailed && r.attended && !r.outcome.Changed && r.Confirmer.Via != ViaSSH
	if !needsAdvice {
		return
	}

	id := run.Summary.RunID
	earlier, _ := r.state.Newest(func(s journal.Summary) bool { return s.RunID < id && mayHaveChanged(s) })
	hasFailedBefore := earlier != nil && earlier.Log != nil && slices.ContainsFunc(earlier.Log.Items, hasFailedAction)
	if hasFailedBefore {
		r.Observer.Note("nothing of run %s was left to undo%s", id, r.wayFurtherBack(id))
	}
}

func hasFailedAction(it drift.Item) bool { return it.Result != nil && it.Result.Status == drift.Failed }

// wayFurtherBack returns the end of a sentence with the command that undoes the last change before a run, or "" if there is none. The undo
// does not go that far by itself, since a script may call it after each failed apply.
func (r *run) wayFurtherBack(id string) (clause string) {
	_ = journal.Backward(local.FS(), r.Config.StateDir, "", func(s journal.Summary, log *journal.Log) bool { // it is only advice
		hasEffect := log != nil && slices.ContainsFunc(log.Records, func(record journal.Record) bool { return record.Effect != nil })
		if s.RunID >= id || !mayHaveChanged(s) || !hasEffect {
			return true
		}
		if !undo.IsUndo(log) && r.journal().RelapseOf(s.RunID) == nil {
			clause = "; to undo the change before it, run " + advice.Command("undo", s.RunID)
		}
		return false
	})
	return clause
}

// noteEach prints each item on a line of its own. A list would be shortened, and gyrum ssh omits the lines that a plan has had.
func (r *run) noteEach(lead string, items []string) {
	for _, item := range items {
		r.Observer.Note("%s %s", lead, item)
	}
}

// withUndo calls use while the catalog for undoing Request.Run exists.
func (r *run) withUndo(use func(*local.Run, *undo.Result, engine.Config) error) (err error) {
	run, err := r.runToUndo()
	if err != nil {
		return err
	}
	dir, err := r.workDir()
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	result, err := r.writeUndo(dir, run)
	if err != nil {
		return err
	}
	return use(run, result, r.partial(dir, result.Host))
}

// partial returns the configuration for a temporary catalog, which describes only a part of the host.
func (r *run) partial(dir, host string) engine.Config {
	c := r.Config
	c.Catalog, c.Host, c.Partial = dir, host, true
	return c
}

// writeUndo writes the catalog that declares the state before a run.
func (r *run) writeUndo(dir string, run *local.Run) (*undo.Result, error) {
	if run.Log == nil {
		return nil, exit.Usage("%s is a check, which changed nothing", run.Summary.RunID)
	}
	if now, err := journal.Load(local.FS(), r.Config.StateDir); err == nil && now.Host != "" && run.Log.Start != nil {
		run.Log.Start.Host = now.Host // the machine can have got another name since
	}
	types, err := r.types()
	if err != nil {
		return nil, err
	}
	if err := undo.CopyTypes(dir, cmp.Or(r.typesFrom, r.Config.Catalog), run.Log); err != nil {
		return nil, err
	}
	u, _ := readUnconfirmed(r.Config.StateDir) // without a record, the run is confirmed
	isUnconfirmed := u.hasCopiesOf(run.Log.RunID)
	if isUnconfirmed || len(r.Down) > 0 {
		if err := r.addUnloadedInputs(run.Log); err != nil { // everything else can still be undone
			r.Observer.Note("the runs before %s cannot be read: %v", run.Log.RunID, err)
		}
	}
	if isUnconfirmed {
		run.Log.Records = r.withKeptEntries(run.Log)
	}
	applied := r.applied(types)
	applied.EndsLockout = r.endsLockout
	if r.keepsRevoked {
		r.Origin.Revoked = undo.OmitRevocations(run.Log)
	}
	if r.endsLockout {
		r.Origin.Revoked = append(r.Origin.Revoked, applied.OmitRevokedKeys(run.Log)...)
	}
	if len(r.Down) > 0 { // the journal lacks what a soak has found
		run.Log.After = &drift.Report{Verdict: &drift.Verdict{Outages: r.Down}}
	}
	hasContent, done := host.ContentTest(r.files(), r.Config.StateDir)
	defer done()
	copies, closeCopies := r.copies(run.Log)
	defer closeCopies()
	result, err := applied.WriteUndo(dir, run.Log, copies, hasContent)
	if err != nil {
		return nil, err
	}
	result.Impossible = undo.ExplainRotations(result.Impossible, run.Log.Items)
	return result, nil
}

func (r *run) applied(types []drift.Type) undo.Applied {
	return undo.Applied{StateDir: r.Config.StateDir, Types: func() []drift.Type { return types }, Machine: r.Config.Machine}
}

// copies returns the contents that a run has replaced. Call done afterwards.
func (r *run) copies(log *journal.Log) (copies undo.Copies, done func()) {
	paths := map[string]string{}
	for _, record := range log.Records {
		if record.Effect != nil {
			paths[record.Effect.Before] = record.Effect.Target
		}
	}

	copyTo, done := host.ContentCopier(r.files())
	return func(digest string, w io.Writer) (string, error) {
		private := host.KeptPrivately(r.Config.StateDir, digest)
		if private != "" {
			w = io.Discard
		}
		return private, copyTo(r.Config.StateDir, paths[digest], digest, w)
	}, done
}

// types returns the resource types that the program was built with.
func (r *run) types() ([]drift.Type, error) {
	if r.Config.Store != nil {
		return engine.Types(r.Config.Store), nil
	}
	store, err := engine.OpenPlugins(r.Config.Plugins, r.Config.CacheDir, r.Config.Log)
	if err != nil {
		return nil, err
	}
	defer store.Close()
	return engine.Types(store), nil
}

// workDir makes a folder for the catalog of an undo or a cleanup. They must work while /tmp is full or read-only, so the folder is in
// the state folder, where an apply writes anyway. Users who may not write there get one in /tmp. No reboot empties the state folder, so what a
// killed command left there goes after a day.
func (r *run) workDir() (string, error) {
	left, _ := filepath.Glob(filepath.Join(r.Config.StateDir, "work-*")) // the pattern is valid
	for _, dir := range left {
		if info, err := os.Lstat(dir); err == nil && time.Since(info.ModTime()) > Day {
			_ = os.RemoveAll(dir) // a user who may not does not need to
		}
	}
	if dir, err := os.MkdirTemp(r.Config.StateDir, "work-"); err == nil {
		return dir, nil
	}
	return os.MkdirTemp("", "gyrum-")
}

// runToUndo returns Request.Run. Its last is the last apply that executed an action: the agent and timers also record checks, and applies
// with nothing to do.
func (r *run) runToUndo() (*local.Run, error) {
	if len(r.Projects) > 0 {
		return r.patchToUndo()
	}
	if r.Run != "last" {
		return r.state.Run(r.Run)
	}
	run, err := r.state.Newest(mayHaveChanged)
	if err != nil {
		return nil, err
	}
	if run == nil {
		return nil, fmt.Errorf("no apply of this host has changed anything, as far as %s knows", r.Config.StateDir)
	}
	if isInterruptedUndo(run.Log) { // repeating the command must finish it
		r.Run = run.Log.Start.Origin.Undoes
		r.Projects = run.Log.Start.Origin.Projects
		return r.state.Run(r.Run)
	}
	r.Run = run.Summary.RunID
	r.WasLast = true
	return run, nil
}

func isInterruptedUndo(log *journal.Log) bool {
	if log.Start == nil || log.Start.Origin.Undoes == "" {
		return false
	}
	return log.End == nil || log.End.Interrupted
}

// mayHaveChanged reports whether a run is a change of its own.
func mayHaveChanged(s journal.Summary) bool { return hasExecuted(s) && !undo.IsReturn(s) }

func hasExecuted(s journal.Summary) bool { return s.Kind != "check" && s.Executed+s.Interrupted > 0 }
