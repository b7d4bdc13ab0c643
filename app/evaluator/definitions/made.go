package definitions

import (
	"fmt"
	"slices"
	"strings"

	"cuelang.org/go/cue/literal"
)

// made returns how a field is made of others, or nil.
func (v Value) made() []string {
	if len(v.Alts) != 1 {
		return nil
	}
	return v.Alts[0].Made
}

// checkMade returns an error for a field that is made of others in a way that gyrum cannot follow.
func checkMade(def Alt, rules []Rule) error {
	for _, f := range def.Fields {
		if slices.ContainsFunc(f.Alts, func(a Alt) bool { return a.Made != nil }) && f.made() == nil {
			return fmt.Errorf("%s: a string that is derived from fields cannot be one of several alternatives", f.Name)
		}
		made := f.made()
		if made != nil && f.Required {
			return fmt.Errorf("%s is derived from other fields, so it must not be a required field", f.Name)
		}
		if len(f.Alts) == 1 && f.Alts[0].Replace != nil && (f.Name == "path" || f.Name == "id") {
			return fmt.Errorf("%s cannot use strings.Replace", f.Name)
		}
		if len(f.Alts) == 1 && f.Alts[0].Around != nil && f.Name != "content" {
			return fmt.Errorf("%s cannot have an optional part; only content can", f.Name)
		}
		for i := 1; i < len(made); i += 2 {
			from := def.field(made[i])
			// A resource that is declared absent needs its path, but nothing else.
			needed := f.Name != "path" && slices.ContainsFunc(rules, func(r Rule) bool {
				return r.If == "state" && r.Is == "present" && slices.Equal(r.Need, made[i:i+1])
			})
			switch {
			case from == nil:
				return fmt.Errorf("%s is derived from %s, which is not a field of the type", f.Name, made[i])
			case from.made() != nil:
				return fmt.Errorf("%s is derived from %s, which is itself derived from others; name those", f.Name, made[i])
			case !from.Required && from.Default == nil && !needed && f.Alts[0].Around[made[i]] == nil:
				return fmt.Errorf("%s is derived from %s, which can be missing: write %[2]s! or give it a default", f.Name, made[i])
			case slices.ContainsFunc(from.Alts, func(a Alt) bool { return a.Kind != "string" && a.Kind != "int" && a.Kind != "bool" }):
				return fmt.Errorf("%s is derived from %s, which is not always a string, a number or a boolean", f.Name, made[i])
			}
		}
	}
	return nil
}

// maker returns the CUE expression of a field that is made of others. resource is the name of the resource in it.
func maker(def Alt, made []string, around map[string][]string, resource string) string {
	var b strings.Builder
	for i, part := range made {
		if i%2 == 0 {
			quoted := literal.String.Quote(part)
			b.WriteString(quoted[1 : len(quoted)-1])
			continue
		}
		value := resource + "." + part
		if fallback := def.field(part).Default; fallback != nil {
			value = fmt.Sprintf("[if %s != _|_ {%[1]s}, %s][0]", value, cueLiteral(fallback))
		} else if texts := around[part]; texts != nil {
			value = fmt.Sprintf(`[if %s != _|_ {%s + %[1]s + %[3]s}, %[4]s][0]`, value, cueLiteral(texts[0]), cueLiteral(texts[1]), cueLiteral(strings.Join(texts[2:], "")))
		}
		b.WriteString(`\(` + value + `)`)
	}
	return `"` + b.String() + `"`
}

// madePath returns of what the path of a type's resources is made, or nil if manifests give it in the field path.
func (r *reader) madePath(typ string, def Alt) []string {
	names := []string{"path"}
	if owns := r.traits[typ].Owns; owns != nil && owns.Kind.IsPath() {
		names = append(names, owns.Field)
	}
	for _, name := range names {
		if f := def.field(name); f != nil && f.made() != nil {
			return f.made()
		} else if f != nil && name != "path" {
			return []string{"", name, ""}
		}
	}
	return nil
}
