package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/constant"
	"go/types"
	"reflect"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
)

// shape maps paths in a JSON document, such as .items[].id, to JSON types.
type shape map[string]string

const (
	optional = ", optional" // follows the type of a field that may be omitted
	private  = " (private)" // follows the name of a type or function that may be renamed
)

// printers are the packages whose private types are output. Those of other packages are caches or stored formats, which may migrate.
var printers = []string{"gyrum.ai/cmd/gyrum", "gyrum.ai/cmd/gyrum/internal/ssh/controller", "gyrum.ai/cmd/gyrum/internal/rehearse/tapes", "gyrum.ai/cmd/gyrum/internal/fleet/hostagent",
	"gyrum.ai/cmd/gyrum/internal/ui/explain", "gyrum.ai/cmd/gyrum/internal/author/secrets", "gyrum.ai/cmd/gyrum/internal/author/typeset",
	"gyrum.ai/cmd/gyrum/internal/adopt/ansiblerun", "gyrum.ai/cmd/gyrum/internal/rehearse/dryrun", "gyrum.ai/cmd/gyrum/internal/adopt/hostscan", "gyrum.ai/cmd/gyrum/internal/adopt/adoption",
	"gyrum.ai/cmd/gyrum-hub/internal/web", "gyrum.ai/cmd/gyrum-hub/internal/fleet", "gyrum.ai/engine/catalog/findings", "gyrum.ai/cmd/gyrum/internal/rehearse/fresh"}

// shapes returns the JSON documents that a package defines.
func shapes(p *packages.Package) map[string]shape {
	all := map[string]shape{}
	prints := slices.Contains(printers, p.PkgPath)
	for _, object := range p.TypesInfo.Defs {
		if t, is := object.(*types.TypeName); is && tagged(t.Type()) && (prints || public(t)) {
			name := p.PkgPath + "." + t.Name()
			if !public(t) {
				name += private
			}
			if all[name] == nil {
				all[name] = shape{}
			}
			all[name].add("", t.Type().Underlying(), nil)
		}
	}
	for _, file := range p.Syntax {
		for _, decl := range file.Decls {
			if f, is := decl.(*ast.FuncDecl); is && prints {
				for i, s := range printed(p.TypesInfo, f) {
					all[fmt.Sprintf("%s output %d%s", p.TypesInfo.Defs[f.Name].(*types.Func).FullName(), i+1, private)] = s
				}
			}
		}
	}
	return all
}

// printed returns the values that a function passes to the methods print, json and PrintJSON, and the keys of the maps that it builds for them.
func printed(info *types.Info, f *ast.FuncDecl) []shape {
	var found []shape
	keys := shape{}
	entry := func(key, value ast.Expr) {
		if k := info.Types[key].Value; k != nil && k.Kind() == constant.String {
			keys.add("."+constant.StringVal(k), info.TypeOf(value), nil)
		}
	}
	ast.Inspect(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.CallExpr:
			if method, is := n.Fun.(*ast.SelectorExpr); is && len(n.Args) > 0 && slices.Contains([]string{"print", "json", "PrintJSON"}, method.Sel.Name) {
				s := shape{}
				s.add("", info.TypeOf(n.Args[0]), nil)
				found = append(found, s)
			}
		case *ast.KeyValueExpr:
			entry(n.Key, n.Value)
		case *ast.AssignStmt:
			if index, is := n.Lhs[0].(*ast.IndexExpr); is {
				entry(index.Index, n.Rhs[0])
			}
		}
		return true
	})
	if len(found) > 0 && len(keys) > 0 {
		found = append(found, keys)
	}
	return found
}

func public(t *types.TypeName) bool {
	return t.Exported() && importable(t.Pkg()) && t.Parent() == t.Pkg().Scope()
}

func tagged(t types.Type) bool {
	s, is := t.Underlying().(*types.Struct)
	for i := 0; is && i < s.NumFields(); i++ {
		if strings.Contains(s.Tag(i), `json:"`) {
			return true
		}
	}
	return false
}

