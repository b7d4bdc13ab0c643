package validate

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// fields is one resource, prepared for the rules that compare several of its fields. A rule depends only on the fields
// that it names, so the engine can report all mistakes of a resource at once. A rule ignores a field that has a finding
// of its own.
type fields struct {
	*Checker
	n   *document.Node
	def *schema.Alt
	at  string
}

// Across checks the resource against the rules of its type and reports every rule that it breaks.
func (c *Checker) Across(n *document.Node, t *schema.Type, at string) {
	f := &fields{c, n, t.Def, at}
	for i := range t.Rules {
		r := &t.Rules[i]
		if r.If != "" && (!document.Right(f.Wrong, r.If) || !strings.EqualFold(f.text(r.If), r.Is)) {
			continue
		}
		switch {
		case r.Need != nil:
			if f.lacks(r) {
				f.Checker.At(f.n, document.RuleMissing, f.at, r.Message, r.Hint)
			}
		case r.Refuse != "":
			f.refuse(r)
		case r.Program != "":
			within, name := f.n, r.Program
			if outer, inner, nested := strings.Cut(name, "."); nested {
				within, name = f.n.Get(outer), inner
			}
			if first := within.List(name); len(first) > 0 && first[0].Kind == schema.String && first[0].Text == "" {
				f.Checker.At(first[0], document.RuleValue, f.at+"."+r.Program+"[0]", r.Message, r.Hint)
			}
		case r.Expression != "":
			v := f.n.Get(r.Expression)
			if v == nil || v.Kind != schema.String {
				continue
			}
			if _, err := regexp.Compile(v.Text); err != nil {
				f.Checker.At(v, document.RuleValue, f.at+"."+r.Expression, r.Message, r.Hint)
			}
		}
	}
}

// lacks reports whether the resource has none of the fields that a rule needs.
func (f *fields) lacks(r *schema.Rule) bool {
	if r.Beside == "" {
		return !f.given(r.Need...)
	}
	outer, within, nested := strings.Cut(r.Beside, ".")
	beside := f.n.Get(outer)
	if f.def.Field(outer).Fallback() == "false" && !strings.EqualFold(f.text(outer), "true") {
		return false
	}
	return beside != nil && document.Right(f.Wrong, outer) && (!nested || beside.Get(within) != nil) && !slices.ContainsFunc(r.Need, func(name string) bool {
		if inner, nested := strings.CutPrefix(name, outer+"."); nested {
			return beside.Get(inner) != nil
		}
		return f.given(name)
	})
}

// refuse reports a field that the rule does not allow: beside another field, with another value than its default, or
// with a value that matches the rule's pattern.
func (f *fields) refuse(r *schema.Rule) {
	v, hint := f.n.Get(r.Refuse), r.Hint
	switch {
	case v == nil:
		return
	case r.Beside != "":
		if f.n.Get(r.Beside) == nil {
			return
		}
	case !document.Right(f.Wrong, r.Refuse):
		return
	case r.Matching == nil:
		if len(v.Fields) == 0 && v.Text == f.def.Field(r.Refuse).Fallback() {
			return
		}
	case !r.Matching.Match(v.Text) && (r.Refuse != "path" || !r.Matching.Match(path.Clean(v.Text))):
		return
	case r.Matching.Match(v.Text):
		hint = r.Matching.Compiled.ReplaceAllString(v.Text, hint)
	}
	f.Checker.At(v, document.RuleFields, f.at+"."+r.Refuse, r.Message, hint)
}

// text returns the value of a field as text, or its default when the field is left out.
func (f *fields) text(name string) string {
	if v := f.n.Get(name); v != nil {
		return v.Text
	}
	return f.def.Field(name).Fallback()
}

// given reports whether the resource has at least one of these fields. A misspelled name counts too, because it has its
// own finding.
func (f *fields) given(names ...string) bool {
	return slices.ContainsFunc(f.n.Fields, func(got document.Field) bool {
		return slices.Contains(names, got.Name) || f.def.Field(got.Name) == nil && schema.DidYouMean(got.Name, names) != ""
	})
}

// MakeFields returns the resource with the fields that its type makes of others, such as the path /etc/sysctl.d/60-NAME.conf. From
// here on they are like fields of the manifest, so all rules hold for them. A value that an earlier release derived is replaced.
func (c *Checker) MakeFields(n *document.Node, def *schema.Alt, at string) *document.Node {
	out := n
	for i := range def.Fields {
		f := &def.Fields[i]
		if !f.Derived() {
			continue
		}
		text, from := c.made(n, def, f.Alts[0])
		if from == nil {
			continue // a field that is missing or wrong has its own finding
		}
		if given := n.Get(f.Name); given != nil {
			if !document.Right(c.Wrong, f.Name) || given.Text == text {
				continue
			}
			// Hosts have installed catalogs with the former path.
			isFormerPath := n.Str("name") == declares.IPForward && f.Name == "file" &&
				given.Text == declares.FormerIPForwardFile
			if !isFormerPath {
				c.At(given, document.RuleValue, at+"."+f.Name, "it is derived from other fields", "leave it out")
				continue
			}
		}
		if !f.Alts[0].Accepts(text) || f.Name == "path" && !schema.AnyPath().Accepts(text) {
			message := f.Name + " would not be allowed"
			if !f.Secret() && !schema.SecretShaped(text) {
				message = f.Name + " would be " + strconv.Quote(schema.Clip(text)) + ", which is not allowed"
			}
			c.At(from, document.RuleValue, at+"."+f.Name, message, "it is derived from other fields; change those")
			continue
		}
		if out == n {
			other := *n
			other.Fields = slices.Clone(n.Fields)
			out = &other
		}
		out.Fields = slices.DeleteFunc(out.Fields, func(former document.Field) bool { return former.Name == f.Name })
		out.Fields = append(out.Fields, document.Field{Name: f.Name, Line: from.Line, Column: from.Column,
			Value: &document.Node{Kind: schema.String, Text: text, Line: from.Line, Column: from.Column}})
	}
	return out
}

// made returns a text that is made of fields, and the node of the first of them that the manifest has, or else the resource. The node
// is nil if one of the fields is missing or wrong.
func (c *Checker) made(n *document.Node, def, form *schema.Alt) (string, *document.Node) {
	var b strings.Builder
	var from *document.Node
	for i, part := range form.Made {
		if i%2 == 0 {
			b.WriteString(part)
			continue
		}
		f, v := def.Field(part), n.Get(part)
		var value string
		around := form.Around[part]
		switch {
		case v == nil && f.Default == nil && around != nil:
			if len(around) > 2 {
				b.WriteString(around[2])
			}
			continue
		case !document.Right(c.Wrong, part), v == nil && f.Default == nil:
			return "", nil
		case v == nil:
			value = f.Fallback()
		case v.Kind == schema.Int, v.Kind == schema.Bool:
			value = string(v.JSON())
		case v.Kind == schema.String:
			value = v.Text
		default:
			return "", nil
		}
		value, ok := form.Replaced(i/2, value)
		if !ok {
			c.At(cmp.Or(v, n), document.RuleValue, c.Base+"."+part, "the value is larger than 8 MiB after escaping", "shorten it")
			return "", nil
		}
		if len(around) >= 2 {
			value = around[0] + value + around[1]
		}
		b.WriteString(value)
		from = cmp.Or(from, v)
	}
	return b.String(), cmp.Or(from, n)
}
