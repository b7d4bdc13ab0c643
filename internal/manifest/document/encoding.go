package document

import (
	"bytes"
	"errors"
	"fmt"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// UTF8 returns a text file as UTF-8 without a byte order mark. UTF-16 needs such a mark.
func UTF8(raw []byte) []byte {
	text, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), raw) // damaged UTF-16 becomes U+FFFD
	return text
}

const (
	nulMessage = "the control character U+0000 suggests that the file is neither UTF-8 nor UTF-16 with a byte order mark"
	nulHint    = "save it as UTF-8"
)

// ErrNUL is the cause of a syntax error in a line that has a NUL byte.
var ErrNUL = errors.New(nulMessage + "; " + nulHint)

// RefuseNUL adds a finding for the first NUL byte of a text, and reports whether it has one.
func (r *Report) RefuseNUL(text []byte) bool {
	before, _, found := bytes.Cut(text, []byte{0})
	if !found {
		return false
	}

	line := before[bytes.LastIndexByte(before, '\n')+1:]
	r.Add(1+bytes.Count(before, []byte("\n")), 1+utf8.RuneCount(line), "R12", "", nulMessage, nulHint)
	return true
}

// bytes checks what can be checked before parsing: size and characters.
func (p *parser) bytes(raw []byte, wasUTF16 bool) bool {
	switch {
	case len(raw) > MaxFile:
		p.Add(1, 1, RuleSyntax, "", fmt.Sprintf("the file has more than %d bytes (8 MiB)", MaxFile), "move long contents into the role's files directory and name them with source, or divide the role into several")
		return false
	case separators(raw) > maxSeparators:
		p.Add(1, 1, RuleSyntax, "", fmt.Sprintf("the file has more than %d commas, colons, brackets, dashes and line breaks, and reading it would take too much memory", maxSeparators), "move long contents into the role's files directory and name them with source, or divide the role into several")
		return false
	case p.RefuseNUL(raw):
		return false
	}
	line, start := 1, 0
	for i := 0; i < len(raw); {
		c := raw[i]
		if c < utf8.RuneSelf {
			if c == '\n' {
				line, start = line+1, i+1
			}
			if c < 0x20 && c != '\n' && c != '\r' && c != '\t' || c == 0x7f {
				p.Add(line, 1+utf8.RuneCount(raw[start:i]), "R12", "", fmt.Sprintf("the control character U+%04X", c), `write it as an escape in a string in double quotes, such as "\x01"`)
				return false
			}
			i++
			continue
		}
		r, n := utf8.DecodeRune(raw[i:])
		switch {
		case r == utf8.RuneError && n == 1:
			p.Add(line, 1+utf8.RuneCount(raw[start:i]), "R12", "", fmt.Sprintf("the byte 0x%02x is not UTF-8", c), "save the file as UTF-8")
			return false
		case r == utf8.RuneError && wasUTF16:
			p.Add(line, 1+utf8.RuneCount(raw[start:i]), "R12", "", "a character that is not valid UTF-16",
				"correct it, and save the file as UTF-8")
			return false
		case r == 0xa0 && p.nbsp == 0 && i-start < 200 && (len(bytes.Trim(raw[start:i], " -")) == 0 || raw[i-1] == ':'):
			p.nbsp = line
		case r == 0x85 || r == 0x2028 || r == 0x2029 || r == 0xfeff:
			p.Add(line, 1+utf8.RuneCount(raw[start:i]), "R12", "", fmt.Sprintf("the character U+%04X, which some YAML readers take for a line break and some do not", r), fmt.Sprintf(`write it as "\u%04x" in a string in double quotes`, r))
			return false
		}
		i += n
	}
	return true
}

// separators counts what can begin a value. The number of values is at most twice as high.
func separators(raw []byte) (n int) {
	for _, s := range []string{",", ":", "[", "{", "- ", "-\t", "? ", "\n", "\r"} {
		n += bytes.Count(raw, []byte(s))
	}
	return n
}
