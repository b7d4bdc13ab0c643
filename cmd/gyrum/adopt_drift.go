package main

import (
	"os"

	"github.com/spf13/cobra"

	"gyrum.ai/app/adopt/keeping"
	"gyrum.ai/app/ui/term"
)

// driftHelp describes --drift for adopt and ssh adopt.
const driftHelp = `With --drift, adopt keeps manual edits of declared resources. An edit inside a value goes into
the host's record, and any other into the role, its source or its template. adopt shows the
change of the catalog and asks before it writes; no resource changes. It keeps an edit only
if the catalog then renders exactly what the host has. If other hosts or entries of a loop would
change too, it lists them and needs --role. TYPE:NAME limits it to those resources. It exits 2
if it refuses an edit, and says why. A changed key or password hash goes into a new secret.`

// driftFlags are the flags of adopt --drift.
type driftFlags struct {
	enabled     bool
	autoConfirm bool
}

func (f *driftFlags) add(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.enabled, "drift", false, "keep manual edits of declared resources in the catalog")
	cmd.Flags().BoolVar(&f.autoConfirm, "auto-confirm", false, "change existing roles without asking")
}

// options checks the command line of adopt, and returns what --drift takes from it.
func (f *driftFlags) options(cmd *cobra.Command, resources []string, role string, plain bool) (keeping.Options, error) {
	o := keeping.Options{Resources: resources, Role: role, Plain: plain, AutoConfirm: f.autoConfirm}
	if !f.enabled {
		return o, nil
	}
	for _, name := range []string{"machine", "from-ansible", "run", "watch"} {
		if cmd.Flags().Changed(name) {
			return o, usage("--drift cannot be combined with --%s; run %s again for that", name, cmd.CommandPath())
		}
	}
	if err := o.Check(); err != nil {
		return o, usage("%w", err)
	}
	return o, nil
}

// adoptDrift keeps the manual edits of this machine.
func (p *program) adoptDrift(cmd *cobra.Command, o keeping.Options) error {
	host := ""
	find := func() (*keeping.Found, error) {
		e, err := p.openHost(cmd, p.configAsDeclared())
		if err != nil {
			return nil, err
		}
		defer e.Close()
		host = e.Target().Host
		return keeping.Find(cmd.Context(), e, o)
	}
	found, err := find()
	if err != nil {
		return err
	}
	o.OnlyIDs = true
	if os.Geteuid() != 0 && found.Others > 0 {
		p.say("only root can read all files and gyrum's records: if an edit is missing, run the same command with sudo")
	}

	modules, err := p.store()
	if err != nil {
		return err
	}
	defer modules.Close()
	run := &keeping.Run{Options: o, Catalog: p.flags.catalog, Modules: modules, Host: host, Recheck: find,
		Out: p.out, Style: p.style(),
		CheckCommand: p.commandLine("check", host), Secrets: keeping.SecretsOfThisHost()}
	if p.flags.format.value == formatJSON {
		run.PrintJSON = p.json
	} else if term.IsTerminal(p.in) {
		run.Ask = p.confirmAt
	}
	return run.Do(cmd.Context(), found)
}
