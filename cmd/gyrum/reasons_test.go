package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
)

// Each code that a built-in plugin or the engine can emit has an entry, and that of a warning is a
// problem or a note.
func TestEveryReasonIsExplained(t *testing.T) {
	classes := map[string]drift.Class{}
	for _, w := range drift.Reasons() {
		classes[w.Name] = w.Class
	}

	uses := codesOfCases(t)
	for _, dir := range []string{"plugins", "internal", "engine", "app/agent", "app/discover", "app/rehearse"} {
		uses = append(uses, codesOfSources(t, "../../"+dir)...)
	}
	if len(uses) < 300 {
		t.Fatalf("only %d uses of codes were found", len(uses))
	}

	for _, use := range uses {
		class := classes[use.code]
		switch {
		case class == "":
			t.Errorf("drift.Reasons has no entry for the code %s (%s)", use.code, use.file)
		case class == drift.ClassDifference && use.isWarning:
			t.Errorf("a warning has the code %s, which is that of a difference (%s)", use.code, use.file)
		}
	}
}

type codeUse struct {
	code, file string
	isWarning  bool
}

func codesOfCases(t *testing.T) (uses []codeUse) {
	cases, err := filepath.Glob("../../plugins/*/testdata/cases/*.txt")
	if err != nil || len(cases) == 0 {
		t.Fatal("no cases of plugins", err)
	}

	want := regexp.MustCompile(`(?m)^want: +([a-z]+ (?:drift|warn|error)) ([a-z-]+)$`)
	for _, file := range cases {
		raw, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range want.FindAllStringSubmatch(string(raw), -1) {
			uses = append(uses, codeUse{m[2], file, m[1] == "noop warn"})
		}
	}
	return uses
}

func codesOfSources(t *testing.T, dir string) (uses []codeUse) {
	err := filepath.WalkDir(dir, func(file string, _ fs.DirEntry, err error) error {
		isSkipped := strings.HasSuffix(file, "_test.go") || strings.Contains(file, "/testdata/")
		if err != nil || filepath.Ext(file) != ".go" || isSkipped {
			return err
		}

		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, 0)
		if err != nil {
			return err
		}
		ast.Inspect(parsed, func(n ast.Node) bool {
			expr, isWarning := codeIn(n, filepath.ToSlash(file))
			code := literalOf(expr)
			if code != "" {
				uses = append(uses, codeUse{code, file, isWarning})
			}
			return true
		})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return uses
}

var (
	// warningCall matches the functions whose first argument is the code of a warning.
	warningCall = regexp.MustCompile(`/plugins/.* (&\{warning Decision\}|warning)$|` +
		`/host/doubts\.go add$| &\{p defeat\}$`)
	// codeConstant matches the constants that are codes, each behind its file.
	codeConstant = regexp.MustCompile(`^\.\./\.\./(app|engine|internal)/.* [rR]eason[A-Z]\w*$`)
	// warningConstant is the same for the codes of warnings, such as the rules whose findings
	// reach plans.
	warningConstant = regexp.MustCompile(`/drift/problem\.go |/(inert/inert|manifest/pitfalls)\.go Rule`)
)

// codeIn returns the part of a node that is a reason code, or nil.
func codeIn(n ast.Node, file string) (code ast.Expr, isWarning bool) {
	switch n := n.(type) {
	case *ast.CallExpr:
		if len(n.Args) > 0 && warningCall.MatchString(file+" "+nameOf(n.Fun)) {
			return n.Args[0], true
		}
	case *ast.ValueSpec:
		name := file + " " + n.Names[0].Name
		isWarning = warningConstant.MatchString(name)
		if len(n.Values) > 0 && (isWarning || codeConstant.MatchString(name)) {
			return n.Values[0], isWarning
		}
	case *ast.KeyValueExpr:
		isOfEngine := !strings.HasPrefix(file, "../../plugins/") // its lists of reasons omit the type of each
		if isOfEngine && nameOf(n.Key) == "Code" {
			return n.Value, false
		}
	case *ast.CompositeLit:
		if len(n.Elts) > 0 && nameOf(n.Type) == "&{guest Reason}" {
			first, isKeyed := n.Elts[0].(*ast.KeyValueExpr)
			if isKeyed && nameOf(first.Key) == "Code" {
				return first.Value, false
			}
		}
	}
	return nil, false
}

func nameOf(e ast.Expr) string { return fmt.Sprint(e) }

var codeForm = regexp.MustCompile(`^[a-z]+(-[a-z]+)*$`)

// literalOf returns the code that an expression has as a literal, also as the last
// choice of cmp.Or.
func literalOf(e ast.Expr) string {
	if call, ok := e.(*ast.CallExpr); ok && nameOf(call.Fun) == "&{cmp Or}" {
		e = call.Args[len(call.Args)-1]
	}
	literal, ok := e.(*ast.BasicLit)
	if !ok {
		return ""
	}

	text, _ := strconv.Unquote(literal.Value) // a number is no code
	return codeForm.FindString(text)
}

func TestTheManualListsTheProblems(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/scheduled-checks.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(page), "| subject | codes |")
	table, _, _ = strings.Cut(table, "\n\n")

	for _, w := range drift.Reasons() {
		isListed := strings.Contains(table, "`"+w.Name+"`")
		if isListed != (w.Class == drift.ClassProblem) {
			t.Errorf("%s has the class %s, but is in the table of problems: %v", w.Name, w.Class, isListed)
		}
	}
}
