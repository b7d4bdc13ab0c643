package claims

import (
	"go/ast"
	"go/types"
	"regexp"
	"testing"
)

// What gyrum deletes is decided from the facts of the engine's machine. A direct look at this one would escape the tests on a model.
func TestUndoAsksOnlyItsMachine(t *testing.T) {
	direct := regexp.MustCompile(`^(os\.(Stat|Lstat|Open|Read\w+)|user\.Lookup\w*|filepath\.(Glob|EvalSymlinks|Walk\w*)|fsys\.System|pkgdb\.Open|` +
		`tool\.Systemctl|initroot\.Check|\w+\.Disk)$`)
	sources(t, func(file string, parsed *ast.File) {
		if file == "engine/undo/facts.go" || file == "engine/undo/pending.go" {
			return
		}
		for n := range ast.Preorder(parsed) {
			if name, is := n.(*ast.SelectorExpr); is && direct.MatchString(types.ExprString(name)) {
				t.Errorf("%s calls %s: ask facts.go", file, types.ExprString(name))
			}
		}
	}, "engine/undo")
}
