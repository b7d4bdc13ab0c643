package passwords

import (
	"encoding/hex"
	"slices"
	"strings"

	"gyrum.ai/engine/internal/manifest/placeholder"
	"gyrum.ai/internal/lazy"
	"gyrum.ai/internal/manualedit"
)

// minToken is the length from which a value can be told to be random.
const minToken = 12

var encodedWord = lazy.Regexp(`[A-Za-z0-9+/]{8,}={0,2}`)

// MarkEncoded adds the words that have one of some passwords in base64 or in hex. Each is a secret of its own, with that password as Meant.
func (t *Text) MarkEncoded(values []string) {
	if t.isBinary || len(values) == 0 {
		return
	}
	for i := range t.lines {
		l := &t.lines[i]
		if l.isPublic {
			continue
		}
		for _, match := range encodedWord().FindAllStringIndex(l.text, -1) {
			l.markEncoded(Place{from: match[0], to: match[1], isPart: true}, values)
		}
	}
}

func (l *markedLine) markEncoded(p Place, values []string) {
	word := l.text[p.from:p.to]
	decoded, lower := manualedit.DecodedWords(word), strings.ToLower(word)
	found := slices.IndexFunc(values, func(value string) bool {
		return strings.Contains(decoded, value) || strings.Contains(lower, hex.EncodeToString([]byte(value)))
	})
	if found < 0 {
		return
	}
	at := slices.IndexFunc(l.places, func(other Place) bool { return overlaps([]Place{other}, p) })
	if at < 0 {
		at = len(l.places)
		p.Name = l.key()
		p.quote, _ = l.openQuote(p.from)
		l.places = append(l.places, l.decode(p))
	}
	l.places[at].Meant = values[found]
}

// Has reports whether a file has a password in any spelling. An ordinary one counts only where it stands as a password.
func (f File) Has(value string, isOrdinary bool) bool {
	isSpelled := slices.ContainsFunc(append(placeholder.Forms(value), value), func(spelled string) bool { return strings.Contains(f.Content, spelled) })
	if !isSpelled || !isOrdinary {
		return isSpelled
	}
	f.IsPublic = func(line string) bool { return !strings.Contains(line, value) }
	return slices.ContainsFunc(Read(f).Places(), func(p Place) bool { return p.Value == value })
}

var (
	uuid = lazy.Regexp(`\b[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}\b`)
	// identifies matches a line whose random value is public: a digest, a public key, or the name of a device or of an asset.
	identifies = lazy.Regexp(`(?i)uuid|/dev/|\b(enx|wlx)|ssh-(rsa|ed25519)|ecdsa-sha2|pub(lic)?.?key|dkim|signed-by|keyserver|fingerprint|` +
		`sha-?(1|256|384|512)|md5|checksum|digest|\b(commit|rev(ision)?)\b|\.(js|css|woff2?|png|svg|jpe?g|webp)\b`)
)

// isToken reports whether a run of letters and digits is long, and changes between cases and digits as only a random one does.
func (v Vocabulary) isToken(run string) bool {
	longestPart := 3 // on average
	if strings.ContainsAny(run, "0123456789") {
		longestPart = 4
	}
	return len(run) >= minToken && len(split(run))*longestPart > len(run) && v.read(run) == opaque
}

func (v Vocabulary) hasToken(text string) bool {
	return uuid().MatchString(text) || slices.ContainsFunc(alphanumeric().FindAllString(text, -1), v.isToken)
}

// Tokens returns the numbers of the lines that have a random value, although nothing names it a secret. It is far more lenient than Doubt.
func (t *Text) Tokens() (numbers []int) {
	if t.isBinary || strings.Contains(t.Content, "-----BEGIN") {
		return nil
	}
	for i, l := range t.lines {
		if !l.isPublic && len(l.text) <= 2*maxProse && t.Vocabulary.hasToken(l.rest()) && !identifies().MatchString(l.text) {
			numbers = append(numbers, i+1)
		}
	}
	return numbers
}
