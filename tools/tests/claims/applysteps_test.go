package claims

import (
	"go/ast"
	"slices"
	"strings"
	"testing"
)

// A step that wraps one of these hooks elsewhere would hide its place in the order of an apply.
func TestTheStepsOfAnApplyAreListedInOnePlace(t *testing.T) {
	allowed := []string{"engine/applysteps.go", "app/change/apply.go"}
	sources(t, func(file string, parsed *ast.File) {
		isAboutRollouts := strings.HasPrefix(file, "app/hub/") || file == "app/fleet/member/soak.go" // they end too
		if slices.Contains(allowed, file) || isAboutRollouts {
			return
		}
		ast.Inspect(parsed, func(n ast.Node) bool {
			assignment, is := n.(*ast.AssignStmt)
			if !is {
				return true
			}
			for _, target := range assignment.Lhs {
				field, is := target.(*ast.SelectorExpr)
				if is && slices.Contains([]string{"Begun", "Verify", "Ended"}, field.Sel.Name) {
					t.Errorf("%s sets %s: add the step to one of %v", file, field.Sel.Name, allowed)
				}
			}
			return true
		})
	}, "app", "engine", "cmd/gyrum", "internal")
}
