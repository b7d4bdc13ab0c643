package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/app/author/starter"
	"gyrum.ai/app/discover/role"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/term"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/words"
)

func newRoleListCmd(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "List the roles of gyrum's library",
		Long: `list prints the roles that gyrum role add can copy into a catalog. With --verbose, it also
prints their values.`,
		Example: `  gyrum role list`,
		Args:    noArgs,
		RunE: func(*cobra.Command, []string) error {
			roles := starter.Library()
			p.print(map[string]any{"roles": roles}, func() {
				for _, r := range roles {
					if p.flags.verbose {
						fmt.Fprintln(p.out, r.Form())
					} else {
						fmt.Fprintf(p.out, "%-16s %s\n", r.Name, r.Description)
					}
				}
			})
			return nil
		},
	}
}

func newRoleAddCmd(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "add ROLE...",
		Short: "Copy roles from the library into the catalog",
		Long: `add copies roles into host-roles/, and prints their values with the defaults. With --host,
it also adds them to that host's record. It creates the record and the catalog if necessary.
For the role notify, it also writes the settings that the host lacks for alerts.

The copies belong to the catalog: you can edit them, and an upgrade of gyrum does not change
them. add overwrites no file. Commit role-library.json, by which role update recognizes edits.`,
		Example: `  gyrum role add sshd
  gyrum role add sshd auto_updates caddy --host web-1`,
		ValidArgsFunction: completeLibrary,
		RunE: func(_ *cobra.Command, args []string) error {
			roles, err := libraryRoles(args)
			switch host := p.flags.host; {
			case err != nil:
				return err
			case len(args) == 0:
				return usage("gyrum role add needs a role; gyrum role list prints them")
			case host != "" && !catalog.IsHostName(host):
				return usage("--host %s: a host's name is a DNS name in lower case; put a login such as root@192.0.2.7 into the field ssh of its record", host)
			}
			if err := catalog.CheckFormat(p.flags.catalog); err != nil {
				return err
			}
			root, err := p.openOrCreateCatalog()
			if err != nil {
				return err
			}
			defer root.Close()
			written, err := starter.AddRoles(root, roles)
			if errors.Is(err, starter.ErrTaken) {
				return takenError(roles, err)
			} else if err != nil {
				return err
			}
			if err := role.AddRoles(root, p.flags.host, roleNames(roles)); err != nil {
				return err
			}
			if err := starter.RefreshSchemas(root); err != nil {
				return err
			}
			defer p.noteRivals(root, roles)
			p.print(map[string]any{"roles": roles, "written": written}, func() {
				if p.flags.quiet {
					return
				}
				for _, r := range roles {
					fmt.Fprintln(p.out, r.Form())
				}
				next := "list the roles in a host's record, and set their values there"
				if p.flags.host != "" {
					record := catalog.Locate(root.FS(), "hosts/"+p.flags.host+".yaml")
					next = "set the values in " + record + " under values"
				}
				p.say("%s written; next, %s", words.Count(len(written), "file"), next)
			})
			if slices.Contains(roleNames(roles), catalog.NotifyRole) {
				return p.turnOnAlerts(root)
			}
			return nil
		},
	}
}

