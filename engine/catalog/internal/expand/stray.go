package expand

import (
	"cmp"
	"strings"

	"gyrum.ai/engine/catalog/internal/inventory"
	"gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/util/lazy"
)

// StrayHint says where each notation is expanded.
const StrayHint = "a field of a role with values expands ${value:a}, ${host:a} and ${each:a}, " +
	"and loops with for_each: selection:a; only a template expands {{...}}; a value or a source expands nothing"

// These match a name in one of gyrum's scopes. Their groups are the scope and the path.
var (
	placeholderMention = lazy.Regexp(`\$\$?\{(value|host|each|selections?):([A-Za-z][\w./-]*)[^}]*\}`)
	actionMention      = lazy.Regexp(`\{\{(?:[^}]*?[\s(|$])?\.(values|host|each|selections)\.(\w[\w.]*)[^}]*\}\}`)
)

// Stray returns the first reference in either notation in a text of a role without values, or "".
func Stray(text string) string { return (&Role{}).stray(text, true, true) }

// stray returns the first reference in a text that would stay as it is, or "". It is the one rule
// for every scope. withPlaceholders is false where placeholders are expanded or have their own
// finding, and withActions in a template.
func (ro *Role) stray(text string, withPlaceholders, withActions bool) string {
	if !strings.Contains(text, "${") && !strings.Contains(text, "{{") {
		return ""
	}

	for _, m := range placeholderMention().FindAllStringSubmatch(text, -1) {
		scope, path := m[1], m[2]
		isSelection := strings.HasPrefix(scope, scopeSelection)
		isEscaped := strings.HasPrefix(m[0], "$${")
		roleLacksScope := isSelection && !ro.Selects() || scope == scopeValue && ro.values == nil
		mayBeShell := roleLacksScope && !strings.Contains(path, ".") // as in ${value:offset}
		isCandidate := (withPlaceholders || isSelection) && !isEscaped && !mayBeShell
		if isCandidate && ro.mayMean(scope, path) {
			return "${" + scope + ":" + path + "}"
		}
	}

	for _, m := range actionMention().FindAllStringSubmatch(text, -1) {
		if withActions && ro.mayMean(m[1], m[2]) {
			return "{{." + m[1] + "." + m[2] + "}}"
		}
	}
	return ""
}

// mayMean reports whether a path begins with something that a scope can have. The templates of
// other programs name other things.
func (ro *Role) mayMean(scope, path string) bool {
	first, _, _ := strings.Cut(path, ".")
	switch scope {
	case scopeHost:
		return first == sharedField || inventory.Readable().Field(first) != nil
	case scopeEach:
		return first == "key" || first == "value" || first == "parent"
	case scopeValue, "values":
		return ro.values == nil || ro.values.fields[first] != nil
	}
	return true
}

// noteStray records a slip for each text and key in a part of the role that has a stray reference.
func (c *compiler) noteStray(part *document.Node) {
	note := func(text string, line, column int) {
		if found := c.role.stray(text, false, true); found != "" {
			c.role.noteSlip(drift.Position{File: c.File, Line: line, Column: column}, found+" stays literal text",
				StrayHint)
		}
	}
	each(part, func(n *document.Node) {
		note(n.Text, n.Line, n.Column)
		for _, f := range n.Fields {
			note(f.Name, f.Line, f.Column)
		}
	})
}

// strayValues returns a slip for the first value, and the first label, with a stray reference.
func (r *renderer) strayValues() (found []manifest.Pitfall) {
	note := func(in datum, withPlaceholders bool) {
		literal := ""
		d := in.search(func(n *document.Node) bool {
			literal = r.role.stray(n.Text, withPlaceholders, true)
			for _, f := range n.Fields {
				literal = cmp.Or(literal, r.role.stray(f.Name, true, true))
			}
			return literal != ""
		})
		if d.Node != nil {
			o := r.origin(d)
			found = append(found, slip(drift.Position{File: o.File, Line: o.Line, Column: o.Column},
				literal+" stays literal text in "+o.name, StrayHint))
		}
	}

	note(datum{r.values, []string{"values"}}, false)
	if labels := r.host.Get("labels"); labels != nil && r.role.ReadsHost {
		note(datum{labels, []string{scopeHost, "labels"}}, true)
	}
	return found
}
