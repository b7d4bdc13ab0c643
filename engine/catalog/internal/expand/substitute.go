package expand

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/placeholder"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/tool"
)

// expand renders an expression into new nodes at its position, and appends what it has substituted to uses, which may be nil.
func (r *renderer) expand(e *expr, in *entry, uses *[]use) *document.Node {
	n := &document.Node{Kind: e.node.Kind, Text: e.node.Text, Line: e.node.Line, Column: e.node.Column, Swallowed: e.node.Swallowed}
	if !r.proceed(n, 0) {
		return n
	}
	for i, child := range e.children {
		switch {
		case r.isUnset(child, in):
			r.leaveOut(n, e, i, in, uses)
		case n.Kind == schema.List:
			r.addItems(n, e, i, in, uses)
		default:
			f := e.node.Fields[i]
			f.Value = r.expand(child, in, uses)
			n.Fields = append(n.Fields, f)
		}
	}
	if n.Kind != schema.String {
		return n
	}
	var out strings.Builder
	if e.template != nil {
		r.execute(e, in, &out)
		n.Template = e.template.file
	}
	for i, literal := range e.text.literals {
		out.WriteString(literal)
		if !r.proceed(n, len(literal)) || i == len(e.text.refs) {
			break
		}
		d := r.lookup(e.text.refs[i], in, n)
		if r.failed() {
			break
		}
		if uses != nil {
			*uses = append(*uses, use{e, d, r})
		}
		if e.whole && (!e.shell || !d.IsScalar()) {
			if e.lead != "" {
				r.noteUnescaped(e, "", d.Text, d)
			}
			return r.copy(d.Node, e)
		}
		value := r.asText(e, e.text.refs[i], d, out.String())
		out.WriteString(value)
		r.proceed(n, len(value))
	}
	n.Text = out.String()
	if e.secrets {
		n.Text = escapeSecrets(n.Text)
	}
	return n
}

// leaveOut handles the ith child of an expression, which is an optional value that nobody has set. A field of a resource becomes
// empty, so that the rules for empty fields refuse it where leaving it out would allow more.
func (r *renderer) leaveOut(n *document.Node, e *expr, i int, in *entry, uses *[]use) {
	child := e.children[i]
	ref := child.text.refs[0]
	d, _ := r.find(ref, in)
	isResource := e.at == "" && n.Kind == schema.Map && uses != nil
	isArgument := (e.at == ".run" || e.at == ".validate") && !ref.splice
	switch {
	case isResource:
		f := e.node.Fields[i]
		f.Value = &document.Node{Kind: schema.Null, Line: child.node.Line, Column: child.node.Column}
		n.Fields = append(n.Fields, f)
		*uses = append(*uses, use{child, d, r})
	case isArgument:
		r.unknown = true
		r.wrong(d, child.node, document.RuleMissing, "the optional value is not set, and the next argument would take its place",
			"set it, give the resource a condition with {set: true}, or splice in a list of arguments")
	}
}

// checkSecretsAreSet reports an unset optional value that is a secret of a resource whose content uses it.
func (r *renderer) checkSecretsAreSet(resource *expr, content string, in *entry) {
	at := slices.IndexFunc(resource.children, func(e *expr) bool { return e.at == ".secrets" })
	if at < 0 {
		return
	}
	secrets := resource.children[at]
	parsed, _ := placeholder.Parse(content) // the check of the resource reports errors
	for i, f := range secrets.node.Fields {
		isUsed := slices.ContainsFunc(parsed.Uses, func(u placeholder.Use) bool { return u.Name == f.Name })
		if child := secrets.children[i]; isUsed && r.isUnset(child, in) {
			r.lookup(child.text.refs[0], in, child.node)
		}
	}
}

// addItems renders the ith item of a list's expression, and appends the result to the list: one item, or those of a spliced list.
func (r *renderer) addItems(list *document.Node, e *expr, i int, in *entry, uses *[]use) {
	// Findings name an item by its index in the result.
	next := func() *expr {
		if len(list.Items) == i {
			return e.children[i]
		}
		moved := *e.children[i]
		moved.at = e.at + "[" + strconv.Itoa(len(list.Items)) + "]"
		return &moved
	}
	item := e.children[i]
	splices := item.whole && (item.text.refs[0].splice || item.text.refs[0].wantsSplice)
	if !splices {
		list.Items = append(list.Items, r.expand(next(), in, uses))
		return
	}
	ref := item.text.refs[0]
	d := r.lookup(ref, in, item.node)
	switch {
	case r.failed():
		return
	case ref.wantsSplice:
		r.wrong(d, item.node, document.RuleType, "a list cannot be one item here", "write ${"+ref.String()+spliceMark+"} there to splice in its entries")
	case d.Kind != schema.List:
		r.wrong(d, item.node, document.RuleType, "this is "+d.Kind.Article()+", and only a list can be spliced", "write a list")
	}
	for index, n := range d.Items {
		if uses != nil {
			*uses = append(*uses, use{next(), d.below(strconv.Itoa(index), n), r})
		}
		if !isUnset(n) {
			list.Items = append(list.Items, r.copy(n, item))
		}
	}
}

// asText returns what a placeholder writes after some text of an expression.
func (r *renderer) asText(e *expr, ref *ref, d datum, before string) string {
	if !d.IsScalar() {
		message, hint := notText(d.Node)
		r.wrong(d, e.node, document.RuleType, message, hint)
	}
	value := plain(d.Node)
	if ref.filter == "" {
		r.noteUnescaped(e, before, value, d)
	} else {
		var err error
		value, err = filtered(e.lead+before, value, ref.filter)
		if err != nil {
			message, hint, _ := strings.Cut(err.Error(), "; ")
			r.wrong(d, e.node, document.RuleValue, message, hint)
		}
	}
	switch {
	case ref.element.vanishes(value):
		r.wrong(d, e.node, document.RuleValue, strconv.Quote(schema.Clip(value))+" would drop an element of a path", "give a name, or leave the resource out with when")
	case e.regexp && value == "":
		r.wrong(d, e.node, document.RuleValue, "an empty value would let the regular expression match other lines", "give a text, or leave the resource out with when")
	case e.regexp:
		return regexp.QuoteMeta(value)
	case e.shell:
		return tool.InSingleQuotes(value)
	}
	return value
}

// copy returns a value in place of a placeholder.
func (r *renderer) copy(from *document.Node, e *expr) *document.Node {
	literal := func(s string) string {
		if r.proceed(e.node, len(s)) && e.secrets {
			return escapeSecrets(s)
		}
		return s
	}
	n := &document.Node{Kind: from.Kind, Text: literal(plain(from)), Line: e.node.Line, Column: e.node.Column}
	if r.failed() {
		return n
	}
	for _, item := range from.Items {
		if !isUnset(item) {
			n.Items = append(n.Items, r.copy(item, e))
		}
	}
	for _, f := range from.Fields {
		if !isUnset(f.Value) {
			n.Add(literal(f.Name), r.copy(f.Value, e))
		}
	}
	return n
}
