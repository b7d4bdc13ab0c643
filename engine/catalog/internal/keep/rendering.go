// Package keep changes a catalog so that it declares the manual edits of a host.
package keep

import (
	"gyrum.ai/engine/catalog/internal/expand"
	"gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/internal/drift"
	"slices"
)

// Rendering is a catalog with what it declares for one host.
type Rendering struct {
	Dir *tree.Directory
	// InCUE has the names of the roles that are written in CUE.
	InCUE map[string]bool
	// BaseRole is the role whose values other roles and hosts can read.
	BaseRole string

	// HostFile is the host's record, and Roles are its roles in their order.
	HostFile  string
	Roles     []Role
	Resources []drift.Resource
	// Origins traces a role of the host. It returns nil if the role has no values.
	Origins func(role string) *expand.Origins

	// Hosts has the sorted names of all hosts, and Render renders some of them, in any order.
	Hosts  []string
	Render func(hosts []string, visit func(name string, resources []drift.Resource, isValid bool))
	// RolesOf returns the names of the roles of a host, or nil if its record cannot be read.
	RolesOf func(host string) []string

	// With renders the same host with other contents in some files. Close releases its result.
	With  func(files map[string][]byte) (*Rendering, []Mistake)
	Close func()
}

// Mistake is an error in the host's part of a catalog.
type Mistake struct {
	Pos drift.Position
	Err error
}

// Role is a role of the host, under the name by which the host has it.
type Role struct {
	UsedAs string
	*manifest.Role
}

func (p *Rendering) role(name string) Role {
	return p.Roles[slices.IndexFunc(p.Roles, func(r Role) bool { return r.UsedAs == name })]
}
