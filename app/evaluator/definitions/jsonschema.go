package definitions

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// object is a JSON object that keeps the order of its members.
type object []member

type member struct {
	name  string
	value any
}

// roleSchema returns the schema of role manifests for editors (draft-07). It refuses mistakes that an editor can
// recognize within one file. Links between files are checked only by cue vet and gyrum validate.
func roleSchema(t *Table) object {
	s := head("role-manifest.v1.json", "role manifest", t.RoleDoc)
	body := schemaOf(t.Role, "")
	props := body.get("properties").(object)
	defs := object{}
	var cases []any
	var types, described []string
	var snippets []any
	for _, typ := range t.Types {
		def := schemaOf(typ.Def, "")
		if props, ok := def.get("properties").(object); ok {
			if field, ok := props.get("type").(object); ok {
				props.set("type", append(object{{"description", typ.Doc}}, field...))
			}
		}
		def = append(object{{"title", typ.Name}, {"description", typ.Doc}}, def...)
		defs = append(defs, member{typ.Name, append(def, spans(typ.Rules, typ.Def)...)})
		cases = append(cases, object{
			{"if", object{{"type", "object"}, {"required", []string{"type"}}, {"properties", object{{"type", object{{"const", typ.Name}, quiet}}}}}},
			{"then", object{{"$ref", "#/definitions/" + typ.Name}}},
		})
		types, described = append(types, typ.Name), append(described, typ.Doc)
		snippets = append(snippets, snippet(typ))
	}
	const mapping = "write a resource: a mapping with type and the fields of that type"
	resource := object{
		{"title", "resource"},
		{"type", "object"}, {"errorMessage", mapping},
		{"required", []string{"type"}},
		{"properties", object{{"type", object{
			{"description", t.Resource.Fields[0].Doc},
			{"anyOf", []any{
				object{{"enum", types}, {"markdownEnumDescriptions", described}},
				object{{"type", "string"}, {"pattern", "^x_"}}, // only the catalog itself knows its own types
			}},
		}}}},
		{"allOf", cases},
		// Editors offer whole resources where the user has not begun one.
		{"if", object{{"type", "object"}, {"required", []string{"type"}}}},
		{"else", object{{"type", "object"}, {"errorMessage", mapping}, {"defaultSnippets", snippets}}},
	}
	props.set("resources", object{{"description", t.Role.field("resources").Doc}, {"type", "array"}})
	items := func(name string) object {
		return object{{"properties", object{{"resources", object{{"items", definition(name)}}}}}}
	}
	hasValues := object{{"required", []string{"values"}}}
	conditional := object{{"type", "array"}, {"contains", object{{"type", "object"}, {"required", []string{"when"}}}}}
	hasCondition := object{{"required", []string{"resources"}}, {"properties", object{{"resources", conditional}}}}
	body = append(body, object{{"if", object{{"anyOf", []any{hasValues, hasCondition}}}}, {"then", items("item")}, {"else", items("resource")}}...)
	defs = append(append(object{{"resource", resource}}, defs...), withValues(t, resource)...)
	return append(append(s, body...), member{"definitions", defs})
}

// snippet returns a resource with its required fields and its key, which an editor can insert.
func snippet(typ TypeDef) object {
	body := object{}
	for _, f := range typ.Def.Fields {
		switch {
		case f.Name == "type":
			body = append(body, member{f.Name, typ.Name})
		case f.Required || typ.Def.field("id") != nil && typ.Def.field("id").Alts[0].ID == f.Name:
			body = append(body, member{f.Name, fmt.Sprintf("$%d", len(body))})
		}
	}
	return object{{"label", typ.Name}, {"description", typ.Doc}, {"body", body}}
}

// hostSchema returns the schema of host records for editors.
func hostSchema(t *Table) object {
	return append(head("host.v1.json", "host record", t.HostDoc), schemaOf(t.Host, "")...)
}

// catalogSchema returns the schema of catalog.yaml for editors.
func catalogSchema(t *Table) object {
	return append(head("catalog.v1.json", "catalog", t.CatalogDoc), schemaOf(t.Catalog, "")...)
}

// head returns the first members of a schema.
func head(name, title, doc string) object {
	return object{{"$schema", "http://json-schema.org/draft-07/schema#"}, {"$id", "https://gyrum.ai/schemas/" + name}, {"title", title}, {"description", doc}}
}

// quiet keeps editors from offering the values of a condition.
var quiet = member{"doNotSuggest", true}

