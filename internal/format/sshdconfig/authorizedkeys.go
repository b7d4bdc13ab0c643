package sshdconfig

import (
	"regexp"
	"strings"

	"gyrum.ai/internal/format/lines"
	"gyrum.ai/internal/util/lazy"
)

// This file finds and edits keys in an authorized_keys file; see sshd(8).

var blob = lazy.Regexp(`(?:ssh-|ecdsa-|sk-)[a-z0-9@.-]+ ([A-Za-z0-9+/]{40,}=*)`)

// KeyBlob returns the key itself from among the options and the comment of a line, or "".
func KeyBlob(line string) string {
	if found := blob().FindStringSubmatch(line); found != nil {
		return found[1]
	}
	return ""
}

// KeyWithoutOptions returns the type, the key and the comment of a line, or "" if it has no key or
// is commented out.
func KeyWithoutOptions(line string) string {
	line = strings.TrimSpace(line)
	found := blob().FindStringIndex(line)
	if found == nil || strings.HasPrefix(line, "#") {
		return ""
	}
	return line[found[0]:]
}

// AuthorizedKey is the lines.Part of a key. The same key with other options or another comment is
// the same line, unless it is commented out.
type AuthorizedKey struct{ lines.Rule }

// NewAuthorizedKey returns the key of a line that has a KeyBlob.
func NewAuthorizedKey(line string) AuthorizedKey {
	return AuthorizedKey{lines.Rule{Line: line, Match: regexp.MustCompile(`^\s*[^#\s].*` + regexp.QuoteMeta(KeyBlob(line)) + `(\s|$)`)}}
}

// Put writes the key in place of its first line, and drops its other lines.
func (k AuthorizedKey) Put(text []byte) ([]byte, error) { return k.Rule.Put(k.KeepFirst(text)) }
