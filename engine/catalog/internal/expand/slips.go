package expand

import (
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/lazy"
)

// slip returns the warning about a condition or a template that is valid, but does not do what it seems to do.
func slip(at drift.Position, message, hint string) manifest.Pitfall {
	return manifest.Pitfall{At: at, Rule: manifest.RuleSlip, Uncertain: true, OfValue: true, Message: message, Hint: hint}
}

// noteSlip records a slip that holds for every host. A template that several resources use reports it once.
func (ro *Role) noteSlip(at drift.Position, message, hint string) {
	found := slip(at, message, hint)
	if !slices.Contains(ro.slips, found) {
		ro.slips = append(ro.slips, found)
	}
}

// expression matches a text that is written like a negation, a comparison or alternatives.
var expression = lazy.Regexp(`^(?:!|!=|==|[<>]=?|not ) *\w|^[\w.-]+(?: *\|+ *| or |, *)[\w.-]`)

// reviewWanted records a constant of a condition that the value cannot have, or that looks like an expression.
func (c *compiler) reviewWanted(r *ref, want *document.Node) {
	isDeclared := plain(want) == r.decl.Text || slices.ContainsFunc(r.decl.constraints, func(rule *constraint) bool { return listed(want, rule.choices) })
	if isDeclared || !want.IsScalar() {
		return
	}
	at := drift.Position{File: c.File, Line: want.Line, Column: want.Column}
	isHostPattern := r.isFact() && strings.Contains(want.Text, "*")
	if expression().MatchString(want.Text) || isHostPattern {
		c.role.noteSlip(at, fmt.Sprintf("when compares %s with the literal text %q", r, schema.Clip(want.Text)),
			"there are no expressions or patterns; write {not: VALUE} to exclude a value, or a list for several values")
		return
	}
	if r.decl.optional && !isSet(want) {
		return
	}
	for _, rule := range r.decl.constraints {
		if !rule.allows(want) {
			c.role.noteSlip(at, fmt.Sprintf("%s is never %s, because it must be %s", r, schema.Clip(want.Text), rule.describe(r.decl.Kind)),
				"correct the condition or the constraint")
			return
		}
	}
}

// reviewKey records a constant key of index that none of the mappings can have. Unlike a name after a dot, it is no error for Go.
func (f testFinder) reviewKey(in slots, key string, offset int) {
	isClosedMapping := func(p *slot) bool { return p.decl != nil && p.decl.Kind == schema.Map && p.decl.field(key) == nil }
	mayHaveKey := slices.ContainsFunc(in, func(p *slot) bool { return !isClosedMapping(p) })
	if len(in) == 0 || mayHaveKey {
		return
	}
	hint := schema.DidYouMean(key, in[0].decl.names)
	if hint == "" {
		hint = "declare it under values, or delete it here"
	}
	f.role.noteSlip(f.position(offset), fmt.Sprintf("there is no key %q, so index yields nothing and a condition is always false", schema.Clip(key)), hint)
}

// reviewOrder records a call of a function for texts that has a value first and a constant last, as Go's package strings would take them.
func (f testFinder) reviewOrder(function string, args []term, offset int) {
	wanted := 2
	if function == "replace" {
		wanted = 3
	}
	isSwapped := len(args) == wanted && len(args[0].slots) > 0 && args[wanted-1].key != nil
	if isSwapped && slices.Contains(textFunctions, function) {
		f.role.noteSlip(f.position(offset), function+" takes the text last, so it works on the constant here",
			`move the value to the end, or pipe it, as in {{.values.name | trimPrefix "www."}}`)
	}
}

// position returns the line of an offset in the template.
func (f testFinder) position(offset int) drift.Position {
	return drift.Position{File: f.of.file, Line: 1 + strings.Count(f.of.source[:offset], "\n"), Column: 1}
}

