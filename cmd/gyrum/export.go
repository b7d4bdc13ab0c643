package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/engine/catalog/owntype"
)

func newPluginExportCmd(p *program) *cobra.Command {
	var check bool
	cmd := &cobra.Command{
		Use:   "export",
		Short: "Generate the metadata of custom types",
		Long: `export reads plugin.cue and type.cue of each custom type in plugins/x_<type>/. It generates
plugin.json with the module digests, type.json, and the definitions for cue vet.

Run it after changing these files or a module. The type's build script does this.

Exit codes: 0 written or up to date, 1 --check found a file out of date.`,
		Args: noArgs,
		RunE: func(*cobra.Command, []string) error {
			changed, err := owntype.Export(p.flags.catalog, &evaluate.Program{}, check)
			if err != nil {
				return err
			}
			word := "wrote"
			if check {
				word = "out of date"
			}
			for _, name := range changed {
				fmt.Fprintf(p.out, "%s  %s\n", word, name)
			}
			switch {
			case check && len(changed) > 0:
				return fmt.Errorf("%s out of date: run gyrum plugin export", plural(len(changed), "file"))
			case len(changed) == 0:
				p.say("the exported files are up to date")
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&check, "check", false, "write nothing, and fail if a file is out of date")
	return cmd
}
