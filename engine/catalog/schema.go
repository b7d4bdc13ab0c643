package catalog

import (
	"cmp"
	"fmt"
	"gyrum.ai/engine/internal/lazy"
	"slices"
	"strconv"
	"strings"
)

// checker checks nodes against the table of definitions.
type checker struct {
	*report
	// silent is greater than 0 while the checker is inside a value that may contain a secret. Messages contain no
	// values then.
	silent int
}

// structure checks a mapping against the definition of a struct.
func (c *checker) structure(n *node, a *alt, path string) {
	if n.kind != kindMap {
		c.at(n, RuleType, path, "this is "+n.kind.article()+", not a mapping of fields", "write name: value, a field a line")
		return
	}
	if a.Open {
		return
	}
	for i := range n.fields {
		f := &n.fields[i]
		at := join(path, f.name)
		if def := a.field(f.name); def != nil {
			c.hush(&def.value, func() { c.value(f.value, &def.value, at) })
			continue
		}
		c.labelled(f, a, path)
	}
	for i := range a.Fields {
		if f := &a.Fields[i]; f.Required && n.get(f.Name) == nil {
			c.at(n, RuleMissing, path, "the field "+f.Name+" is missing", f.example())
		}
	}
}

// labelled checks a field that has no definition of its own. It uses the labels that match the field's name. A field
// that matches no label is unknown.
func (c *checker) labelled(f *field, a *alt, path string) {
	at, known := join(path, f.name), false
	if c.silent > 0 && f.value.kind == kindNull {
		at = join(path, "") // a name without a value may be a part of a secret
	}
	for i := range a.Labels {
		l := &a.Labels[i]
		if !meets(f.name, l.Match, l.Reject) {
			continue
		}
		known = true
		if len(l.Alts) == 0 {
			c.add(f.line, f.column, RuleValue, path, "a name that cannot be a variable's", "write "+l.Hint)
			return
		}
		before := len(c.findings)
		if c.value(f.value, &l.value, at); len(c.findings) > before {
			return
		}
	}
	if known {
		return
	}
	names := a.names()
	hint := didYouMean(f.name, names)
	if hint == "" && len(names) > 0 {
		hint = "the fields here are " + strings.Join(names, ", ")
	}
	name := printable(f.name)
	if c.silent > 0 {
		name = notPrinted
	}
	c.add(f.line, f.column, RuleUnknown, path, "the field "+name+" does not exist", hint)
}

// hush runs f. Messages from f contain no values when the definition allows a secret there.
func (c *checker) hush(v *value, f func()) {
	if v.secret() {
		c.silent++
		defer func() { c.silent-- }()
	}
	f()
}

// value checks a node against the alternatives of its kind.
func (c *checker) value(n *node, v *value, path string) {
	var same []*alt
	for _, a := range v.Alts {
		if a.Kind == n.kind || a.Kind == "any" {
			same = append(same, a)
		}
	}
	if len(same) == 0 {
		c.kind(n, v, path)
		return
	}
	if same[0].Kind == "any" {
		return
	}
	switch n.kind {
	case kindMap:
		c.structure(n, same[0], path)
	case kindList:
		c.list(n, same[0], path)
	case kindInt:
		i, err := integer(n.text)
		if a := same[0]; err != nil || i < a.Min || a.Max != 0 && i > a.Max {
			c.at(n, RuleValue, path, c.quoted(n)+" is not allowed", "write "+v.Hint)
		} else if leadingZero(n) {
			c.at(n, RuleValue, path, c.quoted(n)+" would be read as an octal number", "write it without the leading zero")
		}
	case kindString:
		c.text(n, v, same, path)
	}
}

// integer parses a whole number in the notation of YAML 1.2 and CUE.
func integer(text string) (int64, error) {
	return strconv.ParseInt(strings.ReplaceAll(text, "_", ""), 0, 64)
}

// text checks a string. At least one alternative must accept it.
func (c *checker) text(n *node, v *value, alts []*alt, path string) {
	var words []string
	secret := false
	for _, a := range alts {
		if a.accepts(n.text) {
			return
		}
		words = append(words, a.Enum...)
		for _, p := range a.Reject {
			if (a.Def == "Value" || a.Def == "Text" || a.Def == "Sentence") && p.match(n.text) && !strings.HasPrefix(strings.TrimPrefix(p.text, "["), `\x00`) {
				secret = true
			}
		}
	}
	rule, hint := splitHint(v.Hint)
	rule, hint = cmp.Or(rule, RuleValue), "write "+hint
	message := c.quoted(n) + " is not allowed"
	switch {
	case rule == "R11" && strings.Contains(v.Hint, "literal secret"):
		what, write, _ := strings.Cut(strings.TrimPrefix(v.Hint, "R11: "), "; ")
		message, hint = what, write
	case secret:
		rule, message, hint = "R11", "a literal secret (by its shape)", `write {secret_ref: "provider:name"}`
	default:
		if near := didYouMean(n.text, words); near != "" && c.silent == 0 {
			hint += "; " + near
		} else if t := typeFor(strings.ToLower(n.text)); t != "" && slices.Contains(words, "present") { // in Ansible, the state of a file is also its kind
			hint += "; a " + t + " is a type of its own: type: " + t
		}
	}
	c.at(n, rule, path, message, hint)
}

