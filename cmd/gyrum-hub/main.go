// Command gyrum-hub shows a fleet of hosts and rolls out what people approve.
//
//	gyrum-hub
//
// Without arguments and configuration it serves this machine only, and prints a link with which its first admin signs in.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"gyrum.ai/app/ui/reference"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	if err := newRootCmd().ExecuteContext(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "gyrum-hub:", err)
		os.Exit(1)
	}
}

func newRootCmd() *cobra.Command {
	var flags flags
	root := &cobra.Command{
		Use:   "gyrum-hub",
		Short: "Monitor a fleet and roll out approved changes",
		Long: `gyrum-hub collects the reports of all hosts, shows them, and rolls out approved changes.
It cannot authorize a change: each host verifies signatures against its trusted keys.

Without a configuration, it listens only on localhost.`,
		Version:       version,
		Args:          cobra.NoArgs,
		SilenceErrors: true,
		SilenceUsage:  true,
		RunE:          func(cmd *cobra.Command, _ []string) error { return flags.serve(cmd.Context()) },
	}
	root.PersistentPreRunE = func(*cobra.Command, []string) error {
		if _, err := os.Stat(flags.config); err != nil && flags.config != root.Flag("config").DefValue { // a typo must not start a hub without users
			return fmt.Errorf("--config: %w", err)
		}
		return nil
	}
	root.SetHelpFunc(reference.PrintHelp)
	root.SetVersionTemplate("{{.Name}} {{.Version}}\n")
	root.Flags().Bool("version", false, "print the version")
	f := root.PersistentFlags()
	f.StringVar(&flags.config, "config", "/etc/gyrum-hub/config.yaml", "the `FILE` with the configuration; the default may be missing")
	f.StringVar(&flags.state, "state-dir", "/var/lib/gyrum-hub", "`DIR` for keys and NATS data")
	f.StringVar(&flags.nats, "nats", "", "use the NATS servers at this `URL` instead of the embedded one")
	root.AddCommand(newInitCmd(&flags), newBackupCmd(&flags), newRestoreCmd(&flags), newNATSConfigCmd(&flags))
	return root
}
