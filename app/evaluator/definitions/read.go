package definitions

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/literal"
	"cuelang.org/go/cue/parser"

	gyrumcue "gyrum.ai/cue"
	"gyrum.ai/internal/drift"
)

// reader turns the syntax of the definitions into a table. It knows only the few forms that the definitions use and
// refuses all others, so that no constraint is lost between CUE and gyrum.
type reader struct {
	defs map[string]*ast.Field
	// types are the entries of #types in their order. They contain only fields, because rules and synonyms are moved
	// into maps of their own.
	types    []*ast.Field
	rules    map[string][]Rule
	synonyms map[string][]string
	traits   map[string]drift.Traits
	// sets is the CUE source of the definitions that list types.
	sets string
	// imports are the builtin packages that the definitions import.
	imports map[string]bool
}

// gyrums returns gyrum's own definitions by file name, without the generated file.
func gyrums() (map[string][]byte, error) {
	names, err := fs.Glob(gyrumcue.Definitions, "*.cue")
	if err != nil {
		return nil, err
	}
	out := map[string][]byte{}
	for _, name := range names {
		if name == judgedFile {
			continue
		}
		if out[name], err = gyrumcue.Definitions.ReadFile(name); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// read parses the files of the definitions.
func read(files map[string][]byte) (*reader, error) {
	r := &reader{defs: map[string]*ast.Field{}, rules: map[string][]Rule{}, synonyms: map[string][]string{}, imports: map[string]bool{}}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := r.file(name, files[name]); err != nil {
			return nil, err
		}
	}
	var err error
	if r.traits, err = traitsOf(); err != nil {
		return nil, err
	}
	r.sets = r.setsOfTypes()
	return r, r.file("the sets of types", []byte(r.sets))
}

// file adds the definitions of one file.
func (r *reader) file(path string, src []byte) error {
	file, err := parser.ParseFile(path, src, parser.ParseComments)
	if err != nil {
		return err
	}
	for spec := range file.ImportSpecs() {
		path, err := literal.Unquote(spec.Path.Value)
		if err != nil {
			return err
		}
		r.imports[path] = true
	}
	for _, d := range file.Decls {
		f, ok := d.(*ast.Field)
		if !ok {
			continue
		}
		name := label(f)
		if name == "#types" {
			if err := r.addTypes(f); err != nil {
				return err
			}
		} else if r.defs[name] != nil {
			return fmt.Errorf("%s: %s is defined in another file already", path, name)
		}
		r.defs[name] = f
	}
	return nil
}

// addTypes adds the entries of a #types. Several files may have one.
func (r *reader) addTypes(table *ast.Field) error {
	s, ok := table.Value.(*ast.StructLit)
	if !ok {
		return fmt.Errorf("#types is not a struct")
	}
	for _, d := range s.Elts {
		f, ok := d.(*ast.Field)
		if !ok {
			continue
		}
		if _, pattern := f.Label.(*ast.ListLit); pattern {
			continue
		}
		name := label(f)
		if len(s.Elts) == 1 && doc(f) == "" { // the comment stands above #types: name: {…}
			ast.SetComments(f, ast.Comments(table))
		}
		if err := r.takeRest(name, f.Value); err != nil {
			return fmt.Errorf("#types.%s: %w", name, err)
		}
		r.types = append(r.types, f)
	}
	return nil
}

// takeRest removes #rules and @synonyms from a type's definition and stores them, so that only what describes its fields remains.
func (r *reader) takeRest(typ string, def ast.Expr) error {
	s, ok := def.(*ast.StructLit)
	if !ok {
		return fmt.Errorf("it is not a struct")
	}
	var fields []ast.Decl
	for _, d := range s.Elts {
		switch d := d.(type) {
		case *ast.Attribute:
			name, words := d.Split()
			if name != "synonyms" {
				break // structure reads it
			}
			for word := range strings.SplitSeq(words, ",") {
				r.synonyms[typ] = append(r.synonyms[typ], strings.TrimSpace(word))
			}
			continue
		case *ast.Field:
			if label(d) == "#rules" {
				var err error
				if r.rules[typ], err = readRules(d); err != nil {
					return err
				}
				continue
			}
		}
		fields = append(fields, d)
	}
	s.Elts = fields
	return nil
}

// table returns everything that engine/catalog needs.
func (r *reader) table() (*Table, error) {
	t := &Table{RestartOn: r.typeNames(), RoleDoc: doc(r.defs["#RoleFields"]), HostDoc: doc(r.defs["#HostFields"]), CatalogDoc: doc(r.defs["#CatalogFields"])}
	for name, into := range map[string]*Alt{"#RoleFields": &t.Role, "#HostFields": &t.Host, "#CatalogFields": &t.Catalog, "#ResourceFields": &t.Resource, "#formats": &t.Formats} {
		var err error
		if *into, err = r.alt(r.defs[name].Value); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	for i, name := range r.typeNames() {
		def, err := r.alt(r.types[i].Value)
		if err == nil {
			err = errors.Join(checkRules(r.rules[name], def), checkMade(def, r.rules[name]))
		}
		if err != nil {
			return nil, fmt.Errorf("#types.%s: %w", name, err)
		}
		t.Types = append(t.Types, TypeDef{name, doc(r.types[i]), def, r.synonyms[name], r.traits[name], r.rules[name]})
	}
	for _, name := range []string{"#secretShapes", "#passwordURLs"} {
		expr, err := constant(r.defs[name].Value)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		t.Secrets = append(t.Secrets, Pattern(expr.(string)))
	}
	return t, nil
}

// label returns the name of a field.
func label(f *ast.Field) string {
	name, _, _ := ast.LabelName(f.Label) // structure refuses fields without a name
	return name
}

// doc returns a field's comment as one paragraph.
func doc(f *ast.Field) string {
	var lines []string
	for _, g := range ast.Comments(f) {
		if g.Doc {
			lines = append(lines, strings.Fields(g.Text())...)
		}
	}
	return strings.Join(lines, " ")
}
