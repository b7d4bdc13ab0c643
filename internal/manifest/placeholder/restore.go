package placeholder

import (
	"errors"
	"slices"
	"strings"

	"gyrum.ai/internal/record/manualedit"
	"gyrum.ai/internal/util/lazy"
)

// The errors of Restore.
var (
	ErrSecretEdited = errors.New("the edit changes or removes a secret; store the new one with gyrum secret set")
	ErrSecretAdded  = errors.New("the edit adds a line like one that has a secret; " + manualedit.SecretAdvice)
)

// Restore returns the template that expands to an edited content. values has the secrets of the template that the content was
// expanded from. Restore fails if the edit touches a secret. If it may have added one, the result comes with ErrSecretAdded.
func Restore(content, template string, values map[string]string) (string, error) {
	parsed, err := Parse(template)
	if err != nil {
		return "", err
	}
	places, err := placesOf(parsed, values)
	if err != nil {
		return "", err
	}

	var restored strings.Builder
	rest := content
	for i, place := range places {
		at := place.find(content, len(content)-len(rest))
		if at < 0 {
			return "", ErrSecretEdited
		}
		literal := rest[:at-(len(content)-len(rest))]
		dollars := literal[len(strings.TrimRight(literal, "$")):]
		restored.WriteString(Quote(literal) + dollars + parsed.Uses[i].placeholder())
		rest = content[at+len(place.secret):]
	}
	restored.WriteString(Quote(rest))

	expanded, err := Expand(restored.String(), values, "")
	if err != nil || expanded != content {
		return "", ErrSecretEdited
	}
	if addsSecret(template, restored.String(), places) {
		return restored.String(), ErrSecretAdded
	}
	return restored.String(), nil
}

func (u Use) placeholder() string {
	if u.Filter == "" {
		return "${secret:" + u.Name + "}"
	}
	return "${secret:" + u.Name + "|" + u.Filter + "}"
}

// place is an expanded secret with the text of its line that borders on it.
type place struct {
	// lead reaches back to the beginning of the last word, and trail is the next character.
	// label is like lead, but includes a whole word if the secret continues the last one, as in
	// -pSECRET.
	lead, label, secret, trail string
	// beginsLine is set if the secret is first in its line, and endsText if nothing follows it.
	beginsLine, endsText bool
}

var (
	lastWord      = lazy.Regexp(`(?:\w+[^\w\n]*|[^\w\n]*)$`)
	lastWholeWord = lazy.Regexp(`(?:\w+\W+\w*|^\s*\S\W*\w*)$`)
	wordStart     = lazy.Regexp(`\w+|^`)
	delimiter     = lazy.Regexp(`^(?s:.)?`)
)

func placesOf(t Template, values map[string]string) ([]place, error) {
	var places []place
	var expanded strings.Builder
	for i, use := range t.Uses {
		expanded.WriteString(use.Before)
		secret, err := EscapeAfter(expanded.String(), values[use.Name], use.Filter)
		if err != nil || secret == "" {
			return nil, ErrSecretEdited
		}
		expanded.WriteString(secret)

		after := t.Rest
		if i+1 < len(t.Uses) {
			after = t.Uses[i+1].Before
		}
		line := use.Before[strings.LastIndexByte(use.Before, '\n')+1:]
		p := place{lead: lastWord().FindString(line), secret: secret, trail: delimiter().FindString(after)}
		p.label = lastWholeWord().FindString(line)
		p.beginsLine = line == "" && (i == 0 || use.Before != "")
		p.endsText = after == "" && i+1 == len(t.Uses)
		places = append(places, p)
	}
	return places, nil
}

// find returns the offset of the secret in a content, from an offset on, or -1. A secret that was made longer is not found.
func (p place) find(content string, from int) int {
	for {
		i := strings.Index(content[from:], p.secret)
		if i < 0 {
			return -1
		}
		at := from + i
		before, after := content[:at], content[at+len(p.secret):]
		fitsBefore := strings.HasSuffix(before, p.lead) && (!p.beginsLine || before == "" || strings.HasSuffix(before, "\n"))
		fitsAfter := strings.HasPrefix(after, p.trail) && (!p.endsText || after == "" || after[0] == '\n')
		if fitsBefore && fitsAfter {
			return at
		}
		from = at + 1
	}
}

// addsSecret reports whether a new line of a template has text where a similar line has a secret, or whether the template has a new
// line although it was nothing but a list of secrets.
func addsSecret(old, edited string, places []place) bool {
	oldLines := strings.Split(old, "\n")
	isList := !slices.ContainsFunc(oldLines, func(line string) bool { return !isComment(line) && !opening().MatchString(line) })
	for line := range strings.SplitSeq(edited, "\n") {
		if slices.Contains(oldLines, line) || opening().MatchString(line) {
			continue
		}
		isEntry := isList && !isComment(line)
		hasLabel := func(p place) bool { return p.label != "" && strings.Contains(markWords(line), markWords(p.label)) }
		if isEntry || slices.ContainsFunc(places, hasLabel) {
			return true
		}
	}
	return false
}

// markWords marks the beginnings of a text and of its words, so that a search finds only whole
// words.
func markWords(text string) string { return wordStart().ReplaceAllString(text, "\x00$0") }

func isComment(line string) bool {
	line = strings.TrimSpace(line)
	return line == "" || line[0] == '#'
}
