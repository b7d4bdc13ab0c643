package main

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"gyrum.ai/engine/catalog/evaluate"
)

func newRoleCmd(p *program) *cobra.Command {
	return parentCommand(&cobra.Command{
		Use:   "role",
		Short: "Convert roles",
	}, newToCUECmd(p))
}

func newToCUECmd(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "to-cue ROLE",
		Short: "Convert a role from YAML to CUE, so that it can have values",
		Long: `to-cue writes host-roles/ROLE.cue, which declares the same as host-roles/ROLE.yaml, and
removes the YAML file. Comments are kept. Hosts get the same manifest as before.`,
		Example:           `  gyrum role to-cue web`,
		Args:              oneArg("a role"),
		ValidArgsFunction: p.completeRoles,
		RunE: func(_ *cobra.Command, args []string) error {
			c, err := p.openCatalog()
			if err != nil {
				return err
			}
			defer c.Close()
			role := args[0]
			switch record := c.Role(role); {
			case c.InCUE(role):
				return fmt.Errorf("the role %s is written in CUE already", role)
			case record == nil || !record.Complete:
				return fmt.Errorf("the catalog has no role %s without errors%s; gyrum validate lists errors", role, didYouMean(role, c.RoleNames(), ""))
			}
			from := c.Role(role).File
			raw, err := fs.ReadFile(c.Files(), from)
			if err != nil {
				return err
			}
			raw, _ = c.Tidy(from, raw)
			if _, left := c.Tidy(from, raw); len(left) > 0 { // CUE would read them differently
				return fmt.Errorf("correct this first: %s", left[0])
			}
			text, err := (&evaluate.Program{}).Convert(from, raw)
			if err != nil {
				return fmt.Errorf("%s: %w", from, err)
			}
			to := "host-roles/" + role + ".cue"
			if err := writeNew(filepath.Join(p.flags.catalog, to), text); err != nil {
				return err
			}
			if err := os.Remove(filepath.Join(p.flags.catalog, from)); err != nil {
				return err
			}
			if !p.flags.quiet {
				fmt.Fprintf(p.out, "wrote %s and removed %s\n", to, from)
			}
			return nil
		},
	}
}

// writeNew writes a file that does not exist yet.
func writeNew(name, content string) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	_, err = f.WriteString(content)
	return cmp.Or(err, f.Close())
}
