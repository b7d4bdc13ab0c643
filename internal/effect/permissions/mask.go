package permissions

import (
	"fmt"
	"path"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/access"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// masked returns the text of a problem if the mask of a path cancels what its entries grant. A
// declared mask does that on purpose.
func (h Host) masked(entries List, p string) (string, error) {
	_, declaresMask := entries.unnamed("mask")
	if declaresMask || len(entries) == 0 {
		return "", nil
	}
	stat, err := h.Tree().Stat(p)
	if err != nil || !stat.Exists {
		return "", err
	}

	mask := access.Permission(stat.Mode >> 3 & 7)
	var needed access.Permission
	var cancelled []string
	for _, e := range entries {
		grants := e.Grants
		if stat.Kind == fsys.KindFile {
			grants &^= access.Execute // setfacl -R gives it to files that are no programs
		}
		if grants&^mask != 0 && !h.bypassesMask(e, stat.UID) {
			needed |= grants
			cancelled = append(cancelled, e.String())
		}
	}
	if needed == 0 {
		return "", nil
	}

	remedy, err := h.unmasking(entries, p, stat, needed)
	fact := fmt.Sprintf("the mode %04o of %s masks %s", stat.Mode, p, strings.Join(cancelled, " and "))
	return fact + "; " + remedy, err
}

// bypassesMask reports whether an entry is for root or for the owner of the path.
func (h Host) bypassesMask(e Entry, owner uint32) bool {
	if e.Tag != "user" {
		return false
	}
	users, _ := h.Users(e) // unreachable reports the error
	return len(users) > 0 && (users[0].UID == 0 || users[0].UID == owner)
}

// unmasking returns the advice that adds some permissions to the mask. It agrees with a declared
// mode, and gives the owning group nothing new.
func (h Host) unmasking(entries List, p string, stat files.Stat, needed access.Permission) (string, error) {
	by, mode := h.declaredMode(p, stat)
	mask, isDeclared := groupDigit(mode)
	if !isDeclared {
		mask = access.Permission(stat.Mode >> 3 & 7)
	}
	wider := List{{Tag: "mask", Grants: mask | needed}}
	_, widerMode := wider.Contradiction(mode)

	var remedy string
	switch {
	case !isDeclared:
		remedy = fmt.Sprintf("add %q to entries", wider[0])
	case widerMode == "":
		return fmt.Sprintf("apply %s, which restores the mode %s", by.ID, mode), nil
	case by == h.Owner(p):
		remedy = fmt.Sprintf("write mode: %q in %s", widerMode, by.ID)
	default: // a wider mode of the tree would open its other paths too
		const resource = "{type: %s, path: %q, mode: %q, owner: keep, group: keep}"
		remedy = fmt.Sprintf("declare "+resource, stat.Kind, p, widerMode)
	}

	// On a new host, the owning group would get the whole of a declared mode.
	acl, err := h.Tree().ACL(p)
	group, _ := access.OfOwningGroup(acl)
	groupGains := isDeclared || group&needed&^mask != 0
	if _, declaresGroup := entries.unnamed("group"); groupGains && !declaresGroup {
		kept := Entry{Tag: "group", Grants: group & mask}
		remedy += fmt.Sprintf(", and add %q to entries so that the owning group gains nothing", kept)
	}
	return remedy, err
}

// declaredMode returns the mode that the resource of a path, or else the nearest recursive
// directory, declares for it. The mode is "" or keep if it is unmanaged.
func (h Host) declaredMode(p string, stat files.Stat) (by *drift.Resource, mode string) {
	by = h.Owner(p)
	if by != nil && by.Text("mode") != "" {
		return by, by.Text("mode")
	}

	for dir := path.Dir(p); len(dir) > 1; dir = path.Dir(dir) {
		by = h.Owner(dir)
		switch {
		case by == nil || !by.Enables("recursive"):
		case stat.Kind == fsys.KindDirectory:
			return by, by.Text("directory_mode")
		case stat.Mode&0o111 != 0 && by.Text("executable_mode") != "":
			return by, by.Text("executable_mode")
		default:
			return by, by.Text("file_mode")
		}
	}
	return nil, ""
}
