package validate

import (
	"cmp"
	"slices"
	"strings"

	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/lazy"
)

// restrictingHere returns the fields whose omission allows more because of the other fields of a resource. The definitions mark those
// whose omission always does.
func restrictingHere(n *document.Node) []string {
	fields := restrictingOwners(n)
	if isEmpty(n.Get("source")) && sourceRestricts(n) {
		fields = append(fields, "source")
	}
	if isEmpty(n.Get("secrets")) && secretsRestrict(n) {
		fields = append(fields, "secrets")
	}
	return fields
}

func isEmpty(n *document.Node) bool { return n != nil && n.Kind == schema.Null }

// isOn reports whether a field is true, in any of the spellings that the Normalizer accepts.
func isOn(n *document.Node) bool {
	if n == nil {
		return false
	}
	on, _ := document.Boolean(n.Text)
	return on
}

// sourceRestricts reports whether, without a source, a file could have any content or a directory would lose its files.
func sourceRestricts(n *document.Node) bool {
	if strings.EqualFold(n.Str("state"), "absent") {
		return false
	}
	switch strings.ToLower(n.Str("type")) {
	case "file":
		return n.Get("content") == nil && n.Get("template") == nil
	case "directory":
		return isOn(n.Get("only_declared")) || isOn(n.Get("recursive"))
	}
	return false
}

// secretsRestrict reports whether, without secrets, the text of a placeholder could become a password. Other files and values may have one.
func secretsRestrict(n *document.Node) bool {
	return n.Str("source") != "" || n.Get("template") != nil || hasPlaceholder(n)
}

func hasPlaceholder(n *document.Node) bool {
	inField := func(f document.Field) bool { return hasPlaceholder(f.Value) }
	return strings.Contains(n.Text, "${") || slices.ContainsFunc(n.Items, hasPlaceholder) || slices.ContainsFunc(n.Fields, inField)
}

// setID matches a mode of four digits, however YAML has read it, and has the first digit.
var setID = lazy.Regexp(`^(?:0o)?0*([2-7])[0-7]{3}$`)

// restrictingOwners returns those of the fields owner and group whose omission allows more in a resource: root would get a set-id bit
// or a whole tree, or the owners of an existing file would stay as they are.
func restrictingOwners(n *document.Node) (fields []string) {
	text := func(field string) string { return cmp.Or(n.Get(field), &document.Node{}).Text }
	switch {
	case n.Get("owner") == nil && n.Get("group") == nil, text("state") == "absent":
		return nil
	case text("type") == "file" && n.Get("content") == nil && n.Get("source") == nil,
		text("type") == "directory" && slices.Contains([]string{"true", "yes", "on"}, strings.ToLower(text("recursive"))):
		return []string{"owner", "group"}
	}
	for _, field := range []string{"mode", "file_mode"} {
		if m := setID().FindStringSubmatch(text(field)); m != nil {
			if m[1][0]&4 != 0 {
				fields = append(fields, "owner")
			}
			if m[1][0]&2 != 0 {
				fields = append(fields, "group")
			}
		}
	}
	return fields
}
