package catalog

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// makeFields returns the resource with the fields that its type makes of others, such as the path /etc/sysctl.d/60-NAME.conf. From
// here on they are like fields of the manifest, so all rules hold for them.
func (c *checker) makeFields(n *node, def *alt, at string) *node {
	out := n
	for i := range def.Fields {
		f := &def.Fields[i]
		if len(f.Alts) == 0 || f.Alts[0].Made == nil {
			continue
		}
		text, from := c.made(n, def, f.Alts[0].Made)
		if from == nil {
			continue // a field that is missing or wrong has its own finding
		}
		if given := n.get(f.Name); given != nil {
			if right(c.wrong, f.Name) && given.text != text {
				c.at(given, RuleValue, at+"."+f.Name, "it is made of other fields", "leave it out")
			}
			continue
		}
		if !f.Alts[0].accepts(text) || f.Name == "path" && !anyPath().accepts(text) {
			message := f.Name + " would not be allowed"
			if !f.secret() && !secretShaped(text) {
				message = f.Name + " would be " + strconv.Quote(clip(text)) + ", which is not allowed"
			}
			c.at(from, RuleValue, at+"."+f.Name, message, "it is made of other fields; change those")
			continue
		}
		if out == n {
			other := *n
			other.fields = slices.Clone(n.fields)
			out = &other
		}
		out.fields = append(out.fields, field{name: f.Name, line: from.line, column: from.column,
			value: &node{kind: kindString, text: text, line: from.line, column: from.column}})
	}
	return out
}

// made returns a text that is made of fields, and the node of the first of them that the manifest has, or else the resource. The node
// is nil if one of the fields is missing or wrong.
func (c *checker) made(n *node, def *alt, parts []string) (string, *node) {
	var b strings.Builder
	var from *node
	for i, part := range parts {
		if i%2 == 0 {
			b.WriteString(part)
			continue
		}
		f, v := def.field(part), n.get(part)
		switch {
		case !right(c.wrong, part), v == nil && f.Default == nil:
			return "", nil
		case v == nil:
			b.WriteString(f.fallback())
			continue
		case v.kind == kindInt, v.kind == kindBool:
			b.Write(v.json())
		case v.kind == kindString:
			b.WriteString(v.text)
		default:
			return "", nil
		}
		from = cmp.Or(from, v)
	}
	return b.String(), cmp.Or(from, n)
}

// makeable returns an error when a definition from a file makes a field of something that is no field with a single value.
func (a *alt) makeable() error {
	for i := range a.Fields {
		for _, form := range a.Fields[i].Alts {
			if form.Made == nil {
				continue
			}
			if len(a.Fields[i].Alts) > 1 || form.Kind != kindString || len(form.Made)%2 == 0 {
				return errors.New(a.Fields[i].Name + " is made of other fields and cannot be anything else")
			}
			for j := 1; j < len(form.Made); j += 2 {
				from := a.field(form.Made[j])
				if from == nil || slices.ContainsFunc(from.Alts, func(a *alt) bool { return a.Made != nil || a.ID != "" }) {
					return fmt.Errorf("%s is made of %.70q, which is no field that a manifest gives", a.Fields[i].Name, form.Made[j])
				}
			}
		}
	}
	return nil
}
