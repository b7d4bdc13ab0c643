package sshdconfig

import (
	"path"
	"strings"
)

const blanks = " \t\r\n"

// split returns the keyword of a line in lower case, and its arguments.
func split(line string) (keyword string, args []string) {
	line = strings.Trim(line, blanks)
	end := strings.IndexAny(line, blanks+"=")
	if end < 0 || line[0] == '#' {
		return "", nil
	}
	return strings.ToLower(strings.Trim(line[:end], `"`)), words(strings.TrimPrefix(strings.TrimLeft(line[end:], blanks), "="))
}

// words splits a text at unquoted blanks, up to a comment.
func words(text string) (all []string) {
	for {
		if text = strings.TrimLeft(text, blanks); text == "" || text[0] == '#' {
			return all
		}
		var word []byte
		var quote byte
		for ; text != "" && (quote != 0 || strings.IndexByte(blanks, text[0]) < 0); text = text[1:] {
			switch c := text[0]; {
			case c == '\\' && len(text) > 1 && (strings.IndexByte(`\"'`, text[1]) >= 0 || quote == 0 && text[1] == ' '):
				word, text = append(word, text[1]), text[1:]
			case quote == 0 && (c == '"' || c == '\''):
				quote = c
			case c == quote:
				quote = 0
			default:
				word = append(word, c)
			}
		}
		all = append(all, string(word))
	}
}

// literal escapes what is special to path.Match but not to sshd.
var literal = strings.NewReplacer(`\`, `\\`, "[", `\[`)

// matchesList reports whether some name matches a pattern, and none matches a negated one.
func matchesList(patterns []string, names ...string) (found bool) {
	for _, pattern := range patterns {
		pattern, negated := strings.CutPrefix(pattern, "!")
		for _, name := range names {
			if ok, _ := path.Match(literal.Replace(pattern), name); ok && negated {
				return false
			} else if ok {
				found = true
			}
		}
	}
	return found
}
