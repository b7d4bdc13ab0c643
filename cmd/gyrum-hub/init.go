package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/app/hub/web"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/internal/util/atomicfile"
	"gyrum.ai/internal/util/tool"
)

func newInitCmd(f *flags) *cobra.Command {
	admin := web.Person{Role: view.Admin}
	cmd := &cobra.Command{
		Use:   "init ADDRESS[:PORT] --admin NAME --key KEY",
		Short: "Configure a new hub, start it and print its URL",
		Long: `init makes the hub listen on all interfaces, on port 8443 by default, and adds its first admin.
ADDRESS is the name at which hosts reach this machine. init then enables and restarts
gyrum-hub.service. It refuses to replace other settings.

gyrum fleet init runs this command over SSH.`,
		Example: `  gyrum-hub init hub.example.org --admin alice --key "$(cat alice.pub)"`,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := writeFirstConfig(f.config, args[0], admin); err != nil {
				return err
			}
			if cmd.Flags().Changed("config") { // the service does not read it
				say("wrote " + f.config + "; gyrum-hub prints its URL when you start it with that file")
				return nil
			}
			url, err := restartService(cmd.Context())
			if err == nil {
				fmt.Fprintln(cmd.OutOrStdout(), url)
			}
			return err
		},
	}
	cmd.Flags().StringVar(&admin.Name, "admin", "", "the `NAME` of the first admin")
	cmd.Flags().StringVar(&admin.Key, "key", "", "the admin's SSH public `KEY`")
	return cmd
}

// writeFirstConfig adds settings to a file that has none. Repeating it with the same arguments changes nothing.
func writeFirstConfig(file, address string, admin web.Person) error {
	if admin.Key = strings.TrimSpace(admin.Key); address == "" || admin.Name == "" || admin.Key == "" {
		return errors.New("init needs an address, --admin and --key")
	}
	c, err := readConfig(file)
	if err != nil {
		return err
	}
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		host, port = address, "8443"
	}
	c.Listen, c.Address, c.People, c.lineOf = "0.0.0.0:"+port, host, []web.Person{admin}, nil
	if err := c.validate(); err != nil {
		return fmt.Errorf("nothing was written: %w", err)
	}
	old, err := os.ReadFile(c.file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	settings := fmt.Appendf(nil, "\nlisten: %s\naddress: %q\npeople:\n  - {name: %q, role: admin, key: %q}\n", c.Listen, host, admin.Name, admin.Key)
	switch {
	case bytes.HasSuffix(old, settings):
		return nil
	case regexp.MustCompile(`(?m)^\s*[^#\s]`).Match(old):
		return fmt.Errorf("%s already has settings; edit it and restart the hub. systemctl show -P StatusText gyrum-hub prints the URL", c.file)
	}
	return atomicfile.Write(c.file, append(old, settings...), atomicfile.Options{Mode: 0o644, Exact: true}) // the service runs as another user
}

// restartService returns the URL of the restarted hub.
func restartService(ctx context.Context) (url string, err error) {
	for _, args := range [][]string{{"enable", "--quiet"}, {"restart"}, {"show", "-P", "StatusText"}} {
		url, err = tool.Systemctl(ctx, 0, args[0], append(args[1:], "gyrum-hub.service")...) // systemd limits the time of the restart
		if err != nil {
			return "", err
		}
	}
	return url, nil
}
