// Command validate checks a whole catalog: every host, every role and every link between them. `gyrum validate` does
// the same with the same library.
//
//	validate [-format text|json|sarif|github] [-q] [CATALOG]
//
// It also checks the catalog's own types and its gyrum.lock. It does not check whether the lock accepts the plugins of
// a certain gyrum; that gyrum does so itself. The exit code is 0 for a valid catalog, 1 with findings, and 64 for
// wrong usage.
package main

import (
	"fmt"
	"io"
	"os"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/util/words"
	"gyrum.ai/tools/internal/catalogtool"
)

func main() {
	plugin.ServeModule()
	os.Exit(run(os.Args[1:], os.Stdout, os.Stderr))
}

func run(args []string, stdout, stderr io.Writer) int {
	tool := catalogtool.Tool{
		Name:  "validate",
		Check: func(c *catalog.Catalog, _ io.Writer) ([]catalog.Finding, error) { return c.Validate(), nil },
		Clean: func(c *catalog.Catalog) string {
			return fmt.Sprintf("valid: %s, %s", words.Count(len(c.HostNames()), "host"), words.Count(len(c.RoleNames()), "role"))
		},
	}
	return tool.Run(args, stdout, stderr)
}
