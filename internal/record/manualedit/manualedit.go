// Package manualedit has the records of gyrum adopt --drift: what a host has in place of its declarations, and the patch of the
// catalog that declares it.
package manualedit

import (
	"encoding/json"
	"strings"
)

// Edit describes how a resource was changed on a host. It comes from the host, so the catalog must not trust it.
type Edit struct {
	// Resource is the id of the declared resource.
	Resource string `json:"resource"`
	// Content is the content of a file, or nil if that is as declared. A declared secret is a placeholder in it.
	Content *[]byte `json:"content,omitempty"`
	// Fields has the other fields that differ.
	Fields []Field `json:"fields,omitempty"`
	// Secret is set if a field that is one secret has another value on the host.
	Secret *Secret `json:"secret,omitempty"`
	// With has the other differing files that belong to the same certificate and key.
	With []string `json:"with,omitempty"`
	// NeedsDiscovery is set while adopt has yet to find the Fields.
	NeedsDiscovery bool `json:"-"`
	// Refusal is why the edit cannot be kept. If it is set, Content and Fields are empty.
	Refusal string `json:"refusal,omitempty"`
}

// Secret is the value that a host has for a secret field.
type Secret struct {
	Field string `json:"field"`
	// Value is encrypted while it is on its way to a controller.
	Value []byte `json:"value"`
	// Ref is the reference to the new secret that will have the value. A host cannot choose it.
	Ref string `json:"-"`
}

// AsField returns the field with the reference.
func (s *Secret) AsField() Field {
	raw, _ := json.Marshal(map[string]string{"secret_ref": s.Ref}) // such a map always encodes
	return Field{Name: s.Field, Value: raw}
}

// Field is a field of a resource with the value that describes the host.
type Field struct {
	Name string `json:"name"`
	// Key is set if the field is a mapping, and only this entry of it differs.
	Key string `json:"key,omitempty"`
	// Value is nil if the field or the entry must be removed.
	Value json.RawMessage `json:"value,omitempty"`
}

// NewField returns a field with a string, a boolean, or a list of strings.
func NewField[T string | bool | []string](name string, value T) Field {
	raw, _ := json.Marshal(value) // these types always encode
	return Field{Name: name, Value: raw}
}

// Path returns the name of the field, followed by the key if there is one.
func (f Field) Path() []string {
	if f.Key == "" {
		return []string{f.Name}
	}
	return []string{f.Name, f.Key}
}

// NewLines returns the lines of an edited text that the old one does not have.
func NewLines(old, edited string) string {
	known := map[string]bool{}
	for line := range strings.SplitSeq(old, "\n") {
		known[line] = true
	}
	var added strings.Builder
	for line := range strings.SplitSeq(edited, "\n") {
		if !known[line] {
			added.WriteString(line + "\n")
		}
	}
	return added.String()
}

// Request asks for the patch that keeps the edits of one host.
type Request struct {
	Host  string
	Edits []Edit
	// Roles may be changed even if that affects other hosts or other entries of a loop.
	Roles []string
	// Plain are the resources whose edits are taken as plain text, whatever HasSecret reports.
	Plain []string
	// HasSecret reports whether a text seems to have a secret.
	HasSecret func(text []byte) bool
}

// Patch is a change of a catalog that has been verified, but not written.
type Patch struct {
	Host    string    `json:"host"`
	Kept    []string  `json:"kept"`
	Refused []Refusal `json:"refused"`
	// Effects lists what the patch changes besides the kept edits.
	Effects []Effect `json:"effects"`
	Files   []File   `json:"files"`
}

// Refusal is an edit that the patch does not keep.
type Refusal struct {
	Resource string `json:"resource"`
	Reason   string `json:"reason"`
	// Role is set if the edit would be kept with this role in Request.Roles. Effects then lists what else would change.
	Role    string   `json:"role,omitempty"`
	Effects []Effect `json:"effects,omitempty"`
}

// Effect is a change of a host's declarations that was not made on that host.
type Effect struct {
	Host string `json:"host"`
	// Resource is empty if the host's resources are unknown, because its part of the catalog has errors.
	Resource string `json:"resource,omitempty"`
	// Change is "added", "removed", or the names of the fields that differ.
	Change string `json:"change"`
}

// File is a file of the catalog with its content before and after the patch.
type File struct {
	// Name is relative to the catalog.
	Name   string `json:"name"`
	Before []byte `json:"-"`
	After  []byte `json:"-"`
}
