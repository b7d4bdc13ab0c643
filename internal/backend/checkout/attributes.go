package checkout

import (
	"bytes"
	"cmp"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// attributeRule is a line of a .gitattributes file.
type attributeRule struct {
	// macro is the name that the line defines. Other lines have a pattern, which is nil if it is malformed.
	macro   string
	pattern func() *regexp.Regexp
	// suffix is what every matching path ends with. It spares most paths the regular expression.
	suffix string
	states []string
}

func parseAttributes(text string) (rules []attributeRule) {
	for line := range strings.Lines(strings.TrimPrefix(text, "\ufeff")) {
		line = strings.TrimSpace(line)
		fields := strings.Fields(line)
		if quoted, err := strconv.QuotedPrefix(line); err == nil && line[0] == '"' {
			glob, _ := strconv.Unquote(quoted)
			fields = append([]string{glob}, strings.Fields(line[len(quoted):])...)
		}
		if len(fields) < 2 || line[0] == '#' || line[0] == '!' {
			continue
		}
		glob := fields[0]
		r := attributeRule{states: fields[1:], suffix: glob[strings.LastIndexAny(glob, `*?]\/`)+1:]}
		if name, isMacro := strings.CutPrefix(glob, "[attr]"); isMacro && name != "" {
			r.macro = name
		} else {
			r.pattern = sync.OnceValue(func() *regexp.Regexp { return compileGlob(glob) })
		}
		rules = append(rules, r)
	}
	return rules
}

// attributes has the values of a path's attributes. One that is unspecified is missing or empty.
type attributes map[string]string

// The values of the states "name" and "-name".
const (
	isSet   = " set"
	isUnset = " unset"
)

// attributesOf returns what the commit's .gitattributes files say about a file. The last line of the nearest file wins.
func (t *tree) attributesOf(name string) attributes {
	if len(t.attributes) == 0 {
		return nil
	}
	a := attributes{}
	for dir := name; dir != "."; {
		dir = path.Dir(dir)
		for _, r := range slices.Backward(t.attributes[dir]) {
			if r.macro == "" && strings.HasSuffix(name, r.suffix) && r.pattern() != nil && r.pattern().MatchString(strings.TrimPrefix(name, dir+"/")) {
				t.fill(a, r.states)
			}
		}
	}
	return a
}

// fill adds the states of attributes that have none yet, and expands macros.
func (t *tree) fill(a attributes, states []string) {
	for _, state := range slices.Backward(states) {
		name, value, assigned := strings.Cut(state, "=")
		switch {
		case state[0] == '-':
			name, value = name[1:], isUnset
		case state[0] == '!':
			name, value = name[1:], ""
		case !assigned:
			value = isSet
		}
		if _, decided := a[name]; decided {
			continue
		}
		if a[name] = value; value == isSet {
			t.fill(a, t.macro(name))
		}
	}
}

func (t *tree) macro(name string) []string {
	for _, r := range slices.Backward(t.attributes["."]) {
		if r.macro == name {
			return r.states
		}
	}
	if name == "binary" {
		return []string{"-text"}
	}
	return nil
}

// unapplied returns the attribute by which git would convert the file in a way that an update does not, or "".
func (a attributes) unapplied() string {
	for _, name := range []string{"filter", "working-tree-encoding"} {
		if value := a[name]; value != "" && value != isSet && value != isUnset {
			return name + "=" + value[:min(len(value), 40)]
		}
	}
	if a["ident"] == isSet {
		return "ident"
	}
	return ""
}

// withLineEndings returns a blob with the line endings that git gives it on Linux.
func (a attributes) withLineEndings(blob []byte) []byte {
	text := cmp.Or(a["text"], a["crlf"])
	if a["eol"] != "crlf" || text == isUnset || text == "auto" && !isPlainText(blob) {
		return blob
	}
	return bytes.ReplaceAll(withoutCRLF(blob), []byte("\n"), []byte("\r\n"))
}

func withoutCRLF(text []byte) []byte { return bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")) }

// isPlainText reports whether text=auto converts a blob: it has no CR, no NUL, and at most one control character for 128 others.
func isPlainText(blob []byte) bool {
	printable, control := 0, 0
	for _, c := range bytes.TrimSuffix(blob, []byte{0x1a}) {
		switch {
		case c == 0 || c == '\r':
			return false
		case c == '\n':
		case c == 0x7f || c < ' ' && !strings.ContainsRune("\b\t\f\x1b", rune(c)):
			control++
		default:
			printable++
		}
	}
	return control <= printable/128
}
