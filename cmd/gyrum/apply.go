package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"

	"github.com/spf13/cobra"

	"gyrum.ai/app/change"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/term"
	"gyrum.ai/internal/drift"
)

const renameHelp = "let a machine that was applied as another host take the name of this record"

// applyFlags are the flags of the commands that change this machine.
type applyFlags struct {
	change.Request
	diffFlags
	planFile string
	undoOn   choice
	// failsForProblems makes remaining problems the exit code of a change that has succeeded.
	failsForProblems bool
}

func newApplyFlags(kind change.Kind) *applyFlags { return &applyFlags{Request: change.New(kind)} }

func newApplyCmd(p *program) *cobra.Command {
	a := newApplyFlags(change.Apply)
	cmd := &cobra.Command{
		Use:   "apply",
		Short: "Execute the plan that check shows, after you confirm it",
		Long: `apply computes the same plan as check and executes it after it was confirmed. You
can confirm it in four ways:

  at the terminal      apply shows the plan and asks
  --confirm-plan HASH  with the hash that check printed
  --plan FILE          with a saved report of check -o json
  --auto-confirm       confirms any plan, for timers

If the plan has changed since it was confirmed, apply changes nothing and shows the
new plan. At the end it observes everything again.

With --keep-edits, or the answer keep, the plan leaves out what only the host has changed,
unless the catalog removes or revokes it. If both have changed a resource, nothing is applied.

apply undoes a change, and exits 1, if it has brought down a running service, or if the service
now fails its probe's command, or its HTTP probe with 404 or a 5xx status other than 503. If that
undo would be incomplete, downgrade a package or restore revoked access, it prints the reason and
the command instead. undo_on in catalog.yaml, or --undo-on, makes it undo less, or with failure,
every failed apply as far as possible.

Exit codes: 0 converged, 1 an action failed or was blocked, 2 not converged or a problem
remains, 3 not confirmed, 4 another apply is running.`,
		Example: `  gyrum apply
  gyrum apply --confirm-plan sha256:…
  gyrum check -o json > plan.json; gyrum apply --plan plan.json`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if a.DryRun {
				return p.check(cmd, &selectionFlags{Selection: a.Selection, diffFlags: a.diffFlags}, checkFlags{speculate: true, applyWith: a.repeated()})
			}
			a.failsForProblems = p.getenv(drift.PassProblemsVariable) != "1"
			return p.change(cmd, a)
		},
	}
	a.addAll(p, cmd)
	p.addImage(cmd, func() bool { return !a.DryRun })
	return cmd
}

// addAll adds the flags of apply.
func (a *applyFlags) addAll(p *program, cmd *cobra.Command) {
	p.addSelection(cmd, &a.Selection)
	a.diffFlags.add(cmd)
	f := cmd.Flags()
	f.BoolVar(&a.DryRun, "dry-run", false, "do the same as check")
	f.BoolVar(&a.Selection.KeepEdits, "keep-edits", false, "skip the resources that only the host has changed")
	a.addConfirmation(cmd)
	f.BoolVar(&a.Rename, "rename", false, renameHelp)
	a.addConfirmWithin(cmd)
	a.addUndoOn(cmd)
	f.BoolVar(&a.UndoOnFailure, "undo-on-failure", false, "like --undo-on failure, but without turning on the undo of a lock-out")
	f.StringVar(&a.planFile, "plan", "", "execute the plan only if it is the one in this `FILE`, saved from check -o "+
		"json; - is standard input")
	f.IntVar(&a.Parallel, "parallel", 1, "apply up to `N` independent roles at the same time")
	f.IntVar(&a.KeepDays, "keep-days", a.KeepDays,
		"afterwards remove runs older than `N` days from the journal; 0 keeps all")
	f.IntVar(&a.KeepRuns, "keep-runs", a.KeepRuns, "always keep the newest `N` runs")
}

func (a *applyFlags) addConfirmWithin(cmd *cobra.Command) {
	cmd.Flags().DurationVar(&a.ConfirmWithin, "confirm-within", 0, "undo the changes after this `TIME`, such as 2m, unless gyrum confirm comes from a new login")
}

