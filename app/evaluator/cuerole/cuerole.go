// Package cuerole evaluates roles that are written in CUE. It is a function from texts to a manifest: it reads no file,
// opens no connection, and knows no clock.
//
//	cuerole.Evaluate(evaluate.Request{Files: files, Tasks: tasks}, func(r evaluate.Result) { ... })
//
// The program gyrum-eval runs it in a process with limits, because an evaluation cannot be interrupted.
package cuerole

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing/fstest"

	"cuelang.org/go/cue"
	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/build"
	"cuelang.org/go/cue/cuecontext"
	"cuelang.org/go/cue/errors"
	"cuelang.org/go/cue/load"
	"cuelang.org/go/cue/token"

	"gyrum.ai/engine/catalog/evaluate"
)

// rolesDir is the folder with the roles of a catalog.
const rolesDir = "host-roles"

// definitions stand in for the definitions that plain cue judges a role by. gyrum judges the manifest itself, with better
// messages, and loading all definitions takes five times as long as all the rest.
const definitions = `package gyrum

#Role: {role!: _, version!: _, description?: _, requires?: _, mutually_exclusive?: _, backups?: _, resources!: _}
`

// fields are the fields of a role manifest that a result has.
var fields = []string{"role", "version", "description", "requires", "mutually_exclusive", "backups", "resources"}

// role is a role that was loaded.
type role struct {
	name     string
	file     string
	source   []byte
	instance *build.Instance
	built    bool
	value    cue.Value
	// values is the declaration of the settings; nil if the role has none.
	values ast.Expr
	// host is true if the role declares the field host.
	host     bool
	problems []evaluate.Problem
}

// Evaluate calls answer with the result of each task, in their order.
func Evaluate(q evaluate.Request, answer func(evaluate.Result)) {
	roles := loadRoles(q)
	ctx := cuecontext.New()
	for _, t := range q.Tasks {
		answer(roles[t.Role].evaluate(ctx, t))
	}
}

// loadRoles parses the roles that the tasks name, all at once.
func loadRoles(q evaluate.Request) map[string]*role {
	files := fstest.MapFS{
		// The packages of the catalog and gyrum's definitions are in one module here, so that nothing has to be looked up.
		"cue.mod/module.cue": {Data: []byte("module: \"gyrum.ai\"\nlanguage: version: \"v0.17.0\"\n")},
		"cue/gyrum.cue":      {Data: []byte(definitions + hostsDefinition)},
	}
	wrong := map[string][]evaluate.Problem{}
	for _, name := range slices.Sorted(maps.Keys(q.Files)) {
		text := []byte(q.Files[name])
		if path.Ext(name) == ".cue" {
			// CUE's parser refuses an empty line with CRLF in a multiline string.
			text = bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n"))
			text, wrong[name] = checkSource(name, text)
		}
		files[name] = &fstest.MapFile{Data: text}
	}
	roles := map[string]*role{}
	var args []string
	var load []*role
	for _, t := range q.Tasks {
		if roles[t.Role] != nil {
			continue
		}
		r := &role{name: t.Role, file: path.Join(rolesDir, t.Role+".cue")}
		r.source = files[r.file].Data
		roles[t.Role] = r
		for _, name := range uses(q.Files, r.file) {
			r.problems = append(r.problems, wrong[name]...)
		}
		if len(r.problems) == 0 {
			load = append(load, r)
			args = append(args, "./"+rolesDir+":"+Package(t.Role))
		} else {
			delete(files, r.file) // CUE reads the whole folder for each role, and would report the same mistake again
		}
	}
	if len(args) > 0 {
		for i, instance := range instances(files, args) {
			load[i].instance = instance
		}
	}
	return roles
}

func instances(files fstest.MapFS, args []string) []*build.Instance {
	return load.Instances(args, &load.Config{FS: files, Env: []string{"CUE_REGISTRY=none"}})
}

// Package returns the name of the CUE package for a role. A package's name has no hyphens.
func Package(role string) string { return strings.ReplaceAll(role, "-", "_") }

// uses returns a role's file and the CUE files of shared packages.
func uses(files map[string]string, role string) []string {
	out := []string{role}
	for name := range files {
		if path.Ext(name) == ".cue" && path.Dir(name) != rolesDir {
			out = append(out, name)
		}
	}
	slices.Sort(out)
	return out
}

