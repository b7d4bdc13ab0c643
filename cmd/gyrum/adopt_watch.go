package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"gyrum.ai/app/adopt"
	"gyrum.ai/app/rehearse"
)

const watchFlag = "watch"

const watchHelp = `

With --watch, adopt then starts the running services in a temporary copy of the machine and
records which files they open. It adopts those that nothing provides, and makes each declared
file an input of the services that read it. This needs the package systemd-container.`

// addWatchFlag adds --watch to adopt and ssh adopt.
func addWatchFlag(cmd *cobra.Command) {
	cmd.Long += watchHelp
	cmd.Flags().Bool(watchFlag, false, "also adopt the files that the services open while they start in a copy of the machine")
}

func wantsWatch(cmd *cobra.Command) bool {
	wanted, _ := cmd.Flags().GetBool(watchFlag) // addWatchFlag has defined it
	return wanted
}

// checkWatch returns an error if --watch cannot work, before anything is written.
func checkWatch(cmd *cobra.Command) error {
	if !wantsWatch(cmd) {
		return nil
	}
	for _, other := range []string{"machine", "from-ansible"} {
		if cmd.Flags().Changed(other) {
			return usage("--watch cannot be combined with --%s", other)
		}
	}
	if missing := rehearse.Missing(); missing != "" {
		return fmt.Errorf("--watch needs a copy of this machine: %s", missing)
	}
	return nil
}

// adoptWatched completes an adoption if --watch asks for that.
func (p *program) adoptWatched(cmd *cobra.Command, host string, result *adopt.Result) error {
	if !wantsWatch(cmd) {
		return nil
	}
	return p.adoptionTarget(cmd, host).Watch(cmd.Context(), result, p.caller.adoptCommand(), p.flags.catalog, p.flags.stateDir, p.cacheDir())
}
