package catalog

import (
	"regexp"
	"slices"
	"strings"
)

// fields is one resource, prepared for the rules that compare several of its fields. A rule depends only on the fields
// that it names, so the engine can report all mistakes of a resource at once. A rule ignores a field that has a finding
// of its own.
type fields struct {
	*checker
	n   *node
	def *alt
	at  string
}

// across checks the resource against the rules of its type and reports every rule that it breaks.
func (c *checker) across(n *node, t *typeDef, at string) {
	f := &fields{c, n, t.Def, at}
	for i := range t.Rules {
		r := &t.Rules[i]
		if r.If != "" && (!right(f.wrong, r.If) || !strings.EqualFold(f.text(r.If), r.Is)) {
			continue
		}
		switch {
		case r.Need != nil:
			if !f.given(r.Need...) {
				f.checker.at(f.n, RuleMissing, f.at, r.Message, r.Hint)
			}
		case r.Refuse != "":
			f.refuse(r)
		case r.Program != "":
			if first := f.n.list(r.Program); len(first) > 0 && first[0].kind == kindString && first[0].text == "" {
				f.checker.at(first[0], RuleValue, f.at+"."+r.Program+"[0]", r.Message, r.Hint)
			}
		case r.Expression != "":
			v := f.n.get(r.Expression)
			if v == nil || v.kind != kindString {
				continue
			}
			if _, err := regexp.Compile(v.text); err != nil {
				f.checker.at(v, RuleValue, f.at+"."+r.Expression, r.Message, r.Hint)
			}
		}
	}
}

// refuse reports a field that the rule does not allow: beside another field, with another value than its default, or
// with a value that matches the rule's pattern.
func (f *fields) refuse(r *rule) {
	v, hint := f.n.get(r.Refuse), r.Hint
	switch {
	case v == nil:
		return
	case r.Beside != "":
		if f.n.get(r.Beside) == nil {
			return
		}
	case !right(f.wrong, r.Refuse):
		return
	case r.Matching == nil:
		if v.text == f.def.field(r.Refuse).fallback() {
			return
		}
	case !r.Matching.match(v.text):
		return
	default:
		hint = r.Matching.re.ReplaceAllString(v.text, hint)
	}
	f.checker.at(v, RuleFields, f.at+"."+r.Refuse, r.Message, hint)
}

// text returns the value of a field as text, or its default when the field is left out.
func (f *fields) text(name string) string {
	if v := f.n.get(name); v != nil {
		return v.text
	}
	return f.def.field(name).fallback()
}

// given reports whether the resource has at least one of these fields. A misspelled name counts too, because it has its
// own finding.
func (f *fields) given(names ...string) bool {
	return slices.ContainsFunc(f.n.fields, func(got field) bool {
		return slices.Contains(names, got.name) || f.def.field(got.name) == nil && didYouMean(got.name, names) != ""
	})
}
