package definitions

import (
	"fmt"
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/literal"
)

// together returns rules that share a condition, as one element of a list of rules.
func together(condition string, rules []string) []string {
	if len(rules) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%s for w in [\n%s,\n] {w}", condition, strings.Join(rules, ",\n"))}
}

// madeOf returns the rule that an id must consist of the type and the right fields.
func madeOf(typ string, id FieldValue) string {
	conditions, text := fmt.Sprintf("if x.type == %q", typ), typ+":"
	for i, key := range strings.Split(id.Alts[0].ID, "#") {
		conditions += fmt.Sprintf(" if (x.%s & string) != _|_", key)
		text += []string{"", "#", "."}[min(i, 2)] + `\(x.` + key + ")"
	}
	return rule(conditions+` if x.id != "`+text+`"`, "id", "wrong-value", "id: "+id.Hint)
}

// given returns the rules that a manifest does not give a field another value than the one that is made of others, and that a path which
// is made of others is one that a manifest could give.
func given(def Alt, f FieldValue) []string {
	value := maker(def, f.made(), f.Alts[0].Around, "x")
	made := fmt.Sprintf("if (%s & string) != _|_ if ", value)
	rules := []string{rule(fmt.Sprintf("if x.%s != _|_ %sx.%[1]s != %[3]s", f.Name, made, value), f.Name, "wrong-value",
		f.Name+": it is derived from other fields; leave it out")}
	if f.Name == "path" {
		rules = append(rules, rule(fmt.Sprintf("if x.path == _|_ %s(%s & #Path) == _|_", made, value), f.Name, "wrong-value",
			"path: it would be a path that is not allowed; it is derived from other fields, change those"))
	}
	return rules
}

// within returns rules that the table of fields cannot express. One kind checks the variables in a mapping. The other
// checks that a reference to a secret is not an empty struct. For cue, a struct that lacks a field is incomplete and
// not wrong, so a plain comparison accepts it.
func (w *judgedWriter) within(f FieldValue) ([]string, error) {
	var rules []string
	for _, a := range f.Alts {
		switch {
		case a.named():
			named, err := w.labels(f.Name, a.Def)
			if err != nil {
				return nil, err
			}
			mapping := fmt.Sprintf("if x.%s != _|_ if (x.%[1]s & {...})", f.Name)
			rules = append(rules, together(fmt.Sprintf("%s != _|_ for k, y in x.%s", mapping, f.Name), named)...)
			rules = append(rules, rule(mapping+" == _|_", f.Name, "wrong-value", f.Name+": "+f.Hint))
		case a.Def == "SecretRef":
			rules = append(rules, rule(fmt.Sprintf("if x.%s != _|_ if (x.%[1]s & {...}) != _|_ if len(x.%[1]s) == 0", f.Name), f.Name, "wrong-value", f.Name+": "+f.Hint))
		}
	}
	return rules, nil
}

// named reports whether the form is a definition that checks fields by their names.
func (a *Alt) named() bool { return a.Def != "" && len(a.Labels) > 0 }

// labels returns the rules for the fields of a mapping. They depend on the names of the fields.
func (w *judgedWriter) labels(mapping, def string) ([]string, error) {
	var rules []string
	name, at := mapping+`.\(k)`, mapping+`.\(k): `
	for _, d := range w.defs["#"+def].Value.(*ast.StructLit).Elts {
		f := d.(*ast.Field)
		meets := "if " + meeting("k", f.Label.(*ast.ListLit).Elts[0])
		if told, ok := hint(f.Value); ok { // such a name is not allowed
			rules = append(rules, rule(meets, mapping, "wrong-value", mapping+": an invalid variable name; write "+told)) // do not print the name: it may be a misplaced value
			continue
		}
		v, err := w.value(f.Value)
		if err != nil {
			return nil, err
		}
		rules = append(rules, rule(meets+" "+failing("y", w.alternatives(f.Value)), name, ruleOf("y", v), at+hintOf(v)))
	}
	if strings.Contains(source(w.defs["#"+def].Value), "#SecretRef") {
		reference, err := w.value(w.defs["#SecretRef"].Value.(*ast.StructLit).Elts[0].(*ast.Field).Value)
		if err != nil {
			return nil, err
		}
		rules = append(rules, rule("if (y & {...}) != _|_ if len(y) == 0", name, "wrong-value", at+hintOf(reference)))
	}
	return rules, nil
}

// rule returns one element of a list of rules. If the conditions hold, it contains the field, the name of the rule and
// the message. If the message contains the number of a rule, as in "id: R9: text", that number replaces the name.
func rule(conditions, field, name, told string) string {
	at, rest, ok := strings.Cut(told, ": R")
	if number, text, isRule := strings.Cut(rest, ": "); ok && isRule {
		name, told = "R"+number, at+": "+text
	}
	return fmt.Sprintf(`%s {["%s", "%s", %s]}`, conditions, field, name, interpolated(told))
}

// interpolated returns a text as a CUE string. It keeps the interpolation \(k) in the text.
func interpolated(text string) string {
	return strings.ReplaceAll(literal.String.Quote(text), `\\(k)`, `\(k)`)
}

// across returns a rule across the fields of a type, as CUE source. A value of a wrong kind breaks no rule here,
// because it is reported separately.
func across(r Rule, def Alt) string {
	var conditions []string
	add := func(format string, args ...any) { conditions = append(conditions, "if "+fmt.Sprintf(format, args...)) }
	if r.If != "" {
		if def.field(r.If).Default == r.value {
			add("[if x.%s == _|_ {true}, (x.%[1]s & %s) != _|_][0]", r.If, cueLiteral(r.value))
		} else {
			add("(x.%s & %s) != _|_", r.If, cueLiteral(r.value))
		}
	}
	name, told := "fields", r.told()
	if def.field(r.name) != nil {
		name, told = "wrong-value", r.name+": "+told
	}
	switch {
	case r.Need != nil:
		for _, field := range r.Need {
			add("x.%s == _|_", field)
		}
		name, told = "missing-field", r.Need[0]+": it is required"
		if r.Beside != "" {
			told = r.Beside + ": " + r.told()
		}
	case r.Program != "":
		add(`(x.%s & ["", ...]) != _|_`, r.Program)
	case r.Expression != "":
		add(`(x.%s & string) != _|_ if (("" =~ x.%[1]s) & bool) == _|_`, r.Expression)
		told = r.Message
	case r.Matching != "":
		add("(x.%s & =~%s) != _|_", r.Refuse, literal.String.Quote(string(r.Matching)))
	default:
		add("x.%s != _|_", r.Refuse)
		if d := def.field(r.Refuse).Default; d != nil {
			add("(x.%s & %s) == _|_", r.Refuse, cueLiteral(d))
		}
	}
	if r.isBesideFlag(def) {
		add("(x.%s & true) != _|_", r.Beside)
	} else if r.Beside != "" {
		add("x.%s != _|_", r.Beside)
	}
	return rule(strings.Join(conditions, " "), r.name, name, told)
}

// cueLiteral returns a string or a boolean as CUE source.
func cueLiteral(v any) string {
	if s, ok := v.(string); ok {
		return literal.String.Quote(s)
	}
	return fmt.Sprint(v)
}
