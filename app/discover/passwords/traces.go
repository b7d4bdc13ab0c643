package passwords

import (
	"encoding/hex"
	"slices"
	"strings"

	"gyrum.ai/internal/manifest/placeholder"
	"gyrum.ai/internal/record/manualedit"
	"gyrum.ai/internal/util/lazy"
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
