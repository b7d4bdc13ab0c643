package placeholder

import (
	"regexp"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

const hidden = "(hidden)"

// label matches the first word of a line with its separator, such as "port = ".
var label = lazy.Regexp(`^[ \t]*[^\s=:]+[ \t=:]+`)

// Redact returns a file's content for a diff against a template. Any unknown text may be a former secret, so the result consists only of
// text from the templates: a line that one of them produces appears as written there, and any other as "(hidden)", after its label if a
// template has that. The first template takes precedence.
func Redact(content string, values map[string]string, templates ...string) string {
	type origin struct{ expanded, line string }
	origins, labels, seen := map[string][]origin{}, map[string]bool{}, map[string]bool{}
	for _, template := range templates {
		for line := range strings.SplitSeq(template, "\n") {
			if seen[line] {
				continue
			}
			seen[line], labels[label().FindString(line)] = true, true
			if expanded, err := Expand(line, values, ""); err == nil {
				first, _, _ := strings.Cut(expanded, "\n")
				origins[first] = append(origins[first], origin{expanded + "\n", line})
			}
		}
	}
	var out []string
	for rest := content + "\n"; rest != ""; {
		first, _, _ := strings.Cut(rest, "\n")
		shown, length := hidden, 0
		if l := label().FindString(first); labels[l] {
			shown = l + hidden
		}
		for _, o := range origins[first] {
			if len(o.expanded) > length && strings.HasPrefix(rest, o.expanded) {
				shown, length = o.line, len(o.expanded)
			}
		}
		if first == "" && length == 0 {
			shown = ""
		}
		if shown != hidden || len(out) == 0 || out[len(out)-1] != hidden { // the number of lines would tell a secret's size
			out = append(out, shown)
		}
		rest = rest[max(length, len(first)+1):]
	}
	return strings.Join(out, "\n")
}

// maxFormer limits the matches of one template line, since a user may own the file.
const maxFormer = 8

// Former returns what a content has in the places of a template's placeholders, as far as the literal text of their lines identifies them.
// If key is set, the template is the value of that key.
func Former(content, template, key string) (values []string) {
	for line := range strings.Lines(template) {
		t, _ := Parse(strings.TrimRight(line, "\r\n"))
		if len(t.Uses) == 0 || key == "" && strings.TrimSpace(t.Uses[0].Before) == "" {
			continue
		}
		expr, end := `(?m)^`, `\r?$`
		if key != "" {
			expr, end = `(?m)`+regexp.QuoteMeta(key)+`"?[ \t]*[=:][ \t]*"?`, `(?:"\s*[,}]|\r?$)`
		}
		for _, u := range t.Uses {
			expr += regexp.QuoteMeta(u.Before) + `(.+?)`
		}
		re, err := regexp.Compile(expr + regexp.QuoteMeta(t.Rest) + end)
		if err != nil {
			continue // the line is not UTF-8
		}
		for _, m := range re.FindAllStringSubmatch(content, maxFormer) {
			for _, value := range m[1:] {
				if !strings.Contains(template, value) {
					values = append(values, value)
				}
			}
		}
	}
	return values
}
