package main

import (
	"time"

	"github.com/spf13/cobra"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/ssh/controller"
)

// patchWaveFlags are the flags that ssh patch and fleet patch share.
type patchWaveFlags struct {
	security, reboot, dryRun bool
	controller.PatchLimits
}

func (w *patchWaveFlags) add(cmd *cobra.Command) {
	f := cmd.Flags()
	f.BoolVar(&w.security, "security", false, "install only security updates and what they need")
	f.BoolVar(&w.reboot, "reboot", false, "reboot each host on which that is due after its upgrade")
	f.BoolVar(&w.dryRun, "dry-run", false, "show the plan, and install nothing")
	f.IntVar(&w.MaxUnavailable, "max-unavailable", 1, "patch or reboot at most `N` hosts at the same time")
	f.DurationVar(&w.RebootTimeout, "reboot-timeout", 10*time.Minute, "the `TIME` in which a host must be back and healthy")
}

func (w *patchWaveFlags) validate(waves []string) error {
	if w.MaxUnavailable < 1 {
		return usage("--max-unavailable %d: write a number of hosts from 1", w.MaxUnavailable)
	}
	if w.RebootTimeout < 10*time.Second {
		return usage("--reboot-timeout %s: write a time from 10s", w.RebootTimeout)
	}
	if _, err := approval.Waves(waves, nil, 0); err != nil {
		return usage("--waves: %w", err)
	}
	return nil
}
