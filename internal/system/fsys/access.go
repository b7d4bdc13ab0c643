package fsys

import "encoding/binary"

// The permissions that EveryoneMay asks about.
const (
	MayRead  = 4
	MayEnter = 1 // of a directory: pass through it
)

// ACLName is the extended attribute that holds the access ACL of an inode. DefaultACLName holds the one that a directory
// gives to what is made in it.
const (
	ACLName        = "system.posix_acl_access"
	DefaultACLName = "system.posix_acl_default"
)

// EveryoneMay reports whether every user of the host has a permission on an inode. acl is its access ACL, nil if it has
// none. The owner counts as allowed, since only the owner could change that.
func EveryoneMay(info Info, acl []byte, permission uint32) bool {
	if acl == nil {
		both := permission<<3 | permission
		return info.Mode&both == both
	}
	return aclGives(acl, uint16(permission))
}

// The tags of the entries of an ACL (linux/posix_acl.h).
const (
	aclOwner       = 0x01
	aclUser        = 0x02
	aclOwningGroup = 0x04
	aclGroup       = 0x08
	aclMask        = 0x10
	aclOther       = 0x20
)

// aclGives reports whether each entry of an ACL has a permission. The mask limits the entries of users and groups.
func aclGives(acl []byte, permission uint16) bool {
	const header, size = 4, 8
	if len(acl) < header || (len(acl)-header)%size != 0 {
		return false
	}
	common := permission
	aclEntries(acl, func(tag uint16, perm []byte) {
		if tag != aclOwner {
			common &= binary.LittleEndian.Uint16(perm)
		}
	})
	return common == permission
}
