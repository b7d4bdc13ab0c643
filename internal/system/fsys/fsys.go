// Package fsys has the few file system calls that all changes of a host are made of.
//
// Every call is relative to an open directory and never follows a symlink in the last step, so that nobody can swap a
// path between a check and a change. System returns the kernel's file system. Package hosttest has a model with the
// same methods, which keeps unsynced writes apart: a test can cut a run after any call.
//
//	root, err := fsys.System("/").WritableRoot()
//	etc, err := root.OpenWritable("etc")
//	f, err := etc.Create("motd", 0o644)
//
// The package knows no resources and takes no decisions.
package fsys

import (
	"io"
	"strings"
)

// The kinds of an inode, as Info names them.
const (
	KindFile      = "file"
	KindDirectory = "directory"
	KindSymlink   = "symlink"
	KindFIFO      = "fifo"
	KindSocket    = "socket"
	KindBlock     = "block"
	KindChar      = "char"
)

// Info is what fstatat(2) with AT_SYMLINK_NOFOLLOW returns for one name.
type Info struct {
	// Kind is file, directory, symlink, fifo, socket, block or char.
	Kind string
	// Mode holds the twelve permission bits (07777), in the kernel's numbering.
	Mode uint32
	UID  uint32
	GID  uint32
	Size int64
	// Dev and Ino identify the inode, Nlink counts its names.
	Dev, Ino, Nlink uint64
	// MTime and CTime are in nanoseconds since the epoch.
	MTime, CTime int64
}

// Same reports whether both describe the same inode.
func (i Info) Same(o Info) bool { return i.Dev == o.Dev && i.Ino == o.Ino && i.Kind == o.Kind }

// ReadDir is an open directory that can only be read. Names are single path elements; "", ".", ".." and anything with
// a slash or a NUL are EINVAL.
type ReadDir interface {
	// Stat describes the directory itself.
	Stat() (Info, error)
	// Lstat describes a name in the directory. The error wraps fs.ErrNotExist, fs.ErrPermission or the errno.
	Lstat(name string) (Info, error)
	// Readlink returns the target of a symlink in the directory.
	Readlink(name string) (string, error)
	// OpenDir opens a subdirectory, never through a symlink (O_DIRECTORY|O_NOFOLLOW).
	OpenDir(name string) (ReadDir, error)
	// Open opens a regular file for reading, never through a symlink. It does not block on a fifo.
	Open(name string) (OpenFile, error)
	// ACL returns the access ACL of a name that is no symlink, or of the directory itself if the name is empty. It is nil
	// if there is none.
	ACL(name string) ([]byte, error)
	// Names returns the first limit names that begin with prefix, sorted. It keeps no more than that of a directory with
	// millions of names.
	Names(prefix string, limit int) ([]string, error)
	// Empty reports whether the directory has no entries, without reading a large directory to its end.
	Empty() (bool, error)
	// Mounted reports whether something is mounted on a name in the directory. A folder of the same file system can be mounted
	// there too, so a comparison of devices is not enough.
	Mounted(name string) (bool, error)
	io.Closer
}

// OpenFile is a regular file that is open for reading. It describes the inode that is read, whatever has its name by now.
type OpenFile interface {
	io.ReadCloser
	// Opened describes the file as it was when it was opened, and Stat as it is now.
	Opened() Info
	Stat() (Info, error)
	// ACL is that of ReadDir.
	ACL() ([]byte, error)
}

// ReadFS is a file system that can only be read.
type ReadFS interface {
	// Root opens "/".
	Root() (ReadDir, error)
}

// Dir is an open directory that can be changed.
type Dir interface {
	ReadDir
	// OpenWritable is like OpenDir, but returns a directory that can be changed.
	OpenWritable(name string) (Dir, error)
	// Create makes a new regular file (O_CREAT|O_EXCL|O_NOFOLLOW) with exactly this mode, whatever the umask is.
	Create(name string, mode uint32) (File, error)
	// OpenAppend opens a regular file for appending. If the file is missing, it is created with this mode.
	OpenAppend(name string, mode uint32) (File, error)
	// Mkdir makes a directory with exactly this mode, whatever the umask or a set-group-id parent would make of it.
	Mkdir(name string, mode uint32) error
	// Pin opens the inode behind a name that is not a symlink. The caller can check it and then change it, and no
	// other inode can take its place in between.
	Pin(name string) (Node, error)
	// Symlink makes a symlink with this target under a name that is not taken yet (symlinkat(2)).
	Symlink(target, name string) error
	// ChownLink changes the owner of the symlink itself. Anything but a symlink is EINVAL.
	ChownLink(name string, uid, gid uint32) error
	// Rename moves a name within the directory and replaces what had the new name.
	Rename(from, to string) error
	// Unlink removes a name that is not a directory. Rmdir removes an empty directory.
	Unlink(name string) error
	Rmdir(name string) error
	// Sync makes the directory's entries durable (fsync(2)).
	Sync() error
	// SyncAll makes everything on the directory's file system durable (syncfs(2)). It reports errors of all writes since the
	// directory was opened. SyncsAll reports whether that is so on this file system; elsewhere, sync each file.
	SyncAll() error
	SyncsAll() bool
}

// FS is a file system that can be changed.
type FS interface {
	ReadFS
	// WritableRoot opens "/" for changing.
	WritableRoot() (Dir, error)
}

// Node is one open inode, as Pin returns it.
type Node interface {
	Stat() (Info, error)
	// Chmod sets the twelve permission bits. Chown clears set-id bits and file capabilities as chown(2) does.
	Chmod(mode uint32) error
	Chown(uid, gid uint32) error
	// Attributes returns the extended attributes, ACLs among them. It returns none if the file system has none.
	Attributes() (map[string][]byte, error)
	// RemoveACLs removes the ACL, and the default ACL of a directory. The permission bits stay.
	RemoveACLs() error
	// Sync makes mode and owner durable (fsync(2)). It works for files and directories.
	Sync() error
	io.Closer
}

// File is a file that is being written.
type File interface {
	io.Writer
	Chmod(mode uint32) error
	Chown(uid, gid uint32) error
	// SetAttributes replaces the extended attributes. Attributes under security. that are not listed stay, because
	// the kernel sets those labels.
	SetAttributes(attrs map[string][]byte) error
	// Allocate takes room on the disk for a new file. It writes zeros only if the file system cannot do it otherwise.
	Allocate(size int64) error
	// Sync makes the content and the metadata durable (fsync(2)).
	Sync() error
	io.Closer
}

// ValidName reports whether a name is a single path element that the kernel accepts.
func ValidName(name string) bool {
	return name != "" && name != "." && name != ".." && !strings.ContainsAny(name, "/\x00")
}
