package ansible

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// method calls a method of a text or of a mapping.
func method(value any, name string, args []any) (any, error) {
	if _, unknown := value.(undefined); unknown {
		return value, nil
	}
	if m, ok := value.(mapping); ok && name == "keys" && len(args) == 0 {
		var keys []any
		for _, p := range m {
			keys = append(keys, p.key)
		}
		return keys, nil
	}
	text, isText := value.(string)
	var arg string
	if len(args) == 1 {
		var ok bool
		arg, ok = args[0].(string)
		isText = isText && ok && arg != ""
	}
	switch {
	case isText && name == "split" && len(args) == 1:
		var parts []any
		for part := range strings.SplitSeq(text, arg) {
			parts = append(parts, part)
		}
		return parts, nil
	case isText && name == "startswith" && len(args) == 1:
		return strings.HasPrefix(text, arg), nil
	case isText && name == "endswith" && len(args) == 1:
		return strings.HasSuffix(text, arg), nil
	case isText && len(args) == 0 && slices.Contains([]string{"lower", "upper"}, name):
		return filter(name, value, nil)
	}
	return nil, fmt.Errorf("an expression calls %s, which is not supported", name)
}

// filter applies one of the filters that need nothing but the value.
func filter(name string, value any, args []any) (any, error) {
	if _, is := value.(untyped); is && len(args) > 1 && slices.Contains([]string{"default", "d", "ternary"}, name) {
		return nil, errUntyped
	}
	if len(args) > 0 && slices.Contains([]string{"int", "trim"}, name) {
		return nil, fmt.Errorf("arguments of the filter %s are not supported", name)
	}
	if name == "default" || name == "d" {
		if isUndefined(value) || len(args) > 1 && holds(args[1]) && !holds(value) {
			return append(args, "")[0], nil
		}
		return value, nil
	}
	if u, missing := value.(undefined); missing {
		return u, nil
	}
	if name == "to_nice_json" && len(args) == 0 {
		return jsonOf(value)
	}
	if list, ok := value.([]any); ok {
		return filterList(name, list, args)
	}
	if m, ok := value.(mapping); ok && name == "dict2items" && len(args) == 0 {
		return itemsOf(m), nil
	}
	switch name {
	case "bool":
		return truth(value), nil
	case "ternary":
		if len(args) == 2 {
			return args[map[bool]int{true: 0, false: 1}[holds(value)]], nil
		}
	case "length", "count":
		if m, ok := value.(mapping); ok {
			return int64(len(m)), nil
		}
	}
	text, err := textOf(value)
	if err != nil {
		return nil, err
	}
	switch name {
	case "string":
		return text, nil
	case "int":
		number, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			return nil, errors.New("the filter int is supported only for decimal integers")
		}
		return number, nil
	case "lower":
		return strings.ToLower(text), nil
	case "upper":
		return strings.ToUpper(text), nil
	case "capitalize":
		_, size := utf8.DecodeRuneInString(text)
		return strings.ToUpper(text[:size]) + strings.ToLower(text[size:]), nil
	case "comment":
		if len(args) == 0 && !slices.Contains(strings.Split(text, "\n"), "") {
			return "#\n# " + strings.ReplaceAll(text, "\n", "\n# ") + "\n#", nil
		}
	case "trim":
		return strings.TrimSpace(text), nil
	case "dirname":
		dir, _ := path.Split(text)
		return cmp.Or(strings.TrimRight(dir, "/"), dir), nil
	case "basename":
		_, base := path.Split(text)
		return base, nil
	case "length", "count":
		return int64(utf8.RuneCountInString(text)), nil
	}
	return filterWith(name, text, args)
}

// filterWith applies a filter that needs texts besides the value.
func filterWith(name, text string, args []any) (any, error) {
	var with []string
	for _, arg := range args {
		if a, ok := arg.(string); ok {
			with = append(with, a)
		}
	}
	switch {
	case len(with) != len(args) || len(with) == 0:
	case name == "replace" && len(with) == 2:
		return strings.ReplaceAll(text, with[0], with[1]), nil
	case (name == "version" || name == "version_compare") && len(with) == 2:
		order, err := compareVersions(text, with[0])
		if err != nil {
			return nil, err
		}
		return inOrder(order, with[1])
	case (name == "match" || name == "search") && len(with) == 1:
		expression := with[0]
		if name == "match" {
			expression = `^(?:` + expression + `)`
		}
		re, err := pythonRegexp(expression)
		if err != nil || strings.HasSuffix(text, "\n") {
			return nil, fmt.Errorf("gyrum cannot use the regular expression %s", with[0])
		}
		return re.MatchString(text), nil
	}
	return nil, fmt.Errorf("the filter %s is not supported", name)
}

// jsonOf returns a value as Ansible writes it in JSON, with sorted names.
func jsonOf(value any) (any, error) {
	value, ok := jsonValue(value)
	if !ok {
		return nil, errors.New("a value is not known that is written in JSON")
	}
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.SetIndent("", "    ")
	err := e.Encode(value)
	text := strings.TrimSuffix(b.String(), "\n")
	if err != nil || strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII }) {
		return nil, errors.New("gyrum does not write this value in JSON as Ansible does")
	}
	return text, nil
}

func filterList(name string, list, args []any) (any, error) {
	switch {
	case name == "list":
		return list, nil
	case name == "length" || name == "count":
		return int64(len(list)), nil
	case name == "first" && len(list) > 0:
		return list[0], nil
	case name == "last" && len(list) > 0:
		return list[len(list)-1], nil
	case name == "join" && len(args) <= 1:
		separator := ""
		if len(args) == 1 {
			var err error
			if separator, err = textOf(args[0]); err != nil {
				return nil, err
			}
		}
		var texts []string
		for _, item := range list {
			text, err := textOf(item)
			if err != nil {
				return nil, err
			}
			texts = append(texts, text)
		}
		return strings.Join(texts, separator), nil
	}
	return nil, fmt.Errorf("the filter %s is not supported for a list", name)
}

// equal compares values as Python does, for which 1, 1.0 and True are the same.
func equal(a, b any) bool {
	if list, ok := a.([]any); ok {
		other, both := b.([]any)
		return both && slices.EqualFunc(list, other, equal)
	}
	x, isNumber := numberOf(a)
	y, both := numberOf(b)
	return isNumber && both && x == y || reflect.DeepEqual(a, b)
}

func numberOf(value any) (float64, bool) {
	switch v := value.(type) {
	case int64:
		return float64(v), true
	case float64:
		return v, true
	case bool:
		if v {
			return 1, true
		}
		return 0, true
	}
	return 0, false
}

// itemsOf returns the pairs of a mapping as the items of a loop.
func itemsOf(m mapping) (items []any) {
	for _, p := range m {
		items = append(items, mapping{{"key", p.key}, {"value", p.value}})
	}
	return items
}

// jsonValue prepares a value for encoding/json, and reports whether Python encodes it the same way.
func jsonValue(value any) (_ any, ok bool) {
	switch v := value.(type) {
	case []any:
		list := make([]any, len(v))
		for i, item := range v {
			if list[i], ok = jsonValue(item); !ok {
				return nil, false
			}
		}
		return list, true
	case mapping:
		object := map[string]any{}
		for _, p := range v {
			key, isString := p.key.(string)
			if object[key], ok = jsonValue(p.value); !ok || !isString {
				return nil, false
			}
		}
		return object, true
	case nil, string, int64, bool:
		return v, true
	}
	return nil, false
}
