package main

import (
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"gyrum.ai/app/ui/reference"
	"gyrum.ai/internal/util/words"
)

// newManCmd returns a command for packagers and for the Makefile. The help does not list it.
func newManCmd(p *program) *cobra.Command {
	return &cobra.Command{
		Use:    "man DIR",
		Short:  "Write a man page for each command into a directory",
		Hidden: true,
		Args:   oneArg("a directory"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := os.MkdirAll(args[0], 0o755); err != nil {
				return err
			}
			pages := reference.Commands(cmd.Root())
			for _, c := range pages {
				file := filepath.Join(args[0], reference.Name(c)+".1")
				if err := os.WriteFile(file, []byte(reference.Man(c, version)), 0o644); err != nil {
					return err
				}
			}
			p.say("wrote %s into %s", words.Count(len(pages), "page"), args[0])
			return nil
		},
	}
}