// falseTexts returns a slip for each text such as "false" that the templates only test, because they take it as true.
func (r *renderer) falseTexts() (found []manifest.Pitfall) {
	var visit func(d datum, of slots, key string)
	visit = func(d datum, of slots, key string) {
		if d.Node == nil || len(of) == 0 {
			return
		}
		if readsAsFalse(d) && of.areOnlyTested(key) {
			o := r.origin(d)
			found = append(found, slip(drift.Position{File: o.File, Line: o.Line, Column: o.Column},
				fmt.Sprintf("%s is the text %q, which a template of the role %s takes as true", o.name, d.Text, r.role.root.Str("role")),
				`compare it in the template, as in {{if eq .host.labels.public "true"}}, or make it empty`))
		}
		for i, item := range d.Items {
			name := fmt.Sprint(i)
			visit(d.below(name, item), of.known(name), name)
		}
		for _, f := range d.Fields {
			visit(d.below(f.Name, f.Value), of.known(f.Name), f.Name)
		}
	}
	visit(datum{r.values, []string{"values"}}, slots{r.role.tested}, "")
	visit(datum{r.host, []string{scopeHost}}, slots{r.role.testedHost}, "")
	visit(datum{r.selected, []string{scopeSelection}}, slots{r.role.testedSelections}, "")
	return found
}

// readsAsFalse reports whether a datum is a text that a reader takes as false. A value gets such a text only in quotes, and words such
// as "no" are then meant as text. A label is a text in any case, and a shared value becomes one without an error.
func readsAsFalse(d datum) bool {
	if d.Kind != schema.String {
		return false
	}
	if d.path[0] == "values" {
		return strings.EqualFold(d.Text, "false")
	}
	truth, isBoolean := document.Boolean(d.Text)
	return isBoolean && !truth || d.Text == "0"
}

// grantedDatabase matches the database in a grant such as "SELECT ON shop.*". A pattern with % does not match.
var grantedDatabase = lazy.Regexp("(?i) ON (?:(?:TABLE|FUNCTION|PROCEDURE) )?`?([^`.*%]+)`?\\.")

// serversDatabases are the databases that a server has from its installation, and the keywords of pg_hba.conf.
var serversDatabases = []string{"mysql", "sys", "information_schema", "performance_schema", "postgres", "template1", "replication", "sameuser", "samerole"}

// unknownDatabases returns a slip for each grant or client that names none of the databases of a role that has the value databases.
func (r *renderer) unknownDatabases() (found []manifest.Pitfall) {
	databases := r.values.Get("databases")
	if databases == nil || databases.Kind != schema.Map {
		return nil
	}
	var names []string
	for _, f := range databases.Fields {
		names = append(names, f.Name)
	}
	var visit func(d datum)
	visit = func(d datum) {
		for _, entry := range entriesOf(d) {
			visit(entry)
		}
		name := namedDatabase(d)
		if name == "" || slices.Contains(names, name) || slices.Contains(serversDatabases, name) {
			return
		}
		o := r.origin(d)
		hint := schema.DidYouMean(name, names)
		if hint == "" {
			hint = "correct the name, or add it to databases"
		}
		p := slip(drift.Position{File: o.File, Line: o.Line, Column: o.Column}, fmt.Sprintf("%s names the database %s, which is not declared", o.name, schema.Printable(name)), hint)
		p.UnlessID = "database:" + name
		found = append(found, p)
	}
	for _, value := range entriesOf(datum{r.values, []string{"values"}}) {
		if value.Node != databases {
			visit(value)
		}
	}
	return found
}

// namedDatabase returns the database in the field database of an entry, or in one of its grants. It returns "" for other values.
func namedDatabase(d datum) string {
	const ofEntry = 4 // values, the list or mapping, the entry, and its field
	if d.Kind != schema.String || len(d.path) < ofEntry {
		return ""
	}
	switch d.path[ofEntry-1] {
	case "database":
		return d.Text
	case "grants":
		match := grantedDatabase().FindStringSubmatch(d.Text)
		if match != nil {
			return strings.ReplaceAll(match[1], `\_`, "_")
		}
	}
	return ""
}
