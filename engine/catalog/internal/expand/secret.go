package expand

import (
	"strings"

	"gyrum.ai/internal/util/lazy"
)

// The host expands ${secret:NAME} later, so a value must neither form such a placeholder nor escape one. markSecrets marks those of
// the author with NUL, which no value has. After the substitution, escapeSecrets escapes all others and removes the marks.
const (
	secretOpening = `(\$+)\{secret:`
	secretMarked  = "\x00${1}{\x00secret:"
	secretForeign = `(\$+)(\x00|\{secret:)`
	secretEscaped = "${1}${1}${2}"
)

var (
	authored = lazy.Regexp(secretOpening)
	foreign  = lazy.Regexp(secretForeign)
)

// secretFields are the fields in which the host expands the placeholders of secrets.
var secretFields = []string{"content", "line", "block", "value"}

func markSecrets(s string) string { return authored().ReplaceAllString(s, secretMarked) }

func escapeSecrets(s string) string {
	return strings.ReplaceAll(foreign().ReplaceAllString(s, secretEscaped), "\x00", "")
}
