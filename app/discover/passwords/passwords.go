// Package passwords separates the passwords in a text file from the rest. Recognizing a password is a heuristic, so the values that
// only may be one get a place too.
//
//	text := passwords.Read(passwords.File{Path: "/etc/app.ini", Content: content})
//	text.Mark(known)
//	text.MarkDoubtful()
//	if text.Obstacle() == "" {
//		template, err := text.Template(nameOf)
//	}
package passwords

import (
	"cmp"
	"errors"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/format/crontab"
	"gyrum.ai/internal/manifest/placeholder"
	"gyrum.ai/internal/util/lazy"
)

// File is a file of a host.
type File struct {
	Path, Content string
	// IsPrivate is set if not everybody may read it, and IsSecret if a program takes it as a secret.
	IsPrivate, IsSecret bool
	// HasPlaceholders is set if its passwords have been replaced already.
	HasPlaceholders bool
	// IsPublic, unless nil, reports whether a line is known to have no secret, as one that comes from the package.
	IsPublic   func(line string) bool
	Vocabulary Vocabulary
	Compose    Compose
}

// Text is a file with the places of its passwords.
type Text struct {
	File
	lines    []markedLine
	isBinary bool
	// hidesPasswords is set for a file of credentials in which none was found.
	hidesPasswords bool
}

type markedLine struct {
	line
	// end is the line break.
	end      string
	isPublic bool
	// isAmbiguous is set if it has a password whose extent is unknown.
	isAmbiguous bool
	places      []Place
}

// Read finds the passwords that their names or their syntax reveal.
func Read(f File) *Text {
	t := &Text{File: f, isBinary: strings.Contains(f.Content, "\x00")}
	syntax, above, isInPublicBlock := f.syntax(), "", false
	for raw := range strings.Lines(f.Content) {
		text := strings.TrimRight(raw, "\r\n")
		l := markedLine{line: line{text: text, path: f.Path, syntax: syntax, compose: f.Compose}, end: raw[len(text):]}
		if syntax == job && crontab.ParseLine(text, crontab.User).Kind == crontab.Variable {
			l.syntax = settings
		}
		isInPublicBlock = publicHeader().MatchString(text) || isInPublicBlock && encodedLine().MatchString(text)
		l.isPublic = f.IsPublic != nil && f.IsPublic(text) || l.namesImage() || isInPublicBlock
		if !l.isPublic && !t.isBinary {
			l.places = l.passwords(l.afterOption(above)...)
		}
		t.lines, above = append(t.lines, l), text
	}
	if !t.isBinary {
		t.markAccounts()
	}
	if t.isOnePassword() {
		t.lines[0].places = []Place{{Name: path.Base(f.Path), Value: t.lines[0].text, to: len(t.lines[0].text)}}
	}
	t.hidesPasswords = t.isOfCredentials() && !t.hasPassword()
	return t
}

// hasPassword reports whether a password stands outside of the comments.
func (t *Text) hasPassword() bool {
	return slices.ContainsFunc(t.lines, func(l markedLine) bool {
		return !l.isComment() && slices.ContainsFunc(l.places, func(p Place) bool { return !p.IsDoubtful })
	})
}

// isOnePassword reports whether a private file has nothing but a password, as one that a program reads it from.
func (t *Text) isOnePassword() bool {
	if !t.IsPrivate || len(t.lines) != 1 || len(t.lines[0].places) > 0 || t.lines[0].isPublic || t.lines[0].isAmbiguous {
		return false
	}
	text := t.lines[0].text
	return text != "" && !t.isBinary && !strings.ContainsAny(text, " \t\r") && hasSecretName(t.Path)
}

// Places returns the places of the passwords.
func (t *Text) Places() (all []Place) {
	for _, l := range t.lines {
		for _, p := range l.places {
			p.IsHash = p.IsHash || l.showsHash(p)
			all = append(all, p)
		}
	}
	return all
}

