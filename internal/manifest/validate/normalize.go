package validate

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/lazy"
)

// Normalizer changes each value with one meaning into the form that its definition asks for, and records that in the file.
// It leaves all other values to the Checker.
type Normalizer struct {
	File *document.File
	// Type returns a resource type, or nil if it is unknown.
	Type func(name string) *schema.Type

	// placeholders is set in a role with values. A string with one is normalized after the substitution.
	placeholders bool
}

// IsExpanded reports whether the placeholders, loops and conditions of a YAML role take effect. They do if it has the field values, or
// a condition. The definitions in CUE and the JSON schema have the same rule.
func IsExpanded(role *document.Node) bool {
	hasCondition := func(resource *document.Node) bool { return resource.Get("when") != nil }
	return role.Get("values") != nil || slices.ContainsFunc(role.List("resources"), hasCondition)
}

// Role normalizes a role manifest.
func (z Normalizer) Role(n *document.Node) {
	values := n.Get("values")
	z.placeholders = IsExpanded(n)
	if values != nil && values.Kind == schema.Null { // leaving it out would have another meaning
		z.File.Set(values, schema.Map, "", "values", "this is empty, not a mapping", "write {}")
	}
	z.Structure(n, schema.Definitions.Role, "")
	z.resources(n, "resources")
}

// resources normalizes the resources of a role or of a group in it.
func (z Normalizer) resources(n *document.Node, path string) {
	if list := n.Get("resources"); list.Str("type") != "" {
		z.File.Wrap(list, path)
	}
	for i, item := range n.List("resources") {
		at := path + "[" + strconv.Itoa(i) + "]"
		if z.Resource(item, at); z.placeholders && item.Get("type") == nil {
			z.resources(item, at+".resources")
		}
	}
}

// Resource normalizes a resource by the definition of its type.
func (z Normalizer) Resource(n *document.Node, path string) {
	t := z.Type(strings.ToLower(n.Str("type")))
	if t == nil {
		return
	}
	z.Structure(n, t.Def, path)
	if !t.OwnsA(drift.Unit) || t.Def.Field(t.Owns.Field) == nil {
		return
	}
	def, name := t.Def.Field(t.Owns.Field), n.Str(t.Owns.Field)
	if def.Accepts(name) || !def.Accepts(UnitName(name)) {
		return
	}
	for _, field := range []string{t.Owns.Field, "id"} {
		if text := n.Str(field); text != UnitName(text) {
			z.File.Set(n.Get(field), schema.String, UnitName(text), path+"."+field, "a unit without its suffix", "add .service")
		}
	}
}

// unitSuffix matches what may be meant as the type of a unit, also a misspelled one.
var unitSuffix = lazy.Regexp(`\.[A-Za-z]*$`)

// UnitName adds .service to a name without a suffix, as systemctl does.
func UnitName(name string) string {
	if name == "" || unitSuffix().MatchString(name) {
		return name
	}
	return name + ".service"
}

// Structure normalizes the fields of a mapping.
func (z Normalizer) Structure(n *document.Node, a *schema.Alt, path string) {
	restricting := restrictingHere(n)
	n.Fields = slices.DeleteFunc(n.Fields, func(f document.Field) bool {
		def := a.Field(f.Name)
		if def == nil {
			if i := slices.IndexFunc(a.Labels, func(l schema.Label) bool { return schema.Meets(f.Name, l.Match, l.Reject) }); i >= 0 {
				z.Value(f.Value, &a.Labels[i].Value, schema.Join(path, f.Name))
			}
			return false
		}
		if f.Value.Kind == schema.Null && (def.Restricts || slices.Contains(restricting, f.Name)) {
			return false // the Checker refuses it
		}
		at := strings.TrimPrefix(path+"."+f.Name, ".")
		if f.Value.Kind == schema.Null && z.omitted(f.Value, def) {
			z.File.Dropped(f, at)
			return true
		}
		z.Value(f.Value, &def.Value, at)
		return false
	})
}

// omitted reports whether an empty field can only mean that it is left out. An empty content could also mean an empty file.
func (z Normalizer) omitted(n *document.Node, def *schema.FieldValue) bool {
	switch {
	case def.Required || def.Of(schema.Null) != nil:
		return false
	case def.Of(schema.String) == nil || def.Name == "description" || def.Name == "id":
		return true
	}
	return !def.Accepts("") && !z.File.Swallowed(n)
}

// Value normalizes a node.
func (z Normalizer) Value(n *document.Node, v *schema.Value, path string) {
	if z.placeholders && strings.Contains(n.Text, "${") {
		return
	}
	if v.Of(n.Kind) == nil {
		z.convert(n, v, path)
	}
	switch a := v.Of(n.Kind); {
	case a == nil || a.Kind == "any":
	case n.Kind == schema.Map:
		z.Structure(n, a, path)
	case n.Kind == schema.List && a.Items != nil:
		for i, item := range n.Items {
			z.Value(item, a.Items, path+"["+strconv.Itoa(i)+"]")
		}
	case n.Kind == schema.Bool && v.Of(schema.String) == nil:
		n.Text = strings.ToLower(n.Text)
	case n.Kind == schema.String:
		z.word(n, v, path)
	}
}

