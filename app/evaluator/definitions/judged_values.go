package definitions

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/format"
	"cuelang.org/go/cue/literal"
	"cuelang.org/go/cue/token"
)

// says returns the CUE error for a field of a file whose value is not allowed.
func says(value, at string, v Value) string {
	return `error("` + ruleOf(value, v) + ": " + at + literal.String.Quote(hintOf(v))[1:] + ")"
}

// ruleOf returns an interpolation that results in the name of the broken rule, wrong-type or wrong-value.
func ruleOf(value string, v Value) string {
	return fmt.Sprintf(`\([if (%s & (%s)) == _|_ {"wrong-type"}, "wrong-value"][0])`, value, kindsOf(v))
}

// kindsOf returns the allowed kinds of a value, as a CUE expression.
func kindsOf(v Value) string {
	var kinds []string
	for _, a := range v.Alts {
		kind := cmp.Or(map[string]string{"struct": "{...}", "list": "[...]", "any": "_"}[a.Kind], a.Kind)
		if !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
	}
	return strings.Join(kinds, " | ")
}

// hintOf returns a text that describes the right value.
func hintOf(v Value) string {
	if v.Hint != "" {
		return v.Hint
	}
	a := v.Alts[0]
	switch {
	case a.Kind == "list" && a.Items != nil:
		rule, element, named := strings.Cut(hintOf(*a.Items), ": ")
		if named && strings.HasPrefix(rule, "R") {
			return rule + ": a list; each element " + element
		}
		return "a list; each element " + hintOf(*a.Items)
	case len(a.Enum) > 0:
		return strings.Join(a.Enum, " or ")
	case len(a.Match)+len(a.Reject) > 0:
		return "a string as the type's definition has it"
	}
	if a.Kind == "struct" && (len(a.Fields) > 0 || len(a.Labels) > 0 && len(a.Labels[0].Alts) > 0 && a.Labels[0].Alts[0].Kind == "struct") {
		return "a mapping with the fields that the definition has"
	}
	return map[string]string{
		"string": "a string, in quotes where it looks like something else",
		"struct": "a mapping, each value a string in quotes",
		"list":   "a list",
		"bool":   "true or false, without quotes",
		"int":    "an integer as the type's definition has it, without quotes",
		"any":    "anything",
	}[a.Kind]
}

// items returns the expression for the elements of a list. It returns false if e is not a list.
func items(e ast.Expr) (ast.Expr, bool) {
	list, ok := e.(*ast.ListLit)
	if !ok || len(list.Elts) != 1 {
		return nil, false
	}
	el, ok := list.Elts[0].(*ast.Ellipsis)
	if !ok {
		return nil, false
	}
	return el.Type, true
}

// alternatives returns the forms that a value may have. Each is an operand of a comparison of its own, because a
// comparison with a disjunction costs several times as much. The result does not contain the hint, nor a default that
// another form includes.
func (w *judgedWriter) alternatives(e ast.Expr) []string {
	var out []string
	var words []string
	for _, e := range split(e, token.OR) {
		if _, ok := hint(e); ok {
			continue
		}
		if id, ok := e.(*ast.Ident); ok && w.defs[id.Name] != nil && len(split(w.defs[id.Name].Value, token.OR)) > 1 {
			out = append(out, w.alternatives(w.defs[id.Name].Value)...)
			continue
		}
		if u, ok := e.(*ast.UnaryExpr); ok && u.Op == token.MUL {
			e = u.X
		}
		if c, err := constant(e); err == nil {
			if word, ok := c.(string); ok {
				words = append(words, word)
				continue
			}
			if _, ok := c.(bool); ok {
				continue // bool includes it
			}
		}
		text := source(e)
		if of, ok := items(e); ok {
			text = "[..." + strings.Join(w.alternatives(of), " | ") + "]"
		}
		if b, ok := e.(*ast.BinaryExpr); ok && b.Op == token.OR {
			panic("a disjunction within another: " + text)
		}
		out = append(out, "("+text+")")
	}
	if len(words) == 1 && len(out) == 1 {
		if a, err := w.alt(split(e, token.OR)[1]); err == nil && a.Kind == "string" && a.takes(words[0]) {
			words = nil
		}
	}
	if len(words) > 0 {
		var quoted []string
		for _, word := range words {
			quoted = append(quoted, regexp.QuoteMeta(word))
		}
		out = append([]string{"=~" + literal.String.Quote("^("+strings.Join(quoted, "|")+")$")}, out...)
	}
	return out
}

// failing returns the conditions under which a value has none of the allowed forms.
func failing(value string, alternatives []string) string {
	var out []string
	for _, a := range alternatives {
		out = append(out, fmt.Sprintf("if (%s & %s) == _|_", value, a))
	}
	return strings.Join(out, " ")
}

// meeting returns the condition under which a name matches a label's pattern.
func meeting(name string, pattern ast.Expr) string {
	switch x := pattern.(type) {
	case *ast.ParenExpr:
		return "(" + meeting(name, x.X) + ")"
	case *ast.UnaryExpr:
		return name + " " + source(x)[:2] + " " + source(x.X)
	case *ast.BinaryExpr:
		op := " && "
		if x.Op == token.OR {
			op = " || "
		}
		return meeting(name, x.X) + op + meeting(name, x.Y)
	}
	panic("a label that is not a pattern: " + source(pattern))
}

// source returns the text of an expression without its comments.
func source(n ast.Node) string {
	out, err := format.Node(n)
	if err != nil {
		panic(err) // impossible, because the expression was parsed
	}
	return string(out)
}
