package expand

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog/internal/layers"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// constraints adds a role's constraints to the declarations of its values, and checks the defaults against them.
func (c *compiler) constraints(all *document.Node) {
	if all == nil || c.failed() {
		return
	}
	// A constraint can declare the type or the fields of a value, which those of its parts need.
	byDepth := slices.SortedStableFunc(slices.Values(all.Fields), func(a, b document.Field) int {
		return strings.Count(a.Name, ".") - strings.Count(b.Name, ".")
	})
	for _, f := range byDepth {
		key := &document.Node{Line: f.Line, Column: f.Column}
		rule := c.constraint(f.Value, key, "constraints."+schema.Clip(f.Name))
		if !c.Has(rule.path) {
			c.role.values = c.constrain(c.role.values, strings.Split(f.Name, "."), rule)
		}
	}
	if !c.failed() {
		c.checkDefaults(c.role.values, "values")
	}
}

// refuse reports a mistake in a constraint, unless it has one already.
func (c *compiler) refuse(rule *constraint, kind, message, hint string) {
	if !c.Has(rule.path) {
		c.At(rule.at, kind, rule.path, message, hint)
	}
}

// constraint reads a constraint whose fields have the right types.
func (c *compiler) constraint(n, key *document.Node, path string) *constraint {
	rule := &constraint{
		at: key, path: path, kind: n.Str("kind"), pattern: n.Str("pattern"), message: n.Str("message"), fields: n.Get("fields"),
		min: n.Get("min"), max: n.Get("max"), minLength: n.Get("min_length"), maxLength: n.Get("max_length"),
		choices: n.List("choices"), except: n.List("except"),
	}
	if optional := n.Get("optional"); optional != nil {
		rule.optional, _ = document.Boolean(optional.Text)
	}
	if restricts := n.Get("restricts"); restricts != nil {
		rule.restricts, _ = document.Boolean(restricts.Text)
	}
	if format := schema.Definitions.Formats.Field(rule.kind); format != nil {
		rule.format = &format.Value
	}
	if n.Get("choices") != nil && len(rule.choices) == 0 {
		c.refuse(rule, document.RuleValue, "choices is empty, so nothing would be allowed", "list the allowed values, or delete the field")
	}
	if n.Get("pattern") != nil {
		_, err := regexp.Compile(rule.pattern) // anchoring could balance its parentheses
		if err == nil {
			rule.whole, err = regexp.Compile(anchored(rule.pattern))
		}
		if err != nil {
			c.refuse(rule, document.RuleValue, "pattern: "+strings.TrimPrefix(err.Error(), "error parsing regexp: "), "write a regular expression in the syntax of RE2")
		}
	}
	c.checkLimits(rule, rule.min, rule.max)
	c.checkLimits(rule, rule.minLength, rule.maxLength)
	if keys := n.Get("keys"); keys != nil {
		rule.keys = c.constraint(keys, key, path)
		c.checkFits(rule.keys, ofKind(schema.String))
	}
	return rule
}

func (c *compiler) checkLimits(rule *constraint, low, high *document.Node) {
	for _, limit := range []*document.Node{low, high} {
		if limit != nil && (number(limit) == nil || document.LeadingZero(limit)) {
			c.refuse(rule, document.RuleType, "a limit is a number, without quotes or a leading zero", "write one such as min: 1")
			return
		}
	}
	if low != nil && !between(number(low), nil, high) {
		c.refuse(rule, document.RuleValue, "the lower limit is above the upper one, so nothing would be allowed", "swap them")
	}
}

// constrain returns a declaration with a constraint for what is at a path below it. It changes only copies, because the entries of a
// mapping share the declarations of "*".
func (c *compiler) constrain(shared *decl, path []string, rule *constraint) *decl {
	d := new(*shared)
	if len(path) == 0 {
		c.attach(d, rule)
		return d
	}
	name, rest := path[0], path[1:]
	d.fields = maps.Clone(d.fields)
	switch {
	case name == anyName && d.Kind == schema.List:
		d.item = c.constrain(cmp.Or(d.item, anything), rest, rule)
	case name == anyName && d.Kind == schema.Map:
		if d.other != nil {
			d.other = c.constrain(d.other, rest, rule)
		}
		for _, field := range d.names {
			d.fields[field] = c.constrain(d.fields[field], rest, rule)
		}
	case d.fields[name] != nil:
		d.fields[name] = c.constrain(d.fields[name], rest, rule)
	case name == anyName:
		c.refuse(rule, document.RuleType, "only a list or a mapping has entries", "give the value the default [] or {}, or a constraint with kind: list or kind: mapping")
	case d.Kind == schema.List:
		c.refuse(rule, document.RuleUnknown, "a list has no field "+schema.Printable(name), "write * for its entries, and declare their fields with fields")
	default:
		hint := `declare it under values; the key "*" declares the entries of a mapping, and the constraint fields those of a list`
		c.refuse(rule, document.RuleUnknown, "the role has no value "+schema.Printable(name)+" here", cmp.Or(schema.DidYouMean(name, d.names), hint))
	}
	return d
}

