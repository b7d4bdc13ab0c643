package hostscan

import (
	"io/fs"
	"path/filepath"
	"strings"

	"gyrum.ai/app/discover"
)

// HasPrivileges reports whether the extended attributes of an Entry include an ACL or capabilities.
func HasPrivileges(xattrs string) bool {
	return HasACL(xattrs) || HasCapabilities(xattrs)
}

// HasCapabilities reports whether the extended attributes of an Entry include capabilities.
func HasCapabilities(xattrs string) bool { return strings.Contains(xattrs, "security.capability=") }

// HasACL reports whether the extended attributes of an Entry include an ACL.
func HasACL(xattrs string) bool { return strings.Contains(xattrs, "system.posix_acl_") }

func hasDefaultACL(xattrs string) bool { return strings.Contains(xattrs, "system.posix_acl_default=") }

// addACL adds a directory that has an ACL, unless the one above it explains that: a default ACL is inherited, and setfacl -R gives
// a whole tree the same one.
func (s *survey) addACL(dir string) {
	own := xattrs(s.root + dir)
	if !HasPrivileges(own) {
		return
	}
	parent := xattrs(s.root + filepath.Dir(dir))
	if parent == own || hasDefaultACL(parent) {
		return
	}
	it := Item{ID: "directory:" + dir, Kind: Configuration, Package: s.packageOf(dir), Origin: Permissions, OfMachine: discover.IsOfMachine(dir + "/x")}
	it.setFile(s.attributes(dir))
	s.add(it)
}

// journalDir has ACLs that systemd sets at every boot.
const journalDir = "/var/log/journal"

// maxTransientDepth is the number of elements in the longest path among logs and caches whose ACL is examined.
const maxTransientDepth = 4

// addOtherACLs looks for ACLs in the directories that no other walk visits. Nobody needs their logs and caches on another host, but
// a service may need the right to write them.
func (s *survey) addOtherACLs() {
	for _, dir := range dataParents {
		if !s.foreign[dir] && dir != "/" {
			s.addACL(dir)
		}
	}
	for _, top := range []string{"/var/log", "/var/cache"} {
		s.walk(Data, top, func(path string, d fs.DirEntry) error {
			deepEnough := strings.Count(path, "/") >= maxTransientDepth
			if d.IsDir() && (deepEnough || path == journalDir) {
				return fs.SkipDir
			}
			return nil
		})
	}
}
