package validate

import (
	"slices"
	"strings"
	"sync"

	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/lazy"
)

// SecretAdvice ends a hint that says what to write in place of a literal secret.
const SecretAdvice = `{secret_ref: "age:secrets/NAME.age"}, and store the value with gyrum secret set NAME`

// IsLiteralSecret reports whether R11 would refuse a variable with this value, because of its name or its shape.
func IsLiteralSecret(name, value string) bool {
	c := &Checker{Report: &document.Report{}}
	c.Value((&document.Node{Kind: schema.Map}).Add(name, document.StringNode(value)), &schema.Definitions.AnyField("vars").Value, "")
	return slices.ContainsFunc(c.Findings, func(f document.Finding) bool { return f.Rule == "R11" })
}

// ValueSecrets refuses values that look like secrets (R11). at is the path of the value, and name its last element.
func ValueSecrets(r *document.Report, n *document.Node, at, name string) {
	switch {
	case n.Kind == schema.Map && len(n.Fields) == 1 && n.Get("secret_ref") != nil:
		(&Checker{Report: r}).Value(n, &schema.Definitions.AnyField("content").Value, at)
	case n.Kind == schema.Map:
		for _, f := range n.Fields {
			ValueSecrets(r, f.Value, schema.Join(at, f.Name), f.Name)
		}
	case n.Kind == schema.List:
		for _, item := range n.Items {
			ValueSecrets(r, item, at, name)
		}
	case n.Kind == schema.Null: // its text is ~
	case SecretValue(name, n.Text) && !sharedValue().MatchString(n.Text):
		r.At(n, "R11", at, "a literal secret", "write "+SecretAdvice)
	}
}

// sharedValue matches a text that only names a shared value, which can be a secret reference.
var sharedValue = lazy.Regexp(`^\$\{host:values\.[\w./-]+\}$`)

// SecretValue reports whether a value looks like a secret, by its name or its shape.
func SecretValue(name, text string) bool {
	if schema.SecretShaped(text) {
		return true
	}
	of, known := secretNames.Load(name)
	if !known { // thousands of hosts have the same names
		of = IsLiteralSecret(name, strings.Repeat("x", 40))
		secretNames.Store(name, of)
	}
	return of.(bool) && IsLiteralSecret(name, text)
}

// secretNames remembers for the names of values whether some of their values would be secrets.
var secretNames sync.Map

// assignment matches a name with its value, as in "password=x" and "token: x".
var assignment = lazy.Regexp(`([A-Za-z_][A-Za-z0-9_.-]*)(["']?\s*[=:]\s*)("[^"]*"|'[^']*'|[^\s"',;]+)`)

// ConcealValues is schema.Conceal for the output of other programs. It also removes the values of names such as password.
func ConcealValues(message string) string {
	return assignment().ReplaceAllStringFunc(schema.Conceal(message), func(found string) string {
		parts := assignment().FindStringSubmatch(found)
		if !IsLiteralSecret(strings.NewReplacer(".", "_", "-", "_").Replace(parts[1]), strings.Trim(parts[3], `"'`)) {
			return found
		}
		return parts[1] + parts[2] + schema.NotPrinted
	})
}
