package sshd

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/sshdconfig"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/livestate"
)

// Key is a declared key, and where it belongs.
type Key struct {
	User User
	Line sshdconfig.AuthorizedKey
	// Path is the file that gets the key. It is empty while the user's home directory is unknown.
	Path string
	// Renamed reports that the resource declares the key absent, and another one declares it under another name.
	Renamed bool

	absent bool
	config *sshdconfig.Config
	// read reports whether sshd reads Path.
	read bool
	// others are the user's other existing key files. sshd reads the shared ones for other users too, so they are never edited.
	others, shared []string
}

// declaredKey is the declared record of a key.
type declaredKey struct{ User, Key, State string }

// KeyOf returns the key of a resource. The same key with other options or another comment is the same line.
func (srv *Server) KeyOf(res *drift.Resource) (Key, error) {
	var d declaredKey
	if err := livestate.Decode(res, &d); err != nil {
		return Key{}, err
	}
	blob := sshdconfig.KeyBlob(d.Key)
	if blob == "" {
		return Key{}, livestate.Misusef("%s declares no key", res.ID)
	}
	u, err := srv.host.User(d.User)
	if err == nil && u.Exists && !strings.HasPrefix(u.Home, "/") {
		err = fault.New(fault.Invalid, "%s has no home directory", d.User)
	}
	if err == nil && !u.Exists {
		u.Home, err = srv.host.HomeOfNew(d.User)
	}
	f := Key{User: u, Line: sshdconfig.NewAuthorizedKey(d.Key), absent: d.State == "absent"}
	f.Renamed = f.absent && srv.wanted()[userKey{d.User, blob}]
	if err != nil || u.Home == "" {
		return f, err
	}
	f.config, err = srv.configFor(u)
	if err != nil {
		return f, err
	}
	err = srv.locate(&f)
	return f, err
}

type userKey struct{ user, blob string }

// wantedKeys returns the keys that resources declare present. A resource that declares such a key absent leaves it alone: it has the
// key's old name, and the user must not lose the login.
func (srv *Server) wantedKeys() map[userKey]bool {
	wanted := map[userKey]bool{}
	for _, res := range srv.host.Resources() {
		var d declaredKey
		if !res.Traits().Checks(drift.ConflictSSHKey) || livestate.Decode(res, &d) != nil { // KeyOf returns the error
			continue
		}
		if d.State != "absent" {
			wanted[userKey{d.User, sshdconfig.KeyBlob(d.Key)}] = true
		}
	}
	return wanted
}

// inHome reports whether the key's file is in the user's home directory.
func (f Key) inHome() bool {
	home := path.Clean(f.User.Home)
	return strings.HasPrefix(f.Path, home+"/") || home == "/" && path.Dir(f.Path) == "/.ssh"
}

// Owners returns the owner and mode of a new key file and of a new directory. Outside the home directory they belong to root, and are
// readable because sshd opens them as the user.
func (f Key) Owners() (file, dir files.Owner) {
	if u := f.User; f.inHome() {
		return files.Owner{Mode: 0o600, UID: u.UID, GID: u.GID}, files.Owner{Mode: 0o700, UID: u.UID, GID: u.GID}
	}
	return files.Owner{Mode: 0o644}, files.Owner{Mode: 0o755}
}

// locate finds the files that sshd reads for the user, and chooses the one to write.
func (srv *Server) locate(f *Key) error {
	standard := path.Join(f.User.Home, ".ssh/authorized_keys")
	personal := []string{standard, standard + "2"} // a running sshd may still use the defaults
	for i, setting := range f.config.KeyFiles() {
		for _, name := range setting.Args {
			if strings.EqualFold(name, "none") || !f.User.Exists && strings.Contains(name, "%U") {
				continue
			}
			p, isCommon := sshdconfig.KeyFile(name, f.User.Name, f.User.Home, f.User.UID)
			paths, err := srv.host.Glob(p) // OpenSSH 10 allows wildcards
			if err != nil {
				return err
			}
			if isCommon && !setting.Personal && p != standard {
				f.shared = append(f.shared, paths...)
				continue
			}
			personal = append(personal, paths...)
			if matches, _ := path.Match(p, standard); (matches || p == standard) && (i == 0 || f.Path == "") {
				f.Path = standard
			} else if f.Path == "" && !strings.ContainsAny(p, "*?[") {
				f.Path = p
			}
		}
	}
	f.read = f.Path != ""
	var err error
	f.Path, err = srv.behindRootsLinks(cmp.Or(f.Path, standard))
	if err != nil {
		return err
	}
	seen := []string{srv.host.RealPath(f.Path)}
	for _, p := range personal {
		s, real, err := srv.host.ResourceTree().Follow(p)
		if err != nil || s.Kind == fsys.KindFile && !slices.Contains(seen, real) { // reading it reports the error
			seen, f.others = append(seen, real), append(f.others, p)
		}
	}
	return nil
}

// behindRootsLinks returns the path that a symlink leads to, provided that only root can change each link. Other paths are returned
// as they are.
func (srv *Server) behindRootsLinks(p string) (string, error) {
	for links := 0; ; links++ {
		s, err := srv.host.ResourceTree().Stat(p)
		if err != nil || s.Kind != fsys.KindSymlink {
			return p, err
		}
		dir, real, err := srv.host.ResourceTree().Follow(path.Dir(p))
		if err != nil {
			return p, err
		}
		if s.UID != 0 || dir.UID != 0 || dir.Mode&0o022 != 0 {
			return p, fault.New(fault.UnsafePath, "%s is a symlink that a user other than root could change: replace it with a regular file", p)
		}
		next := path.Clean(s.Target)
		if !path.IsAbs(next) {
			next = path.Join(real, next)
		}
		end, _, err := srv.host.ResourceTree().Follow(p) // fails for a loop
		if err != nil {
			return p, err
		}
		if same, _, _ := srv.host.ResourceTree().Follow(next); !end.Exists || !same.Same(end.Info) || links > 40 {
			return p, fault.New(fault.Invalid, "%s is a symlink to %s, which does not exist: create the target, or remove the link", p, next)
		}
		p = next
	}
}

// keyPaths returns the key's file and the directories above it that sshd checks: up to the home directory, or else to the root.
func (f Key) keyPaths() []string {
	paths := []string{f.Path}
	for p := f.Path; p != path.Clean(f.User.Home) && p != "/"; paths = append(paths, p) {
		p = path.Dir(p)
	}
	slices.Reverse(paths)
	return paths
}

// Directories returns the directories that may have to be created for the key's file, from the top. The home directory is not among them.
func (f Key) Directories() []string {
	paths := f.keyPaths()
	return paths[1:max(1, len(paths)-1)]
}

// FilesToEdit returns the key's file, if that has to change, and the other files with a copy.
func (srv *Server) FilesToEdit(f Key) []string {
	paths, _ := srv.keyCopies(f) // the readable ones must change anyway, and the next observation reports the others
	s, err := srv.inspectKey(f, f.Path)
	if err != nil || !f.absent || s.Managed > 0 {
		paths = append([]string{f.Path}, paths...)
	}
	return paths
}
