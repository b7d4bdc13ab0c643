package engine

import (
	"cmp"
	"context"
	"errors"
	"path"
	"slices"
	"time"

	"gyrum.ai/engine/apply"
	"gyrum.ai/engine/doctor"
	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/fsys"
	"gyrum.ai/engine/host/process"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/engine/status"
)

// CheckOptions are the options of a check.
type CheckOptions struct {
	Selection plan.Selection
	// Simulate executes the plan on a model of the host, and adds a note to items that would not converge.
	Simulate bool
}

// Check observes the host and reports how it differs from the catalog. It changes nothing.
func (e *Engine) Check(ctx context.Context, o CheckOptions) (*drift.Report, error) {
	if e.reader != nil {
		e.reader.Forget() // what an earlier check of the same engine saw
		defer e.reader.CloseFolders()
	}
	p, err := e.plan(ctx, e.planOptions(o))
	if err != nil {
		return nil, err
	}
	return p.Report, nil
}

// Validate runs the commands in the fields validate that concern a report's actions, as if those had been executed. It marks the
// items of the resources whose command fails as blocked, and returns the failures of resources without an item. Where an earlier package or
// command may bring what the command misses, the item gets a note instead. Nothing on the host changes.
func (e *Engine) Validate(ctx context.Context, report *drift.Report, preview host.Preview) ([]host.Refusal, error) {
	if e.tape != nil {
		return nil, errors.New("a tape has no contents to validate")
	}
	var acting []drift.Resource
	for _, it := range report.Items {
		if r, ok := e.Resource(it.Resource.ID); ok && it.Blocked == "" && it.Severity != drift.SeverityError {
			acting = append(acting, r)
		}
	}
	refusals, err := e.reader.ValidatePlan(ctx, acting, host.Validation{Preview: preview, Env: process.CommandEnv(nil)})
	refusals = slices.DeleteFunc(refusals, func(r host.Refusal) bool {
		i := slices.IndexFunc(report.Items, func(it drift.Item) bool { return it.Resource.ID == r.Resource })
		installer := e.installer(r, report.Items, acting)
		if i < 0 {
			return installer != ""
		}
		it := &report.Items[i]
		if first := cmp.Or(e.firstWide(report.Items[:i]), installer); first != "" {
			it.Note = "validate can judge the new files only after " + first + "; now it says: " + r.Text
			return true
		}
		it.Blocked, it.Severity = "validate refuses the new files: "+r.Text, drift.SeverityError
		return true
	})
	report.Count(report.Stats.ResourcesChecked)
	return refusals, err
}

// installer returns the id of a resource whose action may install a missing validator, or "". A file with a declared content does not
// count, because the validator has seen it.
func (e *Engine) installer(r host.Refusal, items []drift.Item, acting []drift.Resource) string {
	if !r.Missing {
		return ""
	}
	for _, res := range acting {
		if _, name, _ := e.thingOf(&res); res.Content == nil && res.ID != r.Resource && path.IsAbs(name) && r.Runs(name) {
			return res.ID
		}
	}
	return e.firstWide(items)
}

// firstWide returns the id of the first resource whose action may bring anything to the host, or "" if there is none. A command that every
// apply runs does not count: what it brings is there already.
func (e *Engine) firstWide(items []drift.Item) string {
	wide := map[string]bool{}
	for _, t := range e.types() {
		wide[t.Name] = t.Wide
	}
	for _, it := range items {
		if wide[it.Resource.Type] && it.Blocked == "" && it.Severity == drift.SeverityDrift && it.Action.Verb != drift.Remove {
			return it.Resource.ID
		}
	}
	return ""
}

func (e *Engine) plan(ctx context.Context, o plan.Options) (*plan.Plan, error) {
	if e.tape != nil {
		return plan.Make(ctx, &o, e.observer(ctx, plugin.Untraced()))
	}
	p, err := plan.Make(ctx, &o, e.observer(ctx))
	if err == nil && errors.Is(p.Prior.Unknown, journal.ErrNewer) {
		return nil, p.Prior.Unknown // the unread state may hold due restarts and interrupted actions
	}
	return p, err
}

