// Package validate checks nodes against their definitions.
package validate

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// Checker checks nodes against the table of definitions.
type Checker struct {
	*document.Report
	// silent is greater than 0 while the checker is inside a value that may contain a secret. Messages contain no
	// values then.
	silent int
}

// Structure checks a mapping against the definition of a struct.
func (c *Checker) Structure(n *document.Node, a *schema.Alt, path string) {
	if n.Kind != schema.Map {
		c.At(n, document.RuleType, path, "this is "+n.Kind.Article()+", not a mapping of fields", "write name: value, a field a line")
		return
	}
	if a.Open {
		return
	}
	for i := range n.Fields {
		f := &n.Fields[i]
		at := schema.Join(path, f.Name)
		switch def := a.Field(f.Name); {
		case def == nil:
			c.labelled(n, f, a, path)
		case f.Value.Kind == schema.Null && (def.Restricts || slices.Contains(restrictingHere(n), f.Name)):
			c.At(f.Value, document.RuleType, at, "this is empty, and leaving it out would allow more", emptyHint(&def.Value)+"; delete the field only if you mean that")
		default:
			c.hush(&def.Value, func() { c.Value(f.Value, &def.Value, at) })
		}
	}
	for i := range a.Fields {
		if f := &a.Fields[i]; f.Required && n.Get(f.Name) == nil {
			c.At(n, document.RuleMissing, path, "the field "+f.Name+" is missing", f.Example())
		}
	}
}

// labelled checks a field that has no definition of its own. It uses the labels that match the field's name. A field
// that matches no label is unknown.
func (c *Checker) labelled(n *document.Node, f *document.Field, a *schema.Alt, path string) {
	at, known := schema.Join(path, f.Name), false
	if c.silent > 0 && f.Value.Kind == schema.Null {
		at = schema.Join(path, "") // a name without a value may be a part of a secret
	}
	for i := range a.Labels {
		l := &a.Labels[i]
		if !schema.Meets(f.Name, l.Match, l.Reject) {
			continue
		}
		known = true
		if len(l.Alts) == 0 {
			c.Add(f.Line, f.Column, document.RuleValue, path, "an invalid variable name", "write "+l.Hint)
			return
		}
		before := len(c.Findings)
		if c.Value(f.Value, &l.Value, at); len(c.Findings) > before {
			return
		}
	}
	if known {
		return
	}
	names := a.Names()
	// A field such as etype is no misspelling of the type that the resource has.
	meant := names
	if n.Get("type") != nil {
		meant = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == "type" })
	}
	hint := cmp.Or(c.ansibleKeyword(f.Name, a), schema.DidYouMean(f.Name, meant))
	if hint == "" && len(names) > 0 {
		hint = "the fields here are " + strings.Join(names, ", ")
	}
	name := schema.Printable(f.Name)
	if c.silent > 0 {
		name = schema.NotPrinted
	}
	c.Add(f.Line, f.Column, document.RuleUnknown, path, "the field "+name+" does not exist", hint)
}

// hush runs f. Messages from f contain no values when the definition allows a secret there.
func (c *Checker) hush(v *schema.Value, f func()) {
	if v.Secret() {
		c.silent++
		defer func() { c.silent-- }()
	}
	f()
}