func (a *applyFlags) addUndoOn(cmd *cobra.Command) { addUndoOn(cmd, &a.undoOn) }

func addUndoOn(cmd *cobra.Command, undoOn *choice) {
	for _, policy := range change.Policies {
		undoOn.of = append(undoOn.of, string(policy))
	}
	cmd.Flags().Var(undoOn, "undo-on",
		"when to undo the changes automatically; each value includes those before it "+
			"(undo_on of catalog.yaml, or unhealthy)")
}

// resolveUndoOn checks that no other flag contradicts --undo-on.
func (a *applyFlags) resolveUndoOn(cmd *cobra.Command) error {
	a.UndoOn = change.UndoOn(a.undoOn.value)
	if a.UndoOnFailure && a.UndoOn != "" && a.UndoOn != change.OnFailure {
		return usage("--undo-on-failure contradicts --undo-on %s; use only --undo-on", a.UndoOn)
	}
	keepsLockout := cmd.Flags().Changed("confirm-within") && a.ConfirmWithin == 0
	if keepsLockout && a.UndoOn.Includes(change.OnLockout) {
		return usage("--confirm-within 0 contradicts --undo-on %s; use only --undo-on", a.UndoOn)
	}
	return nil
}

// addConfirmation adds the flags that undo has too.
func (a *applyFlags) addConfirmation(cmd *cobra.Command) {
	f := cmd.Flags()
	f.BoolVar(&a.Rehearse, "rehearse", false, "first apply the plan to a copy of the host, and stop if that does not converge")
	f.StringVar(&a.ConfirmPlan, "confirm-plan", "", "execute the plan only if it has this `HASH`")
	f.BoolVar(&a.AutoConfirm, "auto-confirm", false, "execute the plan without asking, as in a timer; --yes is the same")
}

// repeated returns the flags that a recommended command must keep although the plan's hash does not cover them.
func (a *applyFlags) repeated() (args []string) {
	if a.Rename {
		args = append(args, "--rename")
	}
	if a.Rehearse {
		args = append(args, "--rehearse")
	}
	if a.undoOn.value != "" {
		args = append(args, "--undo-on", a.undoOn.value)
	}
	if a.UndoOnFailure {
		args = append(args, "--undo-on-failure")
	}
	if a.ConfirmWithin > 0 {
		args = append(args, "--confirm-within", a.ConfirmWithin.String())
	}

	usual := change.New(a.Kind)
	if a.Parallel != usual.Parallel {
		args = append(args, "--parallel", strconv.Itoa(a.Parallel))
	}
	if a.KeepDays != usual.KeepDays || a.KeepRuns != usual.KeepRuns {
		args = append(args, "--keep-days", strconv.Itoa(a.KeepDays), "--keep-runs", strconv.Itoa(a.KeepRuns))
	}
	return args
}

// resolve checks that the flags fit together, and reads the hash from the file of --plan.
func (a *applyFlags) resolve(cmd *cobra.Command, p *program, host string) error {
	if err := a.resolveUndoOn(cmd); err != nil {
		return err
	}
	if a.ConfirmPlan != "" && a.planFile != "" || a.AutoConfirm && a.ConfirmPlan+a.planFile != "" {
		return usage("use only one of --confirm-plan, --plan and --auto-confirm")
	}
	if a.Parallel < 1 {
		return usage("--parallel %d: write a number from 1", a.Parallel)
	}
	if a.ConfirmWithin < 0 {
		return usage("--confirm-within %s: write a duration such as 2m", a.ConfirmWithin)
	}
	if a.KeepDays < 0 || a.KeepRuns < 0 {
		return usage("--keep-days %d, --keep-runs %d: write numbers from 0", a.KeepDays, a.KeepRuns)
	}
	if a.planFile == "" {
		return nil
	}
	plan, err := exit.UntilStopped(cmd.Context(), func() (*savedPlan, error) { return p.readPlan(a.planFile, parsePlan) })
	if err != nil {
		return err
	}
	if plan.Host != host {
		return exit.With(drift.ExitRefused, fmt.Errorf("%s is a plan for host %s, but this is host %s", a.planFile, plan.Host, host))
	}
	if plan.PlanHash == "" {
		return exit.With(drift.ExitRefused, fmt.Errorf("%s has no plan hash to confirm: %s", a.planFile, plan.NoPlanHash))
	}
	a.ConfirmPlan = plan.PlanHash
	return nil
}

