package main

import (
	"encoding/json"
	"fmt"
	"path"
	"slices"

	"github.com/spf13/cobra"

	"gyrum.ai/engine/catalog"
)

func newRenderCmd(p *program) *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:   "render HOST [ROLE]",
		Short: "Print a host's rendered role manifests, or one of its files",
		Long: `render prints the manifests of a host's roles in apply order. A role with
values is expanded with those of the host. The output is YAML, one document
for each role, and valid as a manifest itself. It contains references to secrets, but no
secrets.

--file prints the bytes that the host gets for one file, from its content, source or template.
The placeholders of secrets stay as they are.

Exit codes: 0 printed, 1 the manifests of the host have errors, or declare no such content.`,
		Example: `  gyrum render web-1
  gyrum render web-1 web
  gyrum render web-1 --file /etc/motd | diff - motd.old`,
		Args:              countArgs(1, 2, "needs a host, and takes one role"),
		ValidArgsFunction: p.completeHostAndRole,
		RunE: func(cmd *cobra.Command, args []string) error {
			host, _ := catalog.ResolveHost(p.flags.catalog, args[0])
			switch {
			case !cmd.Flags().Changed("file") && len(args) == 2 && path.IsAbs(args[1]):
				return usage("%s is not a role; to print a file, write --file before its path", args[1])
			case cmd.Flags().Changed("file") && len(args) == 2:
				return usage("--file finds the file in all roles of the host; leave the role out")
			case cmd.Flags().Changed("file"):
				return p.renderFile(host, file)
			}

			plan, err := p.planOf(host)
			if err != nil {
				return err
			}
			all := plan.Manifests()
			if len(args) == 2 {
				var names []string
				for _, m := range all {
					names = append(names, m.Role)
				}
				all = slices.DeleteFunc(all, func(m catalog.Manifest) bool { return m.Role != args[1] })
				if len(all) == 0 {
					return fmt.Errorf("the host %s has no role %s%s", args[0], args[1], orOneOf(args[1], names))
				}
			}
			if p.flags.format.value == formatJSON {
				out := []json.RawMessage{}
				for _, m := range all {
					out = append(out, m.JSON)
				}
				p.json(out)
				return nil
			}
			for i, m := range all {
				if i > 0 {
					fmt.Fprintln(p.out, "---")
				}
				p.out.filter.Tabs = true // a block scalar has no escapes
				fmt.Fprintf(p.out, "# %s for %s\n%s", m.File, plan.Host, m.YAML)
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&file, "file", "", "print only the content of the file at this `path` on the host")
	return cmd
}

// renderFile prints the content that the catalog declares for one file of a host.
func (p *program) renderFile(host, name string) error {
	if !path.IsAbs(name) {
		return usage("--file takes the absolute path of a file on the host, such as /etc/motd")
	}
	if p.flags.format.value == formatJSON {
		return usage("--file prints the file as it is; leave -o json out")
	}

	c, err := p.openCatalog()
	if err != nil {
		return err
	}
	defer c.Close() // a source is read from the open catalog
	plan, found := c.Host(host)
	if errs := p.printFindings(found); plan == nil {
		return p.mistakes(errs, host)
	}
	file, err := plan.File(name)
	if err != nil {
		return err
	}

	p.out.verbatim(file.Content)
	if file.HasSecrets {
		p.say("the host replaces each ${secret:NAME} with that secret")
	}
	if file.IsWrittenOnce {
		p.say("the host writes this content only if the file is missing")
	}
	return nil
}

// planOf returns what the catalog declares for a host. It prints the mistakes in the host's manifests.
func (p *program) planOf(host string) (*catalog.HostPlan, error) {
	c, err := p.openCatalog()
	if err != nil {
		return nil, err
	}
	defer c.Close()
	plan, found := c.Host(host)
	if errs := p.printFindings(found); plan == nil {
		return nil, p.mistakes(errs, host)
	}
	return plan, nil
}

// completeHostAndRole completes a host, and then a role.
func (p *program) completeHostAndRole(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
	if len(args) == 0 {
		return p.completeHosts(cmd, args, prefix)
	}
	return p.completeRoles(cmd, args[1:], prefix)
}

// completeRoles completes the names of the catalog's roles.
func (p *program) completeRoles(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	c, err := catalog.Open(p.flags.catalog)
	if err != nil || len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	defer c.Close()
	return c.RoleNames(), cobra.ShellCompDirectiveNoFileComp
}
