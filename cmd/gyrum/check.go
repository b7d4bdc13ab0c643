package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"gyrum.ai/app/author/tapes"
	"gyrum.ai/app/change"
	"gyrum.ai/app/change/local"
	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/filediff"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/leftover"
	"gyrum.ai/internal/system/fsys"
)

func newCheckCmd(p *program) *cobra.Command {
	var sel selectionFlags
	var o checkFlags
	cmd := &cobra.Command{
		Use:   "check",
		Short: "Show how the host differs from its catalog; change nothing",
		Long: `check observes every resource that the catalog declares for the host. It lists the
resources that differ, each with the action that an apply would execute. It changes
nothing on the host except its own cache; --no-cache turns that off.

With prune: true in catalog.yaml, what gyrum created and the catalog has dropped is drift. A note
counts the other dropped resources, and a warning names each dropped key, account, membership
and grant that still works, and each dropped unit that still runs.

Below each resource, the plan says if it was edited on the host. With -v, it also says if the
resource is new or has changed in the catalog.

--record also writes a tape: gyrum's queries and the host's replies, without file contents or
secrets. --replay checks a tape instead of this machine. It works anywhere, without root, and
produces the same report and plan, but cannot say where a difference comes from.

Exit codes: 0 in sync, 2 drift or a problem found, 1 a resource could not be observed or an
action is blocked.`,
		Example: `  gyrum check
  gyrum check --catalog ./catalog --host web-1 --diff
  gyrum check -o json --only package
  gyrum check --record web-1.tape
  gyrum check --catalog ./catalog --replay web-1.tape`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return p.check(cmd, &sel, o) },
	}
	sel.add(p, cmd)
	p.addImage(cmd, func() bool { return false })
	cmd.Flags().BoolVar(&o.speculate, "speculate", false, "try the plan on a model of the host, and note which actions "+
		"would not converge")
	cmd.Flags().BoolVar(&o.validate, "validate", false, "run the manifests' validate commands as root, on a copy of the "+
		"host's files in which the plan was applied")
	cmd.Flags().BoolVar(&o.timings, "timings", false, "print a timing breakdown")
	cmd.Flags().BoolVar(&o.save, "save", false, "save the report in the journal, for history and show")
	cmd.Flags().StringVar(&o.record, "record", "", "record this check in the tape `FILE`")
	cmd.Flags().StringVar(&o.replay, "replay", "", "check the tape `FILE` instead of this machine")
	for _, name := range []string{"record", "replay"} {
		_ = cmd.MarkFlagFilename(name, "tape", "jsonl")
	}
	return cmd
}

// checkFlags are the flags of check.
type checkFlags struct {
	speculate bool
	// applyWith are more flags for the command that the plan recommends.
	applyWith []string
	validate  bool
	timings   bool
	// save saves the report in the journal. Besides this, a check writes only its cache and a tape.
	save bool
	// record is the file of the tape to write, replay the file of the tape to check.
	record, replay string
}

// check runs gyrum check and gyrum apply --dry-run.
func (p *program) check(cmd *cobra.Command, sel *selectionFlags, flags checkFlags) error {
	if len(sel.Rerun) > 0 && (flags.save || flags.record != "") {
		return usage("--rerun is not a state of the host, so it cannot be combined with --save or --record")
	}
	if flags.replay != "" {
		return p.checkTape(cmd, sel, flags)
	}
	bar := p.progress()
	defer bar.Close()
	bar.Say("reading the catalog")
	var tape *tapes.File
	if flags.record != "" {
		var err error
		if tape, err = tapes.Create(flags.record, p.named()); err != nil { // later the process is confined and cannot create it
			return err
		}
		defer tape.Close()
	}
	var folders []string
	if flags.save {
		// Later the process is confined and cannot create the folder.
		if err := journal.Prepare(fsys.System("/"), p.flags.stateDir); err != nil {
			return local.Hint(err)
		}
		folders = append(folders, p.flags.stateDir)
	}
	var copied *reservedCopies
	if flags.validate {
		// Later the process is confined and cannot make a copy.
		var err error
		if copied, err = reserveCopies(); err != nil {
			return fmt.Errorf("--validate: %w", err)
		}
		defer copied.Close()
	}
	c := p.config()
	confine, narrow := p.confine(mostPrivileges, folders...)
	c.BeforeReading = confine
	c.KeepDropped = c.KeepDropped || tape != nil // a replay lacks the records from which removals follow
	e, err := p.openHost(cmd, c)
	if err != nil {
		return p.failedCheck(cmd, flags, err)
	}
	defer e.Close()
	narrow(e.Privileges())
	bar.Say("checking " + e.Target().Host)

	var kept change.KeptEdits
	applyCommand := p.commandLine("apply", e.Target().Host, append(sel.Arguments(), flags.applyWith...)...)
	if sel.KeepEdits {
		err = kept.FindHere(cmd.Context(), e, &sel.Selection)
		if err != nil {
			return err
		}
	}

	report, err := checkAndRecord(cmd.Context(), e, engine.CheckOptions{Selection: sel.Plan(), Simulate: flags.speculate}, tape)
	bar.Close()
	if err != nil {
		return p.failedCheck(cmd, flags, change.RunError(err, e.Target()))
	}
	if p.flags.verbose {
		p.say("modules loaded: %s; the other types use cached results, because the host gave the same replies as before",
			cmp.Or(strings.Join(e.Plugins().Loaded(), ", "), "none"))
		for _, line := range explainUsage(e) {
			p.say("%s", line)
		}
	}
	var refusals []host.Refusal
	if copied != nil {
		if refusals, err = e.Validate(cmd.Context(), report, copied.Run); err != nil {
			return fmt.Errorf("--validate: %w", err)
		}
	}
	var unsaved error
	if flags.save { // before the output, which may wait for its reader
		unsaved = e.SaveCheck(fsys.System("/"), report, sel.Plan())
	}
	left := p.leftovers(cmd.Context(), e, len(sel.Only) == 0)
	sel.accessProblems = leftover.CountProblems(left.Access)
	p.printPlan(cmd.Context(), e, sel, report, applyCommand)
	p.noteKept(kept)
	p.caller.showLeftovers(p, e.Target().Host, left)
	for _, r := range refusals {
		p.tell("%s refuses the new files: %s", r.Resource, r.Text)
	}
	if flags.timings {
		p.printTimings(e, report)
	}
	if unsaved != nil {
		return local.Hint(unsaved)
	}
	if len(refusals) > 0 {
		return exit.With(drift.ExitError, nil)
	}
	return p.exitOfCheck(report, sel.accessProblems)
}

