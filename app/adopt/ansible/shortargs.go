package ansible

import (
	"fmt"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

// freeForm is the argument with the words that are not key=value.
const freeForm = "free_form"

var (
	// shortWord matches one word of the key=value form. Templates and quoted strings can contain spaces.
	shortWord     = lazy.Regexp(`(?s)(?:\{\{.*?\}\}|\{%.*?%\}|\\["']|"(?:\\"|[^"])*"|'(?:\\'|[^'])*'|[^ \n])+`)
	assignment    = lazy.Regexp(`(?s)^([\w-]+)=(.*)$`)
	numericEscape = lazy.Regexp(`\\[xuUN]`)
)

// shortArgs parses arguments in the key=value form. All values are strings.
func shortArgs(module, text string) (args variables, err error) {
	args = variables{}
	escapes := strings.NewReplacer(`\\`, `\`, `\'`, `'`, `\"`, `"`, `\a`, "\a", `\b`, "\b", `\f`, "\f", `\n`, "\n", `\r`, "\r", `\t`, "\t", `\v`, "\v")
	rest := shortWord().ReplaceAllStringFunc(text, func(word string) string {
		m := assignment().FindStringSubmatch(word)
		if m == nil || oneOf(module, "command shell") && !oneOf(m[1], "creates removes chdir executable warn stdin stdin_add_newline strip_empty_ends") {
			return word
		}
		if numericEscape().MatchString(m[2]) {
			err = fmt.Errorf("its option %s has an unsupported escape sequence", m[1])
		}
		value := strings.TrimSpace(escapes.Replace(m[2]))
		if last := len(value) - 1; last > 0 && value[0] == value[last] && strings.ContainsAny(value[:1], `"'`) && value[last-1] != '\\' {
			value = value[1:last]
		}
		args[m[1]] = value
		return ""
	})
	if rest = strings.TrimSpace(rest); rest != "" {
		args[freeForm] = rest
	}
	return args, err
}
