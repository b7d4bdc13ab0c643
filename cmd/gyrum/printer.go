package main

import (
	"context"
	"errors"
	"fmt"

	"gyrum.ai/app/change"
	"gyrum.ai/app/rehearse"
	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/app/rollout/updated"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/term"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/apply"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/leftover"
	"gyrum.ai/internal/util/advice"
)

// printer is the change.Observer that writes to the program's outputs.
type printer struct {
	*program
	ctx     context.Context
	request *applyFlags
	bar     *term.Progress
	// results prints the actions of one outcome.
	results *text.ResultPrinter
	of      *change.Outcome
	// planWasShown leaves out what only repeats the plan.
	planWasShown bool
	// forController is set if gyrum ssh prints the output below the host's name, confirms a pending change and sums up.
	forController bool
	// repeatCommand plans the request again.
	repeatCommand string
	// problems counts those with which an apply has ended.
	problems int
}

func (p *program) newPrinter(ctx context.Context, a *applyFlags) *printer {
	return &printer{program: p, ctx: ctx, request: a, bar: p.progress()}
}

func (p *printer) Working(step string) {
	p.bar.Say(step)
	if p.onStep != nil {
		p.onStep(step)
	}
}

func (p *printer) Watching(notice string) {
	if p.onStep != nil { // a controller gets the output only at the end
		p.onStep(remote.NoticePrefix + notice)
		return
	}
	p.bar.Aside(func() { p.say("%s", text.Clean(notice)) })
}

func (p *printer) Note(format string, args ...any) {
	p.bar.Pause()
	p.say(format, args...)
}

func (p *printer) List(title string, lines []string) {
	p.bar.Pause()
	p.list(title, lines)
}

func (p *printer) Findings(found []catalog.Finding) {
	p.bar.Pause()
	p.printFindings(found)
}

func (p *printer) Rehearsed(r *rehearse.Result) {
	if p.bar.Pause(); p.request.Kind == "" || p.flags.format.value == formatText { // in JSON, an apply prints only its own reports
		p.print(r, func() { p.printRehearsal(p.out, r) })
	} else if r.Exit != drift.ExitOK {
		p.printRehearsal(p.err, r)
	}
}

func (p *printer) Planned(o *change.Outcome) {
	p.bar.Pause()
	sel := p.selection(o)
	p.printPlan(p.ctx, o.Engine, sel, o.Plan, p.repeat(o, sel))
	p.noteKept(o.Kept)
}

// selection returns the flags that select the resources of an outcome.
func (p *printer) selection(o *change.Outcome) *selectionFlags {
	sel := &selectionFlags{diffFlags: p.request.diffFlags, restores: o.Undoes != nil || p.request.Kind == change.Cleanup}
	sel.edited = o.EditedSince
	if o.Undoes == nil {
		sel.Selection = p.request.Selection
		sel.isApply = p.request.Kind == change.Apply
	}
	return sel
}

// ask shows the plan and asks the person at the controlling terminal to confirm it.
func (p *printer) ask(o *change.Outcome) (bool, error) {
	p.bar.Pause()
	p.printPlan(p.ctx, o.Engine, p.selection(o), o.Plan, "")
	p.noteKept(o.Kept)
	p.planWasShown = !p.flags.quiet
	if p.request.ConfirmWithin > 0 {
		p.List(change.LostTitle, o.Engine.Lost(p.ctx, o.Plan))
	} else if o.UndoesFailure {
		p.List("If the apply fails, this cannot be undone:", o.Engine.Lost(p.ctx, o.Plan))
	}
	question := "Apply this plan to host " + text.Clean(o.Plan.Host)
	if p.notTheHost != "" {
		question = "Change this machine, " + text.Clean(p.notTheHost) + ", as if it were " + text.Clean(o.Plan.Host)
	}
	question += change.Despite(o.Objections)

	confirm := p.confirmAt
	if p.request.Kind == change.Apply && change.HasEditsToKeep(o.Plan.Items) {
		confirm = p.confirmOrKeep
	}
	question += text.Removing(text.Removals(o.Plan.Items)) + text.Overwriting(text.Edits(o.Plan.Items))
	return confirm(p.ctx, question)
}

func (p *printer) Executed(o *change.Outcome, it drift.Item) {
	p.bar.Pause()
	if p.of != o {
		style := p.style()
		style.OmitsRoles = p.selection(o).restores
		p.results, p.of = style.NewResultPrinter(declaredItems(o.Engine)), o
		p.results.Places = p.places(o)
	}
	isOmitted := (p.flags.quiet && it.Result.Status == drift.Applied) || it.HeldBack != "" || (p.planWasShown && text.RepeatsPlan(it))
	switch {
	case p.flags.format.value != formatText, isOmitted && !p.flags.verbose:
	case p.forController && !p.flags.verbose:
		fmt.Fprint(p.out, text.BriefResult(it))
	default:
		fmt.Fprint(p.out, p.results.Item(it))
	}
}

// places returns where the resources of an outcome are declared, or nil if its catalog is temporary or a copy.
func (p *printer) places(o *change.Outcome) text.Places {
	if p.forController || o.Undoes != nil || p.request.Kind != change.Apply {
		return nil
	}
	return o.Engine.Target().Resources
}

