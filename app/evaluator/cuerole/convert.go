package cuerole

import (
	"fmt"
	"path"
	"regexp"
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/format"
	"cuelang.org/go/cue/token"
	"cuelang.org/go/encoding/yaml"
)

// forEditors matches a comment that names the schema of a YAML file.
var forEditors = regexp.MustCompile(`(?m)^# yaml-language-server:.*\n`)

// Convert returns a role in CUE that says the same as a role manifest in YAML. Comments are kept. A role that is in CUE already is
// only formatted.
func Convert(name, manifest string) (string, error) {
	if path.Ext(name) == ".cue" {
		out, err := format.Source([]byte(manifest))
		return string(out), err
	}
	f, err := yaml.Extract(name, forEditors.ReplaceAllString(manifest, ""))
	if err != nil {
		return "", err
	}
	decls := f.Decls
	if len(decls) == 1 {
		if e, ok := decls[0].(*ast.EmbedDecl); ok {
			if s, ok := e.Expr.(*ast.StructLit); ok {
				decls = s.Elts
			}
		}
	}
	body, err := format.Node(&ast.File{Decls: []ast.Decl{&ast.EmbedDecl{Expr: &ast.BinaryExpr{
		X:  &ast.SelectorExpr{X: ast.NewIdent("gyrum"), Sel: ast.NewIdent("#Role")},
		Op: token.AND,
		Y:  &ast.StructLit{Lbrace: token.Blank.Pos(), Elts: decls, Rbrace: token.Newline.Pos()},
	}}}}, format.Simplify())
	if err != nil {
		return "", err
	}
	role := strings.TrimSuffix(path.Base(name), path.Ext(name))
	text := fmt.Sprintf("package %s\n\nimport gyrum \"gyrum.ai/cue:gyrum\"\n\n%s", Package(role), body)
	out, err := format.Source([]byte(text), format.Simplify())
	return string(out), err
}
