package main

import (
	"encoding/json"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/app/change"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/app/ssh/controller"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine/journal"
)

// sshRolloutFlags are the flags of the commands that change hosts in waves.
type sshRolloutFlags struct {
	applyFlags
	controller.Rollout
}

func (a *sshRolloutFlags) addWaves(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringSliceVar(&a.Waves, "waves", []string{"1", "10%", "100%"}, "how many hosts have changed after each wave, as `NUMBERS` or percentages")
	f.IntVar(&a.MaxFailures, "max-failures", 0, "stop when more than `N` hosts have failed")
}

// addOverrides adds the flags that overrule what earlier rollouts forbid.
func (a *sshRolloutFlags) addOverrides(cmd *cobra.Command) {
	f := cmd.Flags()
	f.BoolVar(&a.RetryFailed, "retry-failed", false, "do not wait for a host on which this change has failed")
	f.BoolVar(&a.AllowRollback, "allow-rollback", false, "go on although the plan takes back a change from a commit that the checkout lacks")
}

func newSSHApplyCmd(p *program, f *sshFlags) *cobra.Command {
	a := sshRolloutFlags{applyFlags: *newApplyFlags(change.Apply)}
	cmd := &cobra.Command{
		Use:   "apply [FILTER...]",
		Short: "Show one plan for the hosts, and execute it in waves after you confirm it",
		Long: `apply checks the hosts, shows one plan and asks once. Each host then executes exactly its part
of that plan, also with --auto-confirm, and refuses if its plan has changed. No wave is larger
than --waves allows, and each changed role and resource goes to one of its hosts first. By
default, no further host starts after one has failed. With --max-failures 2, the rollout stops
only at the third, unless a host fails in the first of several waves.

With --keep-edits, or the answer keep, each plan leaves out what only its host has changed, unless
the catalog removes or revokes it. A host on which both have changed a resource is left out.

A host on which a change has failed goes first and alone, and must pass. If it cannot, for example
because it is unreachable, other hosts get no change of the same resources without --retry-failed.
apply also refuses to take back a change from a commit that your checkout lacks. Run git pull in
that case, or add --allow-rollback if you mean to go back.

An apply continues if the connection drops or you press Ctrl-C. The same command then reports its
result, and makes the new login and waits for the soak that were left out.

Every change is followed by a new login through sudo: on the new port if the plan moves sshd, and
with the new account if it replaces yours. If that fails, no further host starts, and the first
connection undoes the change. If the change has cut that one too, the host undoes it after 2m. An
outage is undone as in gyrum apply. --undo-on never opts out of both. --confirm-within starts the
timer for every plan.

The host also fails if the login would not work after a reboot. A configuration that sshd has not
read is tested with sshd -i, and saved firewall rules in a private network namespace. The network's
configuration must still give the host its address. Where gyrum cannot prove this, it warns.

Exit codes: 0 converged, 1 a host failed or is unreachable, 2 not converged or a problem
remains, 3 not confirmed, 4 another apply is running.`,
		Example: `  gyrum ssh apply role:web
  gyrum ssh apply web-1 --only firewall --confirm-within 2m
  gyrum ssh check -o json >plan.json; gyrum ssh apply --plan plan.json`,
		ValidArgsFunction: p.completeHosts,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := a.prepare(cmd, p); err != nil {
				return err
			}
			return f.control(cmd, p, func(c *controller.Controller) error {
				words := filter.Exact(strings.Join(args, " "))
				c.Detail = a.detail(p.out)
				c.NoAutomaticUndo = cmd.Flags().Changed("confirm-within")
				if a.DryRun {
					return c.Check(words, a.Selection, []string{"--speculate"})
				}
				return c.Apply(words, a.Request, a.Rollout)
			})
		},
	}
	a.addAll(p, cmd)
	a.addOverrides(cmd)
	a.addWaves(cmd)
	cmd.Flags().DurationVar(&a.Soak, "soak", 0, "wait this `TIME` after each wave, then require the changed hosts to be no worse than before")
	return cmd
}