// Value checks a node against the alternatives of its kind.
func (c *Checker) Value(n *document.Node, v *schema.Value, path string) {
	var same []*schema.Alt
	for _, a := range v.Alts {
		if a.Kind == n.Kind || a.Kind == "any" {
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
	switch n.Kind {
	case schema.Map:
		c.Structure(n, same[0], path)
	case schema.List:
		c.list(n, same[0], path)
	case schema.Int:
		i, err := document.Integer(n.Text)
		if a := same[0]; err != nil || i < a.Min || a.Max != 0 && i > a.Max {
			c.At(n, document.RuleValue, path, c.Quoted(n)+" is not allowed", "write "+v.Hint)
		} else if document.LeadingZero(n) {
			c.At(n, document.RuleValue, path, c.Quoted(n)+" would be read as an octal number", "write it without the leading zero")
		}
	case schema.String:
		c.text(n, v, same, path)
	}
}

// text checks a string. At least one alternative must accept it.
func (c *Checker) text(n *document.Node, v *schema.Value, alts []*schema.Alt, path string) {
	var words []string
	secret := false
	for _, a := range alts {
		if a.Accepts(n.Text) {
			return
		}
		words = append(words, a.Enum...)
		for _, p := range a.Reject {
			if (a.Def == "Value" || a.Def == "Text" || a.Def == "Sentence") && p.Match(n.Text) && !strings.HasPrefix(strings.TrimPrefix(p.Text, "["), `\x00`) {
				secret = true
			}
		}
	}
	rule, hint := schema.SplitHint(v.Hint)
	rule, hint = cmp.Or(rule, document.RuleValue), "write "+hint
	message := c.Quoted(n) + " is not allowed"
	switch {
	case rule == "R11" && strings.Contains(v.Hint, "literal secret"):
		message, _, _ = strings.Cut(strings.TrimPrefix(v.Hint, "R11: "), "; ")
		hint = "write " + SecretAdvice
	case secret:
		rule, message, hint = "R11", "a literal secret (by its shape)", "write "+SecretAdvice
	case c.jinja(n) != "":
		hint = c.jinja(n)
	case n.Text == "template" && slices.Contains(words, "systemd_unit"):
		hint = c.byLanguage("write type: file with template: NAME, a Go template in the role's files directory, and declare values in the role",
			"write type: file, with content from text/template")
	case strings.HasSuffix(n.Text, "\n") && v.Accepts(strings.TrimRight(n.Text, "\n")):
		hint = "remove the line break at its end: write >- in place of >, or |- in place of |"
	case slices.Contains(words, "started") && (strings.EqualFold(n.Text, "restarted") || strings.EqualFold(n.Text, "reloaded")):
		action := strings.TrimSuffix(strings.ToLower(n.Text), "ed")
		hint = "write started, and list the resources whose change needs a " + action + " in " + action + "_on"
	case c.silent == 0 && document.Decimal(n.Text) && v.Accepts(n.Text+"s") && v.Accepts("1h30m") && !v.Accepts("1x"):
		message, hint = n.Text+" has no unit", "write a duration such as "+strconv.Quote(n.Text+"s")
	default:
		if near := schema.DidYouMean(n.Text, words); near != "" && c.silent == 0 {
			hint += "; " + near
		} else if t := schema.TypeFor(strings.ToLower(n.Text)); t != "" && slices.Contains(words, "present") { // in Ansible, the state of a file is also its kind
			hint += "; a " + t + " is a separate type: type: " + t
		}
	}
	c.At(n, rule, path, message, hint)
}

// list checks a list and its items.
func (c *Checker) list(n *document.Node, a *schema.Alt, path string) {
	if len(n.Items) < a.MinItems {
		c.At(n, document.RuleValue, path, "the list is empty", fmt.Sprintf("give at least %d", a.MinItems))
	}
	if a.Items == nil {
		return
	}
	for i, item := range n.Items {
		c.Value(item, a.Items, path+"["+strconv.Itoa(i)+"]")
	}
}

// kind reports a value whose kind the field does not accept.
func (c *Checker) kind(n *document.Node, v *schema.Value, path string) {
	var kinds []string
	wants := map[schema.Kind]bool{}
	for _, a := range v.Alts {
		if !wants[a.Kind] {
			wants[a.Kind] = true
			if a.Def == "SecretRef" {
				kinds = append(kinds, "a {secret_ref}")
				continue
			}
			kinds = append(kinds, a.Kind.Wanted())
		}
	}
	if strings.HasPrefix(v.Hint, "R11: ") && wants[schema.Map] {
		hint := "write " + SecretAdvice
		if wants[schema.String] {
			hint = "write a string in quotes or " + SecretAdvice
		}
		c.At(n, document.RuleType, path, "this is "+n.Kind.Article(), hint)
		return
	}
	message := "this is " + n.Kind.Article() + ", not " + strings.Join(kinds, " or ")
	hint := ""
	switch {
	case n.Kind == schema.Null:
		hint = emptyHint(v)
	case c.jinja(n) != "":
		hint = c.jinja(n)
	case n.Kind == schema.List && strings.HasSuffix(path, "].name") && strings.Contains(v.Hint, "package name"):
		hint = "write " + v.Hint + "; for several packages, write names in place of name"
	case n.Kind == schema.Int && isMode(v, path) && ambiguousMode().MatchString(n.Text):
		message, hint = n.Text+" could be an octal or a decimal mode", fmt.Sprintf(`put it in quotes: "%04s"`, n.Text)
	case n.IsScalar() && v.Accepts(n.Text):
		hint = "put it in quotes"
	case wants[schema.Bool] && n.IsScalar():
		hint = "write true or false"
	case wants[schema.Int] && n.Kind == schema.String && strings.HasPrefix(n.Text, "0"):
		hint = "write a decimal number without a leading zero"
	case wants[schema.List] && n.Kind == schema.String && c.silent == 0 && schema.Clip(n.Text) == n.Text && len(several(n.Text, v.Of(schema.List))) > 0:
		message, hint = "this could be one item or several", "write a list: ["+strings.Join(several(n.Text, v.Of(schema.List)), ", ")+"]"
	case len(v.Alts) == 1 && v.Alts[0].Def == "SecretRef":
		hint = "write " + SecretAdvice
	case strings.HasPrefix(v.Hint, "R11: ") && strings.Contains(v.Hint, "; "):
		_, hint, _ = strings.Cut(v.Hint, "; ")
	case v.Hint != "":
		_, hint = schema.SplitHint(v.Hint)
		hint = "write " + hint
	case wants[schema.List]:
		if hint = "write a list, one - item per line"; v.Of(schema.List).MinItems == 0 {
			hint += ", or [] for none"
		}
	case wants[schema.Map]:
		hint = "write name: value, a field a line"
	case wants[schema.String]:
		hint = "write one text"
	case wants[schema.Int]:
		hint = "write a number, without quotes"
	}
	c.At(n, document.RuleType, path, message, hint)
}

// emptyHint returns what to write in place of an empty value.
func emptyHint(v *schema.Value) string {
	switch list := v.Of(schema.List); {
	case v.Accepts(""):
		return `give a value, in quotes if it begins with #, or "" for an empty string`
	case v.Of(schema.String) != nil:
		return "give a value, in quotes if it begins with #"
	case list != nil && list.MinItems == 0:
		return "give a list, or [] for none"
	}
	return "give a value"
}

// Quoted returns a value for a message. It hides the value in places that may contain a secret.
func (c *Checker) Quoted(n *document.Node) string {
	switch {
	case c.silent > 0 || len(n.Text) > 200:
		return "this value"
	case schema.SecretShaped(n.Text):
		return schema.NotPrinted
	case n.Kind == schema.String:
		return strconv.Quote(n.Text)
	}
	return n.Text
}

// Stem checks R3: the name of a file must match the name that the file declares.
func Stem(r *document.Report, n *document.Node, field, name string) {
	if v := n.Get(field); v != nil && v.Kind == schema.String && v.Text != name {
		r.At(v, "R3", field, fmt.Sprintf("%s is not the name of the file, %s", schema.Clip(v.Text), path.Base(r.File)), "make the two the same")
	}
}

// Unique warns about a name that a list contains twice.
func Unique(r *document.Report, field string, names []*document.Node) {
	seen := make(map[string]bool, len(names))
	for _, n := range names {
		if seen[n.Text] {
			r.Warn(n, document.RuleValue, "", fmt.Sprintf("%s names %s twice", field, schema.Clip(n.Text)), "the first place counts; delete the other")
			r.Findings[len(r.Findings)-1].Path = field
		}
		seen[n.Text] = true
	}
}
