package catalog

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// same reports whether two roles declare the same resource. It compares the records with their defaults filled in. A resource
// with a mistake counts as the same, because its own finding says what is wrong.
func (d *declared) same(other *declared) bool {
	return d.ID == other.ID && (len(d.wrong) > 0 || len(other.wrong) > 0 || bytes.Equal(d.Declared, other.Declared))
}

// maxShown is the maximum length of a value that a message shows.
const maxShown = 60

// difference returns the fields in which two declarations of one resource differ, as the end of a message. It shows their
// values, unless a value is long or could be a secret.
func (d *declared) difference(other *declared) string {
	if d.ID != other.ID {
		return ""
	}
	var a, b map[string]json.RawMessage
	if json.Unmarshal(d.Declared, &a) != nil || json.Unmarshal(other.Declared, &b) != nil {
		return ""
	}
	all := maps.Clone(a)
	maps.Copy(all, b)
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if bytes.Equal(a[name], b[name]) {
			continue
		}
		part := name
		if f := d.typ.Def.field(name); f != nil && !f.secret() && len(a[name])+len(b[name]) <= maxShown {
			part += " is " + cmp.Or(string(a[name]), "not given") + " and " + cmp.Or(string(b[name]), "not given")
		} else {
			part += " differs"
		}
		parts = append(parts, part)
	}
	return ": " + strings.Join(parts, ", ")
}
