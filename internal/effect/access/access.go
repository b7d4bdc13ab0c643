// Package access decides whether a user can reach a path, as the kernel does from modes, owners and ACLs. It knows nothing of security
// modules or of a unit's sandbox, so it finds no obstacle that is not there, but may miss one.
package access

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/system/fsys"
)

// Permission is a set of the bits of a mode.
type Permission uint32

// The permissions. Reach asks only for the way to a path. Execute is also the permission to enter a directory.
const (
	Reach   Permission = 0
	Execute Permission = 1
	Write   Permission = 2
	Read    Permission = 4
)

// User is the identity of a process.
type User struct {
	Name string
	UID  uint32
	// GIDs are the primary and the supplementary groups.
	GIDs []uint32
}

// Obstacle is the first inode that stops a user.
type Obstacle struct {
	// Path has no symlinks. It is a parent directory if the user cannot get as far as the path.
	Path string
	// Missing is set if nothing is there. Otherwise the user lacks the permission Lacks on the inode Info.
	Missing bool
	Lacks   Permission
	Info    fsys.Info
	HasACL  bool
}

// maxLinks is the kernel's limit for the symlinks in one path.
const maxLinks = 40

// Find returns what keeps a user from having a permission on an absolute path, or nil. It follows symlinks.
func Find(disk fsys.ReadFS, u User, p string, want Permission) (*Obstacle, error) {
	root, err := disk.Root()
	if err != nil {
		return nil, err
	}
	w := walk{user: u, dirs: []fsys.ReadDir{root}, at: "/"}
	defer w.leaveTo(0)
	return w.follow(strings.Split(p, "/"), want)
}

// walk is a user's way along a path.
type walk struct {
	user User
	// dirs are the open directories from the root to the path at.
	dirs []fsys.ReadDir
	at   string
}

// leaveTo closes all but the first directories.
func (w *walk) leaveTo(depth int) {
	for len(w.dirs) > depth {
		w.dirs[len(w.dirs)-1].Close()
		w.dirs = w.dirs[:len(w.dirs)-1]
		w.at = path.Dir(w.at)
	}
}

func (w *walk) follow(rest []string, want Permission) (*Obstacle, error) {
	for links := 0; len(rest) > 0; {
		name := rest[0]
		rest = rest[1:]
		if name == "" {
			continue
		}
		obstacle, err := w.judge("", Execute)
		if obstacle != nil || err != nil {
			return obstacle, err
		}
		if name == ".." {
			w.leaveTo(max(1, len(w.dirs)-1))
		}
		if name == "." || name == ".." {
			continue
		}
		dir := w.dirs[len(w.dirs)-1]
		missing := &Obstacle{Path: path.Join(w.at, name), Missing: true}
		info, err := dir.Lstat(name)
		switch {
		case errors.Is(err, fs.ErrNotExist) || links > maxLinks:
			return missing, nil
		case err != nil:
			return nil, err
		case info.Kind == fsys.KindDirectory:
			next, err := dir.OpenDir(name)
			if err != nil {
				return nil, err
			}
			w.dirs = append(w.dirs, next)
			w.at = path.Join(w.at, name)
		case info.Kind == fsys.KindSymlink:
			target, err := dir.Readlink(name)
			if err != nil {
				return nil, err
			}
			links++
			rest = slices.Concat(strings.Split(target, "/"), rest)
			if path.IsAbs(target) {
				w.leaveTo(1)
			}
		case len(rest) > 0:
			missing.Path = path.Join(missing.Path, rest[0])
			return missing, nil
		default:
			return w.judge(name, want)
		}
	}
	return w.judge("", want)
}

// judge looks at a name in the current directory, or at that directory if the name is empty.
func (w *walk) judge(name string, want Permission) (*Obstacle, error) {
	dir := w.dirs[len(w.dirs)-1]
	info, err := dir.Stat()
	if name != "" {
		info, err = dir.Lstat(name)
	}
	if err != nil {
		return nil, err
	}
	acl, err := dir.ACL(name)
	if err != nil || w.user.may(info, acl, want) {
		return nil, err
	}
	return &Obstacle{Path: path.Join(w.at, name), Lacks: want, Info: info, HasACL: acl != nil}, nil
}

// The tags of the entries of an ACL that the mode does not repeat (linux/posix_acl.h).
const (
	aclUser        = 0x02
	aclOwningGroup = 0x04
	aclGroup       = 0x08
)

// The sizes of the header and of an entry of an ACL, in bytes.
const aclHeader, aclEntry = 4, 8

// may applies the algorithm of acl(5) to one inode. With an ACL, the group's bits of the mode are the mask.
func (u User) may(info fsys.Info, acl []byte, want Permission) bool {
	has := func(bits uint32) bool { return Permission(bits)&want == want }
	group := info.Mode >> 3 & 7
	switch {
	case u.UID == 0:
		return want&Execute == 0 || info.Kind == fsys.KindDirectory || info.Mode&0o111 != 0
	case u.UID == info.UID:
		return has(info.Mode >> 6)
	case acl == nil || group == 0: // the kernel disregards an ACL whose mask is empty
		if slices.Contains(u.GIDs, info.GID) {
			return has(group)
		}
		return has(info.Mode)
	}
	isMember := false
	for at := aclHeader; at+aclEntry <= len(acl); at += aclEntry { // users come before groups
		tag := binary.LittleEndian.Uint16(acl[at:])
		bits := uint32(binary.LittleEndian.Uint16(acl[at+2:])) & group
		id := binary.LittleEndian.Uint32(acl[at+4:])
		if tag == aclUser && id == u.UID {
			return has(bits)
		}
		matches := tag == aclOwningGroup && slices.Contains(u.GIDs, info.GID) || tag == aclGroup && slices.Contains(u.GIDs, id)
		if matches && has(bits) {
			return true
		}
		isMember = isMember || matches
	}
	return !isMember && has(info.Mode)
}

// OfOwningGroup returns the permissions of the entry group:: of an ACL. It returns false if the inode has only a mode.
func OfOwningGroup(acl []byte) (Permission, bool) {
	for at := aclHeader; at+aclEntry <= len(acl); at += aclEntry {
		if binary.LittleEndian.Uint16(acl[at:]) == aclOwningGroup {
			return Permission(acl[at+2]), true
		}
	}
	return 0, false
}

// Names returns the names of ids, or the ids in digits.
type Names interface {
	UserName(id uint32) (string, error)
	GroupName(id uint32) (string, error)
}

// Describe returns a clause such as "/srv/app has the mode 0700 and belongs to root:root".
func (o Obstacle) Describe(names Names) string {
	if o.Missing {
		return o.Path + " does not exist"
	}
	owner, err := names.UserName(o.Info.UID)
	if err != nil {
		owner = fmt.Sprint(o.Info.UID)
	}
	group, err := names.GroupName(o.Info.GID)
	if err != nil {
		group = fmt.Sprint(o.Info.GID)
	}
	acl := ""
	if o.HasACL {
		acl = " with an ACL"
	}
	return fmt.Sprintf("%s has the mode %04o%s and belongs to %s:%s", o.Path, o.Info.Mode, acl, owner, group)
}
