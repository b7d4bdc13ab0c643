package main

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	definitions "gyrum.ai/cue"
)

func newSchemaCmd(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "schema [NAME]",
		Short: "Print a JSON schema of reports or manifests, or list the schemas",
		Example: `  gyrum schema
  gyrum schema drift-report`,
		ValidArgsFunction: completeSchemas,
		Args:              optionalArg("name"),
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				p.print(schemaNames(), func() { fmt.Fprintln(p.out, strings.Join(schemaNames(), "\n")) })
				return nil
			}
			raw, ok := readSchema(args[0])
			if !ok {
				return usage("there is no schema %q%s", args[0], orOneOf(args[0], schemaNames()))
			}
			_, err := p.out.Write(raw)
			return err
		},
	}
}

// completeSchemas lists the schemas only when the shell asks, so that no other command decompresses them.
func completeSchemas(*cobra.Command, []string, string) ([]cobra.Completion, cobra.ShellCompDirective) {
	return schemaNames(), cobra.ShellCompDirectiveNoFileComp
}

// schemaNames returns the sorted names of the schemas, such as drift-report.v1.
func schemaNames() []string {
	names, _ := fs.Glob(definitions.Schemas(), "*") // the pattern is valid
	for i, file := range names {
		names[i] = strings.TrimSuffix(file, ".json")
	}
	return names
}

// readSchema returns the schema with this name, with or without .json. Without a version in the name, it returns the lowest
// version. That is the version that most reports name; only reports with items of newer types need a higher one.
func readSchema(name string) ([]byte, bool) {
	name = strings.TrimSuffix(name, ".json")
	names := schemaNames()
	i := slices.IndexFunc(names, func(n string) bool { return n == name || strings.HasPrefix(n, name+".v") })
	if i < 0 {
		return nil, false
	}
	raw, err := fs.ReadFile(definitions.Schemas(), names[i]+".json")
	return raw, err == nil
}