// planOptions returns the options for a plan. No writer can be reached from them.
func (e *Engine) planOptions(o CheckOptions) plan.Options {
	options := plan.Options{
		Target: e.target, Selection: e.withIgnored(o.Selection), Types: e.types(), Simulate: o.Simulate,
		StateDir: e.config.StateDir, Clock: e.config.Clock, Random: e.config.Random,
	}
	if e.tape != nil {
		e.tape.setOptions(&options)
		return options
	}
	options.State, options.Resolve, options.PartOf = e.machine.Reading().FS, e.reader.Resolve, e.reader.KeyFile
	if e.config.Locker != nil {
		options.Running = e.config.Locker
	}
	return options
}

// withIgnored adds the resources that the catalog tells gyrum to leave alone at present.
func (e *Engine) withIgnored(s plan.Selection) plan.Selection {
	for _, i := range e.declared.Ignored(e.now()) {
		if !slices.ContainsFunc(s.Ignore, func(other drift.Ignored) bool { return other.Resource == i.Resource }) {
			s.Ignore = append(slices.Clone(s.Ignore), i)
		}
	}
	return s
}

func (e *Engine) now() time.Time {
	if e.config.Clock != nil {
		return e.config.Clock()
	}
	return time.Now()
}

// observer returns an observer of the host.
func (e *Engine) observer(ctx context.Context, options ...plugin.Option) *plugin.Reading {
	if e.asker == host.Querier(e.reader) { // otherwise there is a tape
		options = append(options, plugin.Parallel())
	}
	options = append(options, plugin.Restricted(e.catalog.restrictions))
	return e.store.Reading(ctx, countingAsker{Querier: e.asker, usage: &e.usage}, options...)
}

// ApplyOptions are the options of an apply.
type ApplyOptions struct {
	Selection plan.Selection
	apply.Settings
}

// Apply plans again and executes the plan if it was confirmed. It returns an error only if it executed nothing.
func (e *Engine) Apply(ctx context.Context, o ApplyOptions) (*apply.Result, error) {
	if e.tape != nil {
		return nil, errors.New("a tape can be checked, but not changed")
	}
	writing := e.machine.Writing()
	result, err := apply.Run(ctx, &apply.Options{
		Options:  e.planOptions(CheckOptions{Selection: o.Selection}),
		Observer: e.observer(ctx),
		NewObserver: func(ctx context.Context) plan.Observer {
			e.reader.Forget()
			return e.observer(ctx)
		},
		BeforeAction: func(ctx context.Context) plan.Observer {
			e.reader.Forget()
			return e.observer(ctx, plugin.BeforeAction())
		},
		StateFS: writing.FS, Locker: e.config.Locker,
		NewExecutor: func(ctx context.Context, on host.EffectFunc) (apply.Executor, error) {
			w := host.NewWriter(e.reader, writing, on)
			return executor{w, e.store.RestrictedRequest(e.catalog.restrictions)}, nil
		},
		Settings: o.Settings,
	})
	if err == nil && result.After != nil {
		run := status.Run{ID: result.Executed.RunID, At: result.After.FinishedAt, ExitCode: result.ExitCode(), Catalog: result.After.Catalog}
		if len(result.Executed.Interrupted) > 0 { // the apply may not have settled all of them
			if state, err := journal.Load(writing.FS, e.StateDir()); err == nil {
				run.Interrupted = state.Interrupted
			}
		}
		result.Err = errors.Join(result.Err, e.rememberApply(ctx, writing.FS, run, result, o.Selection))
	}
	return result, err
}

