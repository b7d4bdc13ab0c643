package unitfile

import (
	"strconv"
	"strings"
)

// Words splits a value at unquoted blanks, and resolves C escapes.
func Words(text string) (all []string) {
	for text = strings.TrimLeft(text, " \t"); text != ""; text = strings.TrimLeft(text, " \t") {
		var word []byte
		var quote byte
		for text != "" && (quote != 0 || text[0] != ' ' && text[0] != '\t') {
			c, rest := text[0], text[1:]
			switch {
			case c == '\\' && rest != "":
				if r, wide, tail, err := strconv.UnquoteChar(text, '"'); err != nil {
					word, rest = append(word, rest[0]), rest[1:]
				} else if wide {
					word, rest = append(word, string(r)...), tail
				} else {
					word, rest = append(word, byte(r)), tail
				}
			case quote == 0 && (c == '"' || c == '\''):
				quote = c
			case c == quote:
				quote = 0
			default:
				word = append(word, c)
			}
			text = rest
		}
		all = append(all, string(word))
	}
	return all
}