// declarations finds the fields values and host. It joins several declarations of values into one closed one, because each alone would
// forbid what only another one has.
func (r *role) declarations(decls []ast.Decl) []ast.Decl {
	var first *ast.Field
	var all []any
	out := slices.DeleteFunc(decls, func(d ast.Decl) bool {
		field, ok := d.(*ast.Field)
		if !ok {
			return false
		}
		switch name, _, _ := ast.LabelName(field.Label); name {
		case "host":
			r.host = true
		case "values":
			all = append(all, ast.NewIdent(declaration), field.Value)
			if first != nil {
				r.values = ast.NewBinExpr(token.AND, r.values, field.Value)
				return true
			}
			first, r.values = field, field.Value
		}
		return false
	})
	if first != nil {
		first.Value = &ast.SelectorExpr{X: ast.NewStruct(all...), Sel: ast.NewIdent(declaration)}
	}
	return out
}

// declaration is the definition that build makes of the declaration of the settings. In a definition, an unknown setting is an error, and a
// struct that contains ... stays open. With close(), a second declaration of a mapping would forbid what only the first one has.
const declaration = "#of"

// build compiles the role when its first task comes.
func (r *role) build(ctx *cue.Context) {
	if r.built || len(r.problems) > 0 {
		return
	}
	r.built = true
	if r.instance.Err != nil {
		r.problems = r.explain(r.instance.Err, false)
		return
	}
	for _, f := range r.instance.Files {
		f.Decls = r.declarations(f.Decls)
	}
	r.value = ctx.BuildInstance(r.instance)
	if err := r.value.Err(); err != nil && !incomplete(err) {
		r.problems = r.explain(err, false)
	} else {
		for _, e := range errors.Errors(r.value.Validate()) {
			if format, _ := e.Msg(); strings.Contains(format, "not allowed") {
				r.problems = append(r.problems, r.explain(e, false)...)
			}
		}
	}
	for i, p := range r.problems {
		if p.Kind == kindUnknown && firstOf(p.Path) == "values" { // no host has set anything yet
			r.problems[i] = evaluate.Problem{Kind: kindRole, Place: p.Place, Message: fieldPath(p.Path) + ": a definition in values does not have this field",
				Hint: "write the definition and the field in the same braces: {#NAME, field: type}"}
		}
	}
}

func (r *role) evaluate(ctx *cue.Context, t evaluate.Task) evaluate.Result {
	r.build(ctx)
	if len(r.problems) > 0 {
		return evaluate.Result{Problems: r.problems}
	}
	v := r.value
	if len(t.Values) > 0 {
		if r.values == nil {
			return evaluate.Result{Problems: []evaluate.Problem{{Kind: kindUnknown, Path: []string{"values"}, Message: "the role " + r.name + " has no values",
				Place: evaluate.Place{File: r.file, Line: 1, Column: 1}}}}
		}
		v = v.FillPath(cue.ParsePath("values"), ctx.CompileBytes(t.Values))
	}
	if len(t.Host) > 0 && r.host {
		v = v.FillPath(cue.ParsePath("host"), ctx.CompileBytes(t.Host))
	}
	var out evaluate.Result
	settings := v.LookupPath(cue.ParsePath("values"))
	if r.values != nil {
		if err := settings.Validate(cue.Concrete(!t.Partial)); err != nil {
			out.Problems = r.explain(err, t.Partial)
			var given any
			if json.Unmarshal(t.Values, &given) == nil {
				out.Wanted = shape(r.value.LookupPath(cue.ParsePath("values")), []any{given}, false)
			}
		}
	}
	if t.Settings && r.values != nil {
		out.Settings = r.settings(settings)
	}
	if t.Selected != nil {
		v = withSelected(ctx, v, t.Selected)
	} else if len(out.Problems) == 0 && !t.Partial {
		r.selections(v, &out)
	}
	if len(out.Problems) == 0 && out.Selections == nil {
		r.manifest(v, t.Partial, &out)
	}
	return out
}

