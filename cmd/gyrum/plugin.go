package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/app/author/typeset"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/util/words"
)

func newPluginCmd(p *program) *cobra.Command {
	return parentCommand(&cobra.Command{
		Use:   "plugin",
		Short: "Inspect, test and create plugins; each resource type has one",
	}, newPluginListCmd(p), newPluginInspectCmd(p), newPluginVerifyCmd(p), newPluginPrimeCmd(p), newPluginTestCmd(p),
		newPluginNewCmd(p), newPluginExportCmd(p))
}

func newPluginListCmd(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "List the resource types with the digests of their modules",
		Args:  noArgs,
		RunE: runWith(p.types, func(set *typeset.Set, _ []string) error {
			types := set.Types()
			p.print(types, func() {
				for _, t := range types {
					if p.flags.verbose {
						fmt.Fprintf(p.out, "%-13s observe %s\n%-13s apply   %s\n", t.Type, t.Observe, "", t.Apply)
						continue
					}
					fmt.Fprintf(p.out, "%-13s v%d  observe %s  apply %s  %s\n", t.Type, t.Manifest.Version, shortDigest(t.Observe),
						shortDigest(t.Apply), strings.Join(typeset.Verbs(t.Manifest), " "))
				}
			})
			return nil
		}),
	}
}

func shortDigest(d string) string {
	d = strings.TrimPrefix(d, "sha256:")
	if d == "" {
		return "missing"
	}
	return d[:min(12, len(d))]
}

func newPluginInspectCmd(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "inspect TYPE",
		Short: "Show what the modules of a type can access on a host",
		Long: `inspect reads the import sections of both modules of a type. A module cannot call a
function that it does not import. The observe module, the only one that check loads,
imports nothing from gyrum:write, so it cannot change the host, except through a socket.`,
		Example:           "  gyrum plugin inspect file",
		ValidArgsFunction: p.completeTypes,
		Args:              oneArg("one resource type"),
		RunE: runWith(p.types, func(set *typeset.Set, args []string) error {
			in, err := set.Describe(args[0])
			if errors.Is(err, plugin.ErrNoPlugin) {
				return usage("%w%s", err, didYouMean(args[0], set.Names(), ""))
			} else if err != nil {
				return err
			}
			p.print(in, func() { p.printInspection(in) })
			return nil
		}),
	}
}

func (p *program) printInspection(in *typeset.Inspection) {
	st := p.style()
	fmt.Fprintf(p.out, "%s\n", st.Bold(in.Type))
	for _, row := range [][2]string{
		{"version", fmt.Sprint(in.Version)}, {"boundary", in.Boundary}, {"verbs", strings.Join(in.Verbs, " ")},
		{"decision", "docs/adr/" + in.Decision + ".md"},
		{"from", in.Origin}, {"lock", in.Lock},
	} {
		fmt.Fprintf(p.out, "  %-9s %s\n", row[0], row[1])
	}
	if in.Note != "" {
		fmt.Fprintf(p.out, "  %-9s %s\n", "note", in.Note)
	}
	for _, file := range slices.Sorted(maps.Keys(in.Signed)) {
		fmt.Fprintf(p.out, "  %-9s %s by %s\n", "signed", file, in.Signed[file])
	}
	for _, line := range in.Programs {
		fmt.Fprintf(p.out, "  %-9s %s\n", "program", line)
	}
	for _, m := range in.Modules {
		fmt.Fprintf(p.out, "\n%s  %s  %d bytes\n", st.Bold(string(m.Phase)), m.Digest, m.Size)
		writes := 0
		for _, i := range m.Imports {
			switch i.Module {
			case "gyrum:write":
				writes++
				fallthrough
			case "gyrum:read":
				scope, granted := in.Scopes[m.Phase][i.Name]
				verdict := "ok         " + scopeText(scope) + requirementText(i.Name)
				if !granted || i.Module == "gyrum:write" && m.Phase == plugin.ObservePhase {
					verdict = "violation  the manifest does not grant it to " + string(m.Phase)
				}
				fmt.Fprintf(p.out, "  %-12s %-20s %s\n", i.Module, i.Name, verdict)
			default:
				if p.flags.verbose {
					fmt.Fprintf(p.out, "  %-12s %s\n", i.Module, i.Name)
				}
			}
		}
		if writes == 0 && !in.QueriesSocket {
			fmt.Fprintf(p.out, "  nothing from gyrum:write: it cannot change the host\n")
		}
		for _, name := range m.Unused {
			fmt.Fprintf(p.out, "  granted but not imported: %s\n", name)
		}
	}
	for i, v := range in.Violations {
		if i == 0 {
			fmt.Fprintln(p.out)
		}
		fmt.Fprintf(p.out, "violation: %s\n", v)
	}
}

func scopeText(fields []string) string {
	if len(fields) == 0 {
		return "takes no path or name"
	}
	return "bound to the declared " + strings.Join(fields, ", ")
}

// requirementText returns what a resource must declare so that its plugin can use a capability.
func requirementText(capability string) string {
	r := host.Find(capability).Requires
	if r.Field == "" {
		return ""
	}
	or := ""
	if r.Or != "" {
		or = ", or not declared beside " + r.Or
	}
	return fmt.Sprintf(", where %s is %s%s", r.Field, strings.Trim(r.Value, `"`), or)
}

func newPluginPrimeCmd(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "prime [TYPE...]",
		Short: "Compile the plugins of some or all types, so that their first run is fast",
		RunE: func(_ *cobra.Command, types []string) error {
			if p.cacheDir() == "" {
				return usage("plugin prime fills the cache, so it cannot be used with --no-cache")
			}
			bar := p.progress()
			defer bar.Close()
			store, err := p.store()
			if err != nil {
				return err
			}
			defer store.Close()
			if store.Cache() == "" {
				return fmt.Errorf("the cache directory %s cannot be used; run the command with -v to see why", p.cacheDir())
			}
			for _, typ := range types {
				if _, err := store.Info(typ); err != nil {
					return usage("%v", err)
				}
			}
			if len(types) == 0 {
				for _, t := range store.Types() {
					types = append(types, t.Type)
				}
			}
			bar.Say("compiling the plugins")
			failed := store.Prime(types...)
			bar.Close()
			for _, file := range slices.Sorted(maps.Keys(failed)) {
				fmt.Fprintf(p.err, "gyrum: %s: %s\n", file, failed[file])
			}
			if len(failed) > 0 {
				return fmt.Errorf("%s could not be compiled", words.Count(len(failed), "module"))
			}
			p.say("compiled %s into %s", words.Count(len(store.Loaded()), "module"), store.Cache())
			return nil
		},
	}
}
