package main

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"gyrum.ai/app/hub/keys"
)

func newNATSConfigCmd(f *flags) *cobra.Command {
	return &cobra.Command{
		Use:   "nats-config",
		Short: "Print the configuration for an external NATS cluster",
		Long: `nats-config prints the nats-server.conf fragment that authorizes this hub and
its hosts. Include it on each server of the cluster, and start the hub with --nats. The servers
need NATS 2.10 or newer, and a jetstream block with a store_dir. Every hub of the cluster needs
a copy of this hub's keys.json.`,
		Example: `  gyrum-hub nats-config >gyrum.conf
  gyrum-hub --nats tls://nats-1.example.org:4222,tls://nats-2.example.org:4222`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := os.MkdirAll(f.state, 0o700); err != nil {
				return err
			}
			k, err := keys.Open(f.state)
			if err != nil {
				return err
			}
			text, err := k.ServerConfig()
			if err == nil {
				_, err = fmt.Fprint(cmd.OutOrStdout(), text)
			}
			return err
		},
	}
}
