package definitions

import "slices"

func definition(path string) object { return object{{"$ref", "#/definitions/" + path}} }

// withValues returns the definitions for the resources of a role with values. A field is either filled in later, or has the schema of
// the plain resource. The rules across fields apply only if no field is filled in later.
func withValues(t *Table, resource object) object {
	filled := definition("filled")
	control := object{
		{"for_each", object{{"description", "The name of a list or a mapping, or a list. Repeats this for each entry, with ${each:key} and ${each:value}."},
			{"type", []string{"string", "array", "object"}}}},
		{"when", object{{"description", "The values or host facts that this requires, such as {public: true}, {stage: {not: prod}} or {host:labels.site: fra}."},
			{"type", "object"}, {"minProperties", 1}, {"errorMessage", "write a mapping of required values; there are no expressions"}}},
	}
	var cases []any
	for _, typ := range t.Types {
		props, required := slices.Clone(control), []string{}
		for _, f := range typ.Def.Fields {
			props = append(props, member{f.Name, object{{"description", f.Doc}, {"if", filled}, {"else", definition(typ.Name + "/properties/" + f.Name)}}})
			if f.Required {
				required = append(required, f.Name)
			}
			if slices.Contains([]string{"content", "block", "rules"}, f.Name) && f.made() == nil {
				props = append(props, member{"template", object{{"type", "string"},
					{"description", "A Go text/template in the role's files directory, in place of " + f.Name + ". It has .values, .host and .each."}}})
			}
		}
		then := object{{"required", required}, {"properties", props}, {"additionalProperties", false}}
		if rules := spans(typ.Rules, typ.Def); rules != nil {
			then = append(then, member{"if", object{{"anyOf", []any{filled, object{{"required", []string{"template"}}}}}}}, member{"else", rules})
		}
		cases = append(cases, object{
			{"if", append(object{{"required", []string{"type"}}}, is("type", member{"const", typ.Name})...)},
			{"then", then},
		})
	}
	one := slices.Clone(resource)
	one.set("allOf", cases)
	list := member{"resources", object{{"description", "The resources that share for_each and when."}, {"type", "array"}, {"items", definition("item")}}}
	group := object{{"title", "group"}, {"properties", append(slices.Clone(control), list)}, {"additionalProperties", false}}
	return object{
		{"item", object{{"if", object{{"type", "object"}, {"required", []string{"resources"}}, {"not", object{{"required", []string{"type"}}}}}}, {"then", group}, {"else", one}}},
		{"filled", object{{"anyOf", []any{
			object{{"type", "string"}, {"pattern", `\$\{(values?|host|each)[:.]`}},
			object{{"type", "array"}, {"contains", filled}},
			object{{"type", "object"}, {"not", object{{"additionalProperties", object{{"not", filled}}}}}},
		}}}},
	}
}
