package main

import (
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"gyrum.ai/app/author/typeset"
	"gyrum.ai/app/change"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/confine"
	"gyrum.ai/internal/util/words"
	"gyrum.ai/plugins"
)

// endpoints are the Docker daemon and the name servers that this program asks.
var endpoints = host.LocalEndpoints()

// config returns the configuration of the engine from the common flags.
func (p *program) config() engine.Config {
	return engine.Config{Catalog: p.flags.catalog, Host: p.flags.host, StateDir: p.flags.stateDir, CacheDir: p.cacheDir(),
		Plugins: plugins.Modules(), Log: p.log, Decrypted: p.decrypted, Image: p.flags.image, OwnRole: p.ownRole, Release: p.release,
		Unconfirmed: p.unconfirmed, KeepDropped: !p.caller.mayPrune(p), Endpoints: &endpoints}
}

// configAsDeclared is config for a command that is about what the catalog declares, and not about a plan.
func (p *program) configAsDeclared() engine.Config {
	c := p.config()
	c.KeepDropped = true
	return c
}

// log prints a message of the engine if -v is given.
func (p *program) log(line string) {
	if p.flags.verbose {
		p.say("%s", line)
	}
}

// openHost opens the engine for this machine.
func (p *program) openHost(cmd *cobra.Command, c engine.Config) (*engine.Engine, error) {
	if err := p.checkCallersCatalog(cmd); err != nil {
		return nil, err
	}
	return change.Open(cmd.Context(), func() (*engine.Engine, error) { return engine.Open(c) }, p.showFindings)
}

// openAnyHost is openHost for a record that may be another machine's, whose facts need not fit this one.
func (p *program) openAnyHost(cmd *cobra.Command, c engine.Config) (*engine.Engine, error) {
	if p.caller.namesThisMachine() || !cmd.Flags().Changed("host") {
		return p.openHost(cmd, c)
	} else if err := p.checkCallersCatalog(cmd); err != nil {
		return nil, err
	}
	return change.Open(cmd.Context(), func() (*engine.Engine, error) { return engine.Open(c) }, func(found []catalog.Finding) {
		p.showFindings(slices.DeleteFunc(slices.Clone(found), func(f catalog.Finding) bool {
			return f.Rule == catalog.RuleMachine && f.Severity == catalog.SeverityWarn
		}))
	})
}

// confine returns a function for engine.Config.BeforeReading. It restricts the process: from then on it can write only in the
// cache and in the given folders, which must exist. It keeps the extra capabilities until narrow says which of them are needed.
func (p *program) confine(extra confine.Extra, folders ...string) (begin func(cache string), narrow func(confine.Extra)) {
	var status confine.Status
	narrow = func(needed confine.Extra) {
		status.Narrow(needed)
		p.log(status.String())
	}
	return func(cache string) {
		if cache != "" {
			folders = append([]string{cache}, folders...)
		}
		status = confine.Reading(extra, folders...)
		os.Setenv("TMPDIR", status.Temp)
		if extra == 0 {
			p.log(status.String())
		}
	}, narrow
}

// store opens the plugins that the program was built with.
func (p *program) store() (*plugin.Store, error) {
	return engine.OpenPlugins(plugins.Modules(), p.cacheDir(), p.log)
}

// types opens gyrum's resource types, and the custom ones if --catalog is a catalog.
func (p *program) types() (*typeset.Set, error) {
	store, err := p.store()
	if err != nil {
		return nil, err
	}
	return typeset.Open(store, p.flags.catalog)
}

// openCatalog opens the catalog with its own types.
func (p *program) openCatalog() (*engine.Catalog, error) { return p.openCatalogIn(p.flags.catalog) }

func (p *program) openCatalogIn(dir string) (*engine.Catalog, error) {
	store, err := p.store()
	if err != nil {
		return nil, err
	}
	defer store.Close()
	return engine.OpenCatalog(dir, store)
}

// runFunc is the type of cobra.Command.RunE.
type runFunc = func(cmd *cobra.Command, args []string) error

// runWith returns the RunE of a command that needs the catalog or its types open from start to end.
func runWith[T io.Closer](open func() (T, error), do func(opened T, args []string) error) runFunc {
	return func(_ *cobra.Command, args []string) error {
		opened, err := open()
		if err != nil {
			return err
		}
		defer opened.Close()
		return do(opened, args)
	}
}

// declaredItems returns an item for each declared resource. The width of columns is computed from them.
func declaredItems(e *engine.Engine) []drift.Item {
	var items []drift.Item
	for _, r := range e.Target().Resources {
		items = append(items, drift.Item{Resource: drift.ResourceRef{Type: r.Type, ID: r.ID}})
	}
	return items
}

// inSync returns the selected resources that have no item.
func inSync(e *engine.Engine, sel plan.Selection, report *drift.Report) []drift.ResourceRef {
	var refs []drift.ResourceRef
	listed := map[string]bool{}
	for _, i := range report.Ignored {
		listed[i.Resource] = true
	}
	for _, it := range report.Items {
		listed[it.Resource.ID] = true
	}
	keeps := sel.Keeper()
	for _, r := range e.Target().Resources {
		if keeps(r) && !listed[r.ID] {
			refs = append(refs, drift.ResourceRef{Type: r.Type, ID: r.ID})
		}
	}
	return refs
}

// explainUsage returns a line for each type with the capabilities that its observe module used, and those that it did not use.
func explainUsage(e *engine.Engine) []string {
	calls := e.Usage()
	var lines []string
	for _, typ := range slices.Sorted(maps.Keys(calls)) {
		info, err := e.Plugins().Info(typ)
		if err != nil {
			continue
		}
		var asked, idle []string
		for _, name := range slices.Sorted(maps.Keys(info.Manifest.Observe)) {
			if n := calls[typ][name].Count; n > 0 {
				asked = append(asked, fmt.Sprintf("%s %d", name, n))
			} else {
				idle = append(idle, name)
			}
		}
		line := fmt.Sprintf("%s (observe %s) used %s", typ, shortDigest(info.Observe), strings.Join(asked, ", "))
		if len(idle) > 0 {
			line += "; granted but not used: " + strings.Join(idle, ", ")
		}
		lines = append(lines, line)
	}
	return lines
}

// printTimings prints where the time of a check went.
func (p *program) printTimings(e *engine.Engine, report *drift.Report) {
	row := func(took time.Duration, what string) { fmt.Fprintf(p.err, "  %8.4f s  %s\n", took.Seconds(), what) }
	fmt.Fprintln(p.err, "timings (types are checked concurrently):")
	row(e.CatalogTime(), "reading the host's manifests")
	usage := e.Usage()
	for _, typ := range slices.Sorted(maps.Keys(usage)) {
		for _, capability := range slices.Sorted(maps.Keys(usage[typ])) {
			q := usage[typ][capability]
			row(q.Time, fmt.Sprintf("%s: %s, %s", typ, capability, words.Count(q.Count, "call")))
		}
	}
	if loaded := e.Plugins().Loaded(); len(loaded) > 0 {
		fmt.Fprintf(p.err, "              the modules of %s also had to be loaded and run\n", strings.Join(loaded, ", "))
	}
	row(report.FinishedAt.Sub(report.StartedAt), "the whole check, after the manifests were read")
}

// mostPrivileges is what a check keeps until it has read the catalog.
const mostPrivileges = engine.AllPrivileges | confine.AnySocket
