package expand

import (
	"slices"
	"strings"

	"gyrum.ai/engine/catalog/internal/layers"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/lazy"
)

// This file expands the references to the host that stand in values and in defaults.

// baseRole has the shared values, so its own values cannot refer to them.
const baseRole = "host"

// hostReference matches a reference to the host, with all dollar signs before it.
var hostReference = lazy.Regexp(`\$+\{host:[^}]*\}`)

// referencesIn calls do for each placeholder in a value. A text with a malformed one has none.
func referencesIn(value *document.Node, do func(*document.Node, *ref)) {
	each(value, func(n *document.Node) {
		if !strings.Contains(n.Text, "${") {
			return
		}
		parsed, _ := parseText(n.Text)
		for _, r := range parsed.refs {
			do(n, r)
		}
	})
}

// RefersToHost reports whether a value has a reference to the host.
func RefersToHost(value *document.Node) (found bool) {
	referencesIn(value, func(_ *document.Node, r *ref) { found = found || r.scope == scopeHost })
	return found
}

// Unexpanded reports the placeholders in a value of a role that are expanded on no host.
func Unexpanded(role string, value *document.Node, report func(n *document.Node, message, hint string)) {
	referencesIn(value, func(n *document.Node, r *ref) {
		if r.scope != scopeHost || role == baseRole {
			report(n, "a value is not expanded again, so ${"+r.String()+"} would stay as it is",
				"write the placeholder in the resource; "+toCUE)
		}
	})
}

// OnHost returns a copy of a value in which each reference that a host can resolve is expanded.
// host is its record with the shared values. All other text stays as it is.
func OnHost(value, host *document.Node) *document.Node {
	if !RefersToHost(value) {
		return value
	}

	out := *value
	switch value.Kind {
	case schema.Map:
		out.Fields = slices.Clone(value.Fields)
		for i, f := range value.Fields {
			out.Fields[i].Value = OnHost(f.Value, host)
		}
		return &out
	case schema.List:
		out.Items = nil
		for _, item := range value.Items {
			expanded := OnHost(item, host)
			isSpliced := expanded.Kind == schema.List && strings.HasSuffix(item.Text, spliceMark+"}")
			if isSpliced {
				out.Items = append(out.Items, expanded.Items...)
			} else {
				out.Items = append(out.Items, expanded)
			}
		}
	default:
		whole := wholeValue(value, host)
		if whole != nil {
			return whole
		}
		out.Text = hostReference().ReplaceAllStringFunc(value.Text, func(s string) string { return asPart(s, host) })
	}
	out.Written = value
	return &out
}

// wholeValue returns a copy of what a text names that is only one reference, or else nil.
func wholeValue(n, host *document.Node) *document.Node {
	parsed, _ := parseText(n.Text)
	if !parsed.isBare() {
		return nil
	}
	found := parsed.refs[0].in(host)
	if found == nil {
		return nil
	}

	found = found.Clone()
	found.Place(n.Line, n.Column)
	each(found, func(part *document.Node) {
		part.Written = n
		part.Fields = slices.DeleteFunc(part.Fields, func(f document.Field) bool { return isUnset(f.Value) })
	})
	return found
}

// in returns what a reference names in a host's record, or nil if that is not set.
func (r *ref) in(host *document.Node) *document.Node {
	found := host
	for _, name := range r.path {
		found = found.Get(name)
	}
	if found == nil || found.Kind == schema.Null {
		return nil
	}
	return found
}

// isBare reports whether a text is one placeholder without a filter, whose value keeps its type.
func (t text) isBare() bool { return t.whole() && t.refs[0].filter == "" }

// asPart returns the text for a match of hostReference, or the match if the host has none.
func asPart(match string, host *document.Node) string {
	parsed, _ := parseText(match)
	if len(parsed.refs) == 0 {
		return match
	}
	r := parsed.refs[0]
	found := r.in(host)
	if found == nil || !found.IsScalar() {
		return match
	}

	before := match[:strings.LastIndex(match, "${")]
	if r.filter == "" {
		return before + plain(found)
	}
	escaped, err := filtered("", plain(found), r.filter)
	if err != nil {
		return match
	}
	return before + escaped
}

// derived declares a value whose default refers to the host or selects others. Without a host, it
// has no default.
func (c *compiler) derived(n *document.Node, at string) *decl {
	referencesIn(n, func(n *document.Node, r *ref) {
		if r.scope == scopeHost {
			c.bind(r, n, at)
		}
	})

	d := &decl{Node: &document.Node{Kind: n.Kind, Line: n.Line, Column: n.Column}, noDefault: true, derived: n}
	parsed, _ := parseText(n.Text)
	if parsed.isBare() {
		d.Kind = schema.Null
	}
	return d
}

// derivedOn returns a default that refers to the host as a setting. It returns nil for any other
// default, and if the host lacks what it names.
func (d *decl) derivedOn(q Request) *layers.Setting {
	if d.derived == nil || q.Expand == nil {
		return nil
	}
	value := q.Expand(d.derived)
	if RefersToHost(value) || FindAddresses(value) != nil {
		return nil
	}
	if d.Kind != schema.Null {
		value = layers.Normalized(value, d.shape())
	}

	all := &layers.Setting{}
	all.Merge("default", value, "", "")
	return all.Get("default")
}