func newSSHUndoCmd(p *program, f *sshFlags) *cobra.Command {
	a := sshRolloutFlags{applyFlags: *newApplyFlags(change.Undo)}
	var rollout string
	cmd := &cobra.Command{
		Use:   "undo [FILTER...]",
		Short: "Undo one rollout on the hosts that it changed",
		Long: `undo reverts the newest apply, cleanup or patch of the selected hosts. It leaves alone those
that this rollout did not change, and otherwise works like gyrum ssh apply. If it is interrupted,
the same command finishes it; once the rollout is undone, that command changes nothing.

An undo that locks you out is taken back, as an apply is, unless an account that it has restored
can log in and use sudo. --undo-on never opts out.

` + objectionsHelp + `

An earlier rollout, or an undo, needs its ID. A rollout ends with that command, and gyrum ssh history -v
lists them. --run undoes a single run of one host, by the ID at the end of its line in the history.

` + projectsHelp,
		Example: `  gyrum ssh undo
  gyrum ssh undo --rollout 01MA1EBZ7M3K5V9Q2W8XN4RTYD
  gyrum ssh undo --project shop
  gyrum ssh undo web-1 --run 01KBCD`,
		ValidArgsFunction: p.completeHosts,
		RunE: func(cmd *cobra.Command, args []string) error {
			byRollout := cmd.Flags().Changed("rollout")
			if byRollout {
				if cmd.Flags().Changed("run") {
					return usage("--rollout and --run both name what to undo; use one of them")
				}
				a.Run = strings.ToUpper(rollout)
				if !journal.IsID(a.Run) {
					return usage("--rollout %s: write the whole ID of a rollout; gyrum ssh history -v lists them, and --run takes the ID of a run", rollout)
				}
			} else if i := slices.IndexFunc(args, isRun); i >= 0 && !cmd.Flags().Changed("run") { // as the local command takes it
				a.Run = args[i]
				args = slices.Delete(args, i, i+1)
			}
			if strings.HasPrefix(a.Run, "-") {
				return usage("--run %s: write the id of a run, or last", a.Run)
			}
			if err := a.prepare(cmd, p); err != nil {
				return err
			}
			return f.control(cmd, p, func(c *controller.Controller) error {
				c.Detail = a.detail(p.out)
				return c.Undo(filter.Exact(strings.Join(args, " ")), a.Request, a.Rollout, byRollout)
			})
		},
	}
	a.addConfirmation(cmd)
	a.addUndoOn(cmd)
	a.diffFlags.add(cmd)
	a.addWaves(cmd)
	a.addProjects(cmd)
	cmd.Flags().BoolVar(&a.AllowRollback, "allow-rollback", false, overrulesUsage)
	cmd.Flags().StringVar(&a.Run, "run", "last", "undo the run with this `ID`")
	cmd.Flags().StringVar(&rollout, "rollout", "", "undo the rollout with this `ID`")
	return cmd
}

func newSSHCleanupCmd(p *program, f *sshFlags) *cobra.Command {
	a := sshRolloutFlags{applyFlags: *newApplyFlags(change.Cleanup)}
	cmd := &cobra.Command{
		Use:   "cleanup [FILTER...]",
		Short: "Remove resources that were dropped from the catalog",
		Long: `cleanup plans gyrum cleanup on each host, then works like gyrum ssh apply. It removes only
unmodified resources that gyrum created, and lists those that it keeps. It has the same protection
against lock-outs, for example if it removes the login's key.

It does not apply the catalog or check for drift. If a dropped site is part of a file that stays,
gyrum ssh apply takes it offline, so apply first.

` + adoptedHelp + ` A host that has no such
resource says so, and the command fails if none has it.`,
		Example:           `  gyrum ssh cleanup role:web`,
		ValidArgsFunction: p.completeHosts,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := a.prepare(cmd, p); err != nil {
				return err
			}
			return f.control(cmd, p, func(c *controller.Controller) error {
				c.NoAutomaticUndo = cmd.Flags().Changed("confirm-within")
				c.Detail = a.detail(p.out)
				return c.Cleanup(filter.Exact(strings.Join(args, " ")), a.Request, a.Rollout)
			})
		},
	}
	a.addConfirmation(cmd)
	a.diffFlags.add(cmd)
	a.addConfirmWithin(cmd)
	a.addUndoOn(cmd)
	a.addAdopted(cmd)
	cmd.Flags().BoolVar(&a.DryRun, "dry-run", false, "show the plan, and remove nothing")
	a.addOverrides(cmd)
	a.addWaves(cmd)
	return cmd
}

// prepare validates the flags and reads the file of --plan.
func (a *sshRolloutFlags) prepare(cmd *cobra.Command, p *program) error {
	if _, err := approval.Waves(a.Waves, nil, 0); err != nil {
		return usage("--waves: %w", err)
	}
	if a.MaxFailures < 0 || a.Soak < 0 {
		return usage("--max-failures and --soak cannot be negative")
	}
	if a.planFile != "" && a.ConfirmPlan == "" && !a.AutoConfirm { // resolve rejects the combinations
		saved, err := exit.UntilStopped(cmd.Context(), func() (*savedPlan, error) { return p.readPlan(a.planFile, parseSSHPlan) })
		if err != nil {
			return err
		}
		a.ConfirmPlan, a.planFile = saved.PlanHash, ""
	}
	return a.resolve(cmd, p, "")
}

func parseSSHPlan(r io.Reader, file string) (*savedPlan, error) {
	saved := new(savedPlan)
	if json.NewDecoder(io.LimitReader(r, maxPlan)).Decode(saved) != nil || saved.PlanHash == "" {
		return nil, usage("--plan: %s is not the output of gyrum ssh check -o json, or is larger than %d MiB", file, maxPlan>>20)
	}
	return saved, nil
}
