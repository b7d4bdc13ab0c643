package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"gyrum.ai/app/change/local"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine"
	"gyrum.ai/engine/doctor"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/util/advice"
)

const doctorFindings = `  - failed or crash-looping units, and declared services that are not running, with their logs
  - containers that have failed, loop or are unhealthy, and declared projects that are not up
  - jobs of declared timers that have failed, hang, are disabled or wait for you
  - ports on which a service no longer listens
  - services that fail their health probe; a probe's command is run only at a terminal
  - secrets that cannot be read
  - the problems that a check finds, such as a deleted key that still works (as root)
  - certificates that expire soon, also if only a running service still has them
  - package lists of a security repository that have stopped arriving, and automatic
    updates without such a repository
  - full disks, a wrong clock, and a state directory that cannot be written
  - packages that an interrupted dpkg left unfinished, and an unfinished patch
  - queries that failed or timed out

For each problem, it suggests a command. doctor changes nothing.

With --backups, it instead scans the host for data that no backup of its roles covers, and that
the host record does not accept in accepted_differences.

Exit codes: 0 healthy, 1 problems found.`

func newDoctorCmd(p *program) *cobra.Command {
	var backups bool
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Run health checks on this machine",
		Long: `check compares the host with its catalog. doctor checks whether the host is healthy. It reports

` + doctorFindings,
		Example: "  sudo gyrum doctor\n  sudo gyrum doctor --backups",
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if backups {
				return p.listDataWithoutBackup(cmd)
			}
			found := p.examine(cmd)
			p.print(found, func() {
				for _, f := range found {
					fmt.Fprint(p.out, p.style().Finding(f.What, f.Details, f.Next))
				}
				if len(found) == 0 {
					fmt.Fprintln(p.out, "everything works")
				}
			})
			if len(found) > 0 {
				return exit.With(drift.ExitError, nil)
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&backups, "backups", false, backupsUsage)
	cmd.Flags().Bool(runProbesFlag, false, runProbesUsage)
	return cmd
}

// examine examines this machine. If its catalog cannot be used, it examines the rest and reports that too.
func (p *program) examine(cmd *cobra.Command) []doctor.Finding {
	err := p.caller.checkCatalog()
	if err == nil {
		var e *engine.Engine
		e, err = p.openHost(cmd, p.configAsDeclared())
		if err == nil {
			defer e.Close()
			found := withContainerLogs(cmd.Context(), e, e.Examine(cmd.Context()))
			found = p.withHealthCommands(cmd, e, found)
			return withProblems(found, checkForProblems(cmd.Context(), p.config()))
		}
	}
	found := examineUndeclared(cmd.Context(), p.flags.stateDir)
	return append(found, doctor.Finding{Kind: "catalog", What: "the catalog cannot be used, so managed files and secrets were not examined: " + err.Error(),
		Next: "gyrum lint"})
}

// checkForProblems checks the host, and returns the warnings that are problems.
func checkForProblems(ctx context.Context, c engine.Config) []doctor.Finding {
	now, err := checkedStatus(ctx, c)
	found := asFindings(now.Problems(text.EndingCommand))
	if err != nil {
		found = append(found, doctor.Finding{Kind: verdict.Unanswered, Subject: "check", Next: advice.Command("check"),
			What: "it is unknown whether a check finds problems: " + err.Error()})
	}
	return found
}

// checkedStatus opens an engine that prunes, as that of a check does. Otherwise it would advise a
// cleanup for an old key that an apply keeps until the new one is in place.
func checkedStatus(ctx context.Context, c engine.Config) (now status.Status, err error) {
	e, err := engine.Open(c)
	if err != nil {
		return now, err
	}
	defer e.Close()

	report, unchecked := e.Check(ctx, engine.CheckOptions{})
	if unchecked == nil {
		now.Differences = status.After(nil, report)
	}

	left, unread := e.Pruner().Leftovers(ctx)
	now.DroppedAccess = left.Access
	if errors.Is(unread, fs.ErrPermission) { // only root can read those records
		return now, unchecked
	}
	return now, errors.Join(unchecked, unread)
}

// asFindings returns the problems of a check in the form of doctor's own.
func asFindings(problems []drift.Problem) (found []doctor.Finding) {
	for _, p := range problems {
		found = append(found, doctor.Finding{Kind: verdict.Kind(p.Code), Subject: p.Resource, Aspect: p.Fact,
			What: p.Fact, Next: p.Remedy})
	}
	return found
}

// withProblems adds the problems of a check to the findings of doctor, except a failed backup whose
// service is among those.
func withProblems(found, problems []doctor.Finding) []doctor.Finding {
	isRepeated := func(p doctor.Finding) bool {
		_, timer, _ := strings.Cut(p.Subject, ":")
		service := strings.TrimSuffix(timer, ".timer") + ".service"
		hasFailed := func(f doctor.Finding) bool { return f.Kind == verdict.Failed && f.Subject == service }
		return p.Kind == drift.BackupFailed && slices.ContainsFunc(found, hasFailed)
	}
	return append(found, slices.DeleteFunc(problems, isRepeated)...)
}

// withContainerLogs adds the last log lines to the findings about containers. Only a person's request reads them.
func withContainerLogs(ctx context.Context, e *engine.Engine, found []doctor.Finding) []doctor.Finding {
	for i, f := range found {
		if verdict.IsContainer(f.Subject) {
			found[i].Details = e.Judge().UnitLog(ctx, f.Subject)
		}
	}
	return found
}

// examineUndeclared examines this machine without a catalog.
func examineUndeclared(ctx context.Context, stateDir string) []doctor.Finding {
	m := doctor.Machine{StateDir: stateDir, Endpoints: endpoints, Now: time.Now(), Hide: local.Secrets().Hide}
	return doctor.Examine(ctx, m)
}
