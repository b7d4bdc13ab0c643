package manifest

import (
	"encoding/json"
	"slices"
	"strings"

	"gyrum.ai/internal/format/keyed"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/canonical"
)

// partNames returns the strings in some fields, each of which is missing, a string or a list.
func partNames(n *document.Node, fields ...string) (names []string) {
	for _, field := range fields {
		if names = append(names, document.Texts(n.List(field))...); n.Str(field) != "" {
			names = append(names, n.Str(field))
		}
	}
	return names
}

// entryPath returns the names that lead to a keyed entry, each followed by a NUL. An entry contains those whose path begins with its own.
func entryPath(d *Declared) string {
	section := partNames(d.Node, "section")
	if name := d.text("section"); d.text("format") != "json" {
		section = []string{name}
	} else if name != "" {
		section = strings.Split(name, ".")
	}
	return strings.Join(append(section, d.text("key"), ""), "\x00")
}

// anyNode reports whether f is true for a node or one inside it.
func anyNode(n *document.Node, f func(*document.Node) bool) bool {
	return n != nil && (f(n) || slices.ContainsFunc(n.Items, func(item *document.Node) bool { return anyNode(item, f) }) ||
		slices.ContainsFunc(n.Fields, func(field document.Field) bool { return anyNode(field.Value, f) }))
}

// inexact reports whether a number or boolean would lose its meaning on the way to the file. In an INI file, its spelling counts.
func inexact(n *document.Node, format string) bool {
	if n.Kind != schema.Int && n.Kind != schema.Float && n.Kind != schema.Bool {
		return false
	}
	written, err := canonical.Transform(n.JSON())
	return err != nil || written[0] == '"' || string(written) != n.Text && (format == "ini" || n.Kind != schema.Bool && !strings.ContainsAny(n.Text, ".eE"))
}

// tooLarge reports whether a node is an integer that a float64 may not hold.
func tooLarge(n *document.Node) bool {
	i := document.BigInteger(n.Text)
	return (n.Kind == schema.Int || n.Kind == schema.Float) && i != nil && i.BitLen() > 53
}

// entry checks a decoded resource that manages a keyed entry.
func (d *decoder) entry(res *Declared) {
	value, at := res.Node.Get("value"), res.At("value")
	const hint = "write ${secret:NAME} as the value, and the reference in the field secrets"
	switch _, err := keyed.Parse(res.Declared, res.Traits().Reads); {
	case anyNode(value, func(n *document.Node) bool { return n.Swallowed }):
		d.At(value, document.RuleType, at, "a value is empty, because YAML takes the text after it for a comment or an anchor", "put a value that begins with # or & in quotes")
	case value != nil && value.Kind == schema.Null && value.Text == "" && res.present && res.text("format") == "ini":
		d.At(value, document.RuleType, at, "this is empty", `write "" for an empty value, or null for a key without a value`)
	case value != nil && value.Kind == schema.Null && value.Text == "" && !res.present && res.Traits().Reads("dialect"):
		d.At(value, document.RuleType, at, "this is empty, and leaving it out would remove every value", "give the value to remove; delete the field only if you mean that")
	case anyNode(value, func(n *document.Node) bool { return n.Get("secret_ref") != nil }):
		d.At(value, document.RuleValue, at, "the file would contain the reference, not the secret", hint)
	case anyNode(value, func(n *document.Node) bool { return schema.SecretShaped(n.Text) }):
		d.At(value, "R11", at, "a literal secret (by its shape)", hint)
	case res.text("format") != "ini" && anyNode(value, tooLarge):
		d.At(value, document.RuleValue, at, "this integer is too large: many programs round those of more than 53 bits", "declare a line or the whole file; in quotes, it would be a string")
	case res.text("format") != "ini" && anyNode(value, func(n *document.Node) bool { return inexact(n, "json") }):
		d.At(value, document.RuleValue, at, "JSON has no number with this spelling", "write it as a decimal number such as 12 or 1.5, or put it in quotes if it is a string")
	case anyNode(value, func(n *document.Node) bool { return inexact(n, res.text("format")) }):
		d.At(value, document.RuleValue, at, "this number or boolean would not be written as it is spelled", "put it in quotes")
	case err != nil:
		d.At(res.Node, document.RuleValue, d.Base, err.Error(), "correct format, dialect, section, key or value")
	case anyNode(value, func(n *document.Node) bool { return n.Kind == schema.Float }):
		// Plugins read only integers.
		var view map[string]json.RawMessage
		_ = json.Unmarshal(res.View, &view) // decode wrote it
		view["value"] = append(canonical.AppendString([]byte(`{"$json":`), string(view["value"])), '}')
		res.View, _ = canonical.Marshal(view)
	}
}
