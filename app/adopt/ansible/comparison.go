package ansible

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// Comparisons and tests in Ansible's expressions.

func (p *parser) comparison() (any, error) {
	left, err := p.sum()
	if err != nil {
		return nil, err
	}
	if p.next("is") {
		not := p.next("not")
		missing := isUndefined(left)
		switch {
		case p.next("defined"):
			return missing == not, nil
		case p.next("undefined"):
			return missing != not, nil
		}
		is, err := p.test(left)
		if _, unknown := is.(undefined); unknown || err != nil {
			return is, err
		}
		return holds(is) != not, nil
	}
	not := p.next("not")
	for _, operator := range []string{"==", "!=", "in", "<", "<=", ">", ">="} {
		if !p.next(operator) {
			continue
		}
		right, err := p.sum()
		if err != nil {
			return nil, err
		}
		for _, value := range []any{left, right} {
			if u, unknown := value.(undefined); unknown {
				return u, nil
			}
		}
		if (operator == "==" || operator == "!=") && isCollection(left) && isCollection(right) {
			return nil, errors.New("comparing lists or dictionaries is not supported")
		}
		is := equal(left, right)
		switch operator {
		case "in":
			is, err = contains(right, left)
		case "<", "<=", ">", ">=":
			is, err = ordered(left, operator, right)
		}
		if err != nil {
			return nil, err
		}
		return is != (not || operator == "!="), nil
	}
	if not {
		return nil, errors.New("an expression is not supported")
	}
	return left, nil
}

// test applies a test that is written behind the word is.
func (p *parser) test(value any) (any, error) {
	if len(p.words) == 0 {
		return nil, errors.New("an expression is not complete")
	}
	name := p.words[0].text
	p.words = p.words[1:]
	var args []any
	if p.next("(") {
		var err error
		if args, err = p.list(")"); err != nil {
			return nil, err
		}
	}
	if _, unknown := value.(undefined); unknown {
		return value, nil
	}
	switch name {
	case "none":
		return value == nil, nil
	case "string":
		if _, is := value.(untyped); is {
			return nil, errUntyped
		}
		_, is := value.(string)
		return is, nil
	case "mapping":
		_, is := value.(mapping)
		return is, nil
	case "match", "search", "version", "version_compare":
		return filter(name, value, args)
	}
	return nil, fmt.Errorf("unsupported Jinja test `is %s`", name)
}

// ordered compares two numbers or two texts.
func ordered(left any, operator string, right any) (bool, error) {
	order := 0
	switch a := left.(type) {
	case int64:
		b, ok := right.(int64)
		if !ok {
			return false, errors.New("an expression compares a number with something else")
		}
		order = cmp.Compare(a, b)
	case string:
		b, ok := right.(string)
		if !ok {
			return false, errors.New("an expression compares a string with something else")
		}
		order = cmp.Compare(a, b)
	default:
		return false, errors.New("an expression compares values that have no order")
	}
	return inOrder(order, operator)
}

func inOrder(order int, operator string) (bool, error) {
	switch operator {
	case "<", "lt":
		return order < 0, nil
	case "<=", "le":
		return order <= 0, nil
	case ">", "gt":
		return order > 0, nil
	case ">=", "ge":
		return order >= 0, nil
	case "==", "=", "eq":
		return order == 0, nil
	case "!=", "<>", "ne":
		return order != 0, nil
	}
	return false, fmt.Errorf("the comparison %s is not supported", operator)
}

// compareVersions compares versions of numbers and dots.
func compareVersions(a, b string) (int, error) {
	x, y := strings.Split(a, "."), strings.Split(b, ".")
	for i := range min(len(x), len(y)) {
		var n [2]int
		for j, parts := range [][]string{x, y} {
			var err error
			if n[j], err = strconv.Atoi(parts[i]); err != nil {
				return 0, errors.New("an expression compares versions that are not only numbers")
			}
		}
		if order := cmp.Compare(n[0], n[1]); order != 0 {
			return order, nil
		}
	}
	return cmp.Compare(len(x), len(y)), nil // 12 is less than 12.0
}

func contains(in, what any) (bool, error) {
	switch list := in.(type) {
	case []any:
		for _, item := range list {
			if _, is := item.(untyped); is {
				return false, errUntyped
			}
			if equal(item, what) {
				return true, nil
			}
		}
		return false, nil
	case string:
		text, ok := what.(string)
		return ok && strings.Contains(list, text), nil
	}
	return false, errors.New("an expression looks for something in a value that is not a list")
}

// isCollection reports whether a value is a list or mapping with items.
func isCollection(value any) bool {
	_, notScalar := textOf(value)
	return notScalar != nil && holds(value)
}
