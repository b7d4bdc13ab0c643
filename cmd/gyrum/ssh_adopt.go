package main

import (
	"cmp"

	"github.com/spf13/cobra"

	"gyrum.ai/app/ssh/controller"
)

func newSSHAdoptCmd(p *program, f *sshFlags) *cobra.Command {
	var a controller.Adoption
	var packages, units []string
	var edits driftFlags
	cmd := &cobra.Command{
		Use:   "adopt [DESTINATION... | FILTER...] [TYPE:NAME...]",
		Short: "Write roles from a whole host or single resources, or store its facts",
		Long: `adopt runs gyrum adopt on each host and writes the roles into your catalog, which it creates if
there is none. A new destination gets a host record, named after it or by --host. A role whose
name other hosts use is written as ROLE-HOST. Secrets and private files are encrypted for your
key into secrets/HOST/, so that a second host can use them. Without a key that can decrypt, they
stay on the host, in /etc/gyrum/secrets. What is not adopted is listed with the reason.

If a new role equals one of other hosts, the record names that role instead. If the two are only
similar, adopt offers to merge them: what differs becomes the host's name, a value, or a file
for each host. It shows the edits and asks. Every host keeps exactly the same resources.

` + driftHelp,
		Example: `  gyrum ssh adopt web-1
  gyrum ssh adopt admin@192.0.2.7 --host db-1
  gyrum ssh adopt web-1 file:/etc/motd --role banner
  gyrum ssh adopt web-1 --drift`,
		ValidArgsFunction: p.completeHosts,
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, name := range packages {
				a.Things = append(a.Things, "package:"+name)
			}
			for _, name := range units {
				a.Things = append(a.Things, "systemd_unit:"+name)
			}
			a.Drift, a.AutoConfirm = edits.enabled, edits.autoConfirm
			if err := cmp.Or(a.Parse(args, p.flags.host), f.validate(p.flags.stateDir)); err != nil {
				return usage("%w", err)
			}
			keep, err := edits.options(cmd, a.Things, a.Role, a.Plain)
			if err != nil {
				return err
			}
			if a.Drift {
				return f.control(cmd, p, func(c *controller.Controller) error { return a.KeepEdits(c, keep) })
			}
			a.Watch = wantsWatch(cmd)
			if len(a.Destinations) > 0 {
				root, err := p.openOrCreateCatalog()
				if err != nil {
					return err
				}
				root.Close()
			}
			return f.control(cmd, p, a.Run)
		},
	}
	cmd.Flags().StringVar(&a.Role, "role", "", "write only this `ROLE`, or put single resources into it; with --drift, allow it to change for others too")
	cmd.Flags().StringArrayVar(&packages, "package", nil, "declare the package `NAME` with its changed files (can be repeated)")
	cmd.Flags().StringArrayVar(&units, "unit", nil, "declare the unit `NAME` (can be repeated)")
	cmd.Flags().BoolVar(&a.Plain, "plain", false, "take the named files as text, even if private or doubtful")
	addWatchFlag(cmd)
	edits.add(cmd)
	cmd.Flags().BoolVar(&a.Machine, "machine", false, "store only the host's facts in its record: architecture, CPU count, memory and OS release")
	return cmd
}
