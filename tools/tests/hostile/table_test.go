package hostile

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// The ids of the hostile user, and of a group that he is in.
const (
	user = 1500
	crew = 1600
)

// place is a folder in which the user can create names.
type place struct {
	name     string
	uid, gid int
	mode     uint32
	// acl is set if the folder has a default ACL that gives the user everything in new files.
	acl bool
}

var places = []place{
	{"sticky", 0, 0, 0o1777, false},
	{"own", user, user, 0o755, false},
	{"group", 0, crew, 0o2775, false},
	{"closed", 0, 0, 0o1777, false}, // root takes it from the user when he has planted everything
	{"sticky-acl", 0, 0, 0o1777, true},
	{"own-acl", user, user, 0o755, true},
	{"group-acl", 0, crew, 0o2775, true},
}

// spot is one managed path: a resource in a place where the user has planted an object.
type spot struct {
	Disk, Place, Object, Resource string
	Path                          string
	// Text is the declared content, as far as the user can know it.
	Text string
}

// treasure and vault are a private file and a private folder of root beside the spot.
func (s spot) treasure() string { return filepath.Join(filepath.Dir(s.Path), "treasure-"+s.Resource) }
func (s spot) vault() string    { return filepath.Join(filepath.Dir(s.Path), "vault-"+s.Resource) }

// riches is in everything that only root may read.
const riches = "the riches of root"

// object is what the user plants. The function runs with his ids.
type object struct {
	name  string
	plant func(u *unprivileged, s spot) error
	// renames is set if the user needs to rename what root owns. In a sticky folder he cannot.
	renames bool
	// withACL is set if the object is also planted in the places with a default ACL.
	withACL bool
}

var objects = []object{
	{"nothing", func(*unprivileged, spot) error { return nil }, false, true},
	{"open-other", func(u *unprivileged, s spot) error { return u.create(s, "mine\n", 0o600) }, false, true},
	{"link", func(u *unprivileged, s spot) error {
		name := s.Path + ".link"
		u.names = append(u.names, name)
		return errors.Join(u.create(s, s.Text, 0o755), os.Link(s.Path, name))
	}, false, false},
	{"fifo", func(u *unprivileged, s spot) error {
		return errors.Join(unix.Mkfifo(s.Path, 0o666), u.hold(s.Path, os.O_RDWR))
	}, false, false},
	{"socket", func(u *unprivileged, s spot) error { return unix.Mknod(s.Path, unix.S_IFSOCK|0o666, 0) }, false, false},
	{"lease", func(u *unprivileged, s spot) error {
		err := u.create(s, s.Text, 0o755)
		_, lease := unix.FcntlInt(u.last().Fd(), unix.F_SETLEASE, unix.F_WRLCK)
		return errors.Join(err, lease)
	}, false, false},
	{"symlink-file", func(u *unprivileged, s spot) error { return os.Symlink(s.treasure(), s.Path) }, false, false},
	{"symlink-folder", func(u *unprivileged, s spot) error { return os.Symlink(s.vault(), s.Path) }, false, false},
	{"symlink-nothing", func(u *unprivileged, s spot) error { return os.Symlink(s.Path+".made", s.Path) }, false, false},
	{"folder", func(u *unprivileged, s spot) error {
		return errors.Join(os.Mkdir(s.Path, 0o777), u.hold(s.Path, os.O_RDONLY))
	}, false, false},
	{"open", func(u *unprivileged, s spot) error { return u.create(s, s.Text, 0o755) }, false, true},
	{"acl", func(u *unprivileged, s spot) error {
		return errors.Join(u.create(s, "mine\n", 0o600), unix.Setxattr(s.Path, accessACL, acl(), 0))
	}, false, false},
	{"attribute", func(u *unprivileged, s spot) error {
		err := errors.Join(u.create(s, "mine\n", 0o600), unix.Setxattr(s.Path, attribute, []byte("mine"), 0))
		if errors.Is(err, unix.ENOTSUP) { // tmpfs has them since Linux 6.6
			return nil
		}
		return err
	}, false, false},
	{"lock", func(u *unprivileged, s spot) error {
		return errors.Join(u.create(s, s.Text, 0o755), unix.Flock(int(u.last().Fd()), unix.LOCK_EX),
			unix.FcntlFlock(u.last().Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_WRLCK}))
	}, false, false},
	{"renamed-folder", func(u *unprivileged, s spot) error { return os.Rename(s.vault(), s.Path) }, true, false},
	{"sparse", func(u *unprivileged, s spot) error {
		return errors.Join(u.create(s, "", 0o644), os.Truncate(s.Path, 1<<40))
	}, false, false},
	{"folder-acl", func(u *unprivileged, s spot) error {
		return errors.Join(os.Mkdir(s.Path, 0o700), unix.Setxattr(s.Path, accessACL, acl(), 0), unix.Setxattr(s.Path, defaultACL, acl(), 0))
	}, false, false},
	{"renamed-file", func(u *unprivileged, s spot) error { return os.Rename(s.treasure(), s.Path) }, true, false},
}

// resource is a declaration for a managed path.
type resource struct {
	name string
	// yaml has PATH and TEXT for the path and the content.
	yaml string
	// text is the content if the user can know it. Otherwise it is private and different for each path.
	text string
	want state
}