func (p *printer) Finished(o *change.Outcome) {
	p.bar.Pause()
	if o.Pending != "" && !p.forController {
		p.say("these changes are undone in %s, unless you run %s from a new login", p.request.ConfirmWithin, advice.Command("confirm"))
	}
	p.print(o.Result.Executed, func() {})
	if o.Result.After == nil { // the error says why
		return
	}

	var left leftover.Report
	if p.selection(o).isApply {
		left = p.leftovers(p.ctx, o.Engine, false)
		p.problems = text.CountWarnings(o.Result.After.Items...).Problems + leftover.CountProblems(left.Access)
	}
	p.print(o.Result.After, func() { p.printVerdict(o, left) })
	p.noteKept(o.Kept)
	if p.selection(o).isApply { // an automatic undo must not replace what its apply has reported
		p.caller.showLeftovers(p.program, o.Result.After.Host, left)
	}
}

func (p *printer) printVerdict(o *change.Outcome, left leftover.Report) {
	page := text.Options{Verbose: p.flags.verbose, Quiet: p.flags.quiet, PlanWasShown: p.planWasShown && !p.flags.quiet, Places: p.places(o)}
	page.IsApply = p.selection(o).isApply
	page.AccessProblems = leftover.CountProblems(left.Access)
	page.Failed = (p.flags.image && o.Result.Err != nil) || o.Remains() != "" ||
		errors.Is(o.Result.Err, change.ErrLockedOut)
	page.Undoes = o.Undoes != nil && p.request.Kind != change.Undo
	if !page.Undoes {
		p.repeatCommand = p.repeat(o, p.selection(o))
	}
	if p.forController {
		fmt.Fprint(p.out, "\n", p.style().Aftermath(o.Result.Executed, o.Result.After, page), p.style().Epilogue(o.Result.After))
	} else {
		fmt.Fprint(p.out, p.style().Verdict(o.Result.Executed, o.Result.After, page))
	}
}

// conclude ends a local change with the state of the host and the next command. It prints the change's error before that, and returns
// the exit code.
func (p *printer) conclude(o *change.Outcome, failure error) error {
	if o.IsRefused {
		code, why := exit.Split(failure)
		return exit.With(code, errors.Join(why, errors.New("to undo anyway, run "+p.repeatUndo(o))))
	}

	isPlain := o.Result != nil && o.Result.After != nil && !o.Result.Interrupted && o.Pending == "" && !p.flags.image
	hasOwnAdvice := o.Outage != nil && !o.Reverted
	isApply := p.request.Kind == change.Apply || p.request.Kind == change.Cleanup
	if !isPlain || hasOwnAdvice || !isApply || p.flags.format.value != formatText {
		return failure
	}
	undo := ""
	needsAdvice := failure != nil || !p.flags.quiet
	if needsAdvice && text.CanUndo(o.Result.Executed.Items) {
		undo = p.safeUndo(o.Result)
	}
	if failure == nil {
		if undo != "" {
			fmt.Fprint(p.out, p.style().Ending("", text.ToUndo, undo))
		}
		return nil
	}

	code := p.report(failure)
	sentence, advice, command := "What was changed stays.", text.ToRepeat, p.repeatCommand
	switch {
	case o.Reverted:
		sentence = "The change was undone."
	case !o.Changed:
		sentence = "Nothing has changed."
	case undo != "":
		advice, command = text.ToUndo, undo
	}
	if p.notTheHost != "" && advice == text.ToRepeat { // whoever has forgotten ssh would copy it
		command = ""
	}
	fmt.Fprint(p.out, p.style().Ending(sentence, advice, command))
	return exit.With(code, nil)
}

// safeUndo returns the command that undoes a run, unless that would return to a known failure. It
// then returns the one for the first attempt, or "".
func (p *printer) safeUndo(result *apply.Result) string {
	host := result.After.Host
	relapse := ledger.Journal(p.flags.stateDir).RelapseAfter(result.Plan, result.Executed)
	switch {
	case relapse == nil:
		return p.commandLine("undo", host, result.Executed.RunID)
	case relapse.First != nil:
		return p.commandLine("undo", host, relapse.First.ID)
	}
	return ""
}

// repeatUndo is repeat for an undo.
func (p *printer) repeatUndo(o *change.Outcome) string {
	args := append([]string{o.Undoes.RunID}, updated.Arguments(o.Projects)...)
	if p.request.Kind == change.Undo {
		args = append(args, p.request.repeated()...)
	}
	if o.IsRefused || p.request.Overrules { // the command confirms the plan that was just shown
		args = append(args, "--allow-rollback")
	}
	return p.commandLine("undo", o.Engine.Target().Host, args...)
}

// repeat returns the command line that computes an outcome's plan again.
func (p *printer) repeat(o *change.Outcome, sel *selectionFlags) string {
	host, patch := o.Engine.Target().Host, p.request.Patch
	switch {
	case o.Undoes != nil:
		return p.repeatUndo(o)
	case p.request.Kind == change.Cleanup:
		var args []string
		for _, id := range p.request.Adopted {
			args = append(args, "--adopted", id)
		}
		return p.commandLine("cleanup", host, args...)
	case p.request.Kind != change.Patch:
		return p.commandLine("apply", host, append(sel.Arguments(), p.request.repeated()...)...)
	case patch.Images:
		return p.commandLine("patch", host, p.request.repeatedImages()...)
	}
	args := append([]string{"--no-refresh"}, p.request.repeated()...) // it keeps the lists from which the plan was made
	if patch.Fixed {
		args = append(args, change.VersionsFlag(patch.Versions))
	}
	if patch.Security {
		args = append(args, "--security")
	}
	if patch.Reboot {
		args = append(args, "--reboot")
	}
	return p.commandLine("patch", host, args...)
}
