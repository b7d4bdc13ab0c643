package main

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"slices"
)

// declaration is a function, type, variable or constant in a test file.
type declaration struct {
	ast.Decl
	file string
	// uses has the positions at which the names that it uses are defined.
	uses []token.Pos
}

// declarations returns those of the package's test files.
func (p testPackage) declarations() ([]*declaration, error) {
	positions := token.NewFileSet()
	filesByPackage := map[string][]*ast.File{} // the external tests are a package of their own
	var found []*declaration
	for _, name := range p.files {
		f, err := parser.ParseFile(positions, filepath.Join(p.dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		filesByPackage[f.Name.Name] = append(filesByPackage[f.Name.Name], f)
		for _, d := range f.Decls {
			found = append(found, &declaration{Decl: d, file: name})
		}
	}
	// Names of the package itself resolve without its imports, so the errors about those do not matter.
	info := types.Info{Uses: map[*ast.Ident]types.Object{}}
	config := types.Config{Error: func(error) {}}
	for _, files := range filesByPackage {
		_, _ = config.Check(p.dir, positions, files, &info)
	}
	for _, d := range found {
		d.uses = definitionsUsedBy(d.Decl, info)
	}
	return found, nil
}

// definitionsUsedBy returns where the names that a declaration uses are defined.
func definitionsUsedBy(d ast.Decl, info types.Info) []token.Pos {
	var definitions []token.Pos
	for node := range ast.Preorder(d) {
		name, isName := node.(*ast.Ident)
		if isName && info.Uses[name] != nil {
			definitions = append(definitions, info.Uses[name].Pos())
		}
	}
	return definitions
}

// testsReaching returns the tests that are among some declarations or use one, directly or through other declarations.
func testsReaching(targets, every []*declaration) []string {
	reached := slices.Clone(targets)
	var tests []string
	for i := 0; i < len(reached); i++ {
		target := reached[i]
		start, end := target.Pos(), target.End()
		isInTarget := func(at token.Pos) bool { return start <= at && at < end }
		for _, d := range every {
			if slices.ContainsFunc(d.uses, isInTarget) && !slices.Contains(reached, d) {
				reached = append(reached, d)
			}
		}
		name, isTest := nameOfTest(target.Decl)
		if isTest {
			tests = append(tests, name)
		}
	}
	return tests
}

// usersOf returns the tests that use a declaration of a file.
func (p testPackage) usersOf(file string) ([]string, error) {
	every, err := p.declarations()
	if err != nil {
		return nil, err
	}
	inFile := slices.DeleteFunc(slices.Clone(every), func(d *declaration) bool { return d.file != file })
	return testsReaching(inFile, every), nil
}

// callersOf returns the tests that reach a function of another package, such as seed.Full. A use that no test reaches is an error,
// because the runner could not act on it.
func (p testPackage) callersOf(function string) ([]string, error) {
	isMentioned, err := p.mentions(function)
	if err != nil || !isMentioned {
		return nil, err
	}
	every, err := p.declarations()
	if err != nil {
		return nil, err
	}
	var callers []string
	for _, d := range every {
		if !d.names(function) {
			continue
		}
		tests := testsReaching([]*declaration{d}, every)
		if len(tests) == 0 {
			return nil, fmt.Errorf("%s uses %s outside any test: call it from a test or its helpers", filepath.Join(p.dir, d.file), function)
		}
		callers = append(callers, tests...)
	}
	slices.Sort(callers)
	return slices.Compact(callers), nil
}

// mentions reports whether one of the package's test files contains a text.
func (p testPackage) mentions(text string) (bool, error) {
	for _, name := range p.files {
		source, err := os.ReadFile(filepath.Join(p.dir, name))
		if err != nil {
			return false, err
		}
		if bytes.Contains(source, []byte(text)) {
			return true, nil
		}
	}
	return false, nil
}

// names reports whether the declaration uses a qualified name.
func (d *declaration) names(qualified string) bool {
	for node := range ast.Preorder(d.Decl) {
		selector, isSelector := node.(*ast.SelectorExpr)
		if isSelector && types.ExprString(selector) == qualified {
			return true
		}
	}
	return false
}
