package host

import (
	"context"
	"path"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// makeImplied creates a home for its user and the user's primary group, or a parent for the owner and group of the directory above it.
// Earlier actions may create those, so they are looked up only now.
func (w *Writer) makeImplied(ctx context.Context, res *drift.Resource, mode string) (done, error) {
	bits, err := parseMode(mode)
	if err != nil {
		return done{}, err
	}
	dir := pathOf(res)
	e := Effect{Resource: res.ID, Name: "directory_make", Target: dir}
	return w.changeFile(ctx, e, fileChange{when: atOnce, write: on(func(t files.WriteTree) error {
		if s, err := t.Stat(dir); err != nil || s.Kind == fsys.KindDirectory {
			return err // an earlier action has created it under another name, through a symlink
		}
		if name := res.Text("owner"); name != "" {
			u, err := w.r.cfg.Accounts.UserEntry(name)
			if err == nil && !u.Exists {
				err = fault.New(fault.Invalid, "there is no user %s", name)
			}
			if d, _ := w.r.declaredUser(name); err == nil && d.Home == "" && path.Clean(u.Home) != dir {
				err = fault.New(fault.Invalid, "%s has the home %s by now; apply again", name, u.Home)
			}
			if err != nil {
				return err
			}
			return t.MakeDirectory(dir, files.Owner{Mode: bits, UID: u.UID, GID: u.GID})
		}
		above, _, err := t.Follow(path.Dir(dir))
		if err != nil {
			return err
		}
		return t.MakeDirectory(dir, files.Owner{Mode: bits, UID: above.UID, GID: above.GID})
	})})
}

// unusableHome returns why the symlink at the path of an implied home does not serve as one, or "".
func (r *Reader) unusableHome(p string, s files.Stat) string {
	if res := r.implied[path.Clean(p)]; res == nil || s.Kind != fsys.KindSymlink || declares.ImpliedKind(res) != declares.ImpliedHome {
		return ""
	}
	end, _, err := r.tree.Follow(p)
	switch {
	case err != nil:
		return err.Error()
	case end.Kind != fsys.KindDirectory:
		return "the symbolic link at " + p + " leads to no directory; create its target, or move it away"
	}
	return ""
}
