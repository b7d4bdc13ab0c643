package manualedit

import (
	"encoding/base64"
	"strings"
	"unicode"

	"gyrum.ai/internal/util/lazy"
)

// SecretAdvice ends the refusal of an edit that may have a new secret.
const SecretAdvice = "store that with gyrum secret set and refer to it in the role, " +
	"or, if it is none, name the resource and add --plain"

// minToken is the length of the shortest word that counts as an encoded or a bare secret.
const minToken = 8

// DecodedWords returns one line for each word of a text that is valid base64, such as the credentials in an Authorization header.
func DecodedWords(text string) string {
	isOutside := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '+' && r != '/' }
	var decoded strings.Builder
	for word := range strings.FieldsFuncSeq(text, isOutside) {
		raw, err := base64.RawStdEncoding.DecodeString(word)
		if err == nil && len(word) >= minToken {
			decoded.WriteString(string(raw) + "\n")
		}
	}
	return decoded.String()
}

// HasBareToken reports whether a line of a text is only one word with letters and digits. No name reveals whether that is a password.
func HasBareToken(text string) bool {
	for line := range strings.Lines(text) {
		word := strings.TrimRight(withoutMarkup(strings.TrimSpace(line)), "=") // the padding of base64
		namesInterpreter := strings.HasPrefix(word, "#!/")
		isWord := len(word) >= minToken && !strings.ContainsAny(word, " \t=") && !namesInterpreter
		if isWord && strings.ContainsFunc(word, unicode.IsLetter) && strings.ContainsFunc(word, unicode.IsDigit) {
			return true
		}
	}
	return false
}

var (
	// markup matches a line that is XML, or the heading of a section.
	markup = lazy.Regexp(`^<.*>$|^\[[\w.:-]+\]$`)
	// plainMarkup matches such a heading, or a tag with any path, address or compound name after it.
	plainMarkup = lazy.Regexp(`^\[.*|</?[A-Za-z_][\w.:-]*/?>((\w*[./:@-])+\w*)?`)
	// unnamedValue matches an element whose meaning is in another line, if it is long enough for a password.
	unnamedValue = lazy.Regexp(`(?i)<([\w:-]*value|string|item|arg)>[^<]{6}`)
)

// withoutMarkup returns what may be a password in a line of markup, and any other line as it is.
func withoutMarkup(line string) string {
	if !markup().MatchString(line) || unnamedValue().MatchString(line) {
		return line
	}
	return plainMarkup().ReplaceAllString(line, "")
}

// AddedText returns the lines of an edited text in which a new secret may be.
func AddedText(old, edited string) []byte {
	return []byte(NewLines(old, edited) + NewLines(uncommented(old), uncommented(edited)))
}

// uncommented removes the comment signs from the beginning of each line. People keep a former
// password in a comment.
func uncommented(text string) string {
	var lines strings.Builder
	for line := range strings.Lines(text) {
		lines.WriteString(strings.TrimLeft(line, "#;/ \t"))
	}
	return lines.String()
}