// schemaOf returns the schema of one form. Editors show the hint, if there is one, for a value that does not have this
// form.
func schemaOf(a Alt, hint string) object {
	switch a.Kind {
	case "string":
		s := object{{"type", "string"}}
		if len(a.Enum) > 0 {
			return append(s, member{"enum", a.Enum})
		}
		if hint != "" {
			s = append(s, member{"errorMessage", hint})
		}
		var all []any
		if a.NonEmpty {
			s = append(s, member{"minLength", 1})
		}
		for _, m := range a.Match {
			all = append(all, pattern(m, hint))
		}
		for _, m := range a.Reject {
			all = append(all, object{{"not", object{{"type", "string"}, {"pattern", m.portable()}}}})
		}
		if len(a.Match) == 1 && len(a.Reject) == 0 {
			return append(s, pattern(a.Match[0], hint)...)
		}
		if len(all) > 0 {
			s = append(s, member{"allOf", all})
		}
		return s
	case "bool":
		s := object{{"type", "boolean"}}
		if hint != "" {
			s = append(s, member{"errorMessage", hint})
		}
		return s
	case "int":
		s := object{{"type", "integer"}}
		if a.Min != nil {
			s = append(s, member{"minimum", *a.Min})
		}
		if a.Max != nil {
			s = append(s, member{"maximum", *a.Max})
		}
		return s
	case "list":
		s := object{{"type", "array"}}
		if a.MinItems > 0 {
			s = append(s, member{"minItems", a.MinItems})
		}
		if a.Items != nil {
			s = append(s, member{"items", schemaOfValue(*a.Items)})
		}
		return s
	case "struct":
		return schemaOfStruct(a)
	}
	return object{}
}

// pattern returns the schema of a regular expression. Editors show the hint, if there is one, for a value that does not
// match.
func pattern(expr Pattern, hint string) object {
	s := object{{"pattern", expr.portable()}}
	if hint != "" {
		s = append(s, member{"patternErrorMessage", hint})
	}
	return s
}

// schemaOfStruct returns the schema of a mapping. If the mapping has several labels, the schema contains only the one
// for ordinary names. Names that mean a secret are checked only by cue vet and gyrum validate.
func schemaOfStruct(a Alt) object {
	s := object{}
	if a.Def != "" {
		s = append(s, member{"title", a.Def})
	}
	s = append(s, member{"type", "object"})
	if a.Open {
		return s
	}
	var required []string
	props := object{}
	for _, f := range a.Fields {
		v := schemaOfValue(f.Value)
		if f.Doc != "" {
			v = append(object{{"description", f.Doc}}, v...)
		}
		switch {
		case f.Default != nil:
			v = append(v, member{"default", f.Default})
		case f.Required && len(f.Alts) == 1 && f.Alts[0].Min != nil:
			v = append(v, member{"default", *f.Alts[0].Min}) // the value that an editor inserts
		}
		props = append(props, member{f.Name, v})
		if f.Required {
			required = append(required, f.Name)
		}
	}
	if len(required) > 0 {
		s = append(s, member{"required", required})
	}
	if len(props) > 0 {
		s = append(s, member{"properties", props})
	}
	patterns := object{}
	open := false
	for _, l := range a.Labels {
		switch {
		case len(l.Alts) == 0: // these names are not allowed; additionalProperties refuses them
		case len(l.Match) == 0:
			open = true
			s = append(s, member{"additionalProperties", schemaOfValue(l.Value)})
		case patterns.get(string(l.Match[0])) == nil && !strings.HasPrefix(string(l.Match[0]), "(?i)"):
			patterns = append(patterns, member{string(l.Match[0]), schemaOfValue(l.Value)})
		}
	}
	if len(patterns) > 0 {
		s = append(s, member{"patternProperties", patterns})
	}
	if !open {
		s = append(s, member{"additionalProperties", false})
	}
	return s
}

// schemaOfValue returns the schema of a value that may have several forms.
func schemaOfValue(v Value) object {
	hint := v.Hint
	if hint != "" && !strings.HasPrefix(hint, "R") {
		hint = "write " + hint
	}
	alts := distinct(v.Alts)
	switch {
	case len(alts) == 1:
		return schemaOf(alts[0], hint)
	case len(alts) == 2 && alts[0].Kind == "string" && alts[1].Kind == "struct":
		// With a condition instead of anyOf, an editor checks a mapping by its fields.
		kinds := object{{"type", []string{"string", "object"}}, {"errorMessage", hint}}
		return append(kinds, object{{"if", object{{"type", "object"}}}, {"then", schemaOf(alts[1], hint)}, {"else", schemaOf(alts[0], hint)}}...)
	}
	var any []any
	for _, a := range alts {
		any = append(any, schemaOf(a, hint))
	}
	return object{{"anyOf", any}}
}

// distinct leaves out words that another form accepts anyway, such as a default.
func distinct(alts []Alt) []Alt {
	return slices.DeleteFunc(slices.Clone(alts), func(a Alt) bool {
		return len(a.Enum) > 0 && slices.ContainsFunc(alts, func(o Alt) bool {
			return o.Kind == "string" && len(o.Enum) == 0 && !slices.ContainsFunc(a.Enum, func(w string) bool { return !o.takes(w) })
		})
	})
}

// takes reports whether a string has this form. It ignores enumerations.
func (a Alt) takes(s string) bool {
	matches := func(p Pattern) bool { return regexp.MustCompile(string(p)).MatchString(s) }
	misses := func(p Pattern) bool { return !matches(p) }
	return (!a.NonEmpty || s != "") && !slices.ContainsFunc(a.Match, misses) && !slices.ContainsFunc(a.Reject, matches)
}

