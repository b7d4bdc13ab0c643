package main

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"gyrum.ai/app/adopt"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine"
	"gyrum.ai/engine/doctor"
	"gyrum.ai/internal/drift"
)

const (
	backupsUsage = "list the data that no backup covers, instead of the health checks"
	backupAdvice = "back it up with a role such as restic, or accept its loss with data:PATH in accepted_differences of the host record"
)

// listDataWithoutBackup is doctor --backups.
func (p *program) listDataWithoutBackup(cmd *cobra.Command) error {
	target := &adopt.Target{
		StateDir:    p.flags.stateDir,
		OpenCatalog: func() (*os.Root, error) { return os.OpenRoot(p.flags.catalog) },
		OpenHost:    func() (*engine.Engine, error) { return p.openHost(cmd, p.configAsDeclared()) },
	}
	e, err := target.OpenHost()
	if err != nil {
		return err
	}
	target.Host = e.Target().Host
	accepted := e.HostPlan().AcceptedDifferences()
	e.Close()
	omitted, err := target.WithoutBackup(cmd.Context(), accepted, p.flags.catalog, p.flags.stateDir, p.cacheDir())
	if err != nil {
		return err
	}

	found := []doctor.Finding{}
	for _, o := range omitted {
		found = append(found, doctor.Finding{Kind: "no-backup", Subject: o.What, What: adopt.Describe(o, ""), Next: backupAdvice})
	}
	if len(found) == 0 {
		p.print(found, func() { fmt.Fprintln(p.out, "no data lacks a backup") })
		return nil
	}
	p.print(found, func() {
		fmt.Fprintln(p.out, "data that no backup covers:")
		for _, f := range found {
			fmt.Fprintln(p.out, "  "+f.What)
		}
		fmt.Fprintln(p.out, "next:", backupAdvice)
	})
	return exit.With(drift.ExitError, nil)
}
