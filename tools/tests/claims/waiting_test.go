package claims

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// clockCheck matches a comparison of the present time with a deadline.
var clockCheck = regexp.MustCompile(`time\.Now\(\)\.(Before|After)\(|time\.Since\(\w+\) [<>]`)

// badWait returns what is wrong with a statement that waits, or "".
func badWait(n ast.Node) string {
	switch n := n.(type) {
	case *ast.ExprStmt:
		if call, ok := n.X.(*ast.CallExpr); ok && types.ExprString(call.Fun) == "poll.Until" {
			return "the result of poll.Until is ignored: fail the test if it is false"
		}
	case *ast.ForStmt:
		for inner := range ast.Preorder(n) {
			if e, ok := inner.(ast.Expr); ok && clockCheck.MatchString(types.ExprString(e)) {
				return "a loop with its own deadline: use poll.Until from gyrum.ai/internal/util/poll"
			}
		}
	}
	return ""
}

func TestTestsWaitWithPoll(t *testing.T) {
	for _, dir := range []string{"app", "cmd", "engine", "internal", "plugins", "tools"} {
		err := fs.WalkDir(os.DirFS(root), dir, func(file string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(file, "_test.go") || strings.Contains(file, "/testdata/") {
				return err
			}
			positions := token.NewFileSet()
			parsed, err := parser.ParseFile(positions, filepath.Join(root, file), nil, parser.SkipObjectResolution)
			if err != nil {
				return err
			}
			for n := range ast.Preorder(parsed) {
				if problem := badWait(n); problem != "" {
					t.Errorf("%s:%d: %s", file, positions.Position(n.Pos()).Line, problem)
				}
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestBadWaitsAreRecognized(t *testing.T) {
	for code, want := range map[string]bool{
		"for time.Now().Before(end) {}":                          true,
		"for !ready() { if time.Now().After(end) { fail() } }":   true,
		"for !ready() { if time.Since(start) > max { fail() } }": true,
		"poll.Until(ready)":                                      true,
		"if !poll.Until(ready) { fail() }":                       false,
		"for range 3 { time.Sleep(pause) }":                      false,
	} {
		parsed, err := parser.ParseExpr("func() {" + code + "}")
		if err != nil {
			t.Fatal(err)
		}
		if got := badWait(parsed.(*ast.FuncLit).Body.List[0]); (got != "") != want {
			t.Errorf("%s: got %q", code, got)
		}
	}
}