// manifest adds the fields of the manifest to a result.
func (r *role) manifest(v cue.Value, partial bool, out *evaluate.Result) {
	doc := []byte{'{'}
	for _, name := range fields {
		f := v.LookupPath(cue.MakePath(cue.Str(name)))
		if !f.Exists() {
			if err := f.Err(); err != nil && !strings.Contains(err.Error(), "field not found") {
				out.Problems = append(out.Problems, r.explain(err, partial)...)
			}
			continue
		}
		raw, err := f.MarshalJSON()
		if err != nil {
			if all := f.Validate(cue.Concrete(true), cue.Final()); all != nil {
				err = all
			}
			problems := r.explain(err, partial)
			out.Incomplete = out.Incomplete || len(problems) == 0
			out.Problems = append(out.Problems, problems...)
			continue
		}
		if problems := r.unsuitable(f, v.LookupPath(cue.ParsePath("values"))); len(problems) > 0 {
			out.Problems = append(out.Problems, problems...)
			continue
		}
		if len(doc) > 1 {
			doc = append(doc, ',')
		}
		doc = append(fmt.Appendf(doc, "%q:", name), raw...)
		if name == "resources" {
			out.Places = r.places(f)
			continue
		}
		if out.Fields == nil {
			out.Fields = map[string]evaluate.Place{}
		}
		if out.Fields[name] = r.place(f.Pos()); out.Fields[name].File != r.file {
			out.Fields[name] = r.declaration([]string{name})
		}
	}
	if len(out.Problems) == 0 {
		out.Manifest = json.RawMessage(append(doc, '}'))
	} else {
		out.Places, out.Fields = nil, nil
	}
}

// unsuitable finds values that JSON can express, but that nobody means. CUE writes bytes as base64, and a template writes "<no value>"
// for a name that does not exist.
func (r *role) unsuitable(f, values cue.Value) []evaluate.Problem {
	var out []evaluate.Problem
	f.Walk(func(v cue.Value) bool {
		p := evaluate.Problem{Kind: kindRole}
		switch v.Kind() {
		case cue.BytesKind:
			p.Message, p.Hint = "these are bytes, not a string", "use double quotes, or convert the bytes with hex.Encode or base64.Encode"
		case cue.StringKind:
			text, _ := v.String()
			before, _, missing := strings.Cut(text, "<no value>")
			switch {
			case missing:
				p.Message = fmt.Sprintf("a template uses a name that does not exist: line %d of the text has <no value>", strings.Count(before, "\n")+1)
				p.Hint = "correct the name in the template, or declare it in values"
			case powerOfTen.MatchString(text) && insertsPower(v):
				p.Message, p.Hint = "a number would be rendered as "+powerOfTen.FindString(text), "write integers without an exponent, and div(a, b) in place of a/b"
			default:
				if p.Message, p.Hint = r.misprinted(v, values); p.Message == "" {
					return true
				}
			}
		default:
			return true
		}
		path := v.Path().Selectors()
		names := make([]string, len(path))
		for i, s := range path {
			names[i] = strings.Trim(s.String(), `"`)
		}
		p.Message, p.Place = fieldPath(names)+": "+p.Message, r.place(v.Pos())
		out = append(out, p)
		return true
	}, nil)
	return out
}

// powerOfTen matches how CUE writes some numbers into a text, such as 8000/2. Hardly a program reads them.
var powerOfTen = regexp.MustCompile(`[0-9](\.[0-9]+)?E\+[0-9]+\b`)

// insertsPower reports whether such a number comes from an expression in the text, or in a text that it is made of. Other texts may have them
// on purpose.
func insertsPower(v cue.Value) bool {
	op, parts := cue.Dereference(v).Expr()
	return slices.ContainsFunc(parts, func(part cue.Value) bool {
		switch {
		case part.Kind() == cue.ListKind: // as in strings.Join
			texts, _ := part.List()
			for texts.Next() {
				if insertsPower(texts.Value()) {
					return true
				}
			}
			return false
		case op == cue.InterpolationOp && part.Kind() != cue.StringKind:
			return strings.Contains(strings.ToUpper(fmt.Sprint(part)), "E+")
		}
		return op != cue.NoOp && part.Kind() == cue.StringKind && insertsPower(part)
	})
}

// places returns the position of each resource.
func (r *role) places(resources cue.Value) []evaluate.Place {
	var out []evaluate.Place
	list, err := resources.List()
	if err != nil {
		return nil
	}
	for list.Next() {
		out = append(out, r.place(list.Value().Pos()))
	}
	return out
}
