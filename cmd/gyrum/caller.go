package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ssh/serve"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/leftover"
	"gyrum.ai/internal/util/advice"
)

// caller is whoever has started a command: a user of this machine, or the controller of gyrum ssh. A command does not ask which.
type caller interface {
	// messagePrefix begins each message, and usageHint is the line that follows a usage error, or "".
	messagePrefix() string
	usageHint(command string) string
	// commandLine and adoptCommand word commands for the user to copy. flags are those that chose the catalog and the host.
	commandLine(p *program, command, host string, args []string) string
	adoptCommand(flags ...string) string
	// showPlan presents a plan that this command line executes, and showLeftovers what the catalog no longer declares.
	showPlan(ctx context.Context, p *program, e *engine.Engine, sel *selectionFlags, report *drift.Report, command string)
	showLeftovers(p *program, host string, left leftover.Report)
	// exitForProblems returns the error of a check that has found nothing but some problems.
	exitForProblems(count int) error
	// mayPrune reports whether the setting prune counts.
	mayPrune(p *program) bool
	// failsOnProblems returns the setting fail_on_problems of a host's catalog.
	failsOnProblems(p *program, host string) bool
	// commandInput returns the input for the command of a rehearsal.
	commandInput(stdin *os.File) ([]byte, error)
	// adoptionRules returns the request that restricts the names and secrets of new roles, or nil.
	adoptionRules() *remote.Request
	failedRollouts() ledger.Failures
	// commit returns that of a checkout on another machine, or "".
	commit() string
	// checkCatalog returns an error if the caller knows that the catalog cannot be used.
	checkCatalog() error
	// namesThisMachine reports whether --host is known to be the record of this machine.
	namesThisMachine() bool
	// locate returns a finding about the catalog in root with the place that the user can edit.
	locate(root string, f catalog.Finding) (string, catalog.Finding)
}

// localCaller is a user or a unit of this machine.
type localCaller struct{}

func (localCaller) messagePrefix() string           { return "gyrum: " }
func (localCaller) adoptionRules() *remote.Request  { return nil }
func (localCaller) failedRollouts() ledger.Failures { return nil }
func (localCaller) commit() string                  { return "" }
func (localCaller) checkCatalog() error             { return nil }
func (localCaller) namesThisMachine() bool          { return false }

func (localCaller) locate(root string, f catalog.Finding) (string, catalog.Finding) { return root, f }

func (localCaller) usageHint(command string) string {
	return fmt.Sprintf("Run '%s --help' for usage.\n", command)
}

func (localCaller) commandLine(p *program, command, host string, args []string) string {
	words := []string{"gyrum", command}
	if os.Geteuid() != 0 && !p.flags.stateDirGiven {
		words = []string{"sudo", "gyrum", command} // only root can write the journal of applies
	}
	if p.flags.catalogGiven || p.getenv("GYRUM_CATALOG") != "" {
		words = append(words, "--catalog", p.flags.catalog)
	}
	words = append(words, "--host", host)
	if p.flags.stateDirGiven {
		words = append(words, "--state-dir", p.flags.stateDir)
	}
	if p.flags.image {
		words = append(words, "--image")
	}
	return strings.Join(quoted(append(words, args...)), " ")
}

func (localCaller) adoptCommand(flags ...string) string {
	return strings.Join(append([]string{"gyrum adopt"}, flags...), " ")
}

func (localCaller) showPlan(ctx context.Context, p *program, e *engine.Engine, sel *selectionFlags, report *drift.Report, command string) {
	style := p.style()
	style.OmitsRoles = sel.restores
	p.print(report, func() { fmt.Fprint(p.out, style.Plan(report, p.pageOptions(ctx, e, sel, report, command))) })
}

func (localCaller) showLeftovers(p *program, host string, left leftover.Report) {
	command := func(name string) string { return p.commandLine(name, host) }
	var warnings []string
	for _, access := range left.Access {
		if access.IsProblem() || !p.flags.quiet {
			warnings = append(warnings, p.style().StillWorks(access, "", command))
		}
	}
	for _, warning := range slices.Compact(warnings) { // a log does not tell the lines of one file apart
		p.tell("%s", warning)
	}
	if len(left.Dropped) > 0 {
		p.say("%s", text.Dropped(left, "", command("cleanup"), p.flags.verbose))
	}
}

func (localCaller) exitForProblems(count int) error { return exit.ForProblems(count) }

// mayPrune is false for a member of a hub, even one with a catalog of its own. Its commands must plan what its agent shows the approvers.
func (localCaller) mayPrune(p *program) bool { return !p.state().IsMember() }

// failsOnProblems returns the default if the catalog cannot be read.
func (localCaller) failsOnProblems(p *program, host string) bool {
	c, err := catalog.Open(p.flags.catalog)
	if err != nil {
		return true
	}
	defer c.Close()

	contact, _ := c.Contact(host)
	return contact == nil || contact.FailOnProblems
}

// commandInput returns standard input if it is redirected from a file. A pipe or a terminal might never end.
func (localCaller) commandInput(stdin *os.File) ([]byte, error) {
	if info, err := stdin.Stat(); err != nil || !info.Mode().IsRegular() {
		return nil, nil
	}
	return io.ReadAll(stdin)
}

// sshCaller is a controller. It puts the host's name in front of each message, and prints the plans of all its hosts together.
type sshCaller struct{ *serve.Session }

func (sshCaller) messagePrefix() string                   { return "" }
func (sshCaller) usageHint(string) string                 { return "" }
func (sshCaller) namesThisMachine() bool                  { return true }
func (c sshCaller) adoptionRules() *remote.Request        { return c.Request }
func (c sshCaller) failedRollouts() ledger.Failures       { return c.FailedRollouts() }
func (c sshCaller) commit() string                        { return c.Request.Commit }
func (c sshCaller) adoptCommand(...string) string         { return "gyrum ssh adopt " + c.Request.Host }
func (c sshCaller) commandInput(*os.File) ([]byte, error) { return c.Request.Input, nil }
func (sshCaller) mayPrune(*program) bool                  { return true }
func (c sshCaller) failsOnProblems(*program, string) bool { return c.Request.FailOnProblems }

// exitForProblems leaves them to the controller, whose decisions must not depend on a problem.
func (sshCaller) exitForProblems(int) error { return nil }

// locate names the author's record for a fact of the machine. The lines of the host's copy differ.
func (sshCaller) locate(root string, f catalog.Finding) (string, catalog.Finding) {
	if f.Rule != catalog.RuleMachine {
		return root, f
	}
	f.Pos = drift.Position{File: f.Pos.File}
	return ".", f
}

func (c sshCaller) showLeftovers(_ *program, _ string, left leftover.Report) { c.SetLeftovers(left) }

func (sshCaller) commandLine(_ *program, command, _ string, args []string) string {
	return advice.Command(command, quoted(args)...)
}

func (c sshCaller) showPlan(ctx context.Context, _ *program, e *engine.Engine, sel *selectionFlags, report *drift.Report, _ string) {
	c.SetPlan(ctx, e, report)
	c.Request.Detail.Edited = sel.edited
	c.SetDiffs(ctx, e, report, sel.restores)
}

func (c sshCaller) checkCatalog() error {
	if c.Request.Catalog == "" { // a controller sends no catalog that has errors
		return errors.New("it has errors")
	}
	return nil
}
