package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
)

// checkSubset returns an error that names the first line below the directories which uses a part of
// Go that the small runtime lacks.
func (b *build) checkSubset(dirs ...string) error {
	paths, err := b.sources(dirs...)
	if err != nil {
		return err
	}

	files := token.NewFileSet()
	for _, path := range paths {
		if filepath.Ext(path) != ".go" {
			continue
		}
		source, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		file, err := parser.ParseFile(files, path, source, parser.SkipObjectResolution)
		if err != nil {
			return err
		}

		for n := range ast.Preorder(file) {
			feature := missingFeature(n)
			if feature != "" {
				return fmt.Errorf("%s: a built-in plugin cannot use %s; see docs/dev/built-in-types.md",
					files.Position(n.Pos()), feature)
			}
		}
	}
	return nil
}

// missingFeature returns what a node uses and the small runtime lacks, or "".
func missingFeature(n ast.Node) string {
	switch n := n.(type) {
	case *ast.GoStmt:
		return "a goroutine"
	case *ast.ChanType, *ast.SendStmt, *ast.SelectStmt:
		return "a channel"
	case *ast.UnaryExpr:
		if n.Op == token.ARROW {
			return "a channel"
		}
	case *ast.DeferStmt:
		return "defer"
	case *ast.Ident:
		if n.Name == "recover" {
			return "recover"
		}
	}
	return ""
}

// unwinding are the functions of Go's runtime that leave the stack of a goroutine. Every path to the
// scheduler or to the garbage collector calls one of them.
var unwinding = []string{"runtime.mcall", "runtime.gogo", "runtime.pause"}

// checkLinked returns an error if a module with these functions could unwind, which optimized code
// would not notice. It finds what a plugin uses through the standard library, such as sync.WaitGroup.
func checkLinked(functions []string) error {
	for _, name := range unwinding {
		if slices.Contains(functions, name) {
			return fmt.Errorf("it links %s, so something that it calls needs Go's scheduler; "+
				"see docs/dev/built-in-types.md", name)
		}
	}
	return nil
}
