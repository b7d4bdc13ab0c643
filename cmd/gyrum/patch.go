package main

import (
	"cmp"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"gyrum.ai/app/change"
	"gyrum.ai/engine/host/system"
)

// addApt adds the flags that patch and ssh patch share for apt.
func (a *applyFlags) addApt(cmd *cobra.Command) {
	f := cmd.Flags()
	f.BoolVar(&a.Patch.NoRefresh, "no-refresh", false, "use the package lists without fetching them")
	f.BoolVar(&a.Patch.AllowReleaseInfoChange, "allow-releaseinfo-change", false, "accept that a repository has changed its origin, label or codename")
	f.DurationVar(&a.PackageWait, "lock-timeout", a.PackageWait, "wait this `TIME` for another program that uses apt, such as unattended-upgrades")
}

func (a *applyFlags) checkApt() error {
	if a.PackageWait < time.Second {
		return usage("--lock-timeout %s: write a time from 1s", a.PackageWait)
	}
	if a.Patch.NoRefresh && a.Patch.AllowReleaseInfoChange {
		return usage("--allow-releaseinfo-change needs to fetch the package lists; leave out --no-refresh")
	}
	return nil
}

func newPatchCmd(p *program) *cobra.Command {
	a := newApplyFlags(change.Patch)
	o := &a.Patch
	cmd := &cobra.Command{
		Use:   "patch",
		Short: "Install updates of packages or container images",
		Long: `patch fetches the package lists and plans the pending updates with exact versions. You
confirm the plan as for apply. It respects holds and declared versions. It removes only
unused old kernels, which the plan lists, and never the running or the newest one.

After the upgrade it restores managed resources that the packages changed, restarts managed
services that still run the old code, and checks their health. It lists other processes
that need a restart. Drift from before the patch is left to apply.

` + imagesHelp + `

Exit codes: 0 patched or nothing to do, 1 failed or unhealthy, 2 not converged or --dry-run
found work, 3 not confirmed, 4 another apply is running.`,
		Example: `  gyrum patch --dry-run
  gyrum patch --security --reboot
  gyrum patch --images --project shop
  gyrum patch --versions libssl3=3.0.17-1~deb12u3,openssl=3.0.17-1~deb12u3`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			o.Fixed = cmd.Flags().Changed("versions")
			if slices.Equal(o.Versions, []string{change.NoVersions}) {
				o.Versions = nil
			} else if o.Fixed && len(o.Versions) == 0 {
				return usage("--versions is empty; write %s to install nothing", change.NoVersions)
			}
			if _, err := system.Updates().ParseVersions(o.Versions); err != nil {
				return usage("--versions: %w", err)
			}
			if err := cmp.Or(a.checkImages(cmd), a.checkApt()); err != nil {
				return err
			}
			if a.DryRun && (a.AutoConfirm || a.ConfirmPlan+a.planFile != "") {
				return usage("--dry-run executes nothing, so it takes no confirmation")
			}
			return p.change(cmd, a)
		},
	}
	f := cmd.Flags()
	f.BoolVar(&o.Security, "security", false, "install only security updates and what they need")
	f.BoolVar(&o.Reboot, "reboot", false, "reboot at the end if that is due and everything else has succeeded")
	a.addApt(cmd)
	a.addImages(cmd)
	f.StringSliceVar(&o.Versions, "versions", nil, "upgrade only to this `LIST` of NAME=VERSION, or none; if one is not available, change nothing")
	f.BoolVar(&a.DryRun, "dry-run", false, "show the plan; only fetch the package lists or the images")
	f.StringVar(&a.planFile, "plan", "", "execute the plan only if it is the one in this `FILE`, saved from patch --dry-run -o json")
	f.BoolVar(&a.Rename, "rename", false, "bind this machine to the name in --host, replacing its previous name")
	a.addConfirmation(cmd)
	return cmd
}
