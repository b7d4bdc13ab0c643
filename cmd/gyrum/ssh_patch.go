package main

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/app/change"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/app/ssh/controller"
)

func newSSHPatchCmd(p *program, f *sshFlags) *cobra.Command {
	a := sshRolloutFlags{applyFlags: *newApplyFlags(change.Patch)}
	var w patchWaveFlags
	cmd := &cobra.Command{
		Use:   "patch [FILTER...]",
		Short: "Install updates of packages or container images in waves",
		Long: `patch plans gyrum patch on each host, shows one plan and asks once. Every wave installs exactly
those versions, even if the mirror has newer ones by then. A host that cannot get one of them
changes nothing and fails.

Each host must pass a check and its health probes through a new login before the next one begins.
After a reboot, it also needs a new boot ID. A failed canary or a host that does not return
stops the rollout, whatever --max-failures allows.

` + imagesHelp + `

Exit codes: 0 patched or nothing to do, 1 a host failed or is unreachable, 2 not converged or
--dry-run found work, 3 not confirmed or paused, 4 another apply is running.`,
		Example: `  gyrum ssh patch --security --dry-run
  gyrum ssh patch --images
  gyrum ssh patch role:web --reboot --max-unavailable 2 --soak 5m`,
		ValidArgsFunction: p.completeHosts,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := cmp.Or(w.validate(a.Waves), a.checkImages(cmd), a.checkApt()); err != nil {
				return err
			}
			if err := a.prepare(cmd, p); err != nil {
				return err
			}
			a.DryRun, a.Patch.Security, a.Patch.Reboot = w.dryRun, w.security, w.reboot
			return f.control(cmd, p, func(c *controller.Controller) error {
				return c.Patch(filter.Exact(strings.Join(args, " ")), a.Request, a.Rollout, w.PatchLimits)
			})
		},
	}
	w.add(cmd)
	a.addConfirmation(cmd)
	a.addWaves(cmd)
	flags := cmd.Flags()
	a.addApt(cmd)
	a.addImages(cmd)
	flags.BoolVar(&a.RetryFailed, "retry-failed", false, "go on although a host that may already have these updates is failing")
	flags.StringVar(&a.planFile, "plan", "", "execute the plan only if it is the one in this `FILE`, saved from ssh patch --dry-run -o json")
	flags.DurationVar(&a.Soak, "soak", 0, "wait this `TIME` after each wave, then check the patched hosts again")
	return cmd
}