// Mark adds every place where one of some passwords stands, in any spelling. They must not be ordinary.
func (t *Text) Mark(values []string) {
	longestFirst := slices.SortedFunc(slices.Values(values), func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) })
	for _, value := range longestFirst {
		spellings := slices.Compact(slices.Sorted(slices.Values(append(placeholder.Forms(value), value))))
		spellings = slices.DeleteFunc(spellings, func(spelled string) bool { return !strings.Contains(t.Content, spelled) })
		for i := range t.lines {
			for _, spelled := range spellings {
				t.lines[i].mark(value, spelled)
			}
		}
	}
}

func (l *markedLine) mark(value, spelled string) {
	for at := 0; !l.isPublic; {
		found := strings.Index(l.text[at:], spelled)
		if found < 0 {
			return
		}
		p := Place{Name: l.key(), from: at + found, to: at + found + len(spelled), isPart: true}
		p.quote, _ = l.openQuote(p.from)
		at = p.to
		for _, filter := range append(l.filters(p), placeholder.Filters...) {
			isWord := filter == placeholder.Shell
			written, fits := p, isWord && l.syntax == shell && p.quote == 0 && spelled == placeholder.Escape(value, filter)
			written.Value, written.filter = value, filter
			if !isWord {
				written, fits = l.writes(p, value, filter)
			}
			if fits && !overlaps(l.places, written) {
				l.places = append(l.places, written)
			}
		}
	}
}

// Mentions reports whether an ordinary password is also a whole word outside of its places and the lines of the package.
func (t *Text) Mentions(value string) bool {
	return strings.Contains(t.Content, value) && slices.ContainsFunc(t.lines, func(l markedLine) bool {
		rest := strings.ReplaceAll(l.rest(), "${secret}", " ") // the password may be that very word
		return !l.isPublic && slices.Contains(Words(rest), strings.ToLower(value))
	})
}

var quotedArgument = lazy.Regexp(`[(,\[]\s*(?:"([^"\\]+)"|'([^'\\]+)')`)

// MarkArguments adds the places where an ordinary password is a whole argument of a call or an item of a list.
func (t *Text) MarkArguments(values []string) {
	for i, l := range t.lines {
		if l.isPublic || !slices.ContainsFunc(values, func(value string) bool { return strings.Contains(l.text, value) }) {
			continue
		}
		for _, match := range quotedArgument().FindAllStringSubmatchIndex(l.text, -1) {
			p := Place{from: max(match[2], match[4]), to: match[1] - 1, quote: l.text[match[1]-1]}
			after := strings.TrimSpace(l.text[match[1]:])
			isKey := strings.IndexAny(after, ":=") == 0 || l.text[match[0]] == '[' && strings.HasPrefix(after, "]")
			if slices.Contains(values, l.text[p.from:p.to]) && !isKey && !overlaps(l.places, p) {
				t.lines[i].places = append(t.lines[i].places, l.decode(p))
			}
		}
	}
}

var candidate = lazy.Regexp(`"[^"]{6,128}"|'[^']{6,128}'|[^\s"'=:,;()]{6,128}`)

// Guesses returns the other values that could be passwords. The likely ones are not plain, or have a digit. The others are plain text
// in quotes or at the end of an assignment.
func (t *Text) Guesses() (likely, others []string) {
	for _, l := range t.lines {
		if l.isPublic || len(l.text) > maxProse || t.isBinary {
			continue
		}
		rest := l.rest()
		for _, found := range candidate().FindAllString(rest, -1) {
			value := strings.Trim(found, `"'`)
			hasDigit := strings.ContainsAny(value, "0123456789") && !strings.ContainsAny(value, "/. ")
			isValue := found != value || strings.HasSuffix(rest, found) && strings.ContainsAny(rest, "=:")
			switch {
			case hasDigit || !Vocabulary(nil).IsPlain(value):
				likely = append(likely, value)
			case isValue && !strings.ContainsAny(value, "/$ "):
				others = append(others, value)
			}
		}
	}
	return likely, others
}

