package manifest

import (
	"fmt"
	"path"

	"gyrum.ai/internal/effect/permissions"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/system/livestate"
)

// contradictedModes checks R7 for ACLs. The mask is the group's digit of the mode, so each apply would undo one of two that differ.
func contradictedModes(roles []*Role, r *document.Report) {
	eachResource(roles, func(_ *Role, acl *Declared) {
		if len(acl.Wrong) > 0 || !acl.present || !livestate.BorrowsPath(&acl.Resource) {
			return
		}
		entries, defaults := permissions.Declared(&acl.Resource)
		by, fields := modesOf(roles, path.Clean(acl.Text("path")), len(defaults) > 0)
		if by == nil {
			return
		}
		if !by.present {
			acl.report(r, acl.Node.Get("path"), "R7", "path", fmt.Sprintf("the path is declared absent (%s:%d)", by.Pos.File, by.Node.Line), "delete this resource")
			return
		}
		for _, field := range fields {
			if _, agreeing := entries.Contradiction(by.Text(field)); agreeing == "" {
				return
			}
		}
		mode := by.Text(fields[0])
		entry, agreeing := entries.Contradiction(mode)
		acl.report(r, acl.Node.Get("entries"), "R7", "entries",
			fmt.Sprintf("%s sets the group's digit of the mode, and contradicts the %s %s of %s (%s:%d)", entry, fields[0], mode, by.ID, by.Pos.File, by.Node.Line),
			fmt.Sprintf("write %s: %q there", fields[0], agreeing))
	})
}

// modesOf returns the resource that declares the mode of a path, and the fields of which one applies. That is its owner, or else the
// nearest recursive directory, which does not know the kind of the path.
func modesOf(roles []*Role, p string, isDirectory bool) (by *Declared, fields []string) {
	for at := p; len(at) > 1; at = path.Dir(at) {
		for _, ro := range roles {
			i, isOwned := ro.owns["path "+at]
			if !isOwned {
				continue
			}
			switch by = &ro.Resources[i]; {
			case at == p:
				return by, []string{"mode"}
			case !by.Enables("recursive") || !by.present:
			case isDirectory:
				return by, []string{"directory_mode"}
			case by.Text("executable_mode") != "":
				return by, []string{"file_mode", "directory_mode", "executable_mode"}
			default:
				return by, []string{"file_mode", "directory_mode"}
			}
		}
	}
	return nil, nil
}
