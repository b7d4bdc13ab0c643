package main

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"gyrum.ai/app/adopt"
	"gyrum.ai/app/adopt/ansiblerun"
	"gyrum.ai/app/adopt/sharing"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/term"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/words"
)

// ansibleFlags are --run and the flags that it passes to Ansible.
type ansibleFlags struct {
	enabled, askPassword bool
	options              ansiblerun.Options
	passed               *pflag.FlagSet
}

func (a *ansibleFlags) add(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&a.enabled, "run", false, "with --from-ansible: run Ansible in a copy of this machine, and verify the new roles in another")
	f, o := pflag.NewFlagSet("", pflag.ContinueOnError), &a.options
	f.StringArrayVarP(&o.Inventories, "inventory", "i", nil, "with --run: the Ansible inventory at `PATH` (can be repeated)")
	f.StringVar(&o.Limit, "limit", "", "with --run: the inventory host `NAME` (default: the name of the host record, or the only host)")
	f.StringArrayVarP(&o.ExtraVars, "extra-vars", "e", nil, "with --run: `VARS` as KEY=VALUE, JSON or @FILE (can be repeated)")
	f.StringVar(&o.Collections, "collections-path", "", "with --run: search `DIR` for Ansible collections")
	f.StringVar(&o.SkipTags, "skip-tags", "", "with --run: skip the tasks with these `TAGS`")
	f.StringArrayVar(&o.PasswordFiles, "vault-password-file", nil, "with --run: read the vault password from `FILE` (can be repeated)")
	f.StringArrayVar(&o.VaultIDs, "vault-id", nil, "with --run: a vault identity as `LABEL@FILE` (can be repeated)")
	f.BoolVar(&a.askPassword, "ask-vault-pass", false, "with --run: prompt for the vault password")
	a.passed = f
	cmd.Flags().AddFlagSet(f)
}

func (a *ansibleFlags) validate(playbook, role string, facts bool) (err error) {
	switch {
	case a.enabled && playbook == "":
		return usage("--run needs --from-ansible PATH")
	case a.enabled && (role != "" || facts):
		return usage("--run converts a whole playbook or role; omit --role and --machine")
	}
	a.passed.VisitAll(func(f *pflag.Flag) {
		if f.Changed && !a.enabled {
			err = usage("--%s needs --from-ansible PATH --run", f.Name)
		}
	})
	return err
}

// migrated is the result of adopt --run and of rehearse --save.
type migrated struct {
	Written []string `json:"written"`
	Secrets []string `json:"secrets"`
	*ansiblerun.Result
}

// adoptByRunning converts a playbook by running it. It does not touch the catalog until the copies have been compared.
func (p *program) adoptByRunning(cmd *cobra.Command, path string, a *ansibleFlags) (err error) {
	o := a.options
	o.Path, o.Env, o.Progress = path, p.callerEnv, p.err
	if p.flags.quiet {
		o.Progress = io.Discard
	}
	if o.Host, err = p.hostName(); err != nil {
		return err
	}
	if !catalog.IsHostName(o.Host) {
		return usage("%q is not a valid name for a host record; choose one with --host", o.Host)
	}
	if a.askPassword {
		if o.Password, err = term.ReadHidden(cmd.Context(), "Vault password: "); err != nil {
			return err
		}
	}
	o.Taken = p.hasRole
	m, err := ansiblerun.Migrate(cmd.Context(), o)
	if err != nil {
		return fmt.Errorf("the catalog is unchanged: %w", err)
	}
	written, err := p.adoptionTarget(cmd, o.Host).WriteMigration(m)
	if written == nil {
		return err
	}
	if err == nil {
		err = p.shareConverted(o.Host, m, written)
	}
	p.print(migrated{written.Written, written.Secrets, m}, func() { printMigration(p.out, "Ansible and the new roles", written, m) })
	if err == nil && !m.Equivalent {
		return exit.With(drift.ExitDrift, nil)
	}
	return err
}

// shareConverted merges the new roles into those that the same playbook has given other hosts.
func (p *program) shareConverted(host string, m *ansiblerun.Result, written *adopt.Result) error {
	modules, err := p.store()
	if err != nil {
		return err
	}
	defer modules.Close()

	h := sharing.Host{Name: host, Catalog: p.flags.catalog, Modules: modules, IsConverted: true}
	for _, r := range m.Roles {
		h.New = append(h.New, r.Name)
	}
	offer, err := h.Similar()
	if err != nil {
		return err
	}

	if p.flags.format.value != formatJSON {
		offer.Print(p.out, p.style())
	}
	written.Notes = append(written.Notes, offer.Apart...)
	return written.Share(offer)
}

func printMigration(out io.Writer, both string, written *adopt.Result, m *ansiblerun.Result) {
	for _, name := range written.Written {
		fmt.Fprintln(out, "wrote", name)
	}
	for _, name := range written.Secrets {
		fmt.Fprintln(out, "stored the secret", name)
	}
	for _, note := range written.Notes {
		fmt.Fprintln(out, "note:", text.Clean(note))
	}
	for _, role := range slices.Sorted(maps.Keys(written.Shared)) {
		fmt.Fprintf(out, "shares the role %s with an earlier host; its own values are in its record\n", role)
	}
	fmt.Fprintf(out, "The roles hold the values of host %s. To give a role variables, declare them under values and write ${value:NAME}.\n", text.Clean(m.InventoryHost))
	list := func(title string, findings []ansiblerun.Finding) {
		if len(findings) > 0 {
			fmt.Fprintf(out, "\n%s:\n", title)
		}
		for i, f := range findings {
			fmt.Fprintln(out, "  "+text.Clean(f.Subject+": "+f.Detail))
			for line := range strings.Lines(f.Output) {
				fmt.Fprintln(out, "      output: "+text.Clean(strings.TrimSuffix(line, "\n")))
			}
			if f.Task != "" && (i+1 == len(findings) || findings[i+1].Task != f.Task || findings[i+1].Source != f.Source) {
				fmt.Fprintln(out, "      task: "+text.Clean(f.Task+" ("+f.Source+")"))
			}
		}
	}
	list("not compared", m.NotCompared)
	list("not converted", m.NotConverted)

	var failures []ansiblerun.Finding
	for _, f := range m.Differences {
		if f.Failed {
			failures = append(failures, f)
		}
	}
	if len(failures) > 0 { // most differences only follow from what the apply has held back
		list("failed in the second copy", failures)
		fmt.Fprintf(out, "\ndifferent: the apply failed and left %s, %d not converted\n",
			words.Count(len(m.Differences), "difference"), len(m.NotConverted))
		return
	}

	list("differences", m.Differences)
	if m.Equivalent {
		fmt.Fprintln(out, "\nequivalent: "+both+" give the same files, packages, accounts and units")
		return
	}
	fmt.Fprintf(out, "\ndifferent: %s, %d not converted\n", words.Count(len(m.Differences), "difference"), len(m.NotConverted))
}
