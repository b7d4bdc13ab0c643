package engine

import (
	"cmp"
	"context"
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/process"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/engine/prune"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
)

// These are the types of a report, which a program outside this module could not name otherwise.
type (
	Report      = drift.Report
	Item        = drift.Item
	Action      = drift.Action
	Verb        = drift.Verb
	ResourceRef = drift.ResourceRef
	Reason      = drift.Reason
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
	if e.patch != nil {
		return e.checkPatch(ctx)
	}

	ctx, stop := e.withBackupJobs(ctx)
	defer stop()

	p, err := e.plan(ctx, e.planOptions(ctx, o))
	if err != nil {
		return nil, err
	}
	e.Observed.Keep(e.store, p.Checked, p.Observations)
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
	notTested := func(resource, reason string) {
		if i := slices.IndexFunc(report.Items, func(it drift.Item) bool { return it.Resource.ID == resource }); i >= 0 {
			report.Items[i].Note = strings.TrimPrefix(report.Items[i].Note+"; "+reason, "; ")
		}
	}
	refusals, err := e.reader.ValidatePlan(ctx, acting, host.Validation{Preview: preview, Env: process.CommandEnv(nil), NotTested: notTested})
	refusals = slices.DeleteFunc(refusals, func(r host.Refusal) bool {
		i := slices.IndexFunc(report.Items, func(it drift.Item) bool { return it.Resource.ID == r.Resource })
		installer := e.installer(r, report.Items, acting)
		if i < 0 {
			return installer != ""
		}
		it := &report.Items[i]
		if r.Test != nil {
			installer = repairer(r, acting)
		}
		if first := cmp.Or(e.firstWide(report.Items[:i]), installer); first != "" {
			it.Note = "validate can check the new files only after " + first + "; now it says: " + r.Text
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
		if _, name := res.Owned(); res.Content == nil && res.ID != r.Resource && path.IsAbs(name) && r.Runs(name) {
			return res.ID
		}
	}
	return e.firstWide(items)
}

// repairer returns the id of a resource whose action may make the test of a service pass, or "".
func repairer(refusal host.Refusal, acting []drift.Resource) string {
	for i := range acting {
		if !acting[i].PrunedLast && refusal.MayPassAfter(&acting[i]) {
			return acting[i].ID
		}
	}
	return ""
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
func (e *Engine) planOptions(ctx context.Context, o CheckOptions) plan.Options {
	e.lastTexts.forget() // other processes may have checked or applied since the last plan

	options := plan.Options{
		Target: e.target, Selection: e.withIgnored(o.Selection), Types: e.types(), Simulate: o.Simulate,
		StateDir: e.config.StateDir, Clock: e.config.Clock, Random: e.config.Random,
		Accepted: e.declared.AcceptedDifferences(), IsOverruled: e.isOverruled,
		OmitsHealthCommands: e.config.Partial || e.config.Image || e.patch != nil,
	}
	e.Pruner().Shape(&options)

	selected := host.WithSelection(ctx, options.Selection.Keeper())
	options.Unloaded = func(s *plan.Step) []drift.Reason { return e.unloaded(selected, s) }
	options.Warnings = func(s *plan.Step, warnings []drift.Reason) []drift.Reason {
		if !e.config.Partial {
			warnings = e.warningsOf(selected, s, warnings)
		}
		return slices.Concat(warnings, e.skippedInputWarnings(s, o.Selection.Skip),
			prune.SkippedClientWarnings(s, o.Selection))
	}
	if e.tape != nil {
		e.tape.setOptions(&options)
		return options
	}
	switch {
	case e.config.Image:
		e.withDeferred(&options)
	case e.config.Partial:
		options.Guard, options.Doubts = e.reader.BeneathMounts, e.reader.Doubts
	default:
		options.Guard, options.Doubts = e.guard, e.reader.Doubts
	}
	options.State, options.Resolve, options.PartOf = e.machine.Reading().FS, e.reader.Resolve, e.reader.KeyFile
	if !e.config.Image {
		options.Remark = func(s *plan.Step) string { return e.loaderNote(ctx, s) }
		options.LastLogins = undo.Applied{Machine: e.config.Machine}.LastLogins
		options.LastWayIn = e.Judge().LastWayIn
	}
	options.Unremovable = e.reader.Unremovable
	if !e.config.Partial { // an undo restores the modes that the host had
		e.guardExposure(&options)
	}
	if e.hasBaseline() && !e.config.Partial {
		options.Origins = e.originsOfCheck
	}
	if e.config.Locker != nil {
		options.Running = e.config.Locker
	}
	return options
}

// guard is plan.Options.Guard for the catalog of a host.
func (e *Engine) guard(ctx context.Context, actions map[string]drift.Verb) ([]string, string) {
	lockouts, whyLockout := e.Judge().GuardSSH(ctx, actions)
	certificates, whyCertificate := e.guardCertificates(ctx, actions)
	passwords, whyPassword := e.reader.Passwords.Guard(ctx, e.machine.Reading().Programs, actions)
	why := plan.JoinNotes(whyLockout, plan.JoinNotes(whyCertificate, whyPassword))
	return slices.Concat(lockouts, certificates, passwords), why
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
func (e *Engine) observer(ctx context.Context, options ...plugin.Option) plan.Observer {
	if e.asker == host.Querier(e.reader) { // otherwise there is a tape
		options = append(options, plugin.Parallel())
	}
	options = append(options, plugin.Restricted(e.catalog.restrictions))
	return e.withHomeAdvice(ctx, e.store.Reading(ctx, countingAsker{Querier: e.asker, usage: &e.usage}, options...))
}

// observerWith returns an observer that asks another reader than that of the target.
func (e *Engine) observerWith(ctx context.Context, reader *host.Reader) *plugin.Reading {
	return e.store.Reading(ctx, reader, plugin.Restricted(e.catalog.restrictions))
}