func (l markedLine) sortedPlaces() []Place {
	return slices.SortedFunc(slices.Values(l.places), func(a, b Place) int { return a.from - b.from })
}

// rest returns the line with an expansion in place of each password.
func (l markedLine) rest() string {
	text := l.text
	for _, p := range slices.Backward(l.sortedPlaces()) {
		text = text[:p.from] + "${secret}" + text[p.to:]
	}
	return text
}

// HasSecret reports whether the text has a password, or seems to have a secret whose place is unknown.
func (t *Text) HasSecret() bool {
	return slices.ContainsFunc(t.lines, func(l markedLine) bool { return len(l.places) > 0 || !l.isPublic && l.isSuspect() })
}

// speaksOfSecret reports whether a line has both a word such as "password" and a value that is not plain.
func (t *Text) speaksOfSecret(l markedLine) bool {
	return !l.isPublic && len(l.text) <= maxProse && !t.isBinary && passwordWord().MatchString(l.text) && !t.Vocabulary.IsPlain(l.text)
}

// IsSensitive reports whether the text is private or has a password.
func (t *Text) IsSensitive() bool { return t.IsPrivate || t.HasPlaceholders || t.hasPassword() }

// ForgetDoubtful removes the places that MarkDoubtful has added.
func (t *Text) ForgetDoubtful() {
	for i := range t.lines {
		t.lines[i].places = slices.DeleteFunc(t.lines[i].places, func(p Place) bool { return p.IsDoubtful })
	}
}

// Doubt is a line that may have a secret.
type Doubt struct {
	// Line counts from 1.
	Line int
	// Key is the name with which the line begins, or "".
	Key string
}

// Doubts returns the lines whose doubtful values would be in a catalog if only the places that the text has now were replaced.
func (t *Text) Doubts() []Doubt { return t.doubts(false) }

// DoubtsAsItIs is Doubts for a text whose passwords will not be replaced either. Any odd value counts in a file that has a
// password, and in a line that speaks of one.
func (t *Text) DoubtsAsItIs() []Doubt { return t.doubts(true) }

func (t *Text) doubts(isKeptAsItIs bool) (all []Doubt) {
	marked := *t
	marked.lines = slices.Clone(t.lines)
	marked.markDoubtful(t.IsPrivate || isKeptAsItIs && t.IsSensitive())
	for i, l := range marked.lines {
		isDoubted := len(l.places) > len(t.lines[i].places) || isKeptAsItIs && (len(l.places) > 0 || t.speaksOfSecret(l))
		l.text = l.rest()
		hasLostSecret := !l.isPublic && !t.isBinary && (l.isAmbiguous || l.isSuspect())
		if isDoubted || hasLostSecret {
			all = append(all, Doubt{Line: i + 1, Key: l.key()})
		}
	}
	return all
}

// Template returns the text with a placeholder for each password. name returns the name of a password's secret. It fails unless the
// template expands to exactly the text.
func (t *Text) Template(name func(value string) string) (string, error) {
	var template strings.Builder
	values := map[string]string{}
	for _, l := range t.lines {
		at := 0
		for _, p := range l.sortedPlaces() {
			literal := l.text[at:p.from]
			dollars := literal[len(strings.TrimRight(literal, "$")):]
			values[name(p.Value)] = p.Value
			template.WriteString(placeholder.Quote(literal) + dollars + "${secret:" + strings.TrimSuffix(name(p.Value)+"|"+p.filter, "|") + "}")
			at = p.to
		}
		template.WriteString(placeholder.Quote(l.text[at:]) + l.end)
	}
	expanded, err := placeholder.Expand(template.String(), values, "")
	if err != nil || expanded != t.Content || template.Len() > placeholder.MaxTemplate {
		return "", errors.New("placeholders cannot reproduce it")
	}
	return template.String(), nil
}