func newRoleUpdateCmd(p *program) *cobra.Command {
	var options starter.UpdateOptions
	var merge, yes bool
	cmd := &cobra.Command{
		Use:   "update [ROLE...]",
		Short: "Update the catalog's copies of library roles",
		Long: `update replaces the roles that role add has copied with those of this version of gyrum, and
prints the diff. It changes no host: review the effect with gyrum diff-catalog HEAD.

It never overwrites local edits. If the library has changed a role that you have edited, update
prints the library's changes, keeps the whole role, and exits with 2. --merge combines them with
your edits, shows the result, and writes it after you confirm. If they conflict, it writes nothing:
merge by hand and record that with --merged. To discard your edits instead, delete the role's
manifest and files, and add it again.`,
		Example: `  gyrum role update --dry-run
  gyrum role update --merge nginx
  gyrum role update --merged sshd`,
		ValidArgsFunction: completeLibrary,
		RunE: func(cmd *cobra.Command, args []string) error {
			roles, err := libraryRoles(args)
			if err != nil {
				return err
			} else if len(args) == 0 && options.Merged {
				return usage("--merged needs the roles that you have merged")
			}
			switch {
			case merge && options.Merged:
				return usage("give either --merge, which merges, or --merged, which records a merge by hand")
			case yes && !merge:
				return usage("--yes needs --merge")
			case options.Force && !options.Merged:
				return usage("--force needs --merged")
			case merge && yes:
				options.Merge = func(starter.Copy) (bool, error) { return true, nil }
			case merge:
				options.Merge = func(c starter.Copy) (bool, error) { return p.askToMerge(cmd.Context(), c) }
			}
			c, err := catalog.Open(p.flags.catalog)
			if err != nil {
				return err
			}
			c.Close()
			root, err := os.OpenRoot(p.flags.catalog)
			if err != nil {
				return err
			}
			defer root.Close()
			copies, err := starter.UpdateRoles(root, roles, options)
			if err == nil || len(copies) > 0 {
				p.print(map[string]any{"roles": copies}, func() { p.printCopies(copies) })
			}
			if err != nil {
				return err
			}
			if !options.DryRun {
				if err := starter.RefreshSchemas(root); err != nil {
					return err
				}
			}
			for _, name := range args {
				if !slices.ContainsFunc(copies, func(c starter.Copy) bool { return c.Role == name }) {
					return fmt.Errorf("the catalog has no copy of the library's role %s; gyrum role add %[1]s makes one", name)
				}
			}
			if slices.ContainsFunc(copies, starter.Copy.Pending) {
				return exit.With(drift.ExitDrift, nil)
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&options.DryRun, "dry-run", false, "only print the diff; exit with 2 if there is one")
	cmd.Flags().BoolVar(&options.Merged, "merged", false, "record that you have merged the library's changes into these roles")
	cmd.Flags().BoolVar(&options.Force, "force", false, "with --merged, also accept a file that has none of the library's changes")
	cmd.Flags().BoolVar(&merge, "merge", false, "merge the library's changes into edited roles, after asking")
	cmd.Flags().BoolVar(&yes, "yes", false, "with --merge, do not ask; --auto-confirm is the same")
	return cmd
}

// askToMerge shows what a merge would change in a role, and reports whether the user confirms it.
func (p *program) askToMerge(ctx context.Context, c starter.Copy) (bool, error) {
	if !term.IsTerminal(p.in) {
		return false, exit.With(drift.ExitRefused, errors.New("nothing was merged: add --yes, or run this at a terminal"))
	}
	var question strings.Builder
	for _, change := range c.Changes {
		question.WriteString(p.style().FileDiff(change.Path, change.Diff))
	}
	fmt.Fprintf(&question, "\nMerge these changes into the role %s?", c.Role)
	return p.confirmAt(ctx, question.String())
}

func (p *program) printCopies(copies []starter.Copy) {
	if len(copies) == 0 {
		p.say("no role to update in %s", text.Clean(p.flags.catalog))
	}
	for _, c := range copies {
		fmt.Fprintf(p.out, "%s: %s\n", c.Role, c.Summary())
		for _, conflict := range c.Conflicts {
			fmt.Fprintf(p.out, "  %s\n", text.Clean(conflict))
		}
		for _, change := range c.Changes {
			if change.WithEdits {
				p.say("  the diff of %s also reverts your edits, because the version that was copied is unknown", text.Clean(change.Path))
			}
			if !p.flags.quiet {
				fmt.Fprint(p.out, p.style().FileDiff(change.Path, change.Diff))
			}
		}
	}
}

// libraryRoles returns the named roles of the library, or all without names.
func libraryRoles(names []string) ([]starter.Role, error) {
	all := starter.Library()
	if len(names) == 0 {
		return all, nil
	}
	var roles []starter.Role
	for n, name := range names {
		i := slices.Index(roleNames(all), name)
		if i < 0 {
			return nil, usage("the library has no role %q%s", name, orOneOf(name, roleNames(all)))
		}
		if !slices.Contains(names[:n], name) {
			roles = append(roles, all[i])
		}
	}
	return roles, nil
}

func roleNames(roles []starter.Role) (names []string) {
	for _, r := range roles {
		names = append(names, r.Name)
	}
	return names
}

func completeLibrary(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
	return roleNames(starter.Library()), cobra.ShellCompDirectiveNoFileComp
}