// list checks a list and its items.
func (c *checker) list(n *node, a *alt, path string) {
	if len(n.items) < a.MinItems {
		c.at(n, RuleValue, path, "the list is empty", fmt.Sprintf("give at least %d", a.MinItems))
	}
	if a.Items == nil {
		return
	}
	for i, item := range n.items {
		c.value(item, a.Items, path+"["+strconv.Itoa(i)+"]")
	}
}

// kind reports a value whose kind the field does not accept.
func (c *checker) kind(n *node, v *value, path string) {
	var kinds []string
	wants := map[kind]bool{}
	for _, a := range v.Alts {
		if !wants[a.Kind] {
			wants[a.Kind] = true
			if a.Def == "SecretRef" {
				kinds = append(kinds, "a {secret_ref}")
				continue
			}
			kinds = append(kinds, a.Kind.wanted())
		}
	}
	if strings.HasPrefix(v.Hint, "R11: ") && wants[kindMap] {
		c.at(n, RuleType, path, "this is "+n.kind.article(), `write a string in quotes or {secret_ref: "provider:name"}`)
		return
	}
	message := "this is " + n.kind.article() + ", not " + strings.Join(kinds, " or ")
	hint := ""
	switch {
	case n.kind == kindNull && wants[kindString]:
		hint = `give a value, or "" for an empty string`
	case n.kind == kindNull:
		hint = "give a value, or delete the field"
	case wants[kindString] && v.words() && v.Hint != "":
		hint = "write " + v.Hint
	case wants[kindString] && (n.kind == kindInt || n.kind == kindFloat || n.kind == kindBool):
		hint = "put it in quotes"
		if c.silent == 0 {
			hint += ": " + quotedExample(path, n.text)
		}
	case wants[kindBool] && n.kind == kindString:
		hint = "write true or false, without quotes"
		switch strings.ToLower(n.text) {
		case "yes", "on", "y", "true":
			hint = "write true, without quotes; yes, on and quoted words are strings"
		case "no", "off", "n", "false":
			hint = "write false, without quotes; no, off and quoted words are strings"
		}
	case wants[kindList] && n.kind == kindString && c.silent == 0:
		hint = "write a list: [" + clip(n.text) + "]"
	case strings.HasPrefix(v.Hint, "R11: "):
		_, hint, _ = strings.Cut(v.Hint, "; ")
	case v.Hint != "":
		hint = "write " + v.Hint
	case wants[kindList]:
		hint = "write a list, - item a line, or [] for none"
	case wants[kindMap]:
		hint = "write name: value, a field a line"
	case wants[kindString]:
		hint = "write one text"
	case wants[kindInt]:
		hint = "write a number, without quotes"
	}
	c.at(n, RuleType, path, message, hint)
}

// quotedExample returns a number in quotes, as an example for a field that needs a string. A mode gets its leading
// zero.
func quotedExample(path, text string) string {
	if strings.HasSuffix(path, ".mode") {
		text = strings.TrimPrefix(strings.TrimPrefix(text, "0o"), "0")
		text = "0" + text
	}
	return `"` + text + `"`
}

// quoted returns a value for a message. It hides the value in places that may contain a secret.
func (c *checker) quoted(n *node) string {
	switch {
	case c.silent > 0 || len(n.text) > 200:
		return "this value"
	case secretShaped(n.text):
		return notPrinted
	case n.kind == kindString:
		return strconv.Quote(n.text)
	}
	return n.text
}

// example returns a hint that shows how to write a missing field.
func (f *fieldValue) example() string {
	switch {
	case f.Hint != "":
		_, hint := splitHint(f.Hint)
		return "give " + f.Name + ": " + hint
	case len(f.Alts) > 0 && f.Alts[0].Kind == kindList:
		return "give " + f.Name + ": [..], which may be empty"
	}
	return "give " + f.Name
}

// splitHint splits a hint of the definitions into the rule at its beginning, if there is one, and the rest.
func splitHint(hint string) (rule, rest string) {
	if parts := ruleHint().FindStringSubmatch(hint); parts != nil {
		return parts[1], parts[2]
	}
	return "", hint
}

var ruleHint = lazy.Regexp(`(?s)^(R\d+): (.*)$`)

// join appends a field's name to a path. It hides a name that printable hides.
func join(path, name string) string {
	if path == "" {
		return printable(name)
	}
	return path + "." + printable(name)
}
