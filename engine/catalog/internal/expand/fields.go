package expand

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/placeholder"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/manifest/validate"
)

// resource compiles a resource, and checks its fields that have no placeholder.
func (c *compiler) resource(it *item, n *document.Node, at string) {
	if it.typ = c.loader.TypeOf(&validate.Checker{Report: c.Report}, n, at); it.typ == nil {
		return
	}
	e := &expr{node: n}
	for i, f := range n.Fields {
		field := expr{node: f.Value, at: "." + f.Name}
		if f.Name == "value" && n.Get("key") != nil {
			field.lead = n.Str("key") + "="
		}
		if f.Name == "template" && it.typ.Def.Field(f.Name) == nil {
			target := c.templateField(it.typ, n, at)
			if target == "" {
				c.Add(f.Line, f.Column, document.RuleUnknown, at, "the type "+it.typ.Name+" has no text for a template", "write placeholders in its fields, or use type: file")
				return
			}
			n.Fields[i].Name, field.at, field.dynamic = target, "."+target, true
			field.secrets, field.template = n.Get("secrets") != nil, c.template(f.Value, at+".template")
			c.noteTested(field.template)
			e.children = append(e.children, &field)
			continue
		}
		if def := it.typ.Def.Field(f.Name); def != nil {
			field.def = &def.Value
		}
		field.shell, field.secrets = runByShell(it.typ, f.Name), n.Get("secrets") != nil && slices.Contains(secretFields, f.Name)
		field.command, field.path = field.shell, slices.Contains(it.typ.Def.PathFields(), f.Name)
		field.regexp = slices.ContainsFunc(it.typ.Rules, func(r schema.Rule) bool { return r.Expression == f.Name })
		e.children = append(e.children, c.expr(field, at))
	}
	it.resource = e
	each(n, func(n *document.Node) { it.action = cmp.Or(it.action, c.role.literalAction(n.Text)) })
	if it.action == "" {
		c.noteStray(n)
	}
	static := &document.Report{File: c.File}
	(&validate.Checker{Report: static}).Structure(n, it.typ.Def, at)
	for _, f := range static.Findings {
		if !slices.ContainsFunc(e.children, func(field *expr) bool { return field.dynamic && within(f.Path, at+field.at) }) {
			c.Findings = append(c.Findings, f)
		}
	}
}

// within reports whether the path of a field is another one or below it.
func within(path, outer string) bool {
	rest, is := strings.CutPrefix(path, outer)
	return is && (rest == "" || rest[0] == '.' || rest[0] == '[')
}

// templateField returns the field of a resource that its template fills, or "" if the type has none.
func (c *compiler) templateField(t *schema.Type, n *document.Node, at string) string {
	for _, name := range []string{"content", "block", "rules"} {
		if f := t.Def.Field(name); f == nil || f.Alts[0].Made != nil {
			continue
		}
		for _, other := range []string{name, "source"} {
			if n.Get(other) != nil {
				c.At(n.Get(other), document.RuleFields, at+"."+other, "template and "+other+" together", "keep one")
			}
		}
		return name
	}
	return ""
}

// expr compiles the node of e. resource is the path of its resource.
func (c *compiler) expr(e expr, resource string) *expr {
	n := e.node
	add := func(child expr) {
		child.secrets, child.command, child.lead = e.secrets, e.command || child.shell, e.lead
		compiled := c.expr(child, resource)
		e.children, e.dynamic = append(e.children, compiled), e.dynamic || compiled.dynamic
	}
	var alt *schema.Alt
	if e.def != nil {
		alt = e.def.Of(n.Kind)
	}
	for i, item := range n.Items {
		child := expr{node: item, at: e.at + "[" + strconv.Itoa(i) + "]", isItem: true}
		if t, _ := parseText(item.Text); e.shell && !t.whole() {
			child.shell = isScript(document.Texts(n.Items[max(0, i-lookBack):i]), item.Text)
		}
		if alt != nil {
			child.def = alt.Items
		}
		add(child)
	}
	for _, f := range n.Fields {
		if p := Placeholder(f.Name); p != "" {
			c.Add(f.Line, f.Column, document.RuleValue, resource+e.at, "a key cannot have a placeholder", "take the whole mapping from a value; "+toCUE)
		}
		child := expr{node: f.Value, at: schema.Join(e.at, f.Name), def: fieldOf(alt, f.Name)}
		child.shell = child.at == healthCommand
		add(child)
	}
	if n.Kind == schema.String {
		c.text(&e, resource+e.at)
	}
	return &e
}

