package fsys

import (
	"bytes"
	"encoding/binary"
)

// aclEntries calls f with the tag and the permissions of each entry of an ACL. Writing to perm changes the ACL.
func aclEntries(acl []byte, f func(tag uint16, perm []byte)) {
	const header, size = 4, 8
	for at := header; at+size <= len(acl); at += size {
		f(binary.LittleEndian.Uint16(acl[at:]), acl[at+2:at+4])
	}
}

// ClosedACL returns a copy of an access ACL that gives nobody any access until the next chmod. Setting an ACL also sets the
// permission bits of the file, and chmod(2) sets these entries from the bits again.
func ClosedACL(acl []byte) []byte {
	acl = bytes.Clone(acl)
	aclEntries(acl, func(tag uint16, perm []byte) {
		if tag == aclOwner || tag == aclMask || tag == aclOther {
			clear(perm)
		}
	})
	return acl
}

// ModeWithoutACL returns a mode for a file that loses its ACL. It gives nobody more access than the old mode and the ACL
// together. The group's bits of the old mode are the most that the ACL gives to any group and named user.
func ModeWithoutACL(mode uint32, acl []byte) uint32 {
	most := mode >> 3 & 7
	group, other := most, mode&7
	aclEntries(acl, func(tag uint16, perm []byte) {
		has := uint32(perm[0]) & most
		switch tag {
		case aclOwningGroup:
			group &= has
		case aclUser, aclGroup: // they may be in the file's group, or among the others
			group &= has
			other &= has
		}
	})
	return mode&^0o077 | group<<3 | other
}

// NamedInACL returns the users and groups to which an access ACL gives more than the inode's mode suggests. The group's bits of the mode are
// the mask of the ACL.
func NamedInACL(info Info, acl []byte) (uids, gids []uint32) {
	aclEntries(acl, func(tag uint16, perm []byte) {
		switch id := binary.LittleEndian.Uint32(perm[2:6]); { // it follows the permissions
		case uint32(perm[0])&(info.Mode>>3)&^info.Mode&7 == 0:
		case tag == aclUser && id != info.UID && id != 0:
			uids = append(uids, id)
		case tag == aclGroup && id != info.GID:
			gids = append(gids, id)
		}
	})
	return uids, gids
}
