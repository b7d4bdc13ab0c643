package expand

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/engine/catalog/internal/layers"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// unsetMark is the text of an optional value that nobody has set. It tells that value from an empty one, which is an error to use.
const unsetMark = "\x00"

func isUnset(n *document.Node) bool { return n.Kind == schema.Null && n.Text == unsetMark }

// isSet reports whether a value is there and not empty. false and 0 are set.
func isSet(n *document.Node) bool {
	if n == nil {
		return false
	}
	switch n.Kind {
	case schema.Null:
		return false
	case schema.String:
		return n.Text != ""
	case schema.List, schema.Map:
		return length(n) > 0
	}
	return true
}

// resolve returns a value with the defaults of what the setting, which may be nil, leaves out. Mappings are sorted by key.
func (r *renderer) resolve(d *decl, s *layers.Setting, path []string) *document.Node {
	if s == nil {
		s = d.derivedOn(r.request)
	}
	isEmpty := s == nil || s.Node.Kind == schema.Null
	switch {
	case s != nil && d.restricts && (isEmpty || hasLostEntries(s)):
		r.refuse(d, path, emptyRestriction(d, s))
		return d.Node
	case s == nil && d.derived != nil:
		r.unknown = true
		r.refuse(d, path, evaluate.Problem{Kind: document.RuleMissing, Rule: d.rule(),
			Hint: "set it, or give the host what its default " + string(d.derived.JSON()) + " names"})
		return d.Node
	case isEmpty && d.leftOut():
		return &document.Node{Kind: schema.Null, Text: unsetMark, Line: d.Line, Column: d.Column}
	case s == nil && d.noDefault:
		r.unknown = true
		r.refuse(d, path, evaluate.Problem{Kind: document.RuleMissing, Rule: d.rule(), Hint: d.message()})
		return d.Node
	case s != nil && r.role.misleads(d, s, path[1:]):
		r.refuse(d, path, evaluate.Problem{Kind: document.RuleType, Rule: d.rule(),
			Message: s.Node.Text + " would be a text, which a condition of the role takes as true", Hint: `put it in quotes to keep the text, or write "" to make the condition false`})
		return d.Node
	case s != nil && !d.accepts(s.Node.Kind):
		r.refuse(d, path, evaluate.Problem{Kind: document.RuleType, Rule: d.rule(), Hint: typeHint(d, s.Node)})
		return d.Node
	}

	before := len(r.problems)
	var value *document.Node
	switch {
	case s == nil && d.Kind != schema.Map:
		value = d.Node
	case s == nil || s.Node.Kind == schema.Map:
		value = r.resolveMapping(d, s, path)
	case s.Node.Kind == schema.List && d.item != nil:
		value = r.resolveList(d, s, path)
	default:
		value = s.Node
		r.checkSpelling(d, value, path)
	}

	// The compiler has checked the other defaults.
	isChecked := s == nil && value.IsScalar()
	if len(r.problems) == before && !isChecked {
		r.checkConstraints(d, value, path, s != nil)
	}
	r.checkKeys(d, value, path)
	return value
}

// hasLostEntries reports whether a list is empty although nobody has written it as [].
func hasLostEntries(s *layers.Setting) bool {
	isEmptyOnHost := s.Node.Written != nil && s.Node.Kind == schema.List && len(s.Node.Items) == 0
	return s.Node.CommentedOut || s.IsEmptied || isEmptyOnHost
}

// emptyRestriction returns the problem of a list that has lost its last entry.
func emptyRestriction(d *decl, s *layers.Setting) evaluate.Problem {
	p := evaluate.Problem{Kind: document.RuleType, Rule: d.rule(),
		Message: "this is empty, and leaving it out would allow more", Hint: "add an entry; write [] only if you mean that"}
	if s.IsEmptied {
		p.Kind = document.RuleValue
		p.Message = "drop_values removes the last entry, which would allow more"
	}
	return p
}

// misleads reports whether a setting is a boolean for a text that a condition tests. The text "false" is not empty. path is the
// name of the setting among the values.
func (ro *Role) misleads(d *decl, s *layers.Setting, path []string) bool {
	truth, _ := document.Boolean(s.Node.Text)
	isOff := s.Node.Switch && !truth // yes and on are words of many programs, and the condition takes them as they are meant
	isBoolean := s.Node.Kind == schema.Bool || isOff
	isChoice := slices.ContainsFunc(d.constraints, func(c *constraint) bool { return listed(s.Node, c.choices) })
	return isBoolean && d.Kind == schema.String && ro.tested.isTested(path, s.Key.Name) && !isChoice
}

// refuse adds a problem with the value at a path.
func (r *renderer) refuse(d *decl, path []string, p evaluate.Problem) {
	p.Path = slices.Clone(path)
	if p.File == "" {
		p.Place = r.place(cmp.Or(d.positioned(), r.role.values.Node))
	}
	p.Rule = cmp.Or(p.Rule, "a value with one meaning")
	r.problems = append(r.problems, p)
}

// typeHint returns the advice for a value of the wrong type.
func typeHint(d *decl, n *document.Node) string {
	switch {
	case d.Kind == schema.String && n.IsScalar():
		return "put it in quotes"
	case d.Kind == schema.Map && n.Kind == schema.Null && !d.noDefault:
		return "write {} for the defaults"
	}
	return d.message()
}

