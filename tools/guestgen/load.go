package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/constant"
	"go/types"
	"strings"

	"golang.org/x/tools/go/packages"
)

const hostPath = "gyrum.ai/engine/host"

// source is what the generator reads from engine/host. It parses the package and does not import it. So it also works
// while engine/host does not compile because a generated function is missing.
type source struct {
	// groups are the names of the variables that hold rows, in the order of the source.
	groups []string
	rows   []row
	// comments are the comments of types and fields.
	comments map[types.Object]string
}

// row is one capability.
type row struct {
	name, side, doc string
	request, reply  types.Type
	// keys are the fields of the request that the scope limits.
	keys []string
	// privilege is the source text of the row's privilege, or "".
	privilege string
}

// load reads engine/host. Tests use the overlay to replace or add files, by absolute path.
func load(root string, overlay map[string][]byte) (*source, error) {
	config := &packages.Config{Mode: packages.LoadSyntax, Dir: root, Overlay: overlay}
	pkgs, err := packages.Load(config, "./engine/host/...", "./internal/...")
	if err != nil {
		return nil, err
	}
	s := &source{comments: map[types.Object]string{}}
	var wrong []error
	for _, pkg := range pkgs {
		for _, file := range pkg.Syntax {
			s.readComments(pkg, file)
			if pkg.PkgPath == hostPath {
				wrong = append(wrong, s.readGroups(pkg, file)...)
			}
		}
	}
	if len(s.rows) == 0 {
		wrong = append(wrong, errors.New("engine/host has no capabilities"))
	}
	return s, errors.Join(wrong...)
}

func (s *source) readComments(pkg *packages.Package, file *ast.File) {
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.GenDecl:
			if spec, ok := n.Specs[0].(*ast.TypeSpec); ok && len(n.Specs) == 1 {
				s.comments[pkg.TypesInfo.Defs[spec.Name]] = n.Doc.Text()
			}
		case *ast.TypeSpec:
			if n.Doc != nil {
				s.comments[pkg.TypesInfo.Defs[n.Name]] = n.Doc.Text()
			}
		case *ast.Field:
			for _, name := range n.Names {
				s.comments[pkg.TypesInfo.Defs[name]] = n.Doc.Text()
			}
		}
		return true
	})
}

// readGroups finds the variables of a file that are declared as []Capability{…}, and reads their rows.
func (s *source) readGroups(pkg *packages.Package, file *ast.File) (wrong []error) {
	for _, d := range file.Decls {
		decl, ok := d.(*ast.GenDecl)
		if !ok {
			continue
		}
		for _, spec := range decl.Specs {
			v, ok := spec.(*ast.ValueSpec)
			if !ok || len(v.Values) != 1 || types.TypeString(pkg.TypesInfo.TypeOf(v.Values[0]), nil) != "[]"+hostPath+".Capability" {
				continue
			}
			group, ok := v.Values[0].(*ast.CompositeLit)
			if !ok {
				continue
			}
			s.groups = append(s.groups, v.Names[0].Name)
			for _, e := range group.Elts {
				r, err := readRow(pkg.TypesInfo, e)
				if err != nil {
					wrong = append(wrong, fmt.Errorf("%s: %w", pkg.Fset.Position(e.Pos()), err))
					continue
				}
				s.rows = append(s.rows, r)
			}
		}
	}
	return wrong
}

func readRow(info *types.Info, e ast.Expr) (row, error) {
	var r row
	lit, ok := e.(*ast.CompositeLit)
	if !ok {
		return r, errors.New("write the row as a literal")
	}
	texts := map[string]*string{"Name": &r.name, "Side": &r.side, "Doc": &r.doc}
	for _, e := range lit.Elts {
		field, ok := e.(*ast.KeyValueExpr)
		if !ok {
			return r, errors.New("write the names of the row's fields")
		}
		name := field.Key.(*ast.Ident).Name
		if into := texts[name]; into != nil {
			if value := info.Types[field.Value].Value; value != nil {
				*into = constant.StringVal(value)
			}
		}
		if name == "privilege" {
			r.privilege = types.ExprString(field.Value)
		}
		if keys, ok := field.Value.(*ast.CompositeLit); ok && name == "Keys" {
			for _, key := range keys.Elts {
				if value := info.Types[key].Value; value != nil {
					r.keys = append(r.keys, constant.StringVal(value))
				}
			}
		}
		if call, ok := field.Value.(*ast.CallExpr); ok && name == "Handler" {
			if f, ok := call.Fun.(*ast.Ident); ok && info.Instances[f].TypeArgs.Len() == 2 {
				r.request, r.reply = info.Instances[f].TypeArgs.At(0), info.Instances[f].TypeArgs.At(1)
			}
		}
	}
	switch {
	case r.name == "" || r.doc == "" || r.side != "read" && r.side != "write":
		return r, fmt.Errorf("the row of %q needs a Name, a Side and a Doc, each a constant", r.name)
	case r.request == nil:
		return r, fmt.Errorf("the row of %s needs a Handler: ask(…) for a query, do(…) for an effect", r.name)
	}
	return r, nil
}

// camel turns a name such as file_stat into fileStat.
func camel(name string) string {
	words := strings.Split(name, "_")
	for i, w := range words[1:] {
		words[i+1] = upper(w)
	}
	return strings.Join(words, "")
}

func upper(s string) string { return strings.ToUpper(s[:1]) + s[1:] }
