package history

import "strings"

// This file names the roles of the temporary catalogs that take back a run.

// What the name of a role begins with tells an undo from the undo of an undo, and from a cleanup.
const (
	UndoRole    = "undo-"
	RedoRole    = "redo-"
	CleanupRole = "cleanup-"
	// ReturnRole puts back what a failed apply has pruned. It begins as Cleanup does, because
	// services test the changes of both.
	ReturnRole = CleanupRole + "back-"
)

// FilesRole ends the name of the role with files and directories.
const FilesRole = "files"

// RestoresFiles reports whether a role gives files the state that they had before a run.
func RestoresFiles(role string) bool {
	return role == UndoRole+FilesRole || role == RedoRole+FilesRole || role == ReturnRole+FilesRole
}

// IsTemporaryRole reports whether a role is that of an undo, of the undo of an undo, or of a
// cleanup.
func IsTemporaryRole(role string) bool {
	return strings.HasPrefix(role, UndoRole) || strings.HasPrefix(role, RedoRole) || strings.HasPrefix(role, CleanupRole)
}

// MixesRoles reports whether a role has the files of all roles that an undone run has changed.
func MixesRoles(role string) bool { return role == UndoRole+FilesRole || role == RedoRole+FilesRole }
