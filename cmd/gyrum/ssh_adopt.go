package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/cmd/gyrum/internal/remote"
	"gyrum.ai/engine/adopt"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/drift"
)

// sshAdoption is the command line of gyrum ssh adopt.
type sshAdoption struct {
	role                          string
	things, filters, destinations []string
}

func newSSHAdoptCmd(p *program, f *sshFlags) *cobra.Command {
	var a sshAdoption
	var packages, units []string
	cmd := &cobra.Command{
		Use:   "adopt [DESTINATION... | FILTER...] [TYPE:NAME...]",
		Short: "Write manifests for what is on a host",
		Long: `adopt runs gyrum adopt on each host and writes the roles into your catalog, which it creates if
there is none. A new destination gets a host record, named after it or by --host. A role whose
name other hosts use is written as ROLE-HOST. Secrets stay on the host, in /etc/gyrum/secrets.`,
		Example: `  gyrum ssh adopt web-1
  gyrum ssh adopt admin@192.0.2.7 --host db-1
  gyrum ssh adopt web-1 file:/etc/motd --role banner`,
		ValidArgsFunction: p.completeHosts,
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, name := range packages {
				a.things = append(a.things, "package:"+name)
			}
			for _, name := range units {
				a.things = append(a.things, "systemd_unit:"+name)
			}
			if err := cmp.Or(a.parse(args, p.flags.host), f.validate(p.flags.stateDir)); err != nil {
				return usage("%w", err)
			}
			if len(a.destinations) > 0 {
				root, err := p.openOrCreateCatalog()
				if err != nil {
					return err
				}
				root.Close()
			}
			return f.control(cmd, p, a.run)
		},
	}
	cmd.Flags().StringVar(&a.role, "role", "", "write only this `ROLE`, or put single resources into it")
	cmd.Flags().StringArrayVar(&packages, "package", nil, "declare the package `NAME` with its changed files (can be repeated)")
	cmd.Flags().StringArrayVar(&units, "unit", nil, "declare the unit `NAME` (can be repeated)")
	return cmd
}

func (a *sshAdoption) parse(args []string, host string) error {
	isFilter := regexp.MustCompile(`^-|^(host|role):|^label\..*=`)
	isThing := regexp.MustCompile(`^[a-z_]+:`)
	for _, arg := range args {
		switch {
		case isFilter.MatchString(arg):
			a.filters = append(a.filters, arg)
		case isThing.MatchString(arg) && !strings.HasPrefix(arg, "ssh://"):
			a.things = append(a.things, arg)
		default:
			if _, err := recordName(arg, host); err != nil {
				return err
			}
			a.destinations = append(a.destinations, arg)
		}
	}
	switch {
	case len(a.destinations)+len(a.filters) == 0 && host == "":
		return errors.New("name a destination such as admin@web-1, or a filter such as 'host:*'")
	case len(a.destinations) > 0 && len(a.filters) > 0:
		return errors.New("name either destinations or filters")
	case len(a.destinations) > 1 && host != "":
		return errors.New("--host names the record of a single destination")
	}
	return adopt.CheckRequest(a.things, a.role)
}

// recordName returns the name of the host record for a destination: the given one, or else its first label or its address.
func recordName(destination, given string) (string, error) {
	if err := remote.CheckDestination(destination); err != nil {
		return "", err
	}
	name, isURL := strings.CutPrefix(strings.ToLower(destination), "ssh://")
	if name = name[strings.LastIndex(name, "@")+1:]; isURL {
		name, _, _ = strings.Cut(name, ":")
	}
	if _, err := netip.ParseAddr(name); err != nil {
		if strings.Contains(name, ":") {
			return "", fmt.Errorf("%s: with a port, write ssh://%[1]s", destination)
		}
		name, _, _ = strings.Cut(name, ".")
	}
	name = cmp.Or(strings.ToLower(given), strings.Trim(strings.NewReplacer(".", "-", ":", "-", "_", "-").Replace(name), "-"))
	if !catalog.IsHostName(name) {
		return "", fmt.Errorf("%q cannot be the name of a host; give a DNS name with --host", name)
	}
	return name, nil
}

