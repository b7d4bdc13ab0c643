package main

import (
	"github.com/spf13/cobra"

	"gyrum.ai/app/author/tapes"
	"gyrum.ai/app/change"
	"gyrum.ai/engine"
)

func (p *program) player(c engine.Config) tapes.Player {
	return tapes.Player{Config: c, Findings: p.showFindings}
}

// checkTape runs check --replay.
func (p *program) checkTape(cmd *cobra.Command, sel *selectionFlags, flags checkFlags) error {
	switch {
	case flags.record != "":
		return usage("use either --record or --replay")
	case flags.save:
		return usage("--save stores checks of this machine, so it cannot be used with --replay")
	case sel.diff:
		return usage("--diff cannot be used with --replay: a tape has only the digests of files, not their contents")
	}
	t, err := tapes.Read(flags.replay)
	if err != nil {
		return err
	}
	c := p.config()
	c.BeforeReading, _ = p.confine(0)
	e, err := p.player(c).Open(cmd.Context(), t)
	if err != nil {
		return err
	}
	defer e.Close()
	report, err := e.Check(cmd.Context(), engine.CheckOptions{Selection: sel.Plan(), Simulate: flags.speculate})
	if err != nil {
		return change.RunError(err, e.Target())
	}
	if len(sel.Only) == 0 && len(sel.Skip) == 0 {
		sel.Only, sel.Skip = t.Header.Only, t.Header.Skip
	}
	p.printPlan(cmd.Context(), e, sel, report, p.commandLine("apply", e.Target().Host, sel.Arguments()...))
	p.say("%s", tapes.Summary(e, sel.Plan(), t.Header, report))
	return p.exitOfCheck(report, 0)
}
