// Command lint reports what is valid in a catalog but probably a mistake. `gyrum lint` does the same with the same
// library. In the repository of gyrum itself it also checks the resource types: see package gate.
//
//	lint [-fix] [-since REV] [-format text|json|sarif|github] [-q] [CATALOG]
//
// The exit code is 0 without findings, 1 with findings, and 64 for wrong usage.
package main

import (
	"flag"
	"fmt"
	"io"
	"os"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/lint"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/tools/gate"
	"gyrum.ai/tools/internal/catalogtool"
)

func main() {
	plugin.ServeModule()
	os.Exit(run(os.Args[1:], os.Stdout, os.Stderr))
}

func run(args []string, stdout, stderr io.Writer) int {
	var fix bool
	var o lint.Options
	tool := catalogtool.Tool{
		Name: "lint",
		Flags: func(flags *flag.FlagSet) {
			flags.BoolVar(&fix, "fix", false, "fix what can be fixed without changing the meaning of the catalog")
			flags.StringVar(&o.Since, "since", "", "the git revision to compare roles with; the default is HEAD")
		},
		Check: func(c *catalog.Catalog, stderr io.Writer) ([]catalog.Finding, error) {
			return check(c, fix, o, stderr)
		},
		Rules: append(lint.Rules(), gate.Rules()...),
	}
	return tool.Run(args, stdout, stderr)
}

// check returns the findings of a catalog. With fix, it fixes the catalog first.
func check(c *catalog.Catalog, fix bool, o lint.Options, stderr io.Writer) ([]catalog.Finding, error) {
	if fix {
		changed, err := lint.Fix(c, "")
		for _, name := range changed {
			fmt.Fprintln(stderr, "lint: fixed", name)
		}
		if err != nil {
			return nil, err
		}
	}
	found, err := lint.Catalog(c, o)
	if err != nil || !gate.Is(c.Root()) {
		return found, err
	}
	closed, err := gate.Check(c.Root())
	return append(found, closed...), err
}
