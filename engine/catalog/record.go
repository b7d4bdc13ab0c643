package catalog

import (
	"io/fs"

	"gyrum.ai/engine/drift"
)

// RoleRecord is the manifest of one role, for tools that check how manifests are written.
type RoleRecord struct {
	// File is the manifest, relative to the catalog's root.
	File        string
	Name        string
	Description string
	Version     int64
	// VersionAt is the position of the version, or the beginning of the manifest when it has no version.
	VersionAt drift.Position
	// Requires lists the required roles, including roles that do not exist.
	Requires []string
	// Resources lists the valid resources in the order of the manifest.
	Resources []drift.Resource
	// Complete is true when the manifest itself has no errors. Then no resource is missing from Resources, unless the role is
	// written in CUE: such a role can have more of them on a host.
	Complete bool
	// Text has the digest of a role in CUE without its comments. It is empty for a role in YAML.
	Text string
}

// Role returns the manifest of one role, or nil when the manifest is missing or cannot be used.
func (c *Catalog) Role(name string) *RoleRecord {
	if !has(c.roles, name) {
		return nil
	}
	ro, found := c.role(name)
	if ro == nil {
		return nil
	}
	out := &RoleRecord{File: ro.file, Name: ro.name, Description: ro.description, Version: ro.version, Requires: texts(ro.requires), Complete: !HasErrors(found) && !ro.partial}
	out.VersionAt = drift.Position{File: ro.file, Line: 1, Column: 1}
	if v := ro.versionAt; v != nil {
		out.VersionAt.Line, out.VersionAt.Column = v.line, v.column
	}
	if s, _ := c.source(name); c.inCUE[name] && s != nil {
		out.Text = s.meaning()
	}
	for i := range ro.resources {
		if d := &ro.resources[i]; len(d.wrong) == 0 {
			out.Resources = append(out.Resources, d.Resource)
		}
	}
	return out
}

// Traits returns how resources of a type depend on others. The traits of a catalog's own types are always empty.
func Traits(typ string) drift.Traits { return definitions.find(typ).Traits }

// FreeID reports whether the author of a manifest chooses the ids of a type. The ids of other types are made from a
// path or a name.
func FreeID(typ string) bool {
	def := definitions.find(typ).Def
	return def != nil && def.field("id").Alts[0].ID == ""
}

// Files returns the catalog's files, read-only. It follows links only inside the catalog.
func (c *Catalog) Files() fs.FS { return c.dir.root.FS() }
