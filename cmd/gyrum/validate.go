package main

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog/findings"
	"gyrum.ai/internal/util/words"
)

func newValidateCmd(p *program) *cobra.Command {
	format := choice{value: formatText, of: findings.Formats()}
	cmd := &cobra.Command{
		Use:   "validate",
		Short: "Validate a whole catalog: all hosts, all roles, and the links between them",
		Long: `validate reads all files of the catalog and lists all errors. Each error has
the form file:line:column: rule: message, with a hint on the next line. check and apply
validate only the files that their host uses.

It refuses a ${secret:NAME} that stays literal text, a pattern of inputs that matches
nothing, a secret in a unit file, and a pin whose url or ref has changed. With strict: false
in catalog.yaml, these are warnings.

Exit codes: 0 valid, 1 errors found.`,
		Example: `  gyrum validate --catalog ./catalog
  gyrum validate -o github`,
		Args: noArgs,
		RunE: runWith(p.openCatalog, func(c *engine.Catalog, _ []string) error {
			found := slices.Concat(c.ValidateWithPitfalls(), c.PluginFindings(), c.UpgradeNotes())
			if err := findings.Write(p.out, format.value, p.flags.catalog, found); err != nil {
				return err
			}
			if n := countErrors(found); n > 0 {
				return fmt.Errorf("%s in the catalog %s", words.Count(n, "error"), p.flags.catalog)
			}
			if format.value == formatText && !p.flags.quiet {
				fmt.Fprintf(p.out, "valid: %s, %s\n", words.Count(len(c.HostNames()), "host"), words.Count(len(c.RoleNames()), "role"))
			}
			return nil
		}),
	}
	cmd.Flags().VarP(&format, "output", "o", "format of the findings")
	completeFlag(cmd, "output", cobra.FixedCompletions(format.of, cobra.ShellCompDirectiveNoFileComp))
	return cmd
}
