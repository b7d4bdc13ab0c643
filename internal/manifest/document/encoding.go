package document

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"unicode/utf16"
	"unicode/utf8"
)

// UTF8 returns a text file as UTF-8 without a byte order mark. It recognizes UTF-16 by its byte order mark or, as YAML does, by a
// NUL byte in the first character. Damaged UTF-16 becomes invalid UTF-8 at the same place.
func UTF8(raw []byte) []byte {
	var order binary.ByteOrder
	switch {
	case len(raw) < 2:
	case raw[0] == 0xff && raw[1] == 0xfe, raw[0] != 0 && raw[1] == 0:
		order = binary.LittleEndian
	case raw[0] == 0xfe && raw[1] == 0xff, raw[0] == 0 && raw[1] != 0:
		order = binary.BigEndian
	}
	if order != nil {
		var text []byte
		for ; len(raw) >= 2; raw = raw[2:] {
			r := rune(order.Uint16(raw))
			if utf16.IsSurrogate(r) {
				if len(raw) < 4 {
					break
				}
				if r = utf16.DecodeRune(r, rune(order.Uint16(raw[2:]))); r == utf8.RuneError {
					break
				}
				raw = raw[2:]
			}
			text = utf8.AppendRune(text, r)
		}
		if len(raw) > 0 {
			text = append(text, 0xff)
		}
		raw = text
	}
	return bytes.TrimPrefix(raw, []byte("\ufeff"))
}

// bytes checks what can be checked before parsing: size and characters.
func (p *parser) bytes(raw []byte) bool {
	switch {
	case len(raw) > MaxFile:
		p.Add(1, 1, RuleSyntax, "", fmt.Sprintf("the file has more than %d bytes (8 MiB)", MaxFile), "move long contents into the role's files directory and name them with source, or divide the role into several")
		return false
	case separators(raw) > maxSeparators:
		p.Add(1, 1, RuleSyntax, "", fmt.Sprintf("the file has more than %d commas, colons, brackets, dashes and line breaks, and reading it would take too much memory", maxSeparators), "move long contents into the role's files directory and name them with source, or divide the role into several")
		return false
	case bytes.HasPrefix(raw, []byte{0}) || len(raw) > 1 && raw[1] == 0:
		p.Add(1, 1, "R12", "", "the file is neither UTF-8 nor UTF-16", "save it as UTF-8")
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
