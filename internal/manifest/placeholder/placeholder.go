// Package placeholder parses and expands the placeholders ${secret:NAME} and ${secret:NAME|FILTER} in a text.
// Dollar signs directly before "{secret:" pair up, so $${secret:x} is the literal text ${secret:x}. Errors never contain a value.
package placeholder

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"gyrum.ai/internal/util/lazy"
)

// MaxTemplate is the size limit of a text with placeholders, and MaxExpanded that of the result, in bytes.
const (
	MaxTemplate = 1 << 20
	MaxExpanded = 4 << 20
)

var (
	opening = lazy.Regexp(`(\$+)\{secret:`)
	closing = lazy.Regexp(`^([A-Za-z_][A-Za-z0-9_-]*)(?: *\| *([a-z_]+))?\}`)
)

// Use is one placeholder with the literal text before it.
type Use struct{ Before, Name, Filter string }

// Template is a parsed text. Rest is the literal text after the last placeholder.
type Template struct {
	Uses []Use
	Rest string
}

// Quote returns a template that expands to text.
func Quote(text string) string { return opening().ReplaceAllString(text, "${1}${0}") }

// Parse finds the placeholders in a text.
func Parse(text string) (Template, error) {
	var t Template
	var literal strings.Builder
	at := 0
	for _, m := range opening().FindAllStringSubmatchIndex(text, -1) {
		dollars := m[3] - m[2]
		literal.WriteString(text[at : m[0]+dollars/2])
		if at = m[3]; dollars%2 == 0 {
			continue
		}
		rest := closing().FindStringSubmatch(text[m[1]:])
		if rest == nil || rest[2] != "" && !slices.Contains(Filters, rest[2]) {
			return Template{}, fmt.Errorf("line %d has a malformed placeholder", 1+strings.Count(text[:at], "\n"))
		}
		t.Uses, at = append(t.Uses, Use{literal.String(), rest[1], rest[2]}), m[1]+len(rest[0])
		literal.Reset()
	}
	t.Rest = literal.String() + text[at:]
	return t, nil
}

// Expand replaces the placeholders in a text. fallback is the filter of those that name none. Values are not expanded again.
func Expand(text string, values map[string]string, fallback string) (string, error) {
	t, err := Parse(text)
	if err != nil {
		return "", err
	}
	var out strings.Builder
	for _, u := range t.Uses {
		if u.Filter == "" {
			u.Filter = fallback
		}
		value, ok := values[u.Name]
		switch {
		case !ok:
			return "", fmt.Errorf("the secret %s is not declared", u.Name)
		case u.Filter == JSON && !utf8.ValidString(value):
			return "", fmt.Errorf("the secret %s is not UTF-8, so JSON cannot hold it; encode it with base64", u.Name)
		}
		out.WriteString(u.Before)
		escaped, err := EscapeAfter(out.String(), value, u.Filter)
		if err != nil {
			return "", fmt.Errorf("the secret %s: %w", u.Name, err)
		}
		out.WriteString(escaped)
		if out.Len()+len(t.Rest) > MaxExpanded {
			return "", fmt.Errorf("with its secrets, the text is larger than %d MiB", MaxExpanded>>20)
		}
	}
	return out.String() + t.Rest, nil
}
