package expand

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/template"

	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

const (
	functionJoin = "join"
	functionFail = "fail"
)

// refusal is the error of a template that calls fail.
type refusal string

func (e refusal) Error() string { return string(e) }

// fail refuses the values that a template was given. The parts make the message, as for print.
func fail(parts ...any) (string, error) {
	size, err := textSize(parts...)
	if err != nil {
		return "", err
	}
	if size*len(parts) > maxText {
		return "", errText
	}
	return "", refusal(fmt.Sprint(parts...))
}

// filteredText is the result of a filter in a template.
type filteredText string

// output is the text that a template writes for an expression.
type output struct {
	of   *expr
	text *strings.Builder
}

// unprintable is the error about a list or a mapping that a template would print.
type unprintable struct {
	value   any
	message string
}

func (e unprintable) Error() string { return e.message }

var errNoValue = errors.New("the value is empty or missing")

// textSize returns the size of the largest argument. It refuses those that Go would print in its debugging notation.
func textSize(args ...any) (size int, err error) {
	for _, arg := range args {
		switch v := arg.(type) {
		case nil:
			return 0, errNoValue
		case map[string]any, []any:
			n := &document.Node{Kind: schema.List}
			if fields, is := v.(map[string]any); is {
				n.Kind = schema.Map
				if fields["secret_ref"] != nil {
					n.Add("secret_ref", n)
				}
			}
			message, hint := notText(n)
			return 0, unprintable{v, message + "; " + hint}
		case string:
			size = max(size, len(v))
		case filteredText:
			size = max(size, len(v))
		}
	}
	return size, nil
}

// funcs replaces the functions that make text with ones that count it. They refuse before they would allocate too much.
func (r *renderer) funcs() template.FuncMap {
	counted := func(copies, padding int, args []any, f func() string) (string, error) {
		size, err := textSize(args...)
		if err != nil {
			return "", err
		}
		if copies*(size+padding) > maxText {
			return "", errText
		}
		s := f()
		return s, r.spend(1, len(s))
	}
	funcs := template.FuncMap{
		printable: func(v any) (any, error) {
			if text, is := v.(string); is {
				r.noteUnescaped(r.writing.of, r.writing.text.String(), text, datum{})
			}
			_, err := textSize(v)
			return v, err
		},
		functionJoin: r.join,
		functionFail: fail,
		"printf": func(format string, args ...any) (string, error) {
			if wideFormat().MatchString(format) {
				return "", fmt.Errorf("a width in a format is a number up to %d", maxWidth)
			}
			s, err := counted(strings.Count(format, "%"), maxWidth, args, func() string { return fmt.Sprintf(format, args...) })
			if err == nil && strings.Contains(s, "%!") && misformats(format, args) {
				return "", errors.New("the format does not fit its arguments; %s takes a text, %d an integer, %f a fraction, and %v any of them")
			}
			return s, err
		},
	}
	maps.Copy(funcs, r.textFuncs())
	for name, f := range map[string]func(...any) string{"print": fmt.Sprint, "println": fmt.Sprintln,
		"html": template.HTMLEscaper, "js": template.JSEscaper, "urlquery": template.URLQueryEscaper} {
		funcs[name] = func(args ...any) (string, error) {
			return counted(len(args), 0, args, func() string { return f(args...) })
		}
	}
	for _, name := range filters() {
		funcs[name] = func(v any) (filteredText, error) {
			if _, err := textSize(v); err != nil {
				return "", err
			}
			text, err := filtered(r.writing.text.String(), fmt.Sprint(v), name)
			if err != nil {
				return "", err
			}
			return filteredText(text), r.spend(1, len(text))
		}
	}
	return funcs
}

// join returns the entries of a list with a separator between them. It takes them in either order, so that a list can be piped to it.
func (r *renderer) join(first, second any) (string, error) {
	if _, isText := first.(string); isText {
		first, second = second, first
	}
	list, isList := first.([]any)
	separator, isText := second.(string)
	isListOrUnset := isList || first == nil
	if !isText || !isListOrUnset {
		return "", errors.New(`join takes a list and a separator; write {{join .values.names ", "}}`)
	}
	var out strings.Builder
	for i, entry := range list {
		if _, err := textSize(entry); err != nil {
			return "", err
		}
		text := fmt.Sprint(entry)
		if i > 0 {
			text = separator + text
		}
		if err := r.spend(1, len(text)); err != nil {
			return "", err
		}
		out.WriteString(text)
	}
	return out.String(), nil
}

// misformats reports whether Go would write a complaint such as %!d(string=a) in place of an argument.
func misformats(format string, args []any) bool {
	args = slices.Clone(args)
	for i, arg := range args {
		switch arg.(type) {
		case string, filteredText:
			args[i] = "" // it may contain anything
		}
	}
	return strings.Contains(fmt.Sprintf(strings.ReplaceAll(format, "%%", ""), args...), "%!")
}
