package expand

import (
	"strconv"
	"strings"

	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/util/lazy"
)

// escapeText doubles the dollar signs that would begin a placeholder, or would escape the one that follows the text.
func escapeText(_, text, after string) string {
	var out strings.Builder
	for {
		m := opening().FindStringSubmatchIndex(text)
		if m == nil {
			break
		}
		out.WriteString(text[:m[3]])
		out.WriteString(text[m[2]:m[3]])
		text = text[m[3]:]
	}
	out.WriteString(text)
	if after != "" {
		out.WriteString(text[len(strings.TrimRight(text, "$")):])
	}
	return out.String()
}

// Literal returns a node as a role with values has to write it, so that nothing in it is a placeholder.
func Literal(n *document.Node) *document.Node {
	escaped := n.Clone()
	each(escaped, func(part *document.Node) { part.Text = escapeText("", part.Text, "") })
	return escaped
}

var (
	trimsAfter  = lazy.Regexp(`\s-\}\}$`)
	trimsBefore = lazy.Regexp(`^\{\{-\s`)
)

// escapeTemplate returns the source of a template that prints a text as it is.
func escapeTemplate(before, text, after string) string {
	const space = " \t\r\n"
	var head, tail string
	if trimsAfter().MatchString(strings.TrimRight(before, space)) {
		rest := strings.TrimLeft(text, space)
		head, text = text[:len(text)-len(rest)], rest
	}
	if trimsBefore().MatchString(strings.TrimLeft(after, space)) {
		rest := strings.TrimRight(text, space)
		text, tail = rest, text[len(rest):]
	}

	var out strings.Builder
	out.WriteString(constant(head))
	for i := range len(text) {
		// The longest syntax that the compiler refuses in a template is shorter than this window.
		rest := text[i:min(len(text), i+64)]
		joinsNext := rest == "{" && strings.HasPrefix(constant(tail)+after, "{")
		beginsAction := strings.HasPrefix(rest, "{{") || joinsNext
		beginsPlaceholder := strings.HasPrefix(rest, "${") && startsWith(opening().FindStringIndex(rest))
		beginsJinja := strings.HasPrefix(rest, "{%") && startsWith(jinja().FindStringIndex(rest))
		precedesEscape := strings.HasPrefix(rest, "{${") // the dollar sign may become an action
		if beginsAction || precedesEscape || beginsPlaceholder || beginsJinja {
			out.WriteString(constant(text[i : i+1]))
		} else {
			out.WriteByte(text[i])
		}
	}
	return out.String() + constant(tail)
}

func startsWith(match []int) bool { return match != nil && match[0] == 0 }

// constant returns the action that prints a text, or nothing for an empty text.
func constant(text string) string {
	if text == "" {
		return ""
	}
	return "{{" + strconv.Quote(text) + "}}"
}
