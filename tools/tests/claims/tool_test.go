package claims

import (
	"go/ast"
	"go/types"
	"path"
	"regexp"
	"slices"
	"testing"
)

// Whoever calls a Run has to judge the program's end again.
func TestProgramsAreAskedThroughOnePackage(t *testing.T) {
	allowed := map[string][]string{
		"process.Run": nil,
		// They pass the output and the exit status on.
		"tool.Run": {"engine/host/process", "app/rehearse", "app/rehearse/dryrun"},
	}
	sources(t, func(file string, parsed *ast.File) {
		for n := range ast.Preorder(parsed) {
			switch n := n.(type) {
			case *ast.SelectorExpr:
				name := types.ExprString(n)
				dirs, isLimited := allowed[name]
				if isLimited && !slices.Contains(dirs, path.Dir(file)) {
					t.Errorf("%s uses %s: use tool.Query or tool.Output, and handle the error", file, name)
				}
			case *ast.FuncDecl:
				if n.Name.Name == "systemctl" || n.Name.Name == "journalctl" {
					t.Errorf("%s declares %s: use internal/util/tool", file, n.Name)
				}
			}
		}
	}, productDirectories...)
}

func TestSystemdHasOneRunnerAndEachLanguageOneQuoter(t *testing.T) {
	for _, c := range []struct {
		literal, use string
		// allowed has the files and packages that may have such a literal. It may only shrink.
		allowed []string
	}{
		{`^(/usr)?(/bin/)?(systemctl|journalctl)$`, "tool.Systemctl or tool.Journal", []string{"internal/util/tool",
			"app/rehearse", "app/rebuild/upgrade.go", // they name the programs of a copy of the machine
			"internal/system/inventory", "app/discover/facts.go"}}, // an inventory gets its runner, which may be that of a copy
		{`^'\\{1,2}''$|^'\\?"'\\?"'$`, "tool.ShellQuote", []string{"internal/util/tool"}},
		{`^\$\$$`, "tool.SystemdQuote", []string{"internal/util/tool",
			"internal/manifest/placeholder", "engine/catalog/internal/expand/pitfalls.go", // a catalog's filter depends on the setting around it
			"internal/backend/compose/variables.go", // Compose has the same escape
			"app/rehearse/system_linux.go"}},        // systemd-run takes arguments, and no command line
	} {
		source := regexp.MustCompile(c.literal)
		used := map[string]bool{}
		literals(t, func(file, text string) {
			if !source.MatchString(text) {
				return
			}
			used[file] = true
			used[path.Dir(file)] = true
			if !slices.Contains(c.allowed, file) && !slices.Contains(c.allowed, path.Dir(file)) {
				t.Errorf("%s has %q: use %s", file, text, c.use)
			}
		}, productDirectories...)
		for _, name := range c.allowed {
			if !used[name] {
				t.Errorf("%s does not match %s: remove it from the list", name, c.literal)
			}
		}
	}
}
