// Package undorole names the roles of the temporary catalogs that take back a run.
package undorole

import "strings"

// What the name of a role begins with tells an undo from the undo of an undo, and from a cleanup.
const (
	Undo    = "undo-"
	Redo    = "redo-"
	Cleanup = "cleanup-"
	// Return puts back what a failed apply has pruned. It begins as Cleanup does, because services test the changes of both.
	Return = Cleanup + "back-"
)

// Files ends the name of the role with files and directories.
const Files = "files"

// RestoresFiles reports whether a role gives files the state that they had before a run.
func RestoresFiles(role string) bool {
	return role == Undo+Files || role == Redo+Files || role == Return+Files
}

// IsTemporary reports whether a role is that of an undo, of the undo of an undo, or of a cleanup.
func IsTemporary(role string) bool {
	return strings.HasPrefix(role, Undo) || strings.HasPrefix(role, Redo) || strings.HasPrefix(role, Cleanup)
}

// MixesRoles reports whether a role has the files of all roles that an undone run has changed.
func MixesRoles(role string) bool { return role == Undo+Files || role == Redo+Files }
