package passwords

import (
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"gyrum.ai/internal/util/lazy"
)

// Obstacle is why placeholders cannot protect a file, so that all of it is a secret. It is empty if they can.
type Obstacle string

// The obstacles.
const (
	Key          Obstacle = "it has a key"
	Binary       Obstacle = "it is not text"
	Unsearchable Obstacle = "it is not UTF-8, so adopt cannot search it"
	Credentials  Obstacle = "it seems to be a file of credentials, and adopt cannot tell its passwords from the rest"
	Inseparable  Obstacle = "adopt cannot separate its secrets from the rest"
)

// maxPlaces is the number of values above which a file is a store of random data rather than a text.
const maxPlaces = 500

var (
	keyHeader     = lazy.Regexp(`-----BEGIN [\w ]*(PRIVATE|Static key|-crypt-v2)`)
	publicHeader  = lazy.Regexp(`^\s*-----BEGIN [A-Z\d ]*(CERTIFICATE|PUBLIC KEY|PARAMETERS|CRL)[A-Z ]*-----\s*$`)
	encodedLine   = lazy.Regexp(`^\s*[\w+/=.]*\s*$`)
	binaryKeyName = lazy.Regexp(`\.(key|p12|pfx|jks|keytab)$`)
	// binaryKey matches the beginning of a private key in DER: a sequence that begins with its version.
	binaryKey = lazy.Regexp(`(?s)^0.{1,3}\x02\x01[\x00\x01\x03]`)
	// wideText matches the beginning of a text in UTF-16 without a byte order mark.
	wideText = lazy.Regexp(`^\x00?([\t-~]\x00){6}`)

	secretFileName = lazy.Regexp(`(?i)pass|secret|token|key|cred|(^|[._-])pwd?($|[._-])|(^|[._-])(auth|psk|pin)$`)
	publicKeyName  = lazy.Regexp(`(?i)\.pub$|public|pubkey|authorized_keys`)
)

// hasSecretName reports whether the name of a file means a secret.
func hasSecretName(name string) bool {
	return secretFileName().MatchString(path.Base(name)) && !publicKeyName().MatchString(path.Base(name))
}

func isWide(content string) bool {
	hasMark := func(mark string) bool { return strings.HasPrefix(content, mark) }
	return slices.ContainsFunc([]string{"\xff\xfe", "\xfe\xff", "\x00\x00\xfe\xff"}, hasMark) || wideText().MatchString(content)
}

// Obstacle returns why the text may not be in a catalog, even with a placeholder in each of its places.
func (t *Text) Obstacle() Obstacle {
	places := t.Places()
	hasKey := func(l markedLine) bool { return !l.isPublic && !l.isComment() && keyHeader().MatchString(l.text) }
	isProtected := t.IsSensitive() || len(places) > 0 || t.hasLostSecret()
	switch {
	case isWide(t.Content):
		return Unsearchable
	case slices.ContainsFunc(t.lines, hasKey), t.isBinary && binaryKeyName().MatchString(t.Path), binaryKey().MatchString(t.Content):
		return Key
	case !isProtected:
		return ""
	case t.isBinary:
		return Binary
	case !utf8.ValidString(t.Content):
		return Unsearchable
	case t.hidesPasswords:
		return Credentials
	case !t.CanHavePlaceholders(), t.hasLostSecret():
		return Inseparable
	}
	return ""
}

// CanHavePlaceholders reports whether the file is a text, and each of its places can become a secret.
func (t *Text) CanHavePlaceholders() bool {
	places := t.Places()
	hasLineBreak := func(p Place) bool { return strings.Contains(p.Value, "\r") }
	return !t.isBinary && len(places) <= maxPlaces && !slices.ContainsFunc(places, hasLineBreak)
}

// hasLostSecret reports whether a line has a secret whose place is unknown.
func (t *Text) hasLostSecret() bool {
	return slices.ContainsFunc(t.lines, func(l markedLine) bool {
		l.text = l.rest()
		return !l.isPublic && !l.isComment() && (l.isAmbiguous || l.isSuspect())
	})
}

// isOfCredentials reports whether a file is meant for secrets, which may consist of plain words.
func (t *Text) isOfCredentials() bool {
	isProgram := strings.HasPrefix(t.Content, "#!") || t.syntax() == code
	hasOwnLines := slices.ContainsFunc(t.lines, func(l markedLine) bool { return !l.isPublic && l.isContent() && !pemBoundary().MatchString(l.text) })
	return hasOwnLines && !t.HasPlaceholders && (t.IsSecret || t.IsPrivate && hasSecretName(t.Path) && !isProgram)
}

var pemBoundary = lazy.Regexp(`^\s*-----(BEGIN|END) `)
