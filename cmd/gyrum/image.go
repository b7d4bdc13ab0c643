package main

import (
	"github.com/spf13/cobra"

	"gyrum.ai/app/change"
	"gyrum.ai/engine"
)

// addImage adds the flag --image to check or apply. Call it after RunE is set.
func (p *program) addImage(cmd *cobra.Command, writes func() bool) {
	cmd.Flags().BoolVar(&p.flags.image, "image", false, "treat this chroot or container build as an image: start nothing, keep no state, and defer "+
		"live state and secrets to the first boot")
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if p.flags.image {
			if err := p.enterImage(cmd, writes()); err != nil {
				return err
			}
		}
		return run(cmd, args)
	}
}

func (p *program) enterImage(cmd *cobra.Command, writes bool) error {
	for _, name := range []string{"state-dir", "validate", "save", "record", "replay", "rehearse", "confirm-within", "undo-on", "undo-on-failure"} {
		if cmd.Flags().Changed(name) {
			return usage("--image cannot be combined with --%s: an image is not booted and keeps no state", name)
		}
	}
	p.flags.stateDir, p.flags.noCache = change.ChrootStateDir, p.flags.noCache || p.flags.cacheDir == ""
	if err := engine.InImage(); err != nil || !writes {
		return err
	}
	return change.IsolateChroot()
}