// word corrects the spelling of a date, or of one of the words that a field accepts.
func (z Normalizer) word(n *document.Node, v *schema.Value, path string) {
	var meant []string
	for _, a := range v.Alts {
		for _, word := range a.Enum {
			if word != n.Text && (strings.EqualFold(word, n.Text) || word == "started" && strings.EqualFold(n.Text, "running")) && !slices.Contains(meant, word) {
				meant = append(meant, word)
			}
		}
	}
	if m := yearFirst().FindStringSubmatch(n.Text); m != nil && !v.Accepts("0000-00-000") { // the field takes only dates
		if day := fmt.Sprintf("%s-%02s-%02s", m[1], m[2], m[3]); v.Accepts(day) {
			meant = append(meant, day)
		}
	}
	if len(meant) == 1 && !v.Accepts(n.Text) {
		z.File.Set(n, schema.String, meant[0], path, "another spelling of "+meant[0], "write "+meant[0])
	}
}

// convert changes a node into a kind that the definition accepts.
func (z Normalizer) convert(n *document.Node, v *schema.Value, path string) {
	set := func(kind schema.Kind, text, hint string) {
		z.File.Set(n, kind, text, path, "this is "+n.Kind.Article()+", not "+kind.Wanted(), hint)
	}
	truth, isBool := document.Boolean(n.Text)
	list, text, number := v.Of(schema.List), v.Of(schema.String), schema.Int
	if strings.Contains(n.Text, ".") {
		number = schema.Float
	}
	switch {
	case n.Kind == schema.Null:
		if list != nil && text == nil {
			set(schema.List, "", "write []")
		} else if a := v.Of(schema.Map); a != nil && a.Open {
			set(schema.Map, "", "write {}")
		}
	case n.Kind == schema.Map:
		if list != nil && list.Items != nil && isItem(n, list.Items.Of(schema.Map)) {
			z.File.Wrap(n, path)
		}
	case n.Kind == schema.List:
	case text != nil && n.Kind == schema.Int && isMode(v, path):
		if mode := strings.Replace(n.Text, "0o", "0", 1); !ambiguousMode().MatchString(mode) || !v.Accepts(fmt.Sprintf("%04s", mode)) && !v.Accepts(mode) {
			set(schema.String, mode, "write "+strconv.Quote(mode))
		}
	case text != nil && (v.Accepts(n.Text) || v.Of(schema.Bool) == nil):
		set(schema.String, n.Text, "put it in quotes")
	case document.Decimal(n.Text) && v.Of(number) != nil:
		set(number, n.Text, "write it without quotes")
	case n.Kind == schema.Float && whole().MatchString(n.Text) && v.Of(schema.Int) != nil:
		digits, _, _ := strings.Cut(n.Text, ".")
		set(schema.Int, digits, "write it without the decimal point")
	case isBool && v.Of(schema.Bool) != nil:
		set(schema.Bool, strconv.FormatBool(truth), "write "+strconv.FormatBool(truth))
	case list != nil && n.Text != "" && (list.Items == nil || list.Items.Of(schema.Map) == nil || list.Items.Of(schema.String) != nil) && several(n.Text, list) == nil:
		z.File.Wrap(n, path)
	}
}

var (
	// whole matches 1500.0, but not 1.000, which may be a thousand.
	whole     = lazy.Regexp(`^-?(0|[1-9][0-9]*)\.00?$`)
	yearFirst = lazy.Regexp(`^([0-9]{4})[-/.]([0-9]{1,2})[-/.]([0-9]{1,2})$`)
)

// ambiguousMode matches a number that can be meant as octal or as decimal: other tools read 420 as 0644.
var ambiguousMode = lazy.Regexp(`^([0-7]{3}|[1-7][0-7]{3})$`)

func isMode(v *schema.Value, path string) bool {
	named := strings.HasPrefix(path, "values.") && strings.HasSuffix(path, "mode") // a role in CUE only says that it wants a string
	return v.Accepts("0644") && (named || !v.Accepts("0648"))
}

// isItem reports whether a mapping is one item of a list, rather than several items by name.
func isItem(n *document.Node, item *schema.Alt) bool {
	return item != nil && slices.ContainsFunc(n.Fields, func(f document.Field) bool { return item.Field(f.Name) != nil })
}

// several returns the words of a text such as "a, b" as YAML, if each of them could be an item of the list.
func several(text string, list *schema.Alt) []string {
	words := strings.FieldsFunc(text, func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
	for i, word := range words {
		if len(words) == 1 || list.Items != nil && !list.Items.Accepts(word) {
			return nil
		}
		words[i] = document.Quote(word)
	}
	return words
}
