package main

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"gyrum.ai/app/discover"
)

func newUntrackedCmd(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "untracked DIR",
		Short: "List unmanaged files in a directory",
		Long: `untracked lists the files in a directory that belong to neither a manifest nor a Debian package,
such as a configuration file that somebody added by hand. It deletes nothing.`,
		Example: `  sudo gyrum untracked /etc/nginx`,
		Args:    oneArg("a directory, such as /etc/nginx"),
		RunE: func(cmd *cobra.Command, args []string) error {
			dir, err := filepath.Abs(args[0])
			if err != nil {
				return err
			}
			if info, err := os.Stat(dir); err != nil {
				return err
			} else if !info.IsDir() {
				return usage("%s is not a directory", dir)
			}
			e, err := p.openHost(cmd, p.configAsDeclared())
			if err != nil {
				return err
			}
			defer e.Close()
			found, err := discover.Untracked(dir, "", e.Target().Paths())
			p.print(append([]string{}, found...), func() {
				for _, path := range found {
					fmt.Fprintln(p.out, path)
				}
			})
			return err
		},
	}
}
