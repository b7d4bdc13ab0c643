package claims

import (
	"go/ast"
	"go/token"
	"go/types"
	"path"
	"regexp"
	"slices"
	"testing"
)

// observersOfServices are the packages that watch services, and internal/record/verdict itself.
var observersOfServices = []string{"engine/host/systemd", "internal/system/sdbus", "engine/doctor",
	"app/rebuild", "internal/system/docker", "internal/record/verdict"}

// A second answer to "does this service stay up?" needs a limit for the number of restarts, or for the length of a run.
func TestWhetherAServiceStaysUpHasOneAnswer(t *testing.T) {
	sources(t, func(file string, parsed *ast.File) {
		if file == "internal/record/verdict/limits.go" || file == "internal/record/verdict/stays.go" {
			return
		}
		observes := slices.Contains(observersOfServices, path.Dir(file))
		for n := range ast.Preorder(parsed) {
			limit := restartLimit(n)
			if limit == "" && observes {
				limit = runLimit(n)
			}
			if limit != "" {
				t.Errorf("%s has the limit %s: add an occasion to internal/record/verdict/limits.go, and ask verdict.Stays", file, limit)
			}
		}
	}, productDirectories...)
}

var (
	restartCount = regexp.MustCompile(`\.N?Restarts\b`)
	noLimit      = regexp.MustCompile(`^0$|\.N?Restarts\b|^restarts$`)
	limitName    = regexp.MustCompile(`(?i)stable|steady|settle|watchTime|trial|patience|restarts|renewals|uptime|loop`)
)

// restartLimit returns a comparison of a counter of restarts with anything but zero or another counter, or "".
func restartLimit(n ast.Node) string {
	comparison, isBinary := n.(*ast.BinaryExpr)
	if !isBinary || !slices.Contains([]token.Token{token.LSS, token.LEQ, token.GTR, token.GEQ}, comparison.Op) {
		return ""
	}
	isCounter := restartCount.MatchString(types.ExprString(comparison.X))
	if !isCounter || noLimit.MatchString(types.ExprString(comparison.Y)) {
		return ""
	}
	return types.ExprString(comparison)
}

// runLimit returns the name of a constant that sounds like a limit for a run, or "".
func runLimit(n ast.Node) string {
	decl, isDecl := n.(*ast.GenDecl)
	if !isDecl || decl.Tok != token.CONST {
		return ""
	}
	for _, spec := range decl.Specs {
		value := spec.(*ast.ValueSpec)
		for _, name := range value.Names {
			if value.Type == nil && len(value.Values) > 0 && limitName.MatchString(name.Name) {
				return name.Name
			}
		}
	}
	return ""
}
