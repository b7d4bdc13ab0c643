// Package catalogtool is the main function that tools/lint and tools/validate share. It reads the flags, opens the catalog
// with the types of its own, prints the findings and chooses the exit code:
//
//	tool := catalogtool.Tool{Name: "validate", Check: func(c *manifest.Catalog, _ io.Writer) ([]manifest.Finding, error) {
//		return c.Validate(), nil
//	}}
//	os.Exit(tool.Run(os.Args[1:], os.Stdout, os.Stderr))
package catalogtool

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"

	"gyrum.ai/app/evaluator/cuerole"
	"gyrum.ai/app/ui/terminal"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/findings"
	"gyrum.ai/engine/catalog/lint"
	"gyrum.ai/engine/catalog/owntype"
	"gyrum.ai/internal/util/words"
)

// The exit codes of the contract.
const (
	exitClean    = 0
	exitFindings = 1
	exitUsage    = 64
)

// Tool is a program that checks one catalog.
type Tool struct {
	Name string
	// Flags adds the tool's own flags to -format and -q; nil adds none.
	Flags func(*flag.FlagSet)
	// Check returns the findings of a catalog. It can write additional information for people to stderr.
	Check func(c *catalog.Catalog, stderr io.Writer) ([]catalog.Finding, error)
	// Clean returns a message about a catalog without findings. It may be nil.
	Clean func(*catalog.Catalog) string
	// Rules are the tool's own rules, in addition to those of validation.
	Rules []catalog.Rule
}

// Run runs the tool and returns its exit code: 0 without findings, 1 with findings, 64 when it is used wrongly.
func (t *Tool) Run(args []string, stdout, stderr io.Writer) int {
	stdout, stderr = terminal.Writer(stdout), terminal.Writer(stderr)
	flags := flag.NewFlagSet(t.Name, flag.ContinueOnError)
	flags.SetOutput(stderr)
	flags.Usage = func() {
		fmt.Fprintf(stderr, "usage: %s [flags] [CATALOG]\n", t.Name)
		flags.PrintDefaults()
	}
	format := flags.String("format", "text", "how findings are written: "+strings.Join(findings.Formats(), ", "))
	quiet := flags.Bool("q", false, "print only errors, and nothing when there are none")
	if t.Flags != nil {
		t.Flags(flags)
	}
	if err := flags.Parse(args); errors.Is(err, flag.ErrHelp) {
		return exitClean
	} else if err != nil {
		return exitUsage
	}
	root, wrong := findings.Called(flags.Args(), *format)
	if wrong != "" {
		fmt.Fprintf(stderr, "%s: %s\n", t.Name, wrong)
		flags.Usage()
		return exitUsage
	}
	err := t.check(root, *format, *quiet, stdout, stderr)
	if err == nil {
		return exitClean
	}
	fmt.Fprintf(stderr, "%s: %v\n", t.Name, err)
	if errors.Is(err, lint.ErrRevision) {
		return exitUsage
	}
	return exitFindings
}

// check prints the findings of the catalog in a folder. It returns an error if there are any.
func (t *Tool) check(root, format string, quiet bool, stdout, stderr io.Writer) error {
	c, err := catalog.Open(root)
	if err != nil {
		return fmt.Errorf("%w; name a catalog's directory: %s CATALOG", err, t.Name)
	}
	defer c.Close()
	c.SetEvaluator(cuerole.Direct{})
	types, err := owntype.Adopt(c)
	if err != nil {
		return err
	}
	defer types.Close()
	found, err := t.Check(c, stderr)
	if err != nil {
		return err
	}
	found = append(found, types.Findings()...)
	if quiet {
		found = slices.DeleteFunc(found, func(f catalog.Finding) bool { return f.Severity == catalog.SeverityWarn })
	}
	if err := findings.Write(stdout, format, root, found, t.Rules...); err != nil {
		return err
	}
	if len(found) > 0 {
		return fmt.Errorf("%s in %s", words.Count(len(found), "finding"), root)
	}
	if t.Clean != nil && !quiet {
		fmt.Fprintln(stderr, t.Clean(c))
	}
	return nil
}
