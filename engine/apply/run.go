package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
)

// run is an apply that is under way.
type run struct {
	*Options
	// stop is cancelled by a signal. work is not, so that an action that has begun can finish.
	stop, work context.Context
	journal    *journal.Run
	executor   Executor

	// confirmed are the steps of the first plan.
	confirmed []*plan.Step
	pass      pass
	postponed host.Postponed
	// restarting lets the groups that may use a new service wait for its restart.
	restarting sync.Mutex

	mu sync.Mutex
	// newServices has the services that the run has started, by id.
	newServices map[string]newService
	// lacking has the first resource that was blocked by each missing thing.
	lacking     map[string]string
	items       []drift.Item    // of all passes
	failures    plan.Failures   // what holds others back
	failed      map[string]bool // resources whose action failed or was blocked
	ranOnce     map[string]bool // commands that are not idempotent and that this run has run
	begun       []*plan.Step    // whose action began, in any pass
	changes     plan.Changes    // what those actions changed
	effects     bool            // the host was changed, by an action or by work that an earlier run had left
	output      int             // how many bytes of output are recorded
	reloaded    bool            // the init system read unit files again, which can change every unit
	interrupted bool
	refused     error // why changes were taken back
	broken      error // why the journal can record nothing any more
}

// executePlan runs the passes of a confirmed plan. The caller holds the lock.
func (o *Options) executePlan(ctx context.Context, p *plan.Plan, how string, started time.Time) (*Result, error) {
	var looking sync.WaitGroup // while the next steps wait for the disk
	defer looking.Wait()
	if p.Acts() && o.LookAhead != nil {
		looking.Go(func() { o.LookAhead(p.Report) })
	}

	j, err := o.openJournal(p, how)
	if err != nil {
		return nil, err
	}
	r := &run{Options: o, stop: ctx, work: host.Executing(context.WithoutCancel(ctx)), journal: j, confirmed: p.Steps,
		items: []drift.Item{}, failed: map[string]bool{}, ranOnce: map[string]bool{}, lacking: map[string]string{}}
	r.newServices = map[string]newService{}
	r.postponed.Installer = r.installer
	o.Prior = func() plan.PriorState { return plan.PriorState{State: j.State()} }

	r.executor, err = o.NewExecutor(r.work, r.effect)
	if err == nil && p.Acts() && r.loads() != nil {
		looking.Go(r.loads().LookAhead)
	}
	if err == nil && p.Acts() && o.Begun != nil {
		err = o.Begun(j.ID(), p.Report)
	}
	if err != nil {
		err = fmt.Errorf("nothing was done: %w", err)
		return nil, errors.Join(err, j.End(journal.End{ExitCode: drift.ExitError, Error: err.Error()}))
	}
	var cut []string
	for _, action := range p.Prior.Interrupted {
		cut = append(cut, action.Resource)
	}
	r.executor.Tidy(cut)
	result := &Result{Plan: p.Report}
	last, err := r.passes(p)
	if o.Verify != nil && last != nil {
		err = errors.Join(err, o.Verify(last.Report))
	}
	if o.Ended != nil && p.Acts() {
		err = errors.Join(err, o.Ended())
	}
	result.Err = errors.Join(err, r.refused, r.broken)
	result.Interrupted = r.interrupted

	executed := *p.Report
	executed.RunID, executed.DryRun, executed.StartedAt, executed.Items = j.ID(), false, plan.Stamp(started), r.items
	executed.Count(len(p.Checked))
	if o.Upgraded != nil && len(r.begun) > 0 {
		executed.Upgraded = o.Upgraded()
	}
	executed.FinishedAt = o.End(started)
	result.Executed = &executed
	if last != nil {
		last.Report.Upgraded = executed.Upgraded
		result.After = last.Report
		result.After.DryRun, result.After.Follows = false, j.ID()
		result.Err = errors.Join(result.Err, r.unlessBroken(j.Observed(result.After)))
	}
	r.finish(result)
	return result, nil
}

// finish writes the last record of the run and deletes runs that need not be kept any longer.
func (r *run) finish(result *Result) {
	end := journal.End{ExitCode: result.ExitCode(), Interrupted: r.interrupted}
	for _, it := range r.items {
		if it.WasBegun() {
			end.Executed++
		}
	}
	if result.Err != nil {
		end.Error = result.Err.Error()
	}
	result.Err = errors.Join(result.Err, r.unlessBroken(r.journal.End(end)))
	if r.broken != nil || r.Keep == (journal.Retention{}) {
		return
	}
	if _, err := journal.Prune(r.StateFS, r.StateDir, r.Keep, r.Now()); err != nil {
		result.Err = errors.Join(result.Err, fmt.Errorf("the run is recorded, but old ones could not be deleted: %w", err))
	}
}

// openJournal begins the journal of the run.
func (o *Options) openJournal(p *plan.Plan, how string) (*journal.Run, error) {
	confirmer := o.Confirmer
	confirmer.How = how
	start := journal.Start{
		Host: o.Target.Host, Machine: journal.Machine(o.State), Number: p.Prior.Number, PlanHash: p.Report.PlanHash, Catalog: p.Report.Catalog,
		Only: o.Selection.Only, Skip: o.Selection.Skip, Confirmed: confirmer, PID: os.Getpid(), Checked: len(p.Checked),
		Interrupted: p.Prior.Interrupted, Types: map[string]drift.Traits{}, Origin: o.Origin,
	}
	for _, r := range p.Checked {
		if r.CustomTraits != nil {
			start.Types[r.Type] = *r.CustomTraits
		}
	}
	has := func(resources []drift.Resource, id string) bool {
		return slices.ContainsFunc(resources, func(r drift.Resource) bool { return r.ID == id })
	}
	for _, cut := range p.Prior.Interrupted {
		if !has(p.Checked, cut.Resource) && has(o.Target.Resources, cut.Resource) {
			start.Carried = append(start.Carried, cut)
		}
	}
	actions := 0
	for _, s := range p.Steps {
		if s.Acts() {
			actions++
		}
	}
	return journal.Begin(o.StateFS, o.StateDir, p.Prior.State, start, actions, o.Now, o.Random)
}

// effect records effects on the host.
func (r *run) effect(phase string, effects ...host.Effect) error {
	r.mu.Lock()
	r.effects = true
	r.reloaded = r.reloaded || slices.ContainsFunc(effects, func(e host.Effect) bool { return e.Name == host.DaemonReload })
	r.mu.Unlock()
	return r.journal.Effects(phase, effects...)
}

// touched reports whether the run has had an effect on the host.
func (r *run) touched() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.effects
}

// record keeps the first error of the journal. The caller holds mu, or is alone.
func (r *run) record(err error) error {
	r.broken = cmp.Or(r.broken, err)
	return err
}

// unlessBroken drops an error that only repeats that the journal is broken.
func (r *run) unlessBroken(err error) error {
	if r.broken != nil {
		return nil
	}
	return err
}
