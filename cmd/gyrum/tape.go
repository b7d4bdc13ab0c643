package main

import (
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/app/author/tapes"
)

// engine returns the version and the revision of the program.
func (v versionInfo) engine() string {
	return strings.TrimSpace(v.Version + " " + v.Revision)
}

func newTapeCmd(p *program) *cobra.Command {
	return parentCommand(&cobra.Command{
		Use:   "tape",
		Short: "Read the tapes that check --record writes",
	}, newTapeCatCmd(p))
}

func newTapeCatCmd(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "cat FILE",
		Short: "Print a tape as JSON Lines",
		Long: `cat prints a tape's header, then one line per query and reply. The output is a valid tape that
you can diff, edit and replay, for example to test a hypothetical host.`,
		Example: "  gyrum tape cat web-1.tape > tests/web-1.jsonl",
		Args:    oneArg("one tape"),
		RunE: func(_ *cobra.Command, args []string) error {
			t, err := tapes.Read(args[0])
			if err != nil {
				return err
			}
			return t.WriteText(p.out)
		},
	}
}
