package files

import (
	"errors"
	"io/fs"
	"path"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fsys"
)

// Link creates a symlink with this target and owner. It replaces an existing symlink, with force also a regular file, and fails for
// any other kind.
// After a crash, the path has either the old link or the new one.
func (t WriteTree) Link(p, target string, uid, gid uint32, force bool) error {
	r, err := t.openParent(p)
	if err != nil {
		return err
	}
	defer r.close()
	switch info, err := r.dir.Lstat(r.base); {
	case err == nil && info.Kind != fsys.KindSymlink && !(force && info.Kind == fsys.KindFile):
		return fault.New(fault.Invalid, "%s is a %s: only a symlink is replaced by one", printable(p), info.Kind)
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return explain(p, err)
	}
	t.removeStaleTemps(r)
	temp := t.TempName()
	if err := r.dir.Symlink(target, temp); err != nil {
		return explain(p, err)
	}
	err = r.dir.ChownLink(temp, uid, gid)
	if err == nil {
		err = t.LabelEntry(r.dir, temp, path.Join(r.real, r.base), fsys.KindSymlink, uid)
	}
	if err == nil {
		err = r.dir.Rename(temp, r.base)
	}
	if err != nil {
		return explain(p, removeTemp(r.dir, temp, err))
	}
	return explain(p, r.dir.Sync())
}
