package apply

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/record/verdict"
)

// maxPasses is how often an apply with AutoConfirm goes over the host.
const maxPasses = 3

// maxStages is that limit for an apply with Options.Stage.
const maxStages = 8

// pass is one way through the steps of a plan.
type pass struct {
	number  int
	hash    string // of the pass's plan
	todo    []*plan.Step
	index   map[*plan.Step]int  // of its item among the run's items
	changes *plan.Changes       // what the steps of todo will change
	done    map[*plan.Step]bool // guarded by the run's mu
	// recorded is closed when the journal has the plan of the pass. If it could not be written, the next record fails too.
	recorded chan struct{}
	again    secondStarts
	// isLoadingLate is set once loadLateInputs has begun.
	isLoadingLate bool
}

// passes goes over the host until this run can do nothing more, and returns the last plan.
func (r *run) passes(p *plan.Plan) (last *plan.Plan, err error) {
	for number := 1; ; number++ {
		begun, todo := len(r.begun), r.remaining(p, number)
		r.runPass(p, todo, number)
		r.restoreReplaced()
		if finished := r.executor.Finish(r.work); finished != nil {
			err = errors.Join(err, fmt.Errorf("at the end of pass %d: %w", number, finished))
		}
		next, observed := r.lookAgain(p)
		if kept := r.executor.Remember(r.work); kept != nil {
			err = errors.Join(err, fmt.Errorf("at the end of pass %d: %w", number, kept))
		}
		if observed != nil {
			return last, errors.Join(err, fmt.Errorf("the final check failed: %w", observed))
		}
		last = next
		remaining := r.remaining(next, number+1)
		isDone := len(remaining) == 0 || len(r.begun) == begun || r.Fingerprint(remaining) == r.Fingerprint(todo)
		mayRepeat := r.AutoConfirm || r.Stage != nil
		if !mayRepeat || err != nil || r.broken != nil || isDone {
			return last, err
		}
		if r.stop.Err() != nil {
			r.interrupted = true
			return last, err
		}
		if number == maxPasses && r.Stage == nil || number == maxStages {
			return last, err
		}
		p = next
	}
}

// lastLook is how long a run that was told to stop still observes the host. A file system that hangs must not keep it.
var lastLook = 10 * time.Second

// lookAgain observes everything once more after a pass. If the host is untouched, the plan's own look is still the last one.
func (r *run) lookAgain(p *plan.Plan) (*plan.Plan, error) {
	ctx, cancel := context.WithCancel(r.work)
	defer cancel()
	grace := lastLook // the function below may outlive the run
	defer context.AfterFunc(r.stop, func() { time.AfterFunc(grace, cancel) })()
	if !p.Acts() && !r.touched() && len(r.Selection.Rerun) == 0 {
		return plan.Renew(&r.Options.Options, p)
	}
	options := r.Options.Options
	options.Selection.Rerun = nil // only the first pass repeats commands
	options.Executed = r.begun
	return plan.Make(ctx, &options, r.NewObserver(ctx))
}

// remaining lists the steps of a pass: in the first one every step, later only those that this run can still do something about.
func (r *run) remaining(p *plan.Plan, number int) []*plan.Step {
	if number == 1 && r.Stage == nil {
		return p.Steps
	}
	possible := slices.DeleteFunc(slices.Clone(p.Steps), func(s *plan.Step) bool {
		return !s.Acts() || r.failed[s.Resource.ID] || r.ranOnce[s.Resource.ID] || r.failures.HoldBack(s, &r.Target) != "" ||
			r.unconfirmedDiscards(s) != ""
	})
	if r.Stage != nil {
		return r.Stage(p.Steps, possible, len(r.failed) > 0)
	}
	return possible
}

