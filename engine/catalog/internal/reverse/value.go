package reverse

import (
	"encoding/json"
	"net/url"
	"slices"
	"strings"

	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/placeholder"
	"gyrum.ai/internal/manifest/schema"
)

// Value is a value of a role that a host can set.
type Value struct {
	// Path leads from the role's values to this one. It has the index for an entry of a list.
	Path []string
	Kind schema.Kind
	// List is the outermost list around the value, or nil, and ListPath leads to it. A host can only replace a whole list.
	List     *document.Node
	ListPath []string
	// Filter is the filter through which the value is printed after the text Before.
	Filter, Before string
	// IsBlock is set if the value stands for whole lines, so that it may get more of them.
	IsBlock bool
}

// Parse returns the value that is printed as a text. It has the present kind if the text allows that.
func (v *Value) Parse(printed string) *document.Node {
	return v.Typed(v.unescape(printed))
}

// Typed returns a text as a value of the present kind if the text allows that, and otherwise as a string.
func (v *Value) Typed(text string) *document.Node {
	isNumber := v.Kind == schema.Int || v.Kind == schema.Float
	switch {
	case isNumber && document.Decimal(text) && strings.Contains(text, "."):
		return &document.Node{Kind: schema.Float, Text: text}
	case isNumber && document.Decimal(text):
		return &document.Node{Kind: schema.Int, Text: text}
	case v.Kind == schema.Bool && (text == "true" || text == "false"):
		return &document.Node{Kind: schema.Bool, Text: text}
	}
	return document.StringNode(text)
}

// unescape undoes the filter. A text that the filter cannot have written yields a value that does not render to it.
func (v *Value) unescape(text string) string {
	switch v.Filter {
	case placeholder.JSON:
		_ = json.Unmarshal([]byte(`"`+text+`"`), &text)
		return text
	case placeholder.URL:
		unescaped, _ := url.PathUnescape(text)
		return unescaped
	case placeholder.Shell:
		text = strings.TrimSuffix(strings.TrimPrefix(text, "'"), "'")
	}
	var pairs []string
	for _, step := range slices.Backward(placeholder.Replacements(v.Before, v.Filter)) {
		pairs = append(pairs, step.New, step.Old)
	}
	return strings.NewReplacer(pairs...).Replace(text)
}