// run adopts one host after the other, because each takes role names.
func (a *sshAdoption) run(c *controller) error {
	if len(a.destinations) == 0 {
		if err := c.selectHosts(exact(strings.Join(a.filters, " "))); err != nil {
			return err
		}
		for _, h := range c.hosts {
			a.destinations = append(a.destinations, h.Name)
		}
		c.hosts = nil
	}
	c.begin(len(a.destinations), sshReadTimeout)
	for _, destination := range a.destinations {
		h := &sshHost{}
		h.Name, _ = recordName(destination, c.flags.host) // parse has checked it
		if record, found := catalog.ResolveHost(c.flags.catalog, cmp.Or(c.flags.host, destination[strings.LastIndex(destination, "@")+1:])); found {
			h.Name = record
		}
		if err := a.adopt(c, h, destination); err != nil {
			h.result = remote.Failure(err)
		}
		c.hosts = append(c.hosts, h)
		c.tally.finished()
		c.printResult(h)
	}
	return c.finish(nil)
}

func (a *sshAdoption) adopt(c *controller, h *sshHost, destination string) (err error) {
	record := filepath.Join(c.flags.catalog, catalog.Locate(os.DirFS(c.flags.catalog), "hosts/"+h.Name+".yaml"))
	if _, missing := os.Lstat(record); missing != nil {
		content := fmt.Sprintf("name: %q\n", h.Name)
		if destination != h.Name {
			content += fmt.Sprintf("ssh: %q\n", destination)
		}
		if err := os.WriteFile(record, []byte(content+"roles: []\n"), 0o644); err != nil {
			return err
		}
		defer func() {
			if err != nil {
				err = errors.Join(err, os.Remove(record))
			}
		}()
	}
	if err := c.loadCatalog(); err != nil {
		return err
	}
	loaded := c.loadHost(h.Name, &sshFilters{})
	if loaded == nil {
		return fmt.Errorf("%s is a pool; name a new record with --host", record)
	}
	*h = *loaded
	r := c.request(h, append([]string{"adopt"}, a.things...)...)
	if err := c.attachCatalog(h, &r); err != nil {
		return err
	}
	if destination != h.Name && destination != h.target.Destination {
		return fmt.Errorf("%s has the destination %s; edit its field ssh, or name a new record with --host", record, h.target.Destination)
	}
	if r.TakenRoles = a.takenRoles(c, h, r.Files); a.role != "" {
		r.Args = append(r.Args, "--role="+a.role)
	}
	if h.result = c.call(h, r); h.result.Exit != drift.ExitOK && h.result.Exit != drift.ExitDrift {
		return errors.New(h.result.Stderr)
	}
	// Copied as they are, the hints would adopt the controller.
	h.result.Stdout = strings.ReplaceAll(h.result.Stdout, "gyrum adopt ", "gyrum ssh adopt "+h.Name+" ")
	return remote.StoreAdopted(c.flags.catalog, r, h.result.Written, c.modules)
}

// takenRoles returns the names that a host may not write to. It may extend a YAML role that only it has, or that --role names.
func (a *sshAdoption) takenRoles(c *controller, h *sshHost, sent map[string][]byte) []string {
	shared := map[string]bool{catalog.BaseRole: true}
	for _, other := range c.catalog.HostNames() {
		roles, _ := c.catalog.Effective(other)
		for _, r := range roles {
			shared[r.Name] = shared[r.Name] || other != h.Name
		}
	}
	return slices.DeleteFunc(append(c.catalog.RoleNames(), catalog.BaseRole), func(role string) bool {
		// A role that was evaluated or normalized for the host would lose its source text.
		name := "host-roles/" + role + ".yaml"
		source, err := fs.ReadFile(c.catalog.Files(), name)
		return err == nil && slices.Contains(h.Roles, role) && bytes.Equal(source, sent[name]) && (!shared[role] || role == a.role)
	})
}
