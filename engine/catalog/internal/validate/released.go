package validate

import (
	"gyrum.ai/engine/internal/manifest/document"
	"gyrum.ai/engine/internal/manifest/schema"
)

// UnknownTo returns what a release refuses in a resource that is valid today, or "" if it accepts the resource. The resource has a
// built-in type and no derived fields.
func UnknownTo(release *schema.Release, n *document.Node, today *schema.Type) string {
	then := release.Type(today.Name)
	if then == nil {
		return "the type " + today.Name
	}
	if what := UnknownFields(release, n, then.Def, today.Def); what != "" {
		return what
	}
	c := &Checker{Report: &document.Report{}}
	c.Across(n, then, "")
	if len(c.Findings) > 0 {
		return "this combination of fields"
	}
	return ""
}

// UnknownFields returns what a release's definition refuses in a mapping that today's definition accepts, or "".
func UnknownFields(release *schema.Release, n *document.Node, then, today *schema.Alt) string {
	for i := range then.Fields {
		if f := &then.Fields[i]; f.Required && n.Get(f.Name) == nil {
			return "leaving out " + f.Name
		}
	}
	for i := range n.Fields {
		given := &n.Fields[i]
		was, is := then.Field(given.Name), today.Field(given.Name)
		c := &Checker{Report: &document.Report{}}
		switch {
		case was == nil:
			c.labelled(n, given, then, "")
		case is == nil || !release.Unchanged(was, is):
			c.Value(given.Value, &was.Value, given.Name)
		}
		switch {
		case len(c.Findings) == 0:
		case was == nil:
			return "the field " + given.Name
		default:
			return "this value of " + given.Name
		}
	}
	return ""
}

// DerivedBy returns the text that a release derived for a field of a valid resource. ok is false if it derived none.
func DerivedBy(release *schema.Release, n *document.Node, field string) (text string, ok bool) {
	then := release.Type(n.Str("type"))
	if then == nil {
		return "", false
	}
	f := then.Def.Field(field)
	if f == nil || !f.Derived() {
		return "", false
	}
	c := &Checker{Report: &document.Report{}}
	text, from := c.made(n, then.Def, f.Alts[0])
	return text, from != nil
}

// derivedEarlier reports whether a field has the text that an earlier release derived for it. Releases up to 0.4.0 published such fields.
func derivedEarlier(n *document.Node, field string) bool {
	for _, release := range schema.Releases() {
		if text, ok := DerivedBy(release, n, field); ok && text == n.Str(field) {
			return true
		}
	}
	return false
}

// WithoutDerived returns a resource without the fields that its built-in type derives, since another version may derive other values.
// It returns n itself if there are none. The definition of a custom type is published with the catalog, so its fields stay.
func WithoutDerived(n *document.Node) *document.Node {
	def := schema.Definitions.Find(n.Str("type")).Def
	if def == nil {
		return n
	}
	for i := range def.Fields {
		if f := &def.Fields[i]; f.Derived() && n.Get(f.Name) != nil {
			n = n.Without(f.Name)
		}
	}
	return n
}
