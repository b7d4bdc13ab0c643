package expand

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"text/template"

	"gyrum.ai/internal/manifest/document"
)

// textFunctions are the names of the functions for texts. Each takes the text last, so that it can be piped to them.
var textFunctions = []string{"split", "replace", "hasPrefix", "trimPrefix", "trimSuffix", "sha256", "toJson"}

// textFuncs returns the functions that textFunctions names.
func (r *renderer) textFuncs() template.FuncMap {
	return template.FuncMap{
		"split":      r.split,
		"replace":    r.replace,
		"hasPrefix":  withAffix(r, strings.HasPrefix),
		"trimPrefix": withAffix(r, strings.TrimPrefix),
		"trimSuffix": withAffix(r, strings.TrimSuffix),
		"sha256":     r.sha256,
		"toJson":     r.toJSON,
	}
}

// texts returns numbers, booleans and texts as they would be printed.
func texts(args ...any) ([]string, error) {
	_, err := textSize(args...)
	if err != nil {
		return nil, err
	}
	printed := make([]string, len(args))
	for i, arg := range args {
		printed[i] = fmt.Sprint(arg)
	}
	return printed, nil
}

// withAffix returns a function of templates that takes a prefix or a suffix, and then a text.
func withAffix[T string | bool](r *renderer, f func(text, affix string) T) func(affix, text any) (T, error) {
	return func(affix, text any) (T, error) {
		args, err := texts(affix, text)
		if err != nil {
			var none T
			return none, err
		}
		return f(args[1], args[0]), r.spend(1, len(args[0]))
	}
}

// split returns the parts of a text between the separators. An empty text has none.
func (r *renderer) split(separator, text any) ([]any, error) {
	args, err := texts(separator, text)
	if err != nil {
		return nil, err
	}
	if args[0] == "" {
		return nil, errors.New(`the separator is empty; write it first, as in {{split "." .values.address}}`)
	}
	parts := []any{}
	if args[1] == "" {
		return parts, nil
	}
	err = r.spend(strings.Count(args[1], args[0]), len(args[1]))
	if err != nil {
		return nil, err
	}
	for part := range strings.SplitSeq(args[1], args[0]) {
		parts = append(parts, part)
	}
	return parts, nil
}

// replace replaces every occurrence of old in a text.
func (r *renderer) replace(old, replacement, text any) (string, error) {
	args, err := texts(old, replacement, text)
	if err != nil {
		return "", err
	}
	if args[0] == "" {
		return "", errors.New(`the text to replace is empty; write it first, as in {{replace "." "-" .values.name}}`)
	}
	err = r.spend(1, len(args[2])+strings.Count(args[2], args[0])*len(args[1]))
	if err != nil {
		return "", err
	}
	return strings.ReplaceAll(args[2], args[0], args[1]), nil
}

// sha256 returns the digest of a text, or that of a list or a mapping in JSON with sorted keys.
func (r *renderer) sha256(value any) (string, error) {
	content, err := digested(value)
	if err != nil {
		return "", err
	}
	sum := sha256.Sum256(content)
	return hex.EncodeToString(sum[:]), r.spend(1, len(content))
}

// toJSON returns a value as JSON on one line, with sorted keys.
func (r *renderer) toJSON(value any) (string, error) {
	if value == nil {
		return "", errNoValue
	}
	var out strings.Builder
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(value)
	if err != nil {
		return "", err
	}

	text := strings.TrimSuffix(out.String(), "\n")
	if strings.Contains(text, `{"secret_ref":`) || strings.Contains(text, `,"secret_ref":`) {
		message, hint := notText((&document.Node{}).Add("secret_ref", &document.Node{}))
		return "", errors.New(message + "; " + hint)
	}
	return text, r.spend(1, len(text))
}

// digested returns the bytes that stand for a value in its digest.
func digested(value any) ([]byte, error) {
	switch value.(type) {
	case nil:
		return nil, errNoValue
	case map[string]any, []any:
		content, err := json.Marshal(value)
		if bytes.Contains(content, []byte(`{"secret_ref":`)) {
			return nil, errors.New("a template cannot read a secret, so the digest would not change with it; leave the secret out")
		}
		return content, err
	}
	return fmt.Append(nil, value), nil
}