// runPass goes through the steps group by group, one after another or several roles at once.
func (r *run) runPass(p *plan.Plan, todo []*plan.Step, number int) {
	first := len(r.items)
	r.pass = pass{hash: p.Report.PlanHash, todo: todo, index: map[*plan.Step]int{}, changes: plan.ChangesOf(todo), done: map[*plan.Step]bool{},
		number: number, recorded: make(chan struct{})}
	for i, it := range p.Items(todo) {
		it.Pass = number
		r.items = append(r.items, it)
		r.pass.index[todo[i]] = first + i
	}
	r.work = verdict.WithSuccessors(r.work, successorUnits(todo, r.items[first:]))
	record := journal.Plan{Pass: number, PlanHash: p.Report.PlanHash, First: first, Items: slices.Clone(r.items[first:])}
	record.Inputs = map[string][]string{}
	for _, it := range record.Items {
		if len(it.ChangedInputs) > 0 {
			record.Inputs[it.Resource.ID] = it.ChangedInputs
		}
	}

	go func() { // while the first group is observed once more
		defer close(r.pass.recorded)
		_ = r.journal.Plan(record)
	}()
	defer func() { <-r.pass.recorded }()
	isParallel := r.Parallel > 1 && !slices.ContainsFunc(todo, isPrunedStop) // any role may have its clients
	groups := plan.Groups(todo, &r.Target, isParallel)
	if isParallel {
		r.parallel(groups)
	} else {
		r.inTurn(groups)
	}
	r.startAgain()
	r.restartNewServices(nil)
	r.loadLateInputs()
}

// inTurn executes groups one after another. While the units of a group prove that they keep running, the next groups go on, except those
// that may need one of the units. Successors of one unit wait for each other only as for an ordinary
// start, because what they replace is already down.
func (r *run) inTurn(groups []*plan.Group) {
	type watched struct {
		*plan.Group
		prolonged, ended chan struct{}
	}
	var all []watched
	for i, g := range groups {
		all = slices.DeleteFunc(all, func(w watched) bool {
			isNeeded := slices.ContainsFunc(g.Steps, plan.Relying(w.Steps, &r.Target))
			if isNeeded || slices.ContainsFunc(w.Steps, r.missesFile) {
				if !r.sharesPredecessor(w.Group, groups[i:]) {
					w.prolonged = nil
				}
				select {
				case <-w.prolonged:
				case <-w.ended:
				}
			}
			select {
			case <-w.ended:
				return true
			default:
				return false
			}
		})
		if !g.Steps[0].IsUnit() {
			r.applyGroup(r.work, g)
			continue
		}

		started := make(chan struct{})
		w := watched{Group: g, prolonged: make(chan struct{}), ended: make(chan struct{})}
		ctx := host.WhenStarted(r.work, sync.OnceFunc(func() { close(started) }))
		ctx = verdict.WhenProlonged(ctx, sync.OnceFunc(func() { close(w.prolonged) }))
		go func() {
			defer close(w.ended)
			r.applyGroup(ctx, g)
		}()
		select {
		case <-started:
			all = append(all, w)
		case <-w.ended:
		}
	}
	for _, w := range all {
		<-w.ended
	}
}

// actingTypes lists the types of the actions, in the order in which they come.
func actingTypes(steps []*plan.Step) []string {
	var types []string
	for _, s := range steps {
		if s.Acts() && !slices.Contains(types, s.Resource.Type) {
			types = append(types, s.Resource.Type)
		}
	}
	return types
}

// parallel runs groups of different roles at the same time, each as soon as those before it have ended.
func (r *run) parallel(groups []*plan.Group) {
	ended := make(map[*plan.Group]chan struct{}, len(groups))
	for _, g := range groups {
		ended[g] = make(chan struct{})
	}
	slots := make(chan struct{}, r.Parallel)
	var all sync.WaitGroup
	for _, g := range groups {
		all.Go(func() {
			defer close(ended[g])
			for _, before := range g.After {
				<-ended[before]
			}
			slots <- struct{}{}
			r.applyGroup(r.work, g)
			<-slots
		})
	}
	all.Wait()
}
