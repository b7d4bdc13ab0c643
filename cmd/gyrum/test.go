package main

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/app/author/tapes"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/catalog/catalogtest"
	"gyrum.ai/internal/util/words"
)

func newTestCmd(p *program) *cobra.Command {
	var update bool
	var add string
	cmd := &cobra.Command{
		Use:   "test [CASE...]",
		Short: "Run the test cases of a catalog",
		Long: `test checks recorded hosts against the catalog and compares the results with what the
test cases expect. It needs neither the hosts nor root, so it can run in CI. Without
arguments it runs all cases in the catalog's directory tests/.

A case is a file tests/NAME.yaml:

  tape: web-1.jsonl          the tape of a host, in the same directory
  host: web-1                optional; by default the host of the tape
  expect:
    - verb: write
      id: file:/etc/motd

--add TAPE creates a case from a tape. --update replaces what the cases expect with the
current results; review the difference before you commit it.

Exit codes: 0 all cases pass, 1 a case fails.`,
		Example: `  gyrum check --record web-1.tape
  gyrum test --add web-1.tape web-bare
  gyrum test`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if add != "" {
				if update || len(args) != 1 {
					return usage("--add needs the name of one new case, and cannot be used with --update")
				}
				return p.player(p.config()).AddCase(cmd.Context(), add, args[0], p.say)
			}
			return p.test(cmd.Context(), args, update)
		},
		ValidArgsFunction: p.completeCases,
	}
	cmd.Flags().BoolVar(&update, "update", false, "replace what the cases expect with the current results")
	cmd.Flags().StringVar(&add, "add", "", "create the case CASE from the tape `FILE`")
	_ = cmd.MarkFlagFilename("add", "tape", "jsonl")
	return cmd
}

func (p *program) completeCases(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
	names, _ := catalogtest.Names(p.flags.catalog)
	return names, cobra.ShellCompDirectiveNoFileComp
}

func (p *program) test(ctx context.Context, names []string, update bool) error {
	known, err := catalogtest.Names(p.flags.catalog)
	if err != nil {
		return err
	}
	for _, name := range names {
		if !slices.Contains(known, name) {
			return usage("there is no case %s in %s%s", name, filepath.Join(p.flags.catalog, catalogtest.Dir), orOneOf(name, known))
		}
	}
	if len(names) == 0 {
		names = known
	}
	if len(names) == 0 {
		return usage("%s has no test cases; create one with gyrum check --record and gyrum test --add",
			filepath.Join(p.flags.catalog, catalogtest.Dir))
	}
	c := p.config()
	if c.Store, err = p.store(); err != nil {
		return err
	}
	defer c.Store.Close()
	bar := p.progress()
	defer bar.Close()
	all, failed := []tapes.CaseResult{}, 0
	for _, name := range names {
		bar.Say("testing " + name)
		v := p.player(c).Test(ctx, name, update)
		if err := ctx.Err(); err != nil {
			return err
		}
		if !v.OK {
			failed++
		}
		all = append(all, v)
	}
	bar.Close()
	p.print(all, func() { p.printVerdicts(all, failed) })
	if failed > 0 {
		return fmt.Errorf("%d of %s failed", failed, words.Count(len(all), "case"))
	}
	return nil
}

func (p *program) printVerdicts(all []tapes.CaseResult, failed int) {
	st := p.style()
	for _, v := range all {
		switch {
		case v.Updated:
			fmt.Fprintf(p.out, "updated  %s\n", text.Clean(v.Case))
		case v.OK && !p.flags.quiet:
			fmt.Fprintf(p.out, "ok       %s\n", text.Clean(v.Case))
		case !v.OK:
			fmt.Fprintf(p.out, "%s   %s\n", st.Bold("FAILED"), text.Clean(v.Case))
		}
		for _, d := range v.Differences {
			if d.Want != "" {
				fmt.Fprintf(p.out, "  - %s\n", text.Clean(d.Want))
			}
			if d.Got != "" {
				fmt.Fprintf(p.out, "  + %s\n", text.Clean(d.Got))
			}
		}
		if v.Error != "" {
			fmt.Fprintf(p.out, "  %s\n", text.Clean(strings.TrimSpace(v.Error)))
		}
	}
	fmt.Fprintf(p.out, "%d of %s passed\n", len(all)-failed, words.Count(len(all), "case"))
}
