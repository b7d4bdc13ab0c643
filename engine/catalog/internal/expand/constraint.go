package expand

import (
	"cmp"
	"fmt"
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// The kinds that need more than a type or a format.
const (
	kindSecret = "secret"
	kindRegexp = "regexp"
)

// constraint is an entry of a role's constraints, or the field keys of one.
type constraint struct {
	at   *document.Node // its key
	path string         // for findings

	kind                 string
	format               *schema.Value // of the kind; nil if it has none
	min, max             *document.Node
	minLength, maxLength *document.Node
	choices, except      []*document.Node
	pattern              string
	whole                *regexp.Regexp // the pattern, anchored
	optional             bool
	restricts            bool
	keys                 *constraint
	fields               *document.Node
	message              string
}

// basicKind returns the type and the description of a kind that has no format.
func basicKind(kind string) (schema.Kind, string) {
	switch kind {
	case "text":
		return schema.String, "a text"
	case kindRegexp:
		return schema.String, "a regular expression (RE2)"
	case "integer":
		return schema.Int, "an integer"
	case "number":
		return schema.Float, "a number"
	case "boolean":
		return schema.Bool, "true or false"
	case "list":
		return schema.List, "a list"
	case "mapping":
		return schema.Map, "a mapping"
	case kindSecret:
		return schema.Map, `a reference such as {secret_ref: "age:secrets/db.age"}`
	}
	return schema.Null, ""
}

// valueType returns the type that a constraint gives to a value without a default. It is Null if there is none.
func (c *constraint) valueType() schema.Kind {
	switch {
	case c.format != nil:
		return c.format.Alts[0].Kind
	case c.kind != "":
		kind, _ := basicKind(c.kind)
		return kind
	case c.whole != nil:
		return schema.String
	case c.min != nil || c.max != nil:
		return schema.Float
	case c.keys != nil:
		return schema.Map
	case c.fields != nil:
		return schema.List
	}
	return schema.Null
}

// anchored returns a pattern that matches only a whole text.
func anchored(pattern string) string { return "^(?:" + pattern + ")$" }

// number returns the exact value of an integer or a decimal number, or nil for anything else.
func number(n *document.Node) *big.Rat {
	if n.Kind != schema.Int && n.Kind != schema.Float {
		return nil
	}
	value, _ := new(big.Rat).SetString(string(n.JSON()))
	return value
}

// length returns the number of characters in a text, or of entries in a list or a mapping.
func length(n *document.Node) int {
	if n.Kind == schema.String {
		return utf8.RuneCountInString(n.Text)
	}
	return len(n.Items) + len(n.Fields)
}

// between reports whether a number is within two limits, each of which may be nil.
func between(value *big.Rat, low, high *document.Node) bool {
	if low == nil && high == nil {
		return true
	}
	if value == nil {
		return false
	}
	if low != nil && value.Cmp(number(low)) < 0 {
		return false
	}
	return high == nil || value.Cmp(number(high)) <= 0
}

// listed reports whether a value is among some constants.
func listed(value *document.Node, constants []*document.Node) bool {
	return value.IsScalar() && slices.ContainsFunc(constants, func(constant *document.Node) bool {
		if a, b := number(value), number(constant); a != nil && b != nil {
			return a.Cmp(b) == 0
		}
		return plain(constant) == plain(value)
	})
}

// allows reports whether a value of the right type meets the constraint. It does not look at keys.
func (c *constraint) allows(value *document.Node) bool {
	switch {
	case !c.isOfKind(value):
		return false
	case !between(number(value), c.min, c.max):
		return false
	case !between(big.NewRat(int64(length(value)), 1), c.minLength, c.maxLength):
		return false
	case c.choices != nil && !listed(value, c.choices):
		return false
	case listed(value, c.except):
		return false
	}
	return c.whole == nil || c.whole.MatchString(value.Text)
}

func (c *constraint) isOfKind(value *document.Node) bool {
	switch {
	case c.kind == kindSecret:
		return len(value.Fields) == 1 && value.Get("secret_ref") != nil
	case c.kind == kindRegexp:
		_, err := regexp.Compile(value.Text)
		return err == nil
	case c.format == nil:
		return true
	case value.Kind == schema.Int:
		i, err := document.Integer(value.Text)
		return err == nil && i >= c.format.Alts[0].Min && i <= c.format.Alts[0].Max
	}
	return c.format.Accepts(value.Text)
}

// wrongKeys returns the entries of a mapping whose keys are not allowed. The keys that the role names itself always are.
func (c *constraint) wrongKeys(d *decl, value *document.Node) (wrong []document.Field) {
	if c.keys == nil {
		return nil
	}
	for _, f := range value.Fields {
		if d.fields[f.Name] == nil && !c.keys.allows(document.StringNode(f.Name)) {
			wrong = append(wrong, f)
		}
	}
	return wrong
}

// describe returns what the constraint allows for a value of a type, or "" if it allows all of them.
func (c *constraint) describe(of schema.Kind) string {
	var limits []string
	if c.min != nil || c.max != nil {
		limits = append(limits, describeRange(c.min, c.max))
	}
	if c.minLength != nil || c.maxLength != nil {
		limits = append(limits, describeLength(c.minLength, c.maxLength, of))
	}
	if c.whole != nil {
		limits = append(limits, "that matches "+schema.Clip(c.pattern))
	}
	if len(c.except) > 0 {
		limits = append(limits, "other than "+describeConstants(c.except))
	}

	_, noun := basicKind(c.kind)
	switch {
	case c.choices != nil:
		return describeConstants(c.choices)
	case c.format != nil && len(limits) > 0:
		return c.format.Hint + ", but only one " + strings.Join(limits, " and ")
	case c.format != nil:
		return c.format.Hint
	case noun != "" || len(limits) == 0:
	case of == schema.String:
		noun = "a text"
	case of == schema.Null:
		noun = "a value"
	default:
		noun = of.Wanted()
	}
	return strings.TrimSpace(noun + " " + strings.Join(limits, " and "))
}

func describeRange(low, high *document.Node) string {
	switch {
	case high == nil:
		return "from " + low.Text
	case low == nil:
		return "up to " + high.Text
	}
	return "from " + low.Text + " to " + high.Text
}

func describeLength(low, high *document.Node, of schema.Kind) string {
	unit, units := "entry", "entries"
	if of == schema.String {
		unit, units = "character", "characters"
	}
	if cmp.Or(high, low).Text == "1" {
		units = unit
	}
	switch {
	case high == nil:
		return fmt.Sprintf("with at least %s %s", low.Text, units)
	case low == nil:
		return fmt.Sprintf("with at most %s %s", high.Text, units)
	}
	return fmt.Sprintf("with %s to %s %s", low.Text, high.Text, units)
}

func describeConstants(constants []*document.Node) string {
	var words []string
	for _, n := range constants {
		if n.Kind == schema.String {
			words = append(words, strconv.Quote(n.Text))
		} else {
			words = append(words, plain(n))
		}
	}
	last := len(words) - 1
	if last == 0 {
		return words[0]
	}
	return strings.Join(words[:last], ", ") + " or " + words[last]
}

// message returns the role's own message about a value, or "".
func (d *decl) message() (message string) {
	for _, c := range d.constraints {
		message = cmp.Or(c.message, message)
	}
	return message
}
