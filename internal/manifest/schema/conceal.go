package schema

import (
	"slices"
	"strings"

	"gyrum.ai/internal/util/words"
)

// NotPrinted replaces text that may be a secret in messages.
const NotPrinted = "(not printed)"

// SecretShaped reports whether a text contains something that looks like a secret.
func SecretShaped(s string) bool {
	return slices.ContainsFunc(Definitions.Secrets, func(p *Pattern) bool { return p.Match(s) })
}

// Conceal removes everything that looks like a secret (R11) from a message. A private key is recognized only by its
// header, so Conceal also removes all text after that header.
func Conceal(message string) string {
	for _, p := range Definitions.Secrets {
		if !p.Match(message) {
			continue
		}
		message = p.Compiled.ReplaceAllStringFunc(message, func(found string) string {
			if strings.HasPrefix(found, "-----BEGIN") {
				return NotPrinted + "\x00"
			}
			return NotPrinted
		})
		message, _, _ = strings.Cut(message, "\x00")
	}
	return message
}

// Clip shortens a text from a file for a message. It hides a text that looks like a secret.
func Clip(s string) string {
	if SecretShaped(s) {
		return NotPrinted
	}
	if len(s) > 100 {
		s = strings.ToValidUTF8(s[:100], "") + "…"
	}
	return words.Printable(s)
}

// Printable returns a key for a message. It hides a key that is not a plain name, because a key in a wrong place can be
// a part of a secret.
func Printable(s string) string {
	if len(s) <= 64 && plainName(withoutWildcards(s)) && !SecretShaped(s) {
		return s
	}
	return NotPrinted
}

// withoutWildcards removes the wildcards from the path of a constraint, such as sites.*.root.
func withoutWildcards(s string) string {
	return strings.TrimSuffix(strings.ReplaceAll(s, ".*.", "."), ".*")
}

// plainName reports whether a text has only letters, digits, underscores, dots and hyphens, and begins with a letter or an underscore.
func plainName(s string) bool {
	for i := range len(s) {
		switch c := s[i]; {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c == '_':
		case i > 0 && (c >= '0' && c <= '9' || c == '.' || c == '-'):
		default:
			return false
		}
	}
	return s != ""
}

// Join appends a field's name to a path. It hides a name that printable hides.
func Join(path, name string) string {
	if path == "" {
		return Printable(name)
	}
	return path + "." + Printable(name)
}
