package cuerole

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
	"sync"

	"cuelang.org/go/cue"
)

// encodedReference matches the key of a secret reference in JSON, YAML or TOML, up to its value.
var encodedReference = regexp.MustCompile(`secret_ref\\?["']?\s*[:=]\s*\\?["']?`)

// misprinted returns a message and a hint if a text contains a secret reference in place of the secret, or a mapping or list of
// values in Go's debugging notation. Otherwise both are empty.
func (r *role) misprinted(value, values cue.Value) (message, hint string) {
	text, _ := value.String()
	reference := strings.Contains(text, "map[secret_ref:")
	templated := strings.Contains(text, "[") && bytes.Contains(r.source, []byte(`"text/template"`))
	if !templated && !strings.Contains(text, "secret_ref") {
		return "", ""
	}
	behindKeys := encodedReference.Split(text, -1)[1:]
	printed := sync.OnceValue(func() string { return strings.Join(printedWhole(value), "\n") })
	var visit func(v any)
	visit = func(v any) {
		several := false
		switch v := v.(type) {
		case map[string]any:
			if ref, ok := v["secret_ref"].(string); ok {
				for _, rest := range behindKeys {
					reference = reference || strings.HasPrefix(rest, ref)
				}
			}
			for _, field := range v {
				visit(field)
			}
			several = len(v) > 0
		case []any:
			for _, item := range v {
				visit(item)
			}
			several = len(v) > 1 // [a] is also a section of an INI file
		}
		if several && templated && strings.Contains(text, fmt.Sprint(v)) && strings.Contains(printed(), fmt.Sprint(v)) {
			message, hint = "a template prints a whole mapping or list, as map[a:1] or [a b]", "select one field, or loop with {{range}}"
		}
	}
	var decoded any
	if values.Exists() && values.Decode(&decoded) == nil { // without a host, values may be incomplete
		visit(decoded)
	}
	if reference {
		return "the text would contain a secret reference, not the secret",
			"a role cannot read secrets: write ${secret:NAME} in the text and pass the reference in the field secrets"
	}
	return message, hint
}
