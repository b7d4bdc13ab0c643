package expand

import (
	"encoding/json"
	"slices"
	"strings"

	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// EditorSchema is a JSON schema (draft-07) with the extensions of the YAML language server.
type EditorSchema struct {
	Description          string                   `json:"description,omitempty"`
	Type                 []string                 `json:"type,omitempty"`
	Default              json.RawMessage          `json:"default,omitempty"`
	Enum                 []json.RawMessage        `json:"enum,omitempty"`
	Minimum              json.RawMessage          `json:"minimum,omitempty"`
	Maximum              json.RawMessage          `json:"maximum,omitempty"`
	MinLength            json.RawMessage          `json:"minLength,omitempty"`
	MaxLength            json.RawMessage          `json:"maxLength,omitempty"`
	MinItems             json.RawMessage          `json:"minItems,omitempty"`
	MaxItems             json.RawMessage          `json:"maxItems,omitempty"`
	MaxProperties        json.RawMessage          `json:"maxProperties,omitempty"`
	Pattern              string                   `json:"pattern,omitempty"`
	Items                *EditorSchema            `json:"items,omitempty"`
	Properties           map[string]*EditorSchema `json:"properties,omitempty"`
	Required             []string                 `json:"required,omitempty"`
	PropertyNames        *EditorSchema            `json:"propertyNames,omitempty"`
	AdditionalProperties any                      `json:"additionalProperties,omitempty"` // false or a schema
	AllOf                []*EditorSchema          `json:"allOf,omitempty"`
	AnyOf                []*EditorSchema          `json:"anyOf,omitempty"`
	Not                  *EditorSchema            `json:"not,omitempty"`
	If                   *EditorSchema            `json:"if,omitempty"`
	Else                 *EditorSchema            `json:"else,omitempty"`
	ErrorMessage         string                   `json:"errorMessage,omitempty"`
	PatternErrorMessage  string                   `json:"patternErrorMessage,omitempty"`
}

// EditorSchema returns the schema of the values that a host or a group sets. It requires nothing, because another layer can set it.
func (ro *Role) EditorSchema() *EditorSchema {
	s := ro.values.editorSchema()
	s.Description = ro.root.Str("description")
	return s
}

func (d *decl) editorSchema() *EditorSchema {
	s := &EditorSchema{Type: editorTypes(d.Kind)}
	if d.leftOut() && s.Type != nil {
		s.Type = append(s.Type, "null")
	}
	if d != anything {
		s.Description = strings.TrimSpace("The role wants " + d.rule() + ". " + d.message())
	}
	if !d.noDefault && d.Kind != schema.Map {
		s.Default = d.JSON()
	}
	if d.item != nil {
		s.Items = d.item.editorSchema()
		if d.item.Kind == schema.String {
			s.Items.allowAddresses()
		}
	}
	if d.Kind == schema.Map {
		s.Properties = map[string]*EditorSchema{}
		for _, name := range d.names {
			s.Properties[name] = d.fields[name].editorSchema()
		}
		s.AdditionalProperties = false
		if d.other != nil {
			s.AdditionalProperties = d.other.editorSchema()
		}
	}
	for _, c := range d.constraints {
		limits := c.editorSchema(d)
		if d.optional && d.Kind != schema.Map {
			empty := []json.RawMessage{[]byte("null"), []byte(`""`), []byte("[]")}
			limits = &EditorSchema{If: &EditorSchema{Enum: empty}, Else: limits}
		}
		s.AllOf = append(s.AllOf, limits)
	}

	// Only gyrum can tell what a reference to the host yields.
	s.If = &EditorSchema{Type: []string{"string"}, Pattern: hostReference().String()}
	s.Else = &EditorSchema{Type: s.Type, AllOf: s.AllOf}
	s.AllOf = nil
	if s.Type != nil {
		s.Type = appendNew(slices.Clone(s.Type), "string")
	}
	if d.Kind == schema.List {
		s.allowAddresses()
	}
	return s
}

// editorTypes returns the JSON types of a value. gyrum takes a number as a text, too.
func editorTypes(kind schema.Kind) []string {
	switch kind {
	case schema.String:
		return []string{"string", "number"}
	case schema.Int:
		return []string{"integer"}
	case schema.Float:
		return []string{"number"}
	case schema.Bool:
		return []string{"boolean"}
	case schema.List:
		return []string{"array"}
	case schema.Map:
		return []string{"object"}
	}
	return nil
}

func (c *constraint) editorSchema(d *decl) *EditorSchema {
	message := strings.TrimSuffix("write "+c.describe(d.Kind)+"; "+c.message, "; ")
	s := &EditorSchema{Minimum: asJSON(c.min), Maximum: asJSON(c.max), Enum: editorConstants(c.choices), ErrorMessage: message}
	switch d.Kind {
	case schema.String:
		s.MinLength, s.MaxLength = asJSON(c.minLength), asJSON(c.maxLength)
	case schema.List:
		s.MinItems, s.MaxItems = asJSON(c.minLength), asJSON(c.maxLength)
	case schema.Map:
		s.MaxProperties = asJSON(c.maxLength)
	}
	if c.whole != nil && isPortable(c.pattern) {
		s.Pattern, s.PatternErrorMessage = anchored(c.pattern), message
	}
	if len(c.except) > 0 {
		s.Not = &EditorSchema{Enum: editorConstants(c.except)}
	}
	if c.format != nil {
		for _, a := range c.format.Alts {
			s.AnyOf = append(s.AnyOf, formatSchema(a, message))
		}
	}
	if c.keys != nil {
		s.PropertyNames = c.keys.editorSchema(ofKind(schema.String))
		if len(d.names) > 0 {
			named := &EditorSchema{}
			for _, name := range d.names {
				named.Enum = append(named.Enum, document.StringNode(name).JSON())
			}
			s.PropertyNames = &EditorSchema{If: named, Else: s.PropertyNames}
		}
	}
	return s
}

func formatSchema(a *schema.Alt, message string) *EditorSchema {
	s := &EditorSchema{}
	if a.Kind == schema.Int {
		s.Minimum, _ = json.Marshal(a.Min) // an integer always encodes
		s.Maximum, _ = json.Marshal(a.Max)
	}
	for _, p := range a.Match {
		s.AllOf = append(s.AllOf, &EditorSchema{Pattern: p.Text, PatternErrorMessage: message})
	}
	for _, p := range a.Reject {
		s.AllOf = append(s.AllOf, &EditorSchema{Not: &EditorSchema{Type: []string{"string"}, Pattern: p.Text}, ErrorMessage: message})
	}
	return s
}

// isPortable reports whether a pattern means the same in JavaScript, in which editors match it. There, only the characters of its own
// syntax can be escaped, and there are no flags or named classes.
func isPortable(pattern string) bool {
	for i := strings.IndexByte(pattern, '\\'); i >= 0 && i+1 < len(pattern); i++ {
		if pattern[i] != '\\' {
			continue
		}
		i++
		isHex := pattern[i] == 'x' && !strings.HasPrefix(pattern[i:], "x{")
		if !isHex && !strings.ContainsRune(`dDsSwWbBnrt^$\.*+?()[]{}|/`, rune(pattern[i])) {
			return false
		}
	}
	plain := strings.ReplaceAll(pattern, "(?:", "(")
	return !slices.ContainsFunc([]string{"(?", "[:", "[]", "[^]"}, func(syntax string) bool { return strings.Contains(plain, syntax) })
}

// editorConstants returns choices as JSON. A text such as "12" can also be written as a number.
func editorConstants(constants []*document.Node) (out []json.RawMessage) {
	for _, n := range constants {
		out = append(out, n.JSON())
		if n.Kind == schema.String && document.Decimal(n.Text) {
			out = append(out, []byte(n.Text))
		}
	}
	return out
}

func asJSON(n *document.Node) json.RawMessage {
	if n == nil {
		return nil
	}
	return n.JSON()
}
