package claims

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// The members that store the state of a rollout's record are only an encoding. State.After is the one transition.
func TestOnlyOneFileChangesTheStateOfARollout(t *testing.T) {
	sources(t, func(file string, parsed *ast.File) {
		if file == "app/rollout/ledger/state.go" {
			return
		}
		for n := range ast.Preorder(parsed) {
			member, is := n.(*ast.SelectorExpr)
			if is && slices.Contains([]string{"Unverified", "Over", "Retried", "stateInJSON"}, member.Sel.Name) {
				t.Errorf("%s uses %s: call State or After", file, types.ExprString(member))
			}
		}
	}, "app/rollout/ledger", "app/ssh/controller", "app/ssh/serve")
}

// The steps of a rollout record an outcome, and report.go makes the text and the exit code of it.
func TestNoStepOfARolloutEditsAReply(t *testing.T) {
	steps := []string{"cleanup", "failures", "judge", "lockout", "outcome", "patch", "paused", "proof", "repeats", "rollout", "soak", "undo", "unfinished"}
	sources(t, func(file string, parsed *ast.File) {
		if !slices.Contains(steps, strings.TrimSuffix(strings.TrimPrefix(file, "app/ssh/controller/"), ".go")) {
			return
		}
		for n := range ast.Preorder(parsed) {
			assignment, is := n.(*ast.AssignStmt)
			if !is {
				continue
			}
			for _, target := range assignment.Lhs {
				name := types.ExprString(target)
				if strings.HasPrefix(name, "h.result.") || slices.Contains([]string{"h.reply.Exit", "h.reply.Stdout", "h.reply.Stderr"}, name) {
					t.Errorf("%s assigns to %s: record a fault, and word it in report.go", file, name)
				}
			}
		}
	}, "app/ssh/controller")
}
