package document

import (
	"path"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

const jinjaMessage = "a Jinja expression, which gyrum does not expand"

var (
	// jinja captures the variable of an expression that is nothing else.
	jinja = lazy.Regexp(`\{\{(?:\s*([A-Za-z_][\w.]{0,60})\s*|[^{}]+)\}\}`)
	// quotedOrComment matches the parts of a line in which braces are text.
	quotedOrComment = lazy.Regexp(`"(?:[^"\\]|\\.)*"|'[^']*'|(?:^|\s)#.*`)
)

// InYAMLRole reports whether the findings are about a role in YAML.
func (r *Report) InYAMLRole() bool {
	return path.Dir(r.File) == "host-roles" && path.Ext(r.File) != ".cue"
}

// JinjaHint returns what a YAML role has in place of the first {{ x }} in a text, or "" if there is none. It is for text that is
// wrong anyway: a valid string may contain braces.
func (r *Report) JinjaHint(text string) string {
	m := jinja().FindStringSubmatch(text)
	if m == nil || !r.InYAMLRole() {
		return ""
	}
	switch first, rest, _ := strings.Cut(m[1], "."); first {
	case "":
		return "declare the result under values, and write ${value:NAME}; expressions need a role in CUE"
	case "item":
		if rest != "key" && rest != "value" && !strings.HasPrefix(rest, "value.") { // those are of with_dict
			rest = strings.TrimSuffix("value."+rest, ".")
		}
		return "write ${each:" + rest + "}, with for_each on the resource"
	case "inventory_hostname":
		return "write ${host:name}, in a role with values"
	default:
		return "declare " + first + " under values, and write ${value:" + m[1] + "}"
	}
}

// unquotedJinja returns the hint for an expression in a line that YAML takes for a mapping, or "".
func (p *parser) unquotedJinja(line int) string {
	return p.JinjaHint(quotedOrComment().ReplaceAllString(p.file.line(line), ""))
}
