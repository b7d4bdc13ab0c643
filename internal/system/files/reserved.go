package files

import (
	"slices"
	"strings"
)

// This file knows the folders that belong to gyrum itself. No resource may manage what lies there:
// whoever could write to them could read secrets, or run a program as root in the next check.
//
//	files.ReservedBy("/etc/gyrum/secrets.d/token", files.ReservedFolders()) // "/etc/gyrum"
//
// The catalog asks it about declared paths, and the host about the places that they really lead to.

// ConfigDir is the folder with the secrets and the programs that print secrets. A resource may
// declare the folder itself, but only as root's.
const ConfigDir = "/etc/gyrum"

// ReservedFolders returns gyrum's folders at their usual places, and others of this run.
func ReservedFolders(others ...string) []string {
	all := []string{ConfigDir, "/var/lib/gyrum", "/var/cache/gyrum"}
	for _, folder := range others {
		if folder != "" && !slices.Contains(all, folder) {
			all = append(all, folder)
		}
	}
	return all
}

// ReservedBy returns the folder because of which no resource may manage a clean path. It is empty
// if a resource may.
func ReservedBy(p string, folders []string) string {
	for _, folder := range folders {
		if rest, in := strings.CutPrefix(p, folder); in && (rest == "" || rest[0] == '/') && !shared(p) {
			return folder
		}
	}
	return ""
}

// shared reports whether a path in gyrum's configuration folder is not gyrum's own. The daemon gyrum-prober has its
// configuration there, and its role declares the folder too. The signers whom a host trusts can be declared like everything else: those of
// today have to approve the change.
func shared(p string) bool {
	name, in := strings.CutPrefix(p, ConfigDir+"/prober.")
	return p == ConfigDir || p == ConfigDir+"/signers" || in && !strings.Contains(name, "/")
}

// UndoUnit is the name of the timer and the service that undo an apply that nobody confirms.
const UndoUnit = "gyrum-undo"
