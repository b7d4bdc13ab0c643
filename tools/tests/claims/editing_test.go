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

// onlyIn fails unless the files with some trait are exactly the allowed ones.
func onlyIn(t *testing.T, found, allowed []string, advice string) {
	t.Helper()
	for _, file := range found {
		if !slices.Contains(allowed, file) {
			t.Errorf("%s %s", file, advice)
		}
	}
	for _, file := range allowed {
		if !slices.Contains(found, file) {
			t.Errorf("remove %s from the list", file)
		}
	}
}

func imports(parsed *ast.File, pattern string) bool {
	matches := regexp.MustCompile(pattern).MatchString
	return slices.ContainsFunc(parsed.Imports, func(spec *ast.ImportSpec) bool { return matches(spec.Path.Value) })
}

// selects reports whether a file has an expression such as node.Line or yaml.Marshal.
func selects(parsed *ast.File, pattern string) bool {
	matches := regexp.MustCompile(pattern).MatchString
	for n := range ast.Preorder(parsed) {
		selector, isSelector := n.(*ast.SelectorExpr)
		if isSelector && matches(types.ExprString(selector)) {
			return true
		}
	}
	return false
}

// Another editor would have to cut the text where a node is, find a field with a regular expression, or encode the whole file again.
func TestYAMLHasOneEditor(t *testing.T) {
	var cutting, encoding, matching []string
	sources(t, func(file string, parsed *ast.File) {
		if path.Dir(file) == "internal/manifest/document" || !imports(parsed, `yaml|/document"`) {
			return
		}
		if selects(parsed, `\.(Line|Column)$`) && selects(parsed, `^(strings|bytes)\.SplitAfter`) {
			cutting = append(cutting, file)
		}
		if selects(parsed, `^yaml\.(Marshal|NewEncoder)$`) {
			encoding = append(encoding, file)
		}
	}, productDirectories...)
	findsField := regexp.MustCompile(`\^(roles|version|resources|values|machine|expect):|content:\\s`)
	literals(t, func(file, text string) {
		if findsField.MatchString(text) {
			matching = append(matching, file)
		}
	}, productDirectories...)

	onlyIn(t, cutting, nil, "cuts YAML into lines: use document.Update")
	onlyIn(t, matching, nil, "searches the text of YAML for a field: use document.Update")
	onlyIn(t, encoding, []string{ // these write only new text
		"app/discover/role/resource.go",
		"app/change/bootstrap/cloudinit.go",
		"internal/backend/compose/resolved.go",
		"engine/undo/undo.go",
		"app/author/starter/library_form.go",
	}, "encodes YAML: if it changes a user's file, use document.Update or catalog.SetFields")
}

// comparesTwoSequences reports whether a node is a comparison such as a[i] == b[j], which every diff has to make.
func comparesTwoSequences(n ast.Node) bool {
	comparison, isBinary := n.(*ast.BinaryExpr)
	if !isBinary || comparison.Op != token.EQL && comparison.Op != token.NEQ {
		return false
	}
	left, isLeftIndexed := comparison.X.(*ast.IndexExpr)
	right, isRightIndexed := comparison.Y.(*ast.IndexExpr)
	if !isLeftIndexed || !isRightIndexed {
		return false
	}
	_, isLeftFixed := left.Index.(*ast.BasicLit)
	_, isRightFixed := right.Index.(*ast.BasicLit)
	differ := func(a, b ast.Expr) bool { return types.ExprString(a) != types.ExprString(b) }
	return !isLeftFixed && !isRightFixed && differ(left.X, right.X) && differ(left.Index, right.Index)
}

func TestLinesHaveOneDiff(t *testing.T) {
	var comparing, importing []string
	sources(t, func(file string, parsed *ast.File) {
		if slices.ContainsFunc(slices.Collect(ast.Preorder(parsed)), comparesTwoSequences) {
			comparing = append(comparing, file)
		}
		if imports(parsed, `^"(github\.com|golang\.org|gopkg\.in)/.*diff`) {
			importing = append(importing, file)
		}
	}, productDirectories...)

	onlyIn(t, comparing, []string{
		"internal/util/linediff/linediff.go",
		"internal/util/suggest/suggest.go", // it measures the distance between two names
	}, "aligns two sequences: use internal/util/linediff")
	onlyIn(t, importing, nil, "imports a diff: use internal/util/linediff, or filediff.Between to print one")
}
