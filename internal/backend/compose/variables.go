package compose

import (
	"strings"

	"gyrum.ai/internal/util/lazy"
)

// rootHome is the home directory with which Compose runs.
const rootHome = "/root"

// maxValue limits a variable, since each line of a file could double it.
const maxValue = 4096

var (
	assignment = lazy.Regexp(`(?m)^[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*[=:][ \t]*(?:'([^']*)'|"((?:[^"\\]|\\.)*)"|(.*?)(?:[ \t]+#.*)?[ \t\r]*$)`)
	// reference matches $$, $NAME, and ${NAME} with an optional operator and operand. The operand may have references without operands of
	// their own in braces.
	reference = lazy.Regexp(`\$\$|\$([A-Za-z_]\w*)|\$\{([A-Za-z_]\w*)(?:(:?[-+?])((?:[^{}]|\{[^{}]*\})*))?\}`)
)

// variables are those that Compose substitutes in its files.
type variables map[string]string

// add reads the assignments of an environment file.
func (v variables) add(text string) {
	for _, m := range assignment().FindAllStringSubmatch(strings.TrimPrefix(text, "\ufeff"), -1) {
		value := m[2] + v.expand(m[3]+m[4])
		v[m[1]] = value[:min(len(value), maxValue)]
	}
}

func (v variables) expand(text string) string {
	if !strings.Contains(text, "$") {
		return text
	}
	return reference().ReplaceAllStringFunc(text, func(found string) string {
		if found == "$$" {
			return "$"
		}
		m := reference().FindStringSubmatch(found)
		value, isSet := v[m[1]+m[2]]
		operator, needsValue := strings.CutPrefix(m[3], ":")
		isSet = isSet && (value != "" || !needsValue)
		if operator == "-" && !isSet || operator == "+" && isSet {
			return v.expand(m[4])
		}
		return value
	})
}

// isResolvedTo reports whether a value in the output of compose config, which doubles dollar signs, stands for a text.
func isResolvedTo(value, text string) bool {
	return value == text || strings.ReplaceAll(value, "$$", "$") == text
}
