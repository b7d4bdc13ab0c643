package ansible

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

// undefined is the value of a variable that nothing sets.
type undefined struct{ name string }

// omit is the value that removes an argument.
var omit = undefined{"omit"}

// variables are what expressions can use. Their values may be templates themselves.
type variables map[string]any

// maxDepth limits how deep expressions and variables refer to each other.
const maxDepth = 50

// token matches one word of an expression.
var token = lazy.Regexp(`^\s*(?:([A-Za-z_][A-Za-z0-9_]*)|([0-9]+(?:\.[0-9]+)?)|'((?:[^'\\]|\\.)*)'|"((?:[^"\\]|\\.)*)"|(==|!=|>=|<=|[-+~|.()\[\],<>]))`)

// codeEscape matches the escape sequences of Python that are not decoded here.
var codeEscape = lazy.Regexp(`\\[0-7abfrvxuUN]`)

// parser evaluates an expression of Jinja while it reads it. It knows the part that can be computed without Ansible.
type parser struct {
	vars  variables
	words []word
	depth int
	// skipping is set in an operand that cannot affect the result.
	skipping bool
	// typed is set if the expression has an operator whose result depends on the types of its operands.
	typed bool
}

type word struct {
	kind rune // n a name, 0 a number, ' a text, o an operator
	text string
}

// evaluate returns the value of an expression. It fails if it does not know a variable, a filter or another part of the expression.
func (v variables) evaluate(text string, depth int) (any, error) {
	if depth > maxDepth {
		return nil, errors.New("variables refer to each other")
	}
	p := &parser{vars: v, depth: depth}
	for rest := text; strings.TrimSpace(rest) != ""; {
		m := token().FindStringSubmatchIndex(rest)
		if m == nil {
			return nil, fmt.Errorf("the expression %q cannot be evaluated", text)
		}
		for i, kind := range "n0''o" {
			if m[2*i+2] >= 0 {
				p.words = append(p.words, word{kind, rest[m[2*i+2]:m[2*i+3]]})
			}
		}
		rest = rest[m[1]:]
	}
	p.typed = slices.ContainsFunc(p.words, func(w word) bool {
		return w.kind != '\'' && slices.Contains(strings.Fields("if and or not in + == != < <= > >="), w.text)
	})
	value, err := p.choice()
	if err == nil && len(p.words) > 0 {
		err = fmt.Errorf("the expression %q cannot be evaluated", text)
	}
	return value, err
}

// next takes the next word if it is an operator or a name with this text.
func (p *parser) next(text string) bool {
	if len(p.words) > 0 && p.words[0].kind != '\'' && p.words[0].text == text {
		p.words = p.words[1:]
		return true
	}
	return false
}

// choice is VALUE, or VALUE if CONDITION else OTHER.
func (p *parser) choice() (any, error) {
	value, err := p.or()
	if err != nil || !p.next("if") {
		return value, err
	}
	condition, err := p.or()
	if err != nil || !p.next("else") {
		return nil, cmp.Or(err, errors.New("a choice in an expression has no else"))
	}
	other, err := p.choice()
	if u, unknown := condition.(undefined); unknown {
		return u, err
	}
	if holds(condition) {
		return value, err
	}
	return other, err
}

func (p *parser) or() (any, error) {
	if p.depth++; p.depth > maxDepth {
		return nil, errors.New("an expression is too deep")
	}
	defer func() { p.depth-- }()
	left, err := p.and()
	for err == nil && p.next("or") {
		var right any
		if right, err = p.operand(p.and, left, true); err == nil {
			left = decide(left, right, true)
		}
	}
	return left, err
}

func (p *parser) and() (any, error) {
	left, err := p.not()
	for err == nil && p.next("and") {
		var right any
		if right, err = p.operand(p.not, left, false); err == nil {
			left = decide(left, right, false)
		}
	}
	return left, err
}

// operand parses the right side of "or" (by is true) or "and". If the left side decides, unknown variables on the right do not matter.
func (p *parser) operand(parse func() (any, error), left any, by bool) (any, error) {
	defer func(before bool) { p.skipping = before }(p.skipping)
	p.skipping = p.skipping || !isUndefined(left) && holds(left) == by
	return parse()
}

// decide returns the value of "a or b" if by is true, and of "a and b" otherwise. As in Python, that is the value that decides, and not only
// whether it holds. An unknown one makes the result unknown, unless a condition decides without it.
func decide(a, b any, by bool) any {
	if _, unknown := a.(undefined); unknown {
		if b == by {
			return b
		}
		return a
	}
	if holds(a) == by {
		return a
	}
	return b
}

func (p *parser) not() (any, error) {
	if !p.next("not") {
		return p.comparison()
	}
	value, err := p.not()
	if u, unknown := value.(undefined); unknown {
		return u, err
	}
	return !holds(value), err
}

func (p *parser) sum() (any, error) {
	left, err := p.filtered()
	for err == nil && len(p.words) > 0 && (p.words[0] == word{'o', "~"} || p.words[0] == word{'o', "+"}) {
		operator := p.words[0].text
		p.words = p.words[1:]
		var right any
		if right, err = p.filtered(); err != nil {
			return nil, err
		}
		for _, operand := range []any{left, right} {
			if isUndefined(operand) {
				return textOf(operand)
			}
		}
		a, aList := left.([]any)
		b, bList := right.([]any)
		if operator == "+" && aList && bList {
			left = append(append([]any{}, a...), b...)
			continue
		}
		var x, y string
		x, err = textOf(left)
		if err == nil {
			y, err = textOf(right)
		}
		if _, isText := left.(string); operator == "+" && !isText {
			return nil, errors.New("the operator + is supported only for strings and lists")
		}
		left = x + y
	}
	return left, err
}

