// Package secrettrace finds known secrets in a text, also in the forms that filters and encodings give them.
package secrettrace

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

// Secret is a value that must not be shown, such as one that Ansible decrypted.
type Secret struct {
	Name, Value string
	// Public is set if the value is also a word of the unencrypted playbook, or names something on the machine, as a user name may.
	Public bool

	traces *regexp.Regexp
}

// Set has the secrets, the longest first.
type Set []*Secret

// A value of fewer than distinctive bytes counts only as a whole word. One of fewer than traceable bytes is looked for only in file contents.
const traceable, distinctive = 4, 6

// Add adds the secrets that the set lacks.
func (v *Set) Add(more []*Secret) {
	for _, s := range more {
		s.Value = strings.TrimSpace(s.Value)
		if s.Value != "" && !slices.ContainsFunc(*v, func(known *Secret) bool { return known.Value == s.Value }) {
			*v = append(*v, s)
		}
	}
	slices.SortStableFunc(*v, func(a, b *Secret) int { return len(b.Value) - len(a.Value) })
}

var credentialName = lazy.Regexp(`(?i)pass|pwd?$|secret|token|key|salt|^vault$`)

// MarkPublic sets Public for the values that are words of a text, unless they are named like credentials.
func (v Set) MarkPublic(plaintext string) {
	for _, s := range v {
		s.Public = !credentialName().MatchString(s.Name) && strings.Contains(plaintext, s.Value) &&
			regexp.MustCompile(`(^|[^A-Za-z0-9])`+regexp.QuoteMeta(s.Value)+`($|[^A-Za-z0-9])`).MatchString(plaintext)
	}
}

// Hidden returns the secrets that may not appear even in a name.
func (v Set) Hidden() Set {
	return slices.DeleteFunc(slices.Clone(v), func(s *Secret) bool { return s.Public })
}

var alphanumeric = lazy.Regexp(`[A-Za-z0-9]+`)

var letterAndDigit = lazy.Regexp(`[A-Za-z].*\d`, `\d.*[A-Za-z]`)

// looksLikePassword tells a short line of a secret from one that any configuration file may have.
func looksLikePassword(line string) bool {
	return len(line) >= distinctive && !strings.ContainsAny(line, " \t=:") && letterAndDigit().MatchString(line)
}

// trace returns an expression for the value as filters leave it: quoted, escaped, indented, in another case, in Base64 or in hex.
func (s *Secret) trace() *regexp.Regexp {
	if s.traces != nil {
		return s.traces
	}
	forms := []string{`[^\s\S]`}
	lines := strings.Split(s.Value, "\n")
	if len(s.Value) < 200 {
		lines = append([]string{s.Value}, lines...)
	}
	for _, line := range lines[:min(len(lines), 200)] {
		line = strings.ToValidUTF8(strings.TrimSpace(line[:min(len(line), 4096)]), "")
		if len(line) < traceable || line != s.Value && (len(line) < 12 && !looksLikePassword(line) || line[0] == '#' || strings.HasPrefix(line, "-----")) {
			continue
		}
		words := alphanumeric().FindAllString(line, 50)
		if len(line) < distinctive && len(words) == 1 && words[0] == line {
			forms = append(forms, `\b`+line+`\b`)
			continue
		}
		forms = append(forms, regexp.QuoteMeta(line), regexp.QuoteMeta(escape(line, "|json")), regexp.QuoteMeta(escape(line, "|url")))
		if len(strings.Join(words, "")) >= distinctive {
			forms = append(forms, "(?i:"+strings.Join(words, `(?:[^a-z0-9]|\\[nrt]|\\u[0-9a-f]{4}|(?:%|\\x)[0-9a-f]{2}|&#?\w+;)+`)+")")
		}
	}
	if start := []byte(s.Value[:min(len(s.Value), 4096)]); len(start) >= distinctive {
		forms = append(forms, hex.EncodeToString(start))
		for shift := range 3 {
			if part := start[shift:]; len(part) >= distinctive {
				forms = append(forms, regexp.QuoteMeta(base64.StdEncoding.EncodeToString(part[:len(part)/3*3])))
			}
		}
	}
	s.traces = regexp.MustCompile(strings.Join(forms, "|"))
	return s.traces
}

// FoundIn reports whether a text has a trace of a secret.
func (v Set) FoundIn(text string) bool {
	return slices.ContainsFunc(v, func(s *Secret) bool { return s.trace().MatchString(text) })
}

// Redact replaces each trace of a secret.
func (v Set) Redact(text string) string {
	for _, s := range v {
		if len(s.Value) >= distinctive {
			text = strings.ReplaceAll(text, s.Value, "[secret]")
		}
		text = s.trace().ReplaceAllLiteralString(text, "[secret]")
	}
	return text
}

// escape returns what a placeholder with this filter expands to.
func escape(value, filter string) string {
	switch filter {
	case "|url":
		return strings.ReplaceAll(url.QueryEscape(value), "+", "%20")
	case "|json":
		var b strings.Builder
		e := json.NewEncoder(&b)
		e.SetEscapeHTML(false)
		_ = e.Encode(value) // a string always encodes
		return b.String()[1 : b.Len()-2]
	}
	return value
}

// Piece is a literal text, or the place of a secret.
type Piece struct {
	Text   string
	Secret *Secret
	Filter string
}

// Split cuts a text at the secrets that a placeholder can reproduce.
func (v Set) Split(text string) []Piece {
	pieces := []Piece{{Text: text}}
	for _, s := range v {
		for _, filter := range []string{"", "|json", "|url"} {
			var next []Piece
			form := escape(s.Value, filter)
			for _, p := range pieces {
				for at := indexValue(p.Text, form); at >= 0; at = indexValue(p.Text, form) {
					next = append(next, Piece{Text: p.Text[:at]}, Piece{Secret: s, Filter: filter})
					p.Text = p.Text[at+len(form):]
				}
				next = append(next, p)
			}
			pieces = next
		}
	}
	return pieces
}

// indexValue is strings.Index, except that a short value must stand between delimiters.
func indexValue(text, value string) int {
	delimits := func(i int) bool {
		return i < 0 || i >= len(text) || strings.IndexByte(" \t\r\n\"'=:,;@<>()", text[i]) >= 0
	}
	for from := 0; ; from++ {
		at := strings.Index(text[from:], value)
		if at < 0 {
			return -1
		}
		if from += at; len(value) >= distinctive || delimits(from-1) && delimits(from+len(value)) {
			return from
		}
	}
}
