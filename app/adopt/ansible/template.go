package ansible

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

// maxText limits what a template can become.
const maxText = 1 << 20

// resolve returns a value in which the expressions of templates are replaced by their values.
func (v variables) resolve(value any, depth int) (any, error) {
	if depth > maxDepth {
		return nil, errors.New("variables refer to each other")
	}
	switch x := value.(type) {
	case string:
		if isTemplate(x) {
			return v.interpolate(x, depth+1)
		}
	case []any:
		list := make([]any, len(x))
		for i, item := range x {
			var err error
			if list[i], err = v.resolve(item, depth+1); err != nil {
				return nil, err
			}
		}
		return list, nil
	case mapping:
		m := slices.Clone(x)
		for i, p := range x {
			var err error
			if m[i].value, err = v.resolve(p.value, depth+1); err != nil {
				return nil, err
			}
		}
		return m, nil
	case final:
		return x.value, nil
	case unknown:
		return nil, x
	}
	return value, nil
}

func isTemplate(text string) bool {
	return strings.Contains(text, "{{") || strings.Contains(text, "{%") || strings.Contains(text, "{#")
}

var (
	// loneVariable matches the only template that keeps the type of a number in all versions of Ansible.
	loneVariable = lazy.Regexp(`^\{\{\s*[A-Za-z_]\w*\s*\}\}$`)
	// pythonLiteral matches results that some versions parse as a list or dictionary, unless the template matches keepsString.
	pythonLiteral = lazy.Regexp(`(?s)^[\[{]\s*((["'\d\[{(-]|True|False|None).*)?[\]}]\s*$`)
	keepsString   = lazy.Regexp(`^\{\{[^{]*\|\s*(string|to_nice_json)\s*\}\}\n?$`)
)

// interpolate evaluates a string of a playbook or a variable. A single expression keeps its type.
func (v variables) interpolate(text string, depth int) (value any, err error) {
	tags := tag().FindAllString(text, -1)
	if strings.Contains(strings.Join(tags, ""), `\`) {
		return nil, errors.New("a backslash in an inline expression is not supported")
	}
	single := len(tags) == 1 && tags[0] == strings.TrimSuffix(text, "\n") && strings.HasPrefix(text, "{{")
	if single {
		if value, err = v.evaluate(tags[0][2:len(tags[0])-2], depth); err != nil {
			return nil, err
		}
	}
	printed, notScalar := textOf(value)
	if !single || notScalar == nil && tags[0] != text {
		value, err = v.render(text, depth)
	}
	switch x := value.(type) {
	case int64, float64:
		if !loneVariable().MatchString(text) {
			return untyped(printed), nil
		}
	case string:
		if word := strings.TrimSpace(x); word == "True" || word == "False" {
			return untyped(x), nil
		}
		if pythonLiteral().MatchString(x) && !keepsString().MatchString(text) {
			return nil, errors.New("a templated string looks like a list or dictionary, which Ansible may reformat")
		}
	}
	return value, err
}

// trailingNewlines counts the line feeds at the end of text.
func trailingNewlines(text string) int { return len(text) - len(strings.TrimRight(text, "\n")) }

// tag matches an expression, a statement or a comment of Jinja.
var tag = lazy.Regexp(`(?s)\{\{.*?\}\}|\{%.*?%\}|\{#.*?#\}`)

// branch is an open {% if %}.
type branch struct {
	// on is true in the part that counts, and done once there was one.
	on, done bool
}

// render fills in a template. It knows expressions, comments and conditions. Loops and everything else are an error.
func (v variables) render(text string, depth int) (string, error) {
	var out strings.Builder
	var open []branch
	counts := func() bool {
		for _, b := range open {
			if !b.on {
				return false
			}
		}
		return true
	}
	// Jinja normalizes line endings and drops the last one. Ansible then restores as many as the source ends with.
	for rest := strings.TrimSuffix(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text), "\n"); ; {
		at := tag().FindStringIndex(rest)
		if at == nil {
			if counts() {
				out.WriteString(rest)
			}
			break
		}
		if counts() {
			out.WriteString(rest[:at[0]])
		}
		found := rest[at[0]:at[1]]
		rest = rest[at[1]:]
		inner := found[2 : len(found)-2]
		if strings.HasPrefix(inner, "-") || strings.HasSuffix(inner, "-") || strings.HasPrefix(inner, "+") || strings.HasSuffix(inner, "+") {
			return "", errors.New("whitespace control such as {%- is not supported")
		}
		if !strings.HasPrefix(found, "{{") { // Ansible drops the line break behind a statement and behind a comment
			rest = strings.TrimPrefix(rest, "\n")
		}
		switch {
		case strings.HasPrefix(found, "{#"):
		case strings.HasPrefix(found, "{%"):
			var err error
			if open, err = v.statement(open, counts(), strings.TrimSpace(inner), depth); err != nil {
				return "", err
			}
		case counts():
			value, err := v.evaluate(inner, depth+1)
			printed := ""
			if err == nil {
				printed, err = textOf(value)
			}
			if err != nil {
				return "", err
			}
			out.WriteString(printed)
		}
		if out.Len() > maxText {
			return "", errors.New("a template becomes larger than 1 MiB")
		}
	}
	if len(open) > 0 {
		return "", errors.New("a condition in a template is not closed")
	}
	return out.String() + strings.Repeat("\n", max(0, trailingNewlines(text)-trailingNewlines(out.String()))), nil
}

// statement follows a {% %} and returns the conditions that are open then.
func (v variables) statement(open []branch, counts bool, text string, depth int) ([]branch, error) {
	name, condition, _ := strings.Cut(text, " ")
	last := len(open) - 1
	if name == "block" || name == "endblock" { // only templates that extend this one could change it
		return open, nil
	}
	if last < 0 && name != "if" || len(open) > maxDepth {
		return nil, fmt.Errorf("a template uses {%% %s %%}", name)
	}
	switch name {
	case "if":
		on := false
		if counts {
			var err error
			if on, err = v.condition(condition, depth); err != nil {
				return nil, err
			}
		}
		return append(open, branch{on, on || !counts}), nil
	case "elif":
		on := false
		if !open[last].done {
			var err error
			if on, err = v.condition(condition, depth); err != nil {
				return nil, err
			}
		}
		open[last] = branch{on, on || open[last].done}
	case "else":
		open[last] = branch{!open[last].done, true}
	case "endif":
		return open[:last], nil
	default:
		return nil, fmt.Errorf("a template uses {%% %s %%}", name)
	}
	return open, nil
}

// condition returns whether a condition holds. It fails if that depends on something unknown.
func (v variables) condition(text string, depth int) (bool, error) {
	value, err := v.evaluate(text, depth+1)
	if err != nil {
		return false, err
	}
	if u, missing := value.(undefined); missing {
		return false, fmt.Errorf("the variable %s is not known", u.name)
	}
	if _, is := value.(untyped); is {
		return false, errUntyped
	}
	return holds(value), nil
}
