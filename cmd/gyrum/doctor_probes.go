package main

import (
	"os"

	"github.com/spf13/cobra"

	"gyrum.ai/app/change/local"
	"gyrum.ai/app/ui/term"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine"
	"gyrum.ai/engine/doctor"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/util/tool"
)

const (
	runProbesFlag  = "run-probes"
	runProbesUsage = "run the commands of health probes, also without a terminal"
)

// runsProbes reports whether a person asks doctor for the health commands: by the flag, or at a
// terminal with a catalog that is their own.
func (p *program) runsProbes(cmd *cobra.Command, isOwnCatalog bool) bool {
	if cmd.Flags().Changed(runProbesFlag) {
		runs, _ := cmd.Flags().GetBool(runProbesFlag)
		return runs
	}
	return isOwnCatalog && term.IsTerminal(p.in)
}

// withHealthCommands adds the failures of health commands to the findings of doctor, or says which
// commands it has not run.
func (p *program) withHealthCommands(cmd *cobra.Command, e *engine.Engine, found []doctor.Finding) []doctor.Finding {
	// A hub's catalog can have commands that nobody has approved yet.
	isOwnCatalog := local.State(e.StateDir()).JoinedAs() == ""
	if !p.runsProbes(cmd, isOwnCatalog) || os.Geteuid() != 0 {
		for _, res := range e.Judge().HealthCommands() {
			p.say("the health command of %s was not run; that needs root and --%s: %s",
				res.ID, runProbesFlag, text.Clean(tool.ShellWords(declares.HealthCommand(&res))))
		}
		return found
	}
	return e.Judge().RunHealthCommands(cmd.Context(), found)
}