// SaveCheck stores the report of a check with this selection in the journal, and in what status.Read returns.
func (e *Engine) SaveCheck(system fsys.FS, report *drift.Report, selection plan.Selection) error {
	if err := journal.SaveCheck(system, e.StateDir(), report); err != nil {
		return err
	}
	return e.remember(system, runOf(report), report, selection, false)
}

// UpdateCheck does what SaveCheck does if the check found something else than the status of the host says. Otherwise, the journal gets no
// further report, and only the time of the last check of all resources is recorded. It returns the resources that have changed since
// the caller knew what differed.
func (e *Engine) UpdateCheck(system fsys.FS, report *drift.Report, selection plan.Selection, known []status.Difference) ([]status.Change, error) {
	checked, whole := e.checked(selection)
	changes := status.Changes(known, report, checked)
	recorded, err := status.Read(system, e.StateDir())
	if err != nil || recorded == nil || recorded.Check.ID == "" || len(status.Changes(recorded.Differences, report, checked)) > 0 { // this check also replaces a damaged file
		return changes, e.SaveCheck(system, report, selection)
	}
	if !whole {
		return changes, nil
	}
	run := runOf(report)
	run.ID = recorded.Check.ID
	return changes, e.remember(system, run, report, selection, false)
}

func runOf(report *drift.Report) status.Run {
	return status.Run{ID: report.RunID, At: report.FinishedAt, ExitCode: report.ExitCode(), Catalog: report.Catalog}
}

func (e *Engine) remember(system fsys.FS, run status.Run, report *drift.Report, selection plan.Selection, apply bool) error {
	if e.config.Partial {
		return status.RecordApply(system, e.StateDir(), run)
	}
	checked, whole := e.checked(selection)
	return status.Record(system, e.StateDir(), run, report, checked, whole, apply)
}

// checked returns the resources that a check with this selection looks at. whole reports whether these are all resources, apart from
// those that the catalog tells gyrum to leave alone.
func (e *Engine) checked(selection plan.Selection) (checked []drift.Resource, whole bool) {
	whole = true
	looks, keeps := e.withIgnored(selection).Keeper(), selection.Keeper()
	for _, r := range e.target.Resources {
		if looks(r) {
			checked = append(checked, r)
		}
		whole = whole && keeps(r)
	}
	return checked, whole
}

// executor changes the host. The apply modules choose the calls, and the writer carries them out.
type executor struct {
	*host.Writer
	request host.Request
}

// Apply implements apply.Executor.
func (e executor) Apply(ctx context.Context, actions []drift.ApplyInput) []drift.ApplyOutput {
	return e.Together(ctx, actions, e.request)
}

// Finish implements apply.Executor.
func (e executor) Finish(ctx context.Context) error {
	return errors.Join(e.ReloadUnits(ctx), e.ValidateInterrupted(ctx))
}

// Examine finds out whether what is deployed on this machine works. It returns nothing for a tape.
func (e *Engine) Examine(ctx context.Context) []doctor.Finding {
	if e.tape != nil {
		return nil
	}
	return doctor.Examine(ctx, e.examined(ctx))
}

// RememberPorts records what Examine compares the open ports of this machine with. Call it after an apply.
func (e *Engine) RememberPorts(ctx context.Context) error {
	if e.config.Partial {
		return nil
	}
	return doctor.RememberPorts(ctx, e.machine.Writing().FS, e.examined(ctx))
}

func (e *Engine) examined(ctx context.Context) doctor.Machine {
	m := doctor.Machine{StateDir: e.config.StateDir, Secrets: e.reader.UnresolvedSecrets, Now: time.Now(),
		Hide: func(text string) string { return e.reader.Hide(ctx, text) }}
	for _, r := range e.target.Resources {
		kind, name, state := e.thingOf(&r)
		switch {
		case state == "absent" || state == "stopped":
		case kind == drift.Unit:
			m.Units = append(m.Units, name)
		case kind == drift.File:
			m.Files = append(m.Files, name)
		}
	}
	return m
}