// attach adds a constraint to the declaration of its value.
func (c *compiler) attach(d *decl, rule *constraint) {
	if kind := rule.valueType(); d.Kind == schema.Null && kind != schema.Null {
		d.giveType(kind, rule)
	}
	c.checkFits(rule, d)
	if rule.fields != nil && d.Kind == schema.List {
		d.item = c.declare(rule.fields, nil, rule.path+".fields", "")
	}
	d.optional = d.optional || rule.optional
	d.restricts = d.restricts || rule.restricts
	d.constraints = append(slices.Clip(d.constraints), rule)
}

// giveType gives a type to a value without a default.
func (d *decl) giveType(kind schema.Kind, rule *constraint) {
	at := cmp.Or(d.positioned(), rule.at)
	d.Node = &document.Node{Kind: kind, Line: at.Line, Column: at.Column}
	d.loose = false
	switch {
	case rule.kind == kindSecret:
		reference := &document.Node{Kind: schema.String, Line: at.Line, Column: at.Column}
		d.Add("secret_ref", reference)
		d.names = []string{"secret_ref"}
		d.fields = map[string]*decl{"secret_ref": {Node: reference, noDefault: true}}
	case kind == schema.Map:
		d.other = anything
	}
}

// checkFits refuses the fields of a constraint that mean nothing for the type of its value.
func (c *compiler) checkFits(rule *constraint, d *decl) {
	misfit := func(field, what string) {
		found := "the value is " + d.Kind.Wanted()
		if d.Kind == schema.Null {
			found = "the value has no type"
		}
		c.refuse(rule, document.RuleType, field+" is for "+what+", but "+found, "correct the constraint or the default; with the default ~, kind gives the type")
	}
	isNumber := d.Kind == schema.Int || d.Kind == schema.Float
	isCollection := d.Kind == schema.List || d.Kind == schema.Map
	switch wanted := rule.valueType(); {
	case rule.kind != "" && d.Kind != wanted:
		misfit("kind: "+rule.kind, wanted.Wanted())
	case cmp.Or(rule.min, rule.max) != nil && !isNumber:
		misfit("a range", "a number")
	case cmp.Or(rule.minLength, rule.maxLength) != nil && !isCollection && d.Kind != schema.String:
		misfit("a length", "a text, a list or a mapping")
	case rule.whole != nil && d.Kind != schema.String:
		misfit("pattern", "a text")
	case rule.keys != nil && d.Kind != schema.Map:
		misfit("keys", "a mapping")
	case rule.keys != nil && d.other == nil:
		c.refuse(rule, document.RuleValue, "keys has no effect, because the mapping takes no further entries", `declare them with the key "*" under values`)
	case rule.fields != nil && d.Kind != schema.List:
		misfit("fields", "a list")
	case rule.restricts && d.Kind != schema.List:
		misfit("restricts", "a list")
	case len(rule.choices)+len(rule.except) > 0 && isCollection:
		c.refuse(rule, document.RuleType, "choices and except are for a single value", "add .* to the path for the entries")
	}
	for _, constant := range slices.Concat(rule.choices, rule.except) {
		if d.Kind == schema.String && constant.IsScalar() {
			constant.Kind = schema.String // as typed
		} else if message, hint := unusable(constant); message != "" {
			c.refuse(rule, document.RuleValue, message, hint)
		}
		if !constant.IsScalar() || !d.accepts(constant.Kind) {
			c.refuse(rule, document.RuleType, "a choice or an exception is "+constant.Kind.Article()+", which the value never is", "write it in the type of the value")
		}
	}
}

// checkDefaults reports the defaults that violate their constraints, and completes the entries of default lists. A list or a mapping
// with too few entries is no mistake: hosts must then set it.
func (c *compiler) checkDefaults(d *decl, at string) {
	for _, name := range d.names {
		c.checkDefaults(d.fields[name], schema.Join(at, name))
	}
	if d.other != nil {
		c.checkDefaults(d.other, at+"."+anyName)
	}
	if d.item != nil {
		c.checkDefaults(d.item, at+"."+anyName)
		c.completeEntries(d, at)
	}
	if d.noDefault || !d.IsScalar() || d.optional && !isSet(d.Node) {
		return
	}
	for _, rule := range d.constraints {
		if !rule.allows(d.Node) && !c.Has(at) {
			hint := "correct it, or write ~ to require a value"
			if !isSet(d.Node) {
				hint = "add optional: true to the constraint if the value may be empty"
			}
			c.At(d.Node, document.RuleValue, at, "the default is not "+rule.describe(d.Kind), hint)
		}
	}
}

// completeEntries gives the entries of a default list the defaults of their fields.
func (c *compiler) completeEntries(d *decl, at string) {
	if len(d.Items) == 0 {
		return
	}
	r := &renderer{role: c.role}
	list := &layers.Setting{Node: d.Node}
	completed := r.resolveList(d, list, nil)
	for _, p := range r.problems {
		in, below, _ := list.Within(p.Path)
		hint := "the constraints want " + p.Rule
		if p.Kind == document.RuleUnknown {
			hint = "the fields are " + p.Hint
		}
		c.At(in.Node, p.Kind, at+below, "the default does not meet the constraints", hint)
	}
	if !r.failed() {
		d.Node = completed
	}
}
