package main

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// tableFiles lists the places in which releases have had the generated table of manifest definitions.
var tableFiles = []string{"engine/internal/manifest/schema/table_gen.go", "engine/internal/schema/table_gen.go",
	"engine/catalog/internal/schema/table_gen.go", "engine/catalog/table_gen.go"}

// unrecorded lists the members of the table that do not decide whether a manifest is accepted or how it is read.
var unrecorded = []string{"Doc", "RoleDoc", "HostDoc", "CatalogDoc", "Hint", "Message", "Synonyms", "Traits", "Resource", "RestartOn", "Secrets"}

// recordDefinitions writes the definitions of the release in source as compressed JSON, which package schema embeds. It reads the
// literals of the generated table, because the package of an old release cannot be imported.
func recordDefinitions(source, file string) error {
	table, err := readTable(source)
	if err != nil {
		return err
	}
	var packed bytes.Buffer
	zipper := gzip.NewWriter(&packed)
	if err := errors.Join(json.NewEncoder(zipper).Encode(table), zipper.Close()); err != nil {
		return err
	}
	return os.WriteFile(file, packed.Bytes(), 0o644)
}

// readTable returns the table of a source tree as maps, slices and scalars.
func readTable(source string) (any, error) {
	for _, name := range tableFiles {
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(source, name), nil, parser.SkipObjectResolution)
		if errors.Is(err, os.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		vars := variables{}
		ast.Inspect(file, func(n ast.Node) bool {
			if spec, is := n.(*ast.ValueSpec); is && len(spec.Values) == 1 {
				vars[strings.ToLower(spec.Names[0].Name)] = spec.Values[0]
			}
			return true
		})
		return vars.value(vars["definitions"])
	}
	return nil, fmt.Errorf("%s has no table of definitions", source)
}

// variables has the initial values of a file's variables, by their names in lower case.
type variables map[string]ast.Expr

func (vars variables) value(e ast.Expr) (any, error) {
	switch e := e.(type) {
	case *ast.BasicLit:
		if e.Kind == token.STRING {
			return strconv.Unquote(e.Value)
		}
		return json.Number(e.Value), nil
	case *ast.UnaryExpr:
		operand, err := vars.value(e.X)
		if number, is := operand.(json.Number); is && e.Op == token.SUB {
			return "-" + number, err
		}
		return operand, err
	case *ast.Ident:
		if e.Name == "true" || e.Name == "false" {
			return e.Name == "true", nil
		}
		return vars.pattern(e.Name)
	case *ast.CompositeLit:
		return vars.composite(e)
	}
	return nil, fmt.Errorf("the table has an expression of the type %T", e)
}

// pattern returns the text of the regular expression in a variable.
func (vars variables) pattern(name string) (any, error) {
	literal, is := vars[name].(*ast.CompositeLit)
	if is && len(literal.Elts) > 0 {
		if text, is := literal.Elts[0].(*ast.KeyValueExpr); is {
			return vars.value(text.Value)
		}
	}
	return nil, fmt.Errorf("the table names %s, which is not a pattern", name)
}

// composite returns a slice for a literal without keys, and a map for any other.
func (vars variables) composite(literal *ast.CompositeLit) (any, error) {
	if len(literal.Elts) == 0 {
		return nil, nil
	}
	if _, hasKeys := literal.Elts[0].(*ast.KeyValueExpr); hasKeys {
		members := map[string]any{}
		return members, vars.addMembers(members, literal)
	}
	items := make([]any, len(literal.Elts))
	for i, e := range literal.Elts {
		item, err := vars.value(e)
		if err != nil {
			return nil, err
		}
		items[i] = item
	}
	return items, nil
}

// addMembers adds the members of a struct or a map. Those of the embedded struct Value count as its own, as they do in JSON.
func (vars variables) addMembers(members map[string]any, literal *ast.CompositeLit) error {
	for _, e := range literal.Elts {
		pair := e.(*ast.KeyValueExpr)
		name := ""
		switch key := pair.Key.(type) {
		case *ast.Ident:
			name = key.Name
		case *ast.BasicLit:
			name = strings.Trim(key.Value, `"`)
		}
		var err error
		embedded, isLiteral := pair.Value.(*ast.CompositeLit)
		switch {
		case slices.Contains(unrecorded, name):
		case isLiteral && strings.EqualFold(name, "value"):
			err = vars.addMembers(members, embedded)
		default:
			members[name], err = vars.value(pair.Value)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}
