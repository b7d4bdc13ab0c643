package expand

import (
	"errors"
	"slices"
	"strings"

	"gyrum.ai/internal/manifest/placeholder"
)

// filterSlug makes a name or an id of any text. Secrets do not have it.
const filterSlug = "slug"

// filters returns the names of the filters, which are also functions of templates.
func filters() []string { return append(slices.Clone(placeholder.Filters), filterSlug) }

// filtered returns a value as a filter writes it after some text. An error has a message and a hint, separated by a semicolon.
func filtered(before, value, filter string) (string, error) {
	if filter == filterSlug {
		return slug(value)
	}
	return placeholder.EscapeAfter(before, value, filter)
}

// slug returns the words of a text in lower case, with hyphens between them.
func slug(text string) (string, error) {
	words := strings.FieldsFunc(strings.ToLower(text), func(r rune) bool {
		isLetter, isDigit := r >= 'a' && r <= 'z', r >= '0' && r <= '9'
		return !isLetter && !isDigit
	})
	if len(words) == 0 {
		return "", errors.New("slug needs a letter or a digit; give a name with one")
	}
	return strings.Join(words, "-"), nil
}

// quotesTwice reports whether a placeholder with the filter shell is directly inside quotes, which would undo those of the filter.
func quotesTwice(t text, i int) bool {
	if t.refs[i].filter != placeholder.Shell {
		return false
	}
	before := t.literals[i]
	line := before[strings.LastIndexByte(before, '\n')+1:]
	for _, quote := range []string{`'`, `"`} {
		if strings.HasSuffix(line, quote) && strings.HasPrefix(t.literals[i+1], quote) && strings.Count(line, quote)%2 == 1 {
			return true
		}
	}
	return false
}
