// Package role writes a new role into a catalog as a person would: its manifest, its files, and its
// name in the host's record.
package role

import (
	"fmt"
	"slices"
	"strings"
)

// Role is a manifest with its files.
type Role struct {
	Name        string
	Description string
	Requires    []string
	// HasValues is set if the manifest has placeholders.
	HasValues bool
	Resources []Resource
	// Files has the contents for the role's files folder, by name.
	Files map[string][]byte
}

// YAML returns the manifest.
func (r *Role) YAML() []byte {
	var b strings.Builder
	fmt.Fprintf(&b, "role: %s\nversion: 1\n", r.Name)
	if r.Description != "" {
		b.WriteString(marshal(map[string]string{"description": r.Description}))
	}
	if len(r.Requires) > 0 {
		fmt.Fprintf(&b, "requires: [%s]\n", strings.Join(r.Requires, ", "))
	}
	if r.HasValues {
		b.WriteString("values: {}\n")
	}
	b.WriteString("resources:\n")
	b.WriteString(r.list())
	return []byte(b.String())
}

// list returns the resources as a list.
func (r *Role) list() string {
	var b strings.Builder
	for _, x := range r.Resources {
		b.WriteString(x.YAML())
	}
	if !slices.ContainsFunc(r.Resources, func(x Resource) bool { return x.Type != "" }) {
		b.WriteString("  []\n")
	}
	return b.String()
}
