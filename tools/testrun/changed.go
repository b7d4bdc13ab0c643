package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// mostUsersOfCases separates a file with the cases of a few tests from a file with the helpers of many, which the core runs anyway.
const mostUsersOfCases = 5

// changedTests returns the tests of the package that some changed files of the repository concern.
func (p testPackage) changedTests(changed []string) ([]string, error) {
	var data []string
	for _, name := range changed {
		inTestdata, isData := strings.CutPrefix(name, path.Join(p.dir, "testdata")+"/")
		if isData {
			entry, _, _ := strings.Cut(inTestdata, "/")
			data = append(data, entry)
		}
	}
	var files []string
	for _, file := range p.files {
		text, err := os.ReadFile(filepath.Join(p.dir, file))
		if err != nil {
			return nil, err
		}
		namesChangedData := slices.ContainsFunc(data, func(entry string) bool { return strings.Contains(string(text), "testdata/"+entry) })
		if namesChangedData || slices.Contains(changed, path.Join(p.dir, file)) {
			files = append(files, file)
		}
	}
	return p.testsOfFiles(files)
}

// testsOfFiles returns the tests that some files of the package stand for: those in the file or, if it has none, the few that use it.
func (p testPackage) testsOfFiles(files []string) ([]string, error) {
	var all []string
	for _, file := range files {
		names, err := testPackage{dir: p.dir, files: []string{file}}.testNames()
		if err != nil {
			return nil, err
		}
		if len(names) > 0 {
			all = append(all, names...)
			continue
		}
		users, err := p.usersOf(file)
		if err != nil {
			return nil, err
		}
		if len(users) <= mostUsersOfCases {
			all = append(all, users...)
		}
	}
	return all, nil
}

// usersOf returns the tests that use a declaration of a file, directly or through other declarations.
func (p testPackage) usersOf(file string) ([]string, error) {
	positions := token.NewFileSet()
	var parsed []*ast.File
	var declarations, reached []ast.Decl
	for _, name := range p.files {
		f, err := parser.ParseFile(positions, filepath.Join(p.dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		parsed = append(parsed, f)
		declarations = append(declarations, f.Decls...)
		if name == file {
			reached = slices.Clone(f.Decls)
		}
	}
	// Names of the package itself resolve without its imports, so the errors about those do not matter.
	info := types.Info{Uses: map[*ast.Ident]types.Object{}}
	config := types.Config{Error: func(error) {}}
	_, _ = config.Check(p.dir, positions, parsed, &info)

	used := map[ast.Decl][]token.Pos{}
	for _, d := range declarations {
		used[d] = definitionsUsedBy(d, info)
	}
	var users []string
	for i := 0; i < len(reached); i++ {
		target := reached[i]
		isInTarget := func(at token.Pos) bool { return target.Pos() <= at && at < target.End() }
		for _, d := range declarations {
			if slices.ContainsFunc(used[d], isInTarget) && !slices.Contains(reached, d) {
				reached = append(reached, d)
			}
		}
		name, isTest := nameOfTest(target)
		if isTest {
			users = append(users, name)
		}
	}
	return users, nil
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