// add records how encoding/json writes a type at a path. A public struct appears by name, because it has a shape of its own.
func (s shape) add(path string, t types.Type, parents []types.Type) {
	t = types.Unalias(t)
	named, isNamed := t.(*types.Named)
	methods := types.NewMethodSet(types.NewPointer(t))
	if slices.Contains(parents, t) {
		s[path] = "recursive"
		return
	}
	if isNamed && (public(named.Obj()) && tagged(t) || methods.Lookup(nil, "MarshalJSON") != nil || methods.Lookup(nil, "MarshalText") != nil) {
		s[path] = t.String()
		return
	}
	parents = append(parents, t)
	switch t := t.Underlying().(type) {
	case *types.Pointer:
		s.add(path, t.Elem(), parents)
	case *types.Map:
		s[path] = "object"
		s.add(path+".*", t.Elem(), parents)
	case interface{ Elem() types.Type }:
		s[path] = "base64"
		if !types.Identical(t.Elem(), types.Typ[types.Byte]) {
			s[path] = "array"
			s.add(path+"[]", t.Elem(), parents)
		}
	case *types.Struct:
		s[path] = "object"
		s.addFields(path, t, parents)
	case *types.Basic:
		s[path] = t.Name()
		if t.Info()&types.IsInteger != 0 {
			s[path] = "integer"
		}
	default:
		s[path] = "any"
	}
}

// extends joins a path and the name of a public struct, all of whose fields the object at that path has too.
const extends = " extends "

func (s shape) addFields(path string, t *types.Struct, parents []types.Type) {
	embedded := map[string]shape{}
	defer func() {
		for name, promoted := range embedded {
			if len(promoted.lostIn(s)) == 0 { // no field of t hides one of them
				s[path+extends+name] = "object"
			}
		}
	}()
	for i := range t.NumFields() {
		field := t.Field(i)
		name, options, _ := strings.Cut(reflect.StructTag(t.Tag(i)).Get("json"), ",")
		inner := field.Type()
		if pointer, is := inner.(*types.Pointer); is {
			inner = pointer.Elem()
		}
		if _, is := inner.Underlying().(*types.Struct); is && field.Embedded() && name == "" {
			promoted := shape{}
			promoted.add(path, inner.Underlying(), parents)
			for at, kind := range promoted {
				s[at] = cmp.Or(s[at], kind)
			}
			if named, isNamed := inner.(*types.Named); isNamed && public(named.Obj()) {
				embedded[inner.String()] = promoted
			}
		} else if field.Exported() && name != "-" {
			at := path + "." + cmp.Or(name, field.Name())
			s.add(at, inner, parents)
			if strings.Contains(options, "string") {
				s[at] = "string"
			}
			if strings.Contains(options, "omit") {
				s[at] += optional
			}
		}
	}
}

// lostIn lists the fields of s that a reader would not find in next.
func (s shape) lostIn(next shape) []string {
	var lost []string
	for path, kind := range s {
		now := next[path]
		isExtended := now == "object" && next[path+extends+kind] != ""
		isKept := now == kind || now+optional == kind || isExtended
		if !isKept && !strings.Contains(path, extends) {
			lost = append(lost, fmt.Sprintf("%s: was %s; is %s", cmp.Or(path, "."), kind, cmp.Or(now, "removed")))
		}
	}
	return lost
}

func jsonBreaks(old, now map[string]shape) []string {
	// moved reports whether a shape is now under a name that did not have it.
	moved := func(s shape) bool {
		for name, next := range now {
			if len(s.lostIn(next)) == 0 && len(s.lostIn(old[name])) > 0 {
				return true
			}
		}
		return false
	}
	var found []string
	for name, s := range old {
		lost := s.lostIn(now[name])
		if len(lost) == 0 || strings.HasSuffix(name, private) && moved(s) {
			continue
		}
		for _, field := range lost {
			found = append(found, "json "+name+" "+field)
		}
	}
	return found
}
