package ansible

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// unknown is a value that only a run of Ansible can determine, with the reason. Unlike with undefined, every use of it is an error, so
// neither default() nor "is defined" can take the wrong branch.
type unknown string

func (u unknown) Error() string { return string(u) }

// final is a value that must not be templated (again).
type final struct{ value any }

// untyped is a templated number or boolean. It prints the same in all versions of Ansible, but is a string in only some of them.
type untyped string

var errUntyped = errors.New("the type of a templated value depends on Ansible's version; add the filter int or bool")

// mapping is a dictionary that keeps its order, as Python's does.
type mapping []pair

type pair struct{ key, value any }

func (m mapping) get(key any) (any, bool) {
	for _, p := range m {
		if equal(p.key, key) {
			return p.value, true
		}
	}
	return nil, false
}

// textOf returns a value as Ansible prints it.
func textOf(value any) (string, error) {
	switch v := value.(type) {
	case string:
		return v, nil
	case bool:
		if v {
			return "True", nil
		}
		return "False", nil
	case int64:
		return strconv.FormatInt(v, 10), nil
	case float64:
		if size := math.Abs(v); size >= 1e16 || size != 0 && size < 1e-4 {
			return strconv.FormatFloat(v, 'e', -1, 64), nil
		}
		text := strconv.FormatFloat(v, 'f', -1, 64)
		if !strings.Contains(text, ".") {
			text += ".0"
		}
		return text, nil
	case untyped:
		return string(v), nil
	case unknown:
		return "", v
	case undefined:
		return "", fmt.Errorf("the variable %s is not known", v.name)
	case nil:
		return "", errors.New("a value is empty")
	}
	return "", errors.New("a list or a mapping is used as a string")
}

// holds returns whether a value counts as true in a condition.
func holds(value any) bool {
	switch v := value.(type) {
	case bool:
		return v
	case string:
		return v != ""
	case int64:
		return v != 0
	case float64:
		return v != 0
	case []any:
		return len(v) > 0
	case mapping:
		return len(v) > 0
	}
	return false
}

// truth returns the result of Ansible's filter bool.
func truth(value any) bool {
	text, _ := textOf(value) // lists and mappings are false
	return equal(value, true) || slices.Contains([]string{"1", "yes", "on", "true"}, strings.ToLower(text))
}

// boolean converts a module argument or a keyword. These accept more spellings than the filter bool.
func boolean(value any) (bool, error) {
	text, err := textOf(value)
	switch strings.ToLower(strings.TrimSpace(text)) {
	case "1", "y", "yes", "on", "t", "true":
		return true, nil
	case "0", "n", "no", "off", "f", "false":
		return false, nil
	}
	return false, cmp.Or(err, fmt.Errorf("%q is not a boolean", text))
}

// isUndefined reports whether nothing sets a value. The placeholder omit is defined.
func isUndefined(value any) bool {
	u, is := value.(undefined)
	return is && u != omit
}

// pythonRegexp compiles a regular expression, unless Python would read it differently.
func pythonRegexp(expression string) (*regexp.Regexp, error) {
	re, err := regexp.Compile(expression)
	if err != nil || strings.Contains(expression, "[:") && strings.Contains(expression, ":]") || strings.Contains(expression, "{,") || strings.Contains(expression, `\n`) {
		return nil, fmt.Errorf("gyrum cannot use the regular expression %s", expression)
	}
	return re, nil
}
