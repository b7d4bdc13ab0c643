package main

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"gyrum.ai/app/author/scaffold"
	"gyrum.ai/engine/catalog"
)

func newPluginNewCmd(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "new NAME",
		Short: "Create a new resource type",
		Long: `new creates a small but complete resource type: the plugin, its definition, golden cases, and
the draft of a decision record. Change these files into the type that you need.
docs/plugins/guide.md in gyrum's repository describes the steps.

A name with the prefix x_ creates a custom type in the catalog. new also vendors the plugin
SDK, so building it needs only Go.

A name without x_ creates a built-in type in gyrum's repository. go run ./tools/lint fails
there until the decision record is accepted and the generators have written the rest.`,
		Example:           "  gyrum plugin new x_sysctl",
		Args:              oneArg("the name of the new type"),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(_ *cobra.Command, args []string) error {
			own := strings.HasPrefix(args[0], catalog.OwnPrefix)
			create, folder := scaffold.New, "."
			if own {
				create, folder = scaffold.NewOwn, p.flags.catalog
				cat, err := catalog.Open(folder) // fail before anything is written if the folder is not a catalog
				if err != nil {
					return err
				}
				cat.Close()
			}
			result, err := create(folder, args[0], time.Now())
			switch {
			case errors.Is(err, scaffold.ErrNotHere):
				return usage("%w; the name of a custom type begins with %s, such as x_sysctl", err, catalog.OwnPrefix)
			case errors.Is(err, scaffold.ErrName):
				return usage("%w", err)
			case errors.Is(err, fs.ErrExist):
				return usage("the type already exists: %w", err)
			case err != nil:
				return err
			}
			for _, name := range result.Made {
				fmt.Fprintf(p.out, "created  %s\n", name)
			}
			for _, name := range result.Changed {
				fmt.Fprintf(p.out, "changed  %s\n", name)
			}
			if own {
				p.say("next: plugins/%s/build, then gyrum plugin test %[1]s; docs/plugins/guide.md in gyrum's repository has the next steps", args[0])
				return nil
			}
			p.say("next: go run ./tools/schemagen && make build && go run ./tools/typedocs, then bin/gyrum plugin test "+
				"%s; docs/dev/built-in-types.md has the next steps", args[0])
			return nil
		},
	}
}
