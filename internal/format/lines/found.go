package lines

import (
	"bytes"
	"errors"
	"slices"
	"strings"
)

// ErrGone is the error for a line or a block that a text does not have in any form.
var ErrGone = errors.New("it is not in the file")

// Found returns the line that a text has in place of the declared one. Without Match, that is the only line that differs from it in
// one word.
func (r Rule) Found(text []byte) (string, error) {
	var found []string
	for l := range bytes.Lines(text) {
		_, managed := r.managed(l)
		line := string(lineText(l))
		if managed || r.Match == nil && differsInOneWord(line, r.Line) {
			found = append(found, line)
		}
	}
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		return "", errors.New("several lines of the file may stand for it")
	case r.Match == nil:
		return "", errors.New("gyrum cannot tell whether the line was removed or rewritten, because the resource has no match")
	}
	return "", ErrGone
}

// differsInOneWord reports whether two lines of several words have the same ones, except for one.
func differsInOneWord(a, b string) bool {
	separates := func(r rune) bool { return strings.ContainsRune(" \t=", r) }
	these, those := strings.FieldsFunc(a, separates), strings.FieldsFunc(b, separates)
	if len(these) != len(those) || len(these) < 2 {
		return false
	}
	for i := range these {
		if these[i] != those[i] {
			// With two words, the first one is the name of a setting, and many settings have the same value.
			isOtherSetting := i == 0 && len(these) == 2 && strings.IndexAny(these[0], "0123456789") != 0
			return !isOtherSetting && slices.Equal(these[i+1:], those[i+1:])
		}
	}
	return false
}

// Found returns the lines that a text has between the block's comments.
func (b Block) Found(text []byte) (string, error) {
	all := b.find(text)
	switch {
	case len(all) == 0:
		return "", ErrGone
	case len(all) > 1:
		return "", errors.New("the file has several blocks with its name")
	case !all[0].whole:
		return "", b.Damage(text)
	}
	lines := strings.Split(strings.ReplaceAll(string(text[all[0].from:all[0].to]), "\r\n", "\n"), "\n")
	inside := strings.Join(lines[1:len(lines)-1], "\n")
	if strings.HasSuffix(b.Text, "\n") || strings.HasSuffix(inside, "\n") {
		inside += "\n"
	}
	return inside, nil
}
