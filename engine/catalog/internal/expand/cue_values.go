package expand

import (
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// decl returns the declaration of a value in CUE: its type, its constraints and its default.
func (w *writer) decl(d *decl) string {
	terms := []string{w.declaredType(d)}
	for _, c := range d.constraints {
		terms = append(terms, w.constraint(c, d.Kind)...)
	}
	if len(terms) > 1 && terms[0] == "_" {
		terms = terms[1:]
	}
	alternatives := []string{strings.Join(terms, " & ")}

	// A default with too few entries is no default.
	isAllowed := !slices.ContainsFunc(d.constraints, func(c *constraint) bool { return !c.allows(d.Node) })
	emptyIsAllowed := d.optional && len(terms) > 1 && d.Kind != schema.Null
	if emptyIsAllowed && (d.noDefault || isSet(d.Node) || d.Kind == schema.Map) {
		alternatives = append(alternatives, emptyValue(d.Kind)...)
	}
	switch {
	case d.leftOut():
		alternatives = append(alternatives, "*null")
	case d.noDefault || d.Kind == schema.Map:
	case isAllowed || d.optional:
		alternatives = append(alternatives, "*"+w.literal(d.Node))
	}

	// The error of a list or a mapping would hide those of its entries.
	if message := d.message(); message != "" && d.Kind != schema.Map && d.Kind != schema.List {
		alternatives = append(alternatives, "error("+quote(message)+")")
	} else if message != "" {
		return strings.Join(alternatives, " | ") + " @message(" + quote(message) + ")"
	}
	return strings.Join(alternatives, " | ")
}

// emptyValue returns the empty value of a type in CUE, if it has one.
func emptyValue(kind schema.Kind) []string {
	switch kind {
	case schema.String:
		return []string{`""`}
	case schema.List:
		return []string{"[]"}
	case schema.Map:
		return []string{"close({})"}
	}
	return nil
}

func (w *writer) declaredType(d *decl) string {
	switch {
	case d.Kind == schema.Null:
		return "_"
	case d.Kind == schema.List && d.item != nil:
		entry, _, _ := strings.Cut(w.decl(d.item), " @message(") // an attribute belongs to a field
		if d.item.Kind == schema.Map {
			entry = w.declaredType(d.item)
		}
		return "[...(" + entry + ")]"
	case d.Kind == schema.List:
		return "[...]"
	case d.Kind == schema.Float:
		return "number"
	case d.Kind != schema.Map:
		return string(d.Kind)
	}
	var fields string
	others := []string{"string"}
	for _, name := range d.names {
		fields += w.commentsUpTo(d.fields[name].Line) + label(name) + ": " + w.decl(d.fields[name]) + "\n"
		others = append(others, "!="+quote(name))
	}
	keysAreFree := true
	for _, c := range d.constraints {
		if c.keys != nil {
			others = append(others, w.constraint(c.keys, schema.String)...)
			keysAreFree = false
		}
	}
	if d.other == anything && keysAreFree {
		fields += "...\n"
	} else if d.other != nil {
		fields += "[" + strings.Join(others, " & ") + "]: " + w.decl(d.other) + "\n"
	}
	if strings.Count(fields, "\n") <= 1 {
		return "{" + strings.TrimSpace(fields) + "}"
	}
	return "{\n" + fields + "}"
}

// constraint returns the terms of a constraint for a value of a type. All of them must hold.
func (w *writer) constraint(c *constraint, of schema.Kind) (terms []string) {
	switch {
	case c.kind == kindRegexp:
		w.imports["regexp"] = true
		terms = append(terms, "regexp.Valid")
	case c.format != nil:
		terms = append(terms, formatInCUE(c.format))
	}
	if c.min != nil {
		terms = append(terms, ">="+w.literal(c.min))
	}
	if c.max != nil {
		terms = append(terms, "<="+w.literal(c.max))
	}
	counter := "strings.%sRunes"
	switch of {
	case schema.List:
		counter = "list.%sItems"
	case schema.Map:
		counter = "struct.%sFields"
	}
	if c.minLength != nil {
		terms = append(terms, w.call(fmt.Sprintf(counter, "Min"), w.literal(c.minLength)))
	}
	if c.maxLength != nil {
		terms = append(terms, w.call(fmt.Sprintf(counter, "Max"), w.literal(c.maxLength)))
	}
	if c.whole != nil {
		terms = append(terms, "=~"+quote(anchored(c.pattern)))
	}
	for _, n := range c.except {
		terms = append(terms, "!="+w.literal(n))
	}
	if c.choices != nil {
		terms = append(terms, "("+strings.Join(w.literals(c.choices), " | ")+")")
	}
	return terms
}

func (w *writer) literals(nodes []*document.Node) (texts []string) {
	for _, n := range nodes {
		texts = append(texts, w.literal(n))
	}
	return texts
}

func formatInCUE(format *schema.Value) string {
	var alternatives []string
	for _, a := range format.Alts {
		var terms []string
		if a.Kind == schema.Int {
			terms = append(terms, fmt.Sprintf(">=%d & <=%d", a.Min, a.Max))
		}
		for _, p := range a.Match {
			terms = append(terms, "=~"+quote(p.Text))
		}
		for _, p := range a.Reject {
			terms = append(terms, "!~"+quote(p.Text))
		}
		alternatives = append(alternatives, strings.Join(terms, " & "))
	}
	if len(alternatives) == 1 {
		return alternatives[0]
	}
	return "(" + strings.Join(alternatives, " | ") + ")"
}

// hasLeftOut reports whether a value, or a part of it, can be unset.
func (d *decl) hasLeftOut() bool {
	if d == nil {
		return false
	}
	inField := slices.ContainsFunc(d.names, func(name string) bool { return d.fields[name].hasLeftOut() })
	return d.leftOut() || inField || d.other.hasLeftOut() || d.item.hasLeftOut()
}

// isSet returns the condition that a reference is set, or that it is not.
func (w *writer) isSet(r *ref, wanted bool) string {
	x := w.ref(r)
	filled := w.call("encoding/json.Marshal", x) + ` !~ #"^(null|""|\[\]|\{\})$"#`
	test := fmt.Sprintf("[if %s != _|_ {%s}, false][0]", x, filled)
	if !wanted {
		return "!" + test
	}
	return test
}

// unlessUnset returns the clause that skips an optional value that nobody has set, or "" if the value is always there.
func (w *writer) unlessUnset(r *ref) string {
	isUnknown := r.decl.loose && w.optional && r.scope == scopeEach
	if !r.decl.leftOut() && !isUnknown {
		return ""
	}
	return "if " + w.ref(r) + " != null "
}

// guard returns the clause under which an expression has a value.
func (w *writer) guard(e *expr) string {
	if !e.whole {
		return ""
	}
	return w.unlessUnset(e.text.refs[0])
}

// guarded returns a field or an item of a list under a clause, which may be empty.
func guarded(clause, text string) string {
	if clause == "" {
		return text
	}
	return clause + "{" + text + "}"
}