// checkSpelling refuses the parts of a value that could be read in two ways.
func (r *renderer) checkSpelling(d *decl, value *document.Node, path []string) {
	isPlainInteger := d.Kind == schema.Int && !document.LeadingZero(value)
	isWord := d.Kind == schema.String && value.Switch
	if d.Kind == schema.Bool || isPlainInteger || isWord {
		return
	}
	each(value, func(n *document.Node) {
		message, hint := unusable(n)
		if message == "" {
			return
		}
		if d.Kind == schema.Float || d.Kind == schema.Int { // quotes do not help: the value is converted to a number
			hint = "write the number in its usual form, or quote the role's default to keep values as typed"
		}
		r.refuse(d, path, evaluate.Problem{Kind: document.RuleValue, Message: message, Hint: hint})
	})
}

func (r *renderer) resolveList(d *decl, s *layers.Setting, path []string) *document.Node {
	out := &document.Node{Kind: schema.List, Line: s.Node.Line, Column: s.Node.Column, Written: s.Node.Written}
	for i, item := range s.Items() {
		out.Items = append(out.Items, r.resolve(d.item, item, append(path, strconv.Itoa(i))))
	}
	return out
}

func (r *renderer) resolveMapping(d *decl, s *layers.Setting, path []string) *document.Node {
	out := &document.Node{Kind: schema.Map, Line: d.Line, Column: d.Column}
	add := func(key document.Field, of *decl, s *layers.Setting) {
		key.Value = r.resolve(of, s, append(path, key.Name))
		out.Fields = append(out.Fields, key)
	}
	set := map[string]bool{}
	if s != nil {
		out.Line, out.Column = s.Node.Line, s.Node.Column
		out.Written = s.Node.Written
		for entry := range s.Entries() {
			name := entry.Key.Name
			set[name] = true
			if of := d.field(name); of != nil {
				add(entry.Key, of, entry)
				continue
			}
			r.problems = append(r.problems, evaluate.Problem{Kind: document.RuleUnknown, Path: append(slices.Clone(path), name), Hint: strings.Join(d.names, ", "), Place: r.place(d.Node)})
		}
	}
	for _, name := range d.names {
		if of := d.fields[name]; !set[name] {
			add(document.Field{Name: name, Line: of.Line, Column: of.Column}, of, nil)
		}
	}
	if message, hint := unusable(out); message != "" {
		r.refuse(d, path, evaluate.Problem{Kind: document.RuleValue, Message: message, Hint: hint})
	}
	slices.SortFunc(out.Fields, byName)
	return out
}

// checkConstraints reports the first constraint that a value violates. isGiven is false for a default.
func (r *renderer) checkConstraints(d *decl, value *document.Node, path []string, isGiven bool) {
	if d.optional && !isSet(value) {
		return
	}
	for _, c := range d.constraints {
		if !c.allows(value) {
			p := evaluate.Problem{Kind: document.RuleValue, Rule: c.describe(d.Kind), Hint: c.message, Place: r.place(c.at)}
			if !isGiven { // the default has too few entries
				r.unknown = true
				p.Kind = document.RuleMissing
			}
			if isSelectedAddress(value) {
				p.Message = "the address " + value.Text + " of a selected host is not allowed"
				p.Hint = "change it in that host's record"
			}
			r.refuse(d, path, p)
			return
		}
	}
}

// checkKeys reports each key of a mapping that is not allowed.
func (r *renderer) checkKeys(d *decl, value *document.Node, path []string) {
	for _, c := range d.constraints {
		for _, key := range c.wrongKeys(d, value) {
			r.refuse(d, append(path, key.Name), evaluate.Problem{Kind: document.RuleValue, Message: "this key is not allowed",
				Rule: c.keys.describe(schema.String), Hint: cmp.Or(c.keys.message, c.message), Place: r.place(c.at)})
		}
	}
}

// Wanted returns the types that the role declares for the values in a setting.
func (ro *Role) Wanted(s *layers.Setting) *evaluate.Shape {
	shape := ro.values.shape()
	ro.addShapes(shape, ro.values, s, nil)
	return shape
}

func (d *decl) shape() *evaluate.Shape {
	shape := &evaluate.Shape{Kinds: []string{string(d.Kind)}, Fields: map[string]*evaluate.Shape{}}
	if d.Kind == schema.Float {
		shape.Kinds = append(shape.Kinds, string(schema.Int))
	}
	return shape
}

// addShapes adds the types of what is in a setting to its shape. The entries of a list share one shape.
func (ro *Role) addShapes(shape *evaluate.Shape, d *decl, s *layers.Setting, path []string) {
	if d.item != nil && d.item.Kind != schema.Null {
		shape.Items = cmp.Or(shape.Items, d.item.shape())
		for i, item := range s.Items() {
			ro.addShapes(shape.Items, d.item, item, append(path, strconv.Itoa(i)))
		}
	}
	for entry := range s.Entries() {
		name := entry.Key.Name
		of := d.field(name)
		if of == nil || of.Kind == schema.Null || ro.misleads(of, entry, append(path, name)) {
			continue
		}
		// An empty field counts as left out. That must not drop an entry such as a site, nor a host's way to unset a group's value.
		staysEmpty := d.fields[name] == nil || of.leftOut() || of.restricts
		if entry.Node.Kind == schema.Null && staysEmpty {
			continue
		}
		shape.Fields[name] = cmp.Or(shape.Fields[name], of.shape())
		ro.addShapes(shape.Fields[name], of, entry, append(path, name))
	}
}
