package engine

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"

	"gyrum.ai/engine/apply"
	"gyrum.ai/engine/baseline"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/prune"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/files"
)

func (e *Engine) secretsOf(ctx context.Context, r *drift.Resource) *baseline.Secrets {
	values, file := e.reader.SecretDigests(ctx, r)
	return baseline.SecretsOf(r, values, file)
}

// recordsOf returns the records of the steps that are in sync, by id.
func (e *Engine) recordsOf(ctx context.Context, checked []*plan.Step) map[string]baseline.Record {
	records := map[string]baseline.Record{}
	for _, s := range checked {
		if s.IsInSync() && hasState(&s.Resource) {
			records[s.Resource.ID] = baseline.NewRecord(&s.Resource, plan.OrNull(s.Observation.Observed), e.secretsOf(ctx, &s.Resource))
		}
	}
	return records
}

// updateBaseline lets change modify the baseline, including what checks have seen since it was written.
func (e *Engine) updateBaseline(change func(*baseline.Baseline)) error {
	defer e.lastTexts.forget()

	err := e.baseline.Update(e.machine.Writing().FS, e.StateDir(), func(b *baseline.Baseline) {
		for id, record := range e.seenSince(b) {
			b.Set(id, record)
		}
		change(b)
	})
	if err != nil {
		return fmt.Errorf("the state of the resources could not be recorded, so plans may not recognize manual edits: %w", err)
	}
	return nil
}

// baselineKeeper keeps the baseline true during one apply.
type baselineKeeper struct {
	engine *Engine
	// run is the id of the apply, and undoes that of the apply which it reverts, if any.
	run, undoes string
	// returns is the failed apply whose pruning it takes back, if any.
	returns string
	// revoked has the ids of the resources that an undo leaves removed.
	revoked []string
	// whole is set if the apply covers all resources.
	whole bool
	// before has the records as they were before the first action.
	before map[string]baseline.Record
	// planned has the observed record of each resource with an action.
	planned map[string]json.RawMessage
	// checked has the steps of the newest plan.
	checked []*plan.Step
}

// newBaselineKeeper returns the keeper that records what an apply leaves, and lets it follow the plans of that apply.
func (e *Engine) newBaselineKeeper(o *apply.Options) *baselineKeeper {
	k := &baselineKeeper{engine: e, undoes: o.Origin.Undoes, returns: o.Origin.Returns, planned: map[string]json.RawMessage{}}
	k.revoked = o.Origin.Revoked
	k.whole = len(o.Selection.Only)+len(o.Selection.Skip) == 0
	if e.hasBaseline() && !e.config.Partial {
		o.Origins = func(ctx context.Context, _ plan.PriorState, checked []*plan.Step) {
			k.checked = checked
			if k.run == "" { // later plans show the effects of this apply
				e.setOrigins(ctx, checked)
			}
		}
	}
	return k
}

// begin marks the resources that the run will change. If it fails or is killed, its effects then do not count as manual edits.
func (k *baselineKeeper) begin(ctx context.Context, run string, report *drift.Report) error {
	if !k.engine.hasBaseline() {
		return nil
	}
	k.run = run
	for _, it := range report.Items {
		if it.Action.Verb != drift.Noop && it.Severity != drift.SeverityError {
			k.planned[it.Resource.ID] = it.Observed
		}
	}
	unrecorded := k.engine.Pruner().Record(ctx, nil, false)
	return errors.Join(unrecorded, k.engine.updateBaseline(func(b *baseline.Baseline) {
		k.before = maps.Clone(b.Records)
		b.LastRun = run
		for id := range k.planned {
			b.SetTouched(id, true)
		}
		for _, id := range b.ChangedBy(cmp.Or(k.undoes, k.returns)) { // an undo restores a line by its file, which has another id
			b.SetTouched(id, true)
		}
	}))
}

// end records the state that the last report shows.
func (k *baselineKeeper) end(ctx context.Context, after *drift.Report) error {
	if !k.engine.hasBaseline() {
		return nil
	}
	if k.engine.config.Partial {
		return k.endUndo(after)
	}
	unrecorded := k.engine.Pruner().Record(ctx, prune.NeedlessRemovals(k.checked, k.planned), true) // it may need records that endApply forgets
	return errors.Join(unrecorded, k.endApply(ctx), k.updateAdopted())
}

// endUndo restores the records from before the apply that a successful undo has reverted.
func (k *baselineKeeper) endUndo(after *drift.Report) error {
	if k.undoes == "" || after.ExitCode() != drift.ExitOK {
		return nil
	}
	return k.engine.updateBaseline(func(b *baseline.Baseline) {
		b.Revert(k.undoes)
		for _, id := range k.revoked { // their absence is no manual edit
			delete(b.Records, id)
		}
	})
}

// endApply records the resources that are in sync, and forgets those that the catalog has dropped.
func (k *baselineKeeper) endApply(ctx context.Context) error {
	records := k.engine.recordsOf(ctx, k.checked)
	return k.engine.updateBaseline(func(b *baseline.Baseline) {
		for _, s := range k.checked {
			id := s.Resource.ID
			record, inSync := records[id]
			observed, planned := k.planned[id]
			switch {
			case inSync && planned:
				b.SetChanged(id, record, k.run, k.previous(id))
			case inSync:
				b.Set(id, record)
			case planned && baseline.SameDocument(observed, s.Observation.Observed): // the action was skipped or rolled back
				b.SetTouched(id, k.before[id].Touched)
			}
		}
		if k.whole { // otherwise a dropped resource may still explain the difference of one that was left out
			k.engine.forgetDropped(b)
		}
	})
}