// savedPlan has the fields of a report that confirm its plan.
type savedPlan struct {
	Schema     string `json:"schema"`
	Host       string `json:"host"`
	PlanHash   string `json:"plan_hash"`
	NoPlanHash string `json:"no_plan_hash"`
}

// maxPlan is the largest report that --plan reads, in bytes.
const maxPlan = 64 << 20

// readPlan reads the report of a saved check. A file that another user could have written confirms nothing.
func (p *program) readPlan(file string, parse func(io.Reader, string) (*savedPlan, error)) (*savedPlan, error) {
	if file == "-" {
		return parse(p.in, file)
	}
	f, err := p.named().OpenFile(file)
	if err != nil {
		return nil, usage("--plan: %w", err)
	}
	defer f.Close()
	return parse(f, file)
}

// parsePlan reads a report in JSON. file is its name, for messages.
func parsePlan(r io.Reader, file string) (*savedPlan, error) {
	limited := &io.LimitedReader{R: r, N: maxPlan}
	dec := json.NewDecoder(limited)
	plan := new(savedPlan)
	err := dec.Decode(plan) // it sets the schema even if other fields do not fit
	if newer := drift.CheckReportSchema(plan.Schema); newer != nil {
		return nil, usage("--plan %s: %w", file, newer)
	}
	if err != nil {
		if limited.N == 0 {
			return nil, usage("--plan %s has more than %d MiB; name the plan by its hash: --confirm-plan HASH", file, maxPlan>>20)
		}
		return nil, usage("--plan %s is not a report of gyrum check -o json: %w", file, err)
	}
	if !drift.IsReport(plan.Schema) || plan.Host == "" {
		return nil, usage("--plan %s is not a report of gyrum check -o json: its schema is %q", file, plan.Schema)
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return nil, usage("--plan %s has more than one report; use the output of one gyrum check -o json", file)
	}
	return plan, nil
}

// change checks the flags and executes their request.
func (p *program) change(cmd *cobra.Command, a *applyFlags) (err error) {
	var name string
	if a.Kind == change.Apply || a.Kind == change.Patch {
		name, err = p.hostName()
	}
	if err == nil {
		err = a.resolve(cmd, p, name)
	}
	if err == nil && a.Kind != change.Undo && a.Kind != change.Confirm && a.Kind != change.Pause { // these need no catalog
		err = p.checkCallersCatalog(cmd)
	}
	if err != nil {
		return err
	}
	defer collectLessOften()()
	out := p.newPrinter(cmd.Context(), a)
	defer out.bar.Close()
	r := p.runner(out)
	if p.flags.format.value == formatText && term.IsTerminal(p.in) {
		r.Ask = out.ask
	}
	if a.Reject {
		r.Config.Catalog = cmp.Or(remote.LastCatalog(p.flags.stateDir), p.flags.catalog) // for custom types
	}
	if isOfPerson(r.Confirmer) {
		a.Claim = change.Claim(p.flags.catalog, p.getenv)
	}
	if r.Confirmer.Approval != "" && a.Kind == change.Apply {
		end, err := p.followApproval(r.Confirmer.Approval, &a.Request)
		if err != nil {
			return err
		}
		defer end()
	}
	outcome, err := r.Do(cmd.Context(), a.Request)
	if errors.Is(err, change.ErrKeepEdits) {
		a.Selection.KeepEdits = true
		outcome, err = r.Do(cmd.Context(), a.Request)
	}
	if r.Confirmer.Approval == "" { // nobody on a member of a hub is meant to undo it
		err = out.conclude(outcome, err)
	}
	if err == nil && a.failsForProblems {
		return exit.ForProblems(out.problems)
	}
	return err
}

func (p *program) runner(o change.Observer) change.Runner {
	return change.Runner{Config: p.config(), Confirmer: confirmer(p), Upgraded: upgraded, Observer: o, AlwaysPlan: p.flags.format.value == formatJSON}
}
