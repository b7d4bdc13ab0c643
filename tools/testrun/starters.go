package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
)

// programStarters are the packages through which this repository's code starts programs.
var programStarters = []string{"os/exec", "github.com/rogpeppe/go-internal/testscript"}

// listStarters returns the import paths of the workspace's packages whose tests can start a program.
func listStarters(ctx context.Context) (map[string]bool, error) {
	const format = `{{.ImportPath}}	{{join .Imports " "}}	{{join .TestImports " "}} {{join .XTestImports " "}}`
	list := exec.CommandContext(ctx, goProgram(), "list", "-e", "-f", format, "work")
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	imports := map[string][]string{}
	testImports := map[string][]string{}
	for line := range strings.Lines(string(out)) {
		fields := strings.Split(line, "\t")
		imports[fields[0]] = strings.Fields(fields[1])
		testImports[fields[0]] = strings.Fields(fields[2])
	}
	starters := map[string]bool{}
	for name := range imports {
		starters[name] = reachesStarter(append(testImports[name], name), imports)
	}
	return starters, nil
}

// reachesStarter reports whether one of the packages is in programStarters, or leads there through imports.
func reachesStarter(packages []string, imports map[string][]string) bool {
	for i := 0; i < len(packages); i++ {
		if slices.Contains(programStarters, packages[i]) {
			return true
		}
		for _, imported := range imports[packages[i]] {
			if !slices.Contains(packages, imported) {
				packages = append(packages, imported)
			}
		}
	}
	return false
}