func (p *parser) filtered() (any, error) {
	value, err := p.primary()
	for err == nil && p.next("|") {
		if len(p.words) == 0 || p.words[0].kind != 'n' {
			return nil, errors.New("a filter has no name")
		}
		name := p.words[0].text
		p.words = p.words[1:]
		var args []any
		if p.next("(") {
			if args, err = p.list(")"); err != nil {
				return nil, err
			}
		}
		value, err = filter(name, value, args)
	}
	if _, is := value.(untyped); is && p.typed && !(len(p.words) > 0 && p.words[0].text == "is") {
		return nil, errUntyped
	}
	return value, err
}

func (p *parser) list(end string) ([]any, error) {
	items := []any{}
	for !p.next(end) {
		item, err := p.choice()
		if err != nil {
			return nil, err
		}
		items = append(items, item)
		if !p.next(",") && (len(p.words) == 0 || p.words[0].text != end) {
			return nil, errors.New("a list in an expression is not closed")
		}
	}
	return items, nil
}

func (p *parser) primary() (any, error) {
	if len(p.words) == 0 {
		return nil, errors.New("an expression is not complete")
	}
	w := p.words[0]
	p.words = p.words[1:]
	var value any
	var err error
	switch {
	case w.kind == '\'':
		if codeEscape().MatchString(w.text) {
			return nil, errors.New("an escape sequence in an expression is not supported")
		}
		return strings.NewReplacer(`\\`, `\`, `\'`, `'`, `\"`, `"`, `\n`, "\n", `\t`, "\t").Replace(w.text), nil
	case w.kind == '0' && strings.Contains(w.text, "."):
		return strconv.ParseFloat(w.text, 64)
	case w.kind == '0':
		return strconv.ParseInt(w.text, 10, 64)
	case w.text == "(":
		if value, err = p.choice(); err == nil && !p.next(")") {
			err = errors.New("a bracket is missing in an expression")
		}
	case w.text == "[":
		return p.list("]")
	case w.kind == 'n' && w.text == "lookup" && p.next("("):
		var args []any
		if args, err = p.list(")"); err == nil {
			value, err = p.vars.lookup(args)
		}
	case w.kind == 'n':
		value, err = p.variable(w.text)
	default:
		err = fmt.Errorf("the operator %s of an expression is not supported", w.text)
	}
	for err == nil {
		var key any
		switch {
		case p.next("."):
			if len(p.words) == 0 {
				return nil, errors.New("an expression is not complete")
			}
			if p.words[0].kind != 'n' {
				return nil, errors.New("an index after a dot is not supported")
			}
			key = p.words[0].text
			p.words = p.words[1:]
			if p.next("(") {
				var args []any
				if args, err = p.list(")"); err == nil {
					value, err = method(value, key.(string), args)
				}
				continue
			}
		case p.next("["):
			if key, err = p.or(); err == nil && !p.next("]") {
				err = errors.New("a bracket is missing in an expression")
			}
		case len(p.words) > 0 && p.words[0] == word{'o', "("}:
			return nil, errors.New("an expression calls a function")
		default:
			if _, whole := value.(knownFacts); whole {
				return nil, atRunTime("ansible_facts")
			}
			return value, nil
		}
		if err == nil {
			value, err = p.member(value, key)
		}
	}
	return nil, err
}

func (p *parser) variable(name string) (any, error) {
	switch name {
	case "true", "True":
		return true, nil
	case "false", "False":
		return false, nil
	case "none", "None":
		return nil, nil
	}
	value, ok := p.vars[name]
	if p.skipping || name == omit.name {
		return undefined{name}, nil
	}
	if !ok {
		return p.vars.missing(name)
	}
	value, err := p.vars.resolve(value, p.depth+1)
	if _, explained := err.(unknown); err != nil && !explained {
		err = unknown("the variable " + name + ": " + err.Error())
	}
	if err == nil && !isUndefined(value) {
		err = complete(value)
	}
	return value, err
}

// complete returns an error if a part of a value is undefined. Some versions of Ansible then treat all of it as undefined.
func complete(value any) (err error) {
	switch v := value.(type) {
	case []any:
		for _, item := range v {
			err = cmp.Or(err, complete(item))
		}
	case mapping:
		for _, p := range v {
			err = cmp.Or(err, complete(p.value))
		}
	case undefined:
		if v != omit {
			_, err = textOf(v)
		}
	}
	return err
}

func (p *parser) member(of, key any) (any, error) {
	if u, is := of.(undefined); is {
		return u, nil
	}
	name, err := textOf(key)
	if _, is := key.(untyped); is || err != nil {
		return nil, cmp.Or(err, errUntyped)
	}
	switch v := of.(type) {
	case knownFacts:
		if value, ok := v[name]; ok {
			return value, nil
		}
		return nil, atRunTime("ansible_facts." + name)
	case mapping:
		if value, ok := v.get(key); ok {
			return value, nil
		}
		return undefined{name}, nil
	case []any:
		if i, ok := key.(int64); ok && i >= 0 && i < int64(len(v)) {
			return v[i], nil
		}
	}
	return nil, fmt.Errorf("an expression uses %v of a value that does not have it", key)
}
