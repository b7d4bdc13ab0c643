package checkout

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"syscall"

	"gyrum.ai/internal/backend/unpack"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// writeFiles brings the work tree to the commit. Each file is replaced atomically.
func (u *updater) writeFiles(s *State) error {
	r, err := openRepository(u.ctx, u.work, u.gitDir)
	if err != nil {
		return err
	}
	defer r.close()
	if len(s.keep)+len(s.kept) > 0 {
		if err := u.writeMetadata(keptList, formatKept(s.keep)); err != nil {
			return err
		}
	}
	for _, name := range s.removals() {
		if err := u.inParent(name, remove); err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.write)) {
		e := s.write[name]
		err := u.inParent(name, func(dir fsys.Dir, base string) error {
			owner := u.ownerOf(name, e.permissions())
			if e.isDirectory() {
				if err := dir.Mkdir(base, 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
					return err
				}
				return handOver(dir, base, fsys.KindDirectory, owner)
			}
			content, err := u.contentOf(r, s, name)
			if err != nil {
				return err
			}
			if err = u.replace(dir, base, e, content, owner, false); err == nil && len(u.Claims[name].Edits) == 0 {
				s.clean[name], err = dir.Lstat(base)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	if err := u.work.SyncAll(); err != nil {
		return err
	}
	return u.writeMetadata("index", formatIndex(s.want.entries, s.clean))
}

// removals returns the names that an update removes, each directory after its contents.
func (s *State) removals() []string {
	names := slices.Sorted(slices.Values(slices.Concat(s.discard, s.obsolete)))
	slices.Reverse(names)
	return names
}

// contentOf returns what an update writes to a file, or the target of a symlink.
func (u *updater) contentOf(r *repository, s *State, name string) ([]byte, error) {
	e := s.write[name]
	blob, err := r.object(e.id, maxBlob)
	if err != nil || e.mode == modeSymlink {
		return blob.data, err
	}
	content := s.want.attributesOf(name).withLineEndings(blob.data)
	if s.Head == "" {
		return content, nil
	}
	for _, edit := range u.Claims[name].Edits { // managed lines are in sync, so their resources will not act
		if edited, err := edit(slices.Clone(content)); err == nil { // otherwise that resource reports it
			content = edited
		}
	}
	return content, nil
}

// admit passes the changes of the work tree to Target.Admit.
func (u *updater) admit(s *State) error {
	if u.Admit == nil {
		return nil
	}
	r, err := openRepository(u.ctx, u.work, u.gitDir)
	if err != nil {
		return err
	}
	defer r.close()
	var changes []unpack.Pending
	for _, name := range s.removals() {
		p := path.Join(u.Path, name)
		_, kind, _ := u.host.Exists(p)  // the update reports what cannot be read
		if kind != fsys.KindDirectory { // a directory stays if it has other contents
			changes = append(changes, unpack.Pending{Path: p})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.write)) {
		e := s.write[name]
		change := unpack.Pending{Path: path.Join(u.Path, name), Kind: fsys.KindFile, Owner: u.ownerOf(name, e.permissions())}
		change.Content = func() ([]byte, error) { return u.contentOf(r, s, name) }
		switch {
		case e.isDirectory():
			change.Kind = fsys.KindDirectory
		case e.mode == modeSymlink:
			change.Kind = fsys.KindSymlink
		}
		changes = append(changes, change)
	}
	return u.Admit(changes)
}

// checkBlobs returns an error if the repository lacks a file that the update would write, so that it does not stop halfway.
func (u *updater) checkBlobs(s *State) error {
	r, err := openRepository(u.ctx, u.work, u.gitDir)
	if err != nil {
		return err
	}
	defer r.close()
	for _, name := range slices.Sorted(maps.Keys(s.write)) {
		if e := s.write[name]; e.isBlob() {
			if _, err := r.object(e.id, maxBlob); err != nil {
				return fmt.Errorf("%q: %w; a file may have %d MiB, and git fsck finds damaged objects", name, err, maxBlob>>20)
			}
		}
	}
	return nil
}

// writeMetadata replaces a file of the repository durably.
func (u *updater) writeMetadata(name string, content []byte) error {
	return u.inParent(path.Join(u.gitDir, name), func(dir fsys.Dir, base string) error {
		if err := u.replace(dir, base, entry{mode: modeFile}, content, u.repositoryOwner(0o644), true); err != nil {
			return err
		}
		return dir.Sync()
	})
}

// repositoryOwner returns the owner of what is in .git. The declared group has no part in that.
func (t Target) repositoryOwner(mode uint32) files.Owner {
	return files.Owner{UID: t.Owner.UID, GID: t.Owner.GID, Mode: mode}
}

// ownerOf returns the owner of a path in the work tree.
func (t Target) ownerOf(name string, mode uint32) files.Owner {
	owner := t.repositoryOwner(mode)
	if t.Group != nil {
		owner.GID = *t.Group
	}
	if declared := unpack.ClaimAt(t.Claims, name).Declared; declared != nil {
		return declared(owner)
	}
	return owner
}

// inParent calls change with the directory that contains a path. It enters no mount point, and no private directory of another user,
// which the owner could have moved into the checkout.
func (u *updater) inParent(name string, change func(dir fsys.Dir, base string) error) error {
	dir, at := u.work, "."
	elements := strings.Split(name, "/")
	for _, element := range elements[:len(elements)-1] {
		at = path.Join(at, element)
		if mounted, _ := dir.Mounted(element); mounted {
			return fmt.Errorf("%q is a mount point; add it to .gitignore, or declare it as a directory", at)
		}
		sub, err := dir.OpenWritable(element)
		if err != nil {
			return fmt.Errorf("%q: %w", at, err)
		}
		defer sub.Close()
		info, err := sub.Stat()
		if err == nil {
			err = checkPublic(info, u.ownerOf(at, 0).UID)
		}
		if err != nil {
			return fmt.Errorf("%q: %w", at, err)
		}
		dir = sub
	}
	if err := change(dir, path.Base(name)); err != nil {
		return fmt.Errorf("%q: %w", name, err)
	}
	return nil
}

// checkPublic returns an error if uid would gain access to somebody else's data by owning an inode.
func checkPublic(info fsys.Info, uid uint32) error {
	public := info.Kind == fsys.KindDirectory && info.Mode&0o005 == 0o005 || info.Kind == fsys.KindFile && info.Mode&0o004 != 0 && info.Nlink == 1
	if public || info.UID == uid || uid == 0 {
		return nil
	}
	return errors.New("it belongs to another user, and is private or has hard links; inspect it, then change its owner or remove it")
}

// handOver sets the owner and mode of an inode of the expected kind.
func handOver(dir fsys.Dir, base, kind string, owner files.Owner) error {
	node, err := dir.Pin(base)
	if err != nil {
		return err
	}
	defer node.Close()
	info, err := node.Stat()
	if err != nil {
		return err
	}
	if info.Kind != kind {
		return fmt.Errorf("a %s is in the way", info.Kind)
	}
	if err := checkPublic(info, owner.UID); err != nil {
		return err
	}
	return errors.Join(node.Chown(owner.UID, owner.GID), node.Chmod(owner.Mode))
}

// setTop sets the owner and mode of the checkout's directory.
func (u *updater) setTop(owner files.Owner) error {
	info, err := u.work.Stat()
	if err != nil || info.UID == owner.UID && info.Mode == owner.Mode && (u.Group == nil || info.GID == owner.GID) {
		return err
	}
	if refused := u.host.Chown(u.Path, owner, fsys.KindDirectory); refused != nil {
		// Chown distrusts what another user could have filled, but an update verifies the contents.
		parent, err := u.host.OpenWritable(path.Dir(u.Path))
		if err != nil {
			return refused
		}
		defer parent.Close()
		return handOver(parent, path.Base(u.Path), fsys.KindDirectory, owner)
	}
	work, err := u.host.OpenWritable(u.Path) // Chown may have replaced an empty directory
	if err == nil {
		u.work.Close()
		u.work = work
	}
	return err
}

// takeRepository gives the owner what root has left in .git.
func (u *updater) takeRepository(repairs []string) error {
	for _, name := range repairs {
		if !strings.HasPrefix(name+"/", ".git/") {
			continue
		}
		err := u.inParent(name, func(dir fsys.Dir, base string) error {
			info, err := dir.Lstat(base)
			if err != nil {
				return err
			}
			return handOver(dir, base, info.Kind, u.repositoryOwner(info.Mode&0o755))
		})
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// remove deletes a file, or a directory unless ignored files remain in it.
func remove(dir fsys.Dir, base string) error {
	info, err := dir.Lstat(base)
	if err == nil && info.Kind == fsys.KindDirectory {
		err = dir.Rmdir(base)
	} else if err == nil {
		err = dir.Unlink(base)
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTEMPTY) {
		return nil
	}
	return err
}

func (u *updater) replace(dir fsys.Dir, base string, e entry, content []byte, owner files.Owner, sync bool) (err error) {
	temp := u.host.TempName()
	if e.mode == modeSymlink {
		if err = dir.Symlink(string(content), temp); err == nil {
			err = dir.ChownLink(temp, owner.UID, owner.GID)
		}
	} else {
		var f fsys.File
		if f, err = dir.Create(temp, 0o600); err == nil {
			if _, err = f.Write(content); err == nil && sync {
				err = f.Sync()
			}
			err = errors.Join(err, f.Chown(owner.UID, owner.GID), f.Chmod(owner.Mode), f.Close())
		}
	}
	if err == nil {
		err = dir.Rename(temp, base)
	}
	if err != nil {
		_ = dir.Unlink(temp)
	}
	return err
}
