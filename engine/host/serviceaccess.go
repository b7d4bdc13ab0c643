package host

import (
	"path"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host/files"
	"gyrum.ai/engine/host/fsys"
)

// accessChange is the new mode and ownership of a path whose content stays. An id of files.Unchanged stays too.
type accessChange struct {
	files.Owner
	isDirectory bool
}

// previewOfAccess returns the new states of the paths that some services read and whose mode or ownership changes.
func (w *Writer) previewOfAccess(changes []*change, readings []*reading) []PathChange {
	var paths []PathChange
	for _, c := range changes {
		isRead := false
		for _, one := range readings {
			isRead = isRead || one.paths[path.Clean(c.Target)]
		}
		if c.err != nil || c.file.access == nil || !isRead {
			continue
		}
		if becomes, ok := w.withNewAccess(c, changes); ok {
			paths = append(paths, becomes)
		}
	}
	return paths
}

// withNewAccess returns false if the target cannot be read, which the change itself then reports.
func (w *Writer) withNewAccess(c *change, group []*change) (PathChange, bool) {
	s, err := w.r.tree.Stat(c.Target)
	if err != nil || !s.Exists {
		return PathChange{}, false
	}
	to := c.file.access
	becomes := PathChange{Path: c.Target, Kind: s.Kind, Mode: to.Mode, UID: s.UID, GID: s.GID}
	if to.UID != files.Unchanged {
		becomes.UID = to.UID
	}
	if to.GID != files.Unchanged {
		becomes.GID = to.GID
	}
	if s.Kind == fsys.KindDirectory {
		return becomes, true
	}
	source := c.Target
	for _, other := range group { // a line of the same file may change too
		if other.err == nil && other.file.staged != nil && path.Clean(other.Target) == path.Clean(c.Target) {
			source = other.file.staged.Waiting()
		}
	}
	becomes.Content, err = w.r.tree.Read(source, drift.MaxContentSize)
	return becomes, err == nil
}