// spans returns the schema of the rules across fields. The first rule is beside the fields, and the others are in
// allOf.
func spans(rules []Rule, def Alt) object {
	var all []object
	for _, r := range rules {
		if o := spanning(r, def); o != nil {
			all = append(all, o)
		}
	}
	if len(all) == 0 {
		return nil
	}
	if len(all) > 1 {
		return append(all[0], member{"allOf", all[1:]})
	}
	return all[0]
}

// spanning returns the schema of one rule across fields. It returns nil for rules with expressions, because only cue
// vet and gyrum validate check those.
func spanning(r Rule, def Alt) object {
	var holds object
	switch {
	case r.Need != nil:
		var any []any
		for _, field := range r.Need {
			if outer, inner, nested := strings.Cut(field, "."); nested {
				any = append(any, is(outer, member{"required", []string{inner}}))
			} else {
				any = append(any, object{{"required", []string{field}}})
			}
		}
		holds = object{{"anyOf", any}}
		if len(any) == 1 {
			holds = any[0].(object)
		}
	case r.Program != "":
		first := object{{"type", "string"}, {"minLength", 1}, {"errorMessage", r.told()}}
		has := func(m member) object {
			if outer, inner, nested := strings.Cut(r.Program, "."); nested {
				return is(outer, is(inner, m)...)
			}
			return is(r.Program, m)
		}
		return object{{"if", has(member{"type", "array"})}, {"then", has(member{"items", []any{first}})}}
	case r.Expression+string(r.Matching) != "":
		return nil
	case r.If != "" && def.field(r.Refuse).Default != nil && len(def.field(r.If).Alts[0].Enum) > 0:
		// Editors mark the field that is written less often.
		others := slices.DeleteFunc(slices.Clone(def.field(r.If).Alts[0].Enum), func(w string) bool { return w == r.value })
		return object{{"if", is(r.Refuse, member{"const", def.field(r.Refuse).Default})}, {"else", is(r.If, member{"enum", others}, member{"errorMessage", r.told()})}}
	default:
		var refused any = false
		if d := def.field(r.Refuse).Default; d != nil {
			refused = object{{"const", d}}
		}
		holds = object{{"errorMessage", r.told()}, {"properties", object{{r.Refuse, refused}}}}
	}
	if outer, inner, nested := strings.Cut(r.Beside, "."); nested {
		return object{{"if", is(outer, member{"required", []string{inner}})}, {"then", holds}}
	}
	if r.isBesideFlag(def) {
		isTrue := append(object{{"required", []string{r.Beside}}}, is(r.Beside, member{"const", true})...)
		holds = object{{"if", isTrue}, {"then", holds}}
	} else if r.Beside != "" {
		return object{{"if", object{{"required", []string{r.Beside}}}}, {"then", holds}}
	}
	if r.If == "" {
		return holds
	}
	condition := is(r.If, member{"const", r.value})
	if def.field(r.If).Default != r.value { // without required, a missing field meets every condition
		condition = append(object{{"required", []string{r.If}}}, condition...)
	}
	return object{{"if", condition}, {"then", holds}}
}

// is returns a condition for one field. Editors do not offer the values in it.
func is(field string, what ...member) object {
	return object{{"properties", object{{field, append(object(what), quiet)}}}}
}

func (o object) get(name string) any {
	if i := slices.IndexFunc(o, func(m member) bool { return m.name == name }); i >= 0 {
		return o[i].value
	}
	return nil
}

func (o object) set(name string, v any) {
	if i := slices.IndexFunc(o, func(m member) bool { return m.name == name }); i >= 0 {
		o[i].value = v
	}
}

// field returns a field by its name, or nil if there is none.
func (a Alt) field(name string) *FieldValue {
	i := slices.IndexFunc(a.Fields, func(f FieldValue) bool { return f.Name == name })
	if i < 0 {
		return nil
	}
	return &a.Fields[i]
}

// MarshalJSON writes the members in their order.
func (o object) MarshalJSON() ([]byte, error) {
	var members []string
	for _, m := range o {
		name, err := encode(m.name)
		if err != nil {
			return nil, err
		}
		value, err := encode(m.value)
		if err != nil {
			return nil, err
		}
		members = append(members, strings.TrimSpace(string(name))+":"+strings.TrimSpace(string(value)))
	}
	return []byte("{" + strings.Join(members, ",") + "}"), nil
}

var patternToken = regexp.MustCompile(`\\.|\[[^\]]*\]|[A-Za-z]`)

// portable spells out a leading (?i), which the regular expressions of JSON Schema lack.
func (p Pattern) portable() string {
	expr, folds := strings.CutPrefix(string(p), "(?i)")
	if !folds {
		return expr
	}
	return patternToken.ReplaceAllStringFunc(expr, func(token string) string {
		if len(token) > 1 {
			return strings.Replace(token, "a-z", "A-Za-z", 1)
		}
		return "[" + strings.ToUpper(token) + strings.ToLower(token) + "]"
	})
}