// forgetDropped removes the records of the resources that the catalog has dropped. That of a path
// or a line stays for as long as the path does, because it may have a kept edit. That of an
// adopted resource stays too, because no run has its declaration.
func (e *Engine) forgetDropped(b *baseline.Baseline) {
	adopted, err := baseline.ReadAdopted(e.machine.Reading().FS, e.StateDir())
	if err != nil { // updateAdopted replaces a damaged file
		adopted = &baseline.Adopted{}
	}

	for id, record := range b.Records {
		if e.declares(id) {
			continue
		}

		r := record.Resource(id)
		path := wholePathOf(&r)
		if r.Traits().Render == drift.RenderLines {
			path = r.Text("path")
		}
		exists, _, _ := files.Own(e.machine.Reading().FS).Exists(path) // without a record, the path stays
		record.Dropped = true
		b.Records[id] = record
		if _, isAdopted := adopted.Things[id]; !exists && !isAdopted {
			delete(b.Records, id)
		}
	}
}

// isAsLastDeclared implements undo.Applied.IsAsLastDeclared.
func (e *Engine) isAsLastDeclared(last drift.Resource, written json.RawMessage) bool {
	// A plugin ignores some edits, such as a comment among variables. Without another declaration
	// or an exact digest, the comparison with the last write therefore stands.
	isRedeclared := last.Content != nil || !baseline.SameDocument(last.Declared, written)
	if wholePathOf(&last) == "" || !isRedeclared {
		return false
	}

	return e.Pruner().Matches(context.Background(), last)
}

// wholePathOf returns the path of a directory, a symlink, or a file whose whole content a resource
// declares. It returns "" for any other resource.
func wholePathOf(r *drift.Resource) string {
	kind, name := r.Owned()
	isWhole := declares.WholeContent(r) || r.LinkTarget() != "" || r.Traits().Render == drift.RenderDirectory
	if !kind.IsPath() || !isWhole || r.Text("state") == "absent" {
		return ""
	}
	return name
}

func (k *baselineKeeper) previous(id string) *baseline.Record {
	if record, found := k.before[id]; found {
		return &record
	}
	return nil
}

// updateAdopted forgets the adopted resources that the apply has removed, and notes which are declared again.
func (k *baselineKeeper) updateAdopted() error {
	e := k.engine
	return baseline.UpdateAdopted(e.machine.Writing().FS, e.StateDir(), func(a *baseline.Adopted) {
		a.Host = e.target.Host // an apply can rename the host
		for _, s := range k.checked {
			if _, adopted := a.Things[s.Resource.ID]; !adopted || !s.IsInSync() {
				continue
			}
			if thing, remains := baseline.ThingOf(&s.Resource); remains {
				a.Things[s.Resource.ID] = thing
			} else {
				delete(a.Things, s.Resource.ID)
			}
		}
	})
}

// RecordAdopted checks the host, and records the resources that are in sync as an apply does, so
// that later plans recognize their manual edits. adopted has the ids of the resources that gyrum
// adopt has just declared. Checks report if the catalog drops one of them, and a cleanup removes it
// only if the user names it. What an apply has put there remains gyrum's, so that a cleanup of the
// catalog that owns it can remove it. RecordAdopted changes nothing but the state directory.
func (e *Engine) RecordAdopted(ctx context.Context, adopted []string) error {
	if err := e.AcceptInputs(ctx, nil); err != nil { // it creates the state directory and the key for digests
		return err
	}
	defer e.reader.CloseFolders()
	var records map[string]baseline.Record
	options := e.planOptions(ctx, CheckOptions{})
	options.Origins = func(ctx context.Context, _ plan.PriorState, checked []*plan.Step) {
		records = e.recordsOf(ctx, checked)
	}
	if _, err := e.plan(ctx, options); err != nil {
		return err
	}
	isTracked, err := e.applied().Tracked()
	if err != nil {
		return err
	}
	err = e.updateBaseline(func(b *baseline.Baseline) {
		for id, record := range records {
			b.Set(id, record)
		}
	})
	return errors.Join(err, e.Pruner().RecordAdoptedAccess(ctx, isTracked), baseline.UpdateAdopted(e.machine.Writing().FS, e.StateDir(), func(a *baseline.Adopted) {
		if a.Host != e.target.Host {
			a.Host = e.target.Host
			clear(a.Things)
		}
		for _, id := range adopted {
			r, _ := e.Resource(id)
			if thing, remains := baseline.ThingOf(&r); remains && !isTracked(&r) {
				a.Things[id] = thing
			}
		}
	}))
}

// AcceptInputs records that some commands and units have taken effect with their inputs as they are now, without running them. It
// exists for gyrum adopt, which has observed that: a table is compiled, or the saved firewall rules are the loaded ones.
func (e *Engine) AcceptInputs(ctx context.Context, ids []string) (err error) {
	writing := e.machine.Writing()
	var locker journal.Locker = journal.KernelLock{}
	if e.config.Locker != nil {
		locker = e.config.Locker
	}
	if err := journal.Prepare(writing.FS, e.StateDir()); err != nil {
		return err
	}
	options := e.planOptions(ctx, CheckOptions{})
	release, err := locker.Lock(options.LockPath(), journal.Owner{PID: os.Getpid(), StartedAt: e.now()})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, release()) }()
	defer e.reader.Forget()
	return host.NewWriter(e.reader, writing, nil).AcceptInputs(ctx, ids)
}
