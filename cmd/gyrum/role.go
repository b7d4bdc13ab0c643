package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"gyrum.ai/app/author/starter"
	"gyrum.ai/engine"
)

func newRoleCmd(p *program) *cobra.Command {
	return parentCommand(&cobra.Command{
		Use:   "role",
		Short: "Add roles from the library, update them, or convert a role",
	}, newRoleListCmd(p), newRoleAddCmd(p), newRoleUpdateCmd(p), newToCUECmd(p))
}

func newToCUECmd(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "to-cue ROLE",
		Short: "Convert a role from YAML to CUE, for constraints and computation",
		Long: `to-cue writes host-roles/ROLE.cue, which declares the same as host-roles/ROLE.yaml, and
removes the YAML file. Comments are kept. If a host would get another manifest than
before, to-cue changes nothing.`,
		Example:           `  gyrum role to-cue web`,
		Args:              oneArg("a role"),
		ValidArgsFunction: p.completeRoles,
		RunE: runWith(p.openCatalog, func(c *engine.Catalog, args []string) error {
			role := args[0]
			switch record := c.Role(role); {
			case c.InCUE(role):
				return fmt.Errorf("the role %s is written in CUE already", role)
			case record == nil || !record.Complete && !c.TakesValues(role):
				return fmt.Errorf("the catalog has no role %s without errors%s; gyrum lint lists errors", role, didYouMean(role, c.RoleNames(), ""))
			}
			from, to, err := starter.ToCUE(c.Catalog, p.flags.catalog, role, p.openCatalog)
			if err != nil {
				return err
			}
			if !p.flags.quiet {
				fmt.Fprintf(p.out, "wrote %s and removed %s\n", to, from)
			}
			return nil
		}),
	}
}
