package ansible

import (
	"errors"
	"fmt"
	"gyrum.ai/engine/internal/lazy"
	"strings"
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
		if !strings.Contains(x, "{{") && !strings.Contains(x, "{%") {
			return x, nil
		}
		if parts := tag().FindAllStringIndex(x, -1); len(parts) == 1 && parts[0][1]-parts[0][0] == len(strings.TrimSpace(x)) && strings.HasPrefix(strings.TrimSpace(x), "{{") {
			found, err := v.evaluate(strings.Trim(strings.TrimSpace(x), "{}"), depth+1)
			text, wrong := textOf(found)
			if err != nil || wrong != nil || strings.TrimSpace(x) == x {
				return found, err
			}
			return strings.Replace(x, strings.TrimSpace(x), text, 1), nil // such as the line break at the end of a file
		}
		return v.render(x, depth+1)
	case []any:
		list := make([]any, len(x))
		for i, item := range x {
			var err error
			if list[i], err = v.resolve(item, depth+1); err != nil {
				return nil, err
			}
		}
		return list, nil
	case map[string]any:
		m := map[string]any{}
		for key, item := range x {
			var err error
			if m[key], err = v.resolve(item, depth+1); err != nil {
				return nil, err
			}
		}
		return m, nil
	case varied:
		return nil, x
	}
	return value, nil
}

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
	for rest := text; ; {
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
		if strings.HasPrefix(inner, "-") || strings.HasSuffix(inner, "-") || strings.HasPrefix(inner, "+") {
			return "", errors.New("a template trims whitespace around its tags")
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
			if u, missing := value.(undefined); missing {
				err = fmt.Errorf("the variable %s is not known", u.name)
			}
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
	return out.String(), nil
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
	return holds(value), nil
}
