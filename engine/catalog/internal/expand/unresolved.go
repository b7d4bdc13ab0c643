package expand

import (
	"cmp"
	"strings"

	"gyrum.ai/engine/catalog/internal/layers"
	"gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/lazy"
)

// meantReference matches what begins like a reference to the host, unlike the ${host.name} and
// ${host:-a} of other programs. Its groups are the dollar signs, and the name in ${values.NAME}.
var meantReference = lazy.Regexp(`(\$+)\{ *(?:host *: *[A-Za-z]|(?:host\.|\w+:)values\.|values[.:](\w+))`)

// Unresolved returns the references to the host that are left in expanded settings. Those that
// another host might resolve, or that may be another program's, are uncertain. base is nil if the
// shared values are unknown.
func Unresolved(s *layers.Setting, base *Role) (found []manifest.Pitfall) {
	for entry := range s.Entries() {
		found = append(found, Unresolved(entry, base)...)
	}
	if s.Node == nil || s.Node.Kind == schema.Map {
		return found
	}

	referencesIn(s.Node, func(n *document.Node, r *ref) {
		if r.scope == scopeHost {
			found = append(found, unresolved(s.File, n, r, base))
		}
	})
	return append(found, malformedReferences(s.File, s.Node, base)...)
}

// unresolved says why a host has not resolved a reference.
func unresolved(file string, n *document.Node, r *ref, base *Role) manifest.Pitfall {
	stays := "${" + r.String() + "} would stay as it is, because "

	d := recordDecl(base, scopeHost)
	for _, name := range r.path {
		if d.field(name) == nil {
			hint := cmp.Or(schema.DidYouMean(name, d.names), "for a shared value, write ${host:values.NAME}, and "+
				UndeclaredShared)
			p := valuePitfall(file, n, stays+"no host can have that name", hint)
			p.Uncertain = r.path[0] != "values" // Spring writes a default as ${host:localhost}
			return p
		}
		d = d.field(name)
	}

	p := valuePitfall(file, n, stays+"the host has nothing that fits there",
		"correct the name, or set it for the host; a list or a mapping cannot be a part of a text")
	p.Uncertain = true
	return p
}

// malformedReferences returns the texts in a value that are meant to refer to the host, but in
// which no placeholder can be parsed.
func malformedReferences(file string, value *document.Node, base *Role) (found []manifest.Pitfall) {
	each(value, func(n *document.Node) {
		if !meansToRefer(n.Text, base) {
			return
		}
		parsed, _ := parseText(n.Text)
		if len(parsed.refs) == 0 {
			found = append(found, valuePitfall(file, n, "a malformed reference would leave this text as it is",
				"write each one as ${host:NAME} or ${host:values.NAME}, with its closing brace and without spaces"))
		}
	})
	return found
}

func meansToRefer(text string, base *Role) bool {
	if !strings.Contains(text, "${") {
		return false
	}

	for _, m := range meantReference().FindAllStringSubmatch(text, -1) {
		isEscaped := len(m[1])%2 == 0
		isShared := base != nil && base.mayMean(scopeValue, m[2]) // unlike JavaScript's ${values.length}
		if !isEscaped && (m[2] == "" || isShared) {
			return true
		}
	}
	return false
}

func valuePitfall(file string, n *document.Node, message, hint string) manifest.Pitfall {
	return manifest.Pitfall{At: drift.Position{File: file, Line: n.Line, Column: n.Column},
		Rule: manifest.RulePlaceholder, OfValue: true, Message: message, Hint: hint}
}