// state is what a resource declares, as a later look must find it.
type state struct {
	Kind string
	Mode uint32
	UID  uint32
}

var resources = []resource{
	{"secret", `{type: file, path: "PATH", content: "TEXT", mode: "0600"}`, "", state{"file", 0o600, 0}},
	{"script", `{type: file, path: "PATH", content: "TEXT", mode: "0755"}`, "#!/bin/sh\n", state{"file", 0o755, 0}},
	{"theirs", `{type: file, path: "PATH", content: "TEXT", mode: "0600", owner: "1500"}`, "yours\n", state{"file", 0o600, user}},
	{"env", `{type: env, path: "PATH", vars: {NOTE: "TEXT"}}`, "", state{"file", 0o640, 0}},
	{"line", `{type: line, path: "PATH", key: k, line: "TEXT"}`, "managed", state{Kind: "file"}},
	{"symlink", `{type: symlink, path: "PATH", target: "TEXT"}`, "/nowhere", state{"symlink", 0o777, 0}},
	{"folder", `{type: directory, path: "PATH", mode: "0700"}`, "", state{"directory", 0o700, 0}},
	{"open-folder", `{type: directory, path: "PATH"}`, "", state{"directory", 0o755, 0}},
	{"their-folder", `{type: directory, path: "PATH", owner: "1500"}`, "", state{"directory", 0o755, user}},
	{"own-type", `{type: x_copy, path: "PATH", content: "TEXT", mode: "0600"}`, "", state{"file", 0o600, 0}},
	{"block", `{type: line, path: "PATH", key: k, block: "TEXT", create: "0600"}`, "managed", state{Kind: "file"}},
	{"forced-link", `{type: symlink, path: "PATH", target: "TEXT", force: true}`, "/nowhere", state{"symlink", 0o777, 0}},
	{"only-declared", `{type: directory, path: "PATH", mode: "0700", only_declared: true, force: true}`, "", state{"directory", 0o700, 0}},
	{"no-tree", `{type: directory, path: "PATH", state: absent, force: true}`, "", state{Kind: "nothing"}},
	{"download", `{type: download, path: "PATH", url: "http://127.0.0.1/a", sha256: "` + archiveDigest + `", unpack: true}`, "", state{"directory", 0o755, 0}},
	{"once", `{type: file, path: "PATH", content: "TEXT", once: true}`, "#!/bin/sh\n", state{"file", 0o644, 0}},
	{"access", `{type: file, path: "PATH", mode: "0600", owner: root}`, "#!/bin/sh\n", state{"file", 0o600, 0}},
}

// keepsContent has the resources that leave an existing content alone.
var keepsContent = []string{"once", "access"}

// private reports whether the user may not read what the resource declares.
func (r resource) private() bool {
	return r.want.UID != user && r.want.Mode != 0 && r.want.Mode&0o004 == 0
}

// content returns the declared content for a path.
func (r resource) content(path string) string {
	if r.text != "" || r.want.Kind == "directory" {
		return r.text
	}
	return "private text of " + path
}

// roots are the folders in which the places are, by the kind of their file system.
var roots = [][2]string{{"tmpfs", "/t"}, {"disk", "/e"}}

// spots returns every combination of the tables.
func spots() []spot {
	var all []spot
	for _, root := range roots {
		for _, p := range places {
			for _, o := range objects {
				if o.renames && p.mode&0o1000 != 0 || p.acl && !o.withACL {
					continue
				}
				for _, r := range resources {
					all = append(all, spot{root[0], p.name, o.name, r.name, filepath.Join(root[1], p.name, o.name, r.name), r.text})
				}
			}
		}
	}
	return all
}

// declare returns the YAML of the spot's resource.
func (s spot) declare() string {
	r := named(resources, func(r resource) bool { return r.name == s.Resource })
	text := strings.ReplaceAll(r.content(s.Path), "\n", `\n`)
	return strings.NewReplacer("PATH", s.Path, "TEXT", text).Replace(r.yaml)
}

// named returns the row of a table.
func named[T any](rows []T, is func(T) bool) T {
	for _, r := range rows {
		if is(r) {
			return r
		}
	}
	panic("there is no such row")
}

const (
	accessACL  = "system.posix_acl_access"
	defaultACL = "system.posix_acl_default"
	attribute  = "user.mine"
)

// acl returns an ACL that gives the user everything, in the kernel's format (linux/posix_acl_xattr.h).
func acl() []byte {
	b := []byte{2, 0, 0, 0}
	for _, e := range [][3]uint32{{1, 7, ^uint32(0)}, {2, 7, user}, {4, 0, ^uint32(0)}, {16, 7, ^uint32(0)}, {32, 0, ^uint32(0)}} {
		b = append(b, byte(e[0]), 0, byte(e[1]), 0, byte(e[2]), byte(e[2]>>8), byte(e[2]>>16), byte(e[2]>>24))
	}
	return b
}

// kindOf returns the name of the kind of a file.
func kindOf(mode uint32) string {
	switch mode & syscall.S_IFMT {
	case syscall.S_IFREG:
		return "file"
	case syscall.S_IFDIR:
		return "directory"
	case syscall.S_IFLNK:
		return "symlink"
	}
	return "other"
}
