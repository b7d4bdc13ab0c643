package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/app/author/plugintest"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/owntype"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/engine/plugin/conformance"
	"gyrum.ai/internal/util/words"
	"gyrum.ai/plugins"
)

func newPluginTestCmd(p *program) *cobra.Command {
	var modules, cases string
	cmd := &cobra.Command{
		Use:   "test TYPE...",
		Short: "Test the modules of a plugin with its golden cases and the conformance suite",
		Long: `test runs compiled modules in the same sandbox as gyrum, in whatever language they were
written. It needs no compiler, no root and no host, because the golden cases contain the
replies of a host.

First it runs each golden case. Then it runs the conformance suite on a host that is
built from the cases. The suite checks that the plugin

  - follows the rules of the interface between gyrum and modules
  - uses all capabilities that it is granted
  - always gives the same answer to the same input
  - decides about each resource independently of the others
  - does not treat a resource as absent if it could not observe it
  - reports an error if a change fails

By default, test uses the modules that are part of gyrum, or those in plugins/x_<type> of the
catalog. With --modules it reads <type>.json, <type>.observe.wasm and <type>.apply.wasm from
a directory. The cases are the *.txt files in --cases, or in plugins/<type>/testdata/cases.
test stops early if a module cannot be loaded or does not end.

Exit codes: 0 all tests pass, 1 a test fails.`,
		Example: `  gyrum plugin test file
  gyrum plugin test mine --modules build --cases testdata`,
		ValidArgsFunction: p.completeTypes,
		Args: func(cmd *cobra.Command, args []string) error {
			switch {
			case len(args) == 0:
				return usage("%s needs a resource type", cmd.CommandPath())
			case cases != "" && len(args) > 1:
				return usage("--cases has the cases of one type; name only that type")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, types []string) error {
			var all []plugintest.Result
			bar := p.progress()
			defer bar.Close()
			for _, typ := range types {
				bar.Say("testing " + typ)
				dir := cmp.Or(cases, filepath.Join("plugins", typ, "testdata", "cases"))
				own := modules == "" && strings.HasPrefix(typ, catalog.OwnPrefix)
				if own && cases == "" {
					dir = filepath.Join(p.flags.catalog, dir)
				}
				if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
					known, _ := p.completeTypes(cmd, nil, "")
					return usage("there is no directory %s with golden cases of %s; name one with --cases%s", dir, typ, didYouMean(typ, known, ""))
				}
				from, options := fs.FS(plugins.Modules()), []plugin.StoreOption{plugin.ProgramsOwn()}
				if modules != "" {
					from, options = os.DirFS(modules), nil
				} else if own {
					built, err := plugintest.OwnModules(filepath.Join(p.flags.catalog, owntype.Folder, typ), typ)
					if err != nil {
						return err
					}
					from, options = built, nil
				}
				result, err := plugintest.Try(cmd.Context(), typ, from, os.DirFS(dir), p.cacheDir(), options...)
				if err != nil {
					return fmt.Errorf("%s: %w", dir, err)
				}
				all = append(all, result)
			}
			bar.Close()
			p.print(all, func() { p.printTestResults(all) })
			if slices.ContainsFunc(all, func(r plugintest.Result) bool { return !r.Passed() }) {
				return errors.New("not every plugin passes")
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&modules, "modules", "", "read the modules from this `DIR`")
	cmd.Flags().StringVar(&cases, "cases", "", "read the golden cases from this `DIR`")
	_ = cmd.MarkFlagDirname("modules")
	_ = cmd.MarkFlagDirname("cases")
	return cmd
}

// printTestResults prints a line for each rule, followed by its errors.
func (p *program) printTestResults(all []plugintest.Result) {
	st := p.style()
	for _, r := range all {
		fmt.Fprintf(p.out, "%s\n", st.Bold(r.Type))
		cases := conformance.Outcome{Rule: words.Count(r.Cases, "case") + " with the modules", Passed: len(r.Wrong) == 0, Problems: r.Wrong}
		for _, rule := range append([]conformance.Outcome{cases}, r.Rules...) {
			word := "pass"
			if !rule.Passed {
				word = "FAIL"
			}
			fmt.Fprintf(p.out, "  %s  %s\n", word, rule.Rule)
			for _, s := range rule.Problems {
				fmt.Fprintf(p.out, "        %s\n", s)
			}
		}
	}
}
