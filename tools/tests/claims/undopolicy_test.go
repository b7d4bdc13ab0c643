package claims

import (
	"go/ast"
	"strings"
	"testing"
)

// The flag, the older flags and a hub's approval all take precedence over the setting undo_on. Another reader would miss one of them.
func TestTheSettingForUndosHasOneReader(t *testing.T) {
	const reader = "app/change/policy.go"
	sources(t, func(file string, parsed *ast.File) {
		if file == reader || strings.HasSuffix(file, "_test.go") {
			return
		}
		ast.Inspect(parsed, func(n ast.Node) bool {
			call, isCall := n.(*ast.CallExpr)
			if !isCall || len(call.Args) > 0 {
				return true
			}
			method, isMethod := call.Fun.(*ast.SelectorExpr)
			if isMethod && method.Sel.Name == "UndoOn" {
				t.Errorf("%s reads the setting undo_on: use change.Request.WithSetting", file)
			}
			return true
		})
	}, productDirectories...)
}
