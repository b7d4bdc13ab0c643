package placeholder

import (
	"errors"
	"strings"
	"unicode"

	"gyrum.ai/internal/util/lazy"
)

// Scalar is the beginning of a value in a line of YAML.
type Scalar struct {
	// Quote is the quote that is open, or 0.
	Quote byte
	// Depth counts the open brackets and braces.
	Depth int
	// Text is the value so far, without its quote.
	Text string
}

func lastLine(text string) string {
	text = text[max(0, len(text)-maxUnitSetting):]
	return text[strings.LastIndexByte(text, '\n')+1:]
}

// ScalarAt returns the value in which a text ends. It reads only the last line.
func ScalarAt(text string) Scalar {
	var s Scalar
	line, from := lastLine(text), 0
	for i := 0; i < len(line); i++ {
		c, isFirst := line[i], i == from
		endsWord := strings.HasPrefix(line[i+1:], " ")
		switch {
		case s.Quote == '"' && c == '\\', s.Quote == '\'' && strings.HasPrefix(line[i:], "''"):
			i++
		case s.Quote != 0 && c == s.Quote:
			s.Quote = 0
		case s.Quote != 0:
		case isFirst && (c == '"' || c == '\''):
			s.Quote, from = c, i+1
		case isFirst && (c == '[' || c == '{'):
			s.Depth++
			from++
		case s.Depth > 0 && (c == ']' || c == '}'):
			s.Depth--
		case isFirst && (c == ' ' || c == '-' && endsWord), c == ':' && endsWord, c == ',' && s.Depth > 0:
			from = i + 1
		}
	}
	s.Text = line[from:]
	return s
}

func (s Scalar) replacements() []Replacement {
	steps := []Replacement{{"$", "$$"}}
	switch s.Quote {
	case '"':
		return append(steps, Replacement{`\`, `\\`}, Replacement{`"`, `\"`})
	case '\'':
		return append(steps, Replacement{`'`, `''`})
	}
	return steps
}

var (
	errControl   = errors.New("a line of Compose's files cannot hold its line break or control character; use another value")
	errInCommand = errors.New("it stands among other words, as in a command, where its spaces, quotes or symbols may be read as syntax; " +
		"pass it as a variable or as an argument of its own, or use another value")
	errPlainScalar = errors.New(`YAML would read it as something else; put the whole value with the placeholder in "..."`)
	errUnquoted    = errors.New("its dollar sign, quote, space or # would be syntax for Compose; put the whole value with the placeholder in '...', or use another value")
	errQuoted      = errors.New("not every version of Compose reads it unchanged inside these quotes; use another value")

	// breaksPlain matches what ends a value without quotes, and notText the beginning of one that YAML does not read as text.
	breaksPlain = lazy.Regexp(`^ | $| #|:( |$)`)
	notText     = lazy.Regexp("^([\\[\\]{},#&*!|>'\"%@`]|[-?]( |$)|(?i:true|false|null|yes|no|on|off|~|[-+]?(0[xob][[:xdigit:]_]+|[\\d_.:-]+(e[-+]?\\d+)?))$)")
	integer     = lazy.Whole(`[1-9]\d{0,17}`)

	openVariable   = lazy.Regexp(`^[^=]*=[ \t]*(["']?)`)
	breaksVariable = lazy.Regexp(`\$|^["'# ]| $| #`)
)

// refusal returns why a Compose file cannot hold a value here.
func (s Scalar) refusal(value string) error {
	isMisread := s.Text == "" && notText().MatchString(value) && !integer().MatchString(value)
	endsEarly := breaksPlain().MatchString(value) || s.Depth > 0 && strings.ContainsAny(value, ",[]{}?")
	switch {
	case strings.ContainsFunc(value, unicode.IsControl):
		return errControl
	case strings.Contains(s.Text, " ") && (strings.ContainsAny(value, " \"'`\\$;&|<>()") || strings.HasPrefix(value, "#")):
		return errInCommand
	case s.Quote == 0 && (isMisread || endsEarly):
		return errPlainScalar
	}
	return nil
}

// variableRefusal returns why an environment file of Compose cannot hold a value after some text. The versions of Compose agree on no escapes.
func variableRefusal(before, value string) error {
	quote := ""
	match := openVariable().FindStringSubmatch(lastLine(before))
	if match != nil {
		quote = match[1]
	}
	switch {
	case strings.ContainsFunc(value, unicode.IsControl):
		return errControl
	case quote == "" && breaksVariable().MatchString(value), quote == `"` && strings.ContainsAny(value, `$"`):
		return errUnquoted
	case quote != "" && (strings.ContainsAny(value, quote+`\`) || strings.Contains(value, "${")):
		return errQuoted
	}
	return nil
}