// exitOfCheck returns the exit code of a check as an error.
func (p *program) exitOfCheck(report *drift.Report, accessProblems int) error {
	problems := text.CountWarnings(report.Items...).Problems + accessProblems
	return cmp.Or(exit.For(report), p.caller.exitForProblems(problems))
}

// noteKept names the manual edits that --keep-edits concerns.
func (p *program) noteKept(kept change.KeptEdits) {
	for line := range strings.Lines(kept.String()) {
		p.tell("%s", strings.TrimSpace(line))
	}
}

// leftovers returns the dropped access that still works, and with all the other dropped resources.
func (p *program) leftovers(ctx context.Context, e *engine.Engine, all bool) leftover.Report {
	if p.flags.image || (!all && !e.Pruner().MayDropAccess()) {
		return leftover.Report{}
	}
	left, err := e.Pruner().Leftovers(ctx)
	if errors.Is(err, fs.ErrPermission) {
		p.log("dropped resources are unknown: " + err.Error())
	} else if err != nil {
		p.say("warning: dropped keys, accounts and other resources are unknown: %v", err)
	}
	if !all {
		left.Dropped = nil
	}
	return left
}

// failedCheck records for the status that a check with --save has no report. Otherwise a host whose catalog is broken would look in sync
// for ever. It returns the error of the check.
func (p *program) failedCheck(cmd *cobra.Command, flags checkFlags, failed error) error {
	if !flags.save || cmd.Context().Err() != nil || drift.ErrorCode(failed) == drift.ExitUsage {
		return failed
	}
	host, _ := p.hostName()
	failure := status.Failure{Host: host, At: time.Now().UTC().Truncate(time.Second), Error: failed.Error()}
	if err := status.RecordFailure(fsys.System("/"), p.flags.stateDir, failure); err != nil {
		p.log(err.Error())
	}
	return failed
}

// checkAndRecord checks the host and, if file is not nil, writes a tape.
func checkAndRecord(ctx context.Context, e *engine.Engine, o engine.CheckOptions, file *tapes.File) (*drift.Report, error) {
	if file == nil {
		return e.Check(ctx, o)
	}
	report, tape, err := e.Record(ctx, o)
	if err != nil {
		return nil, err
	}
	return report, file.Write(tape, buildInfo().engine())
}

// printPlan prints a plan as text or JSON. command is the one that executes it.
func (p *program) printPlan(ctx context.Context, e *engine.Engine, sel *selectionFlags, report *drift.Report, command string) {
	p.caller.showPlan(ctx, p, e, sel, report, command)
	if sel.restores || p.flags.quiet || p.flags.format.value != formatText {
		return
	}

	ids, at := ledger.Journal(p.flags.stateDir).UndoneIn(report.Items)
	if len(ids) > 0 {
		when := at.Local().Format("2006-01-02 15:04 MST")
		p.list("This plan repeats a change that was undone at "+when+":", []string{text.SomeNames(ids)})
	}
}

func (p *program) pageOptions(ctx context.Context, e *engine.Engine, sel *selectionFlags, report *drift.Report, command string) text.Options {
	o := text.Options{
		Command: command,
		Keep:    p.commandLine("adopt", e.Target().Host, "--drift"),
		Verbose: p.flags.verbose,
		Quiet:   p.flags.quiet,
		IsApply: sel.isApply,
	}
	o.AccessProblems = sel.accessProblems
	if p.notTheHost != "" { // whoever has forgotten ssh would copy these
		o.Command = ""
		o.Keep = "gyrum ssh adopt " + e.Target().Host + " --drift"
	}
	if p.flags.verbose {
		o.InSync = inSync(e, sel.Plan(), report)
	}
	if os.Geteuid() != 0 {
		o.Unseen = "Some resources could not be observed, perhaps for lack of permission: run the same command with sudo."
	}
	detail := sel.detail(p.out)
	detail.Edited = sel.edited
	detail.Private = detail.Private || (detail.Whole && detail.Terminal && os.Geteuid() == 0)
	o.Diff = filediff.OfPlan(ctx, e, report.Items, detail, sel.restores)
	if !sel.restores {
		o.Places = e.Target().Resources
	}
	return o
}