// fieldOf returns the definition of a mapping's field, or nil if it is unknown.
func fieldOf(a *schema.Alt, name string) *schema.Value {
	if a == nil {
		return nil
	}
	if f := a.Field(name); f != nil {
		return &f.Value
	}
	for i := range a.Labels {
		if l := &a.Labels[i]; schema.Meets(name, l.Match, l.Reject) {
			return &l.Value
		}
	}
	return nil
}

func (c *compiler) text(e *expr, at string) {
	var err error
	if e.text, err = parseText(e.node.Text); err != nil {
		c.wrong(e.node, at, err)
	}
	e.dynamic = err != nil || len(e.text.refs) > 0
	if len(e.text.refs) == 0 {
		e.secrets = false
		return
	}
	e.whole = e.text.whole() && e.text.refs[0].filter == ""
	for i, r := range e.text.refs {
		if e.path || e.command {
			r.element = elementAt(e.text, i, e.command)
		}
		if c.bind(r, e.node, at) {
			c.checkUse(e, i, at)
		}
	}
	if e.shell {
		if err := quoteForShell(e.text); err != nil {
			c.wrong(e.node, at, err)
		}
	}
	for i, literal := range e.text.literals {
		if !e.secrets {
			break
		}
		if _, err := placeholder.Parse(literal); err != nil || strings.Contains(literal, "\x00") {
			c.At(e.node, document.RuleValue, at, "a text with secrets has NUL, or a malformed ${secret:NAME}", "NAME cannot come from a value; take the reference in the field secrets from one")
		}
		e.text.literals[i] = markSecrets(literal)
	}
}

// checkUse refuses a placeholder of an expression that cannot be substituted where it is.
func (c *compiler) checkUse(e *expr, i int, at string) {
	r := e.text.refs[i]
	isCollection := r.decl.Kind == schema.Map || r.decl.Kind == schema.List
	takesNoList := e.def != nil && e.def.Of(schema.List) == nil
	switch {
	case r.splice && (!e.whole || !e.isItem):
		c.At(e.node, document.RuleValue, at, r.String()+": a list can be spliced only as a whole item of another list", `write [a, "${`+r.String()+`...}"]`)
	case r.splice && r.decl.Kind != schema.List && r.decl.Kind != schema.Null:
		c.At(e.node, document.RuleType, at, r.String()+" is "+r.decl.Kind.Article()+", and only a list can be spliced", "delete the dots")
	case !r.splice && e.whole && e.isItem && takesNoList && r.decl.Kind == schema.List:
		r.wantsSplice = true // an error only on a host that gets the resource
	case !e.whole && isCollection:
		message, hint := notText(r.decl.Node)
		c.At(e.node, document.RuleType, at, r.String()+": "+message, hint)
	case !e.shell && quotesTwice(e.text, i):
		c.At(e.node, document.RuleValue, at, r.String()+": the filter shell writes its own quotes", "delete the quotes around the placeholder")
	}
}

// notText explains why a mapping or a list cannot be a part of a text.
func notText(n *document.Node) (message, hint string) {
	if n.Get("secret_ref") != nil {
		return "the text would contain a secret reference, not the secret", "write ${secret:NAME} in the text, and pass the reference in the field secrets"
	}
	return n.Kind.Article() + " cannot be a part of a text",
		"name one field, loop with for_each, or use join, range or toJson in a template; " + toCUE
}
