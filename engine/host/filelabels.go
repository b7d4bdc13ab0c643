package host

import (
	"cmp"
	"path"

	"gyrum.ai/internal/backend/archive"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// Labels is a host's SELinux policy. Paths have no symlinks among their parents.
type Labels interface {
	// Active reports whether the host has a policy. Current and Want are called only if it has.
	Active() bool
	// Current returns the label of a path, or "" if it has none.
	Current(path string) (string, error)
	// Want returns the label that a file, directory or symlink should have. That is current if the policy accepts it.
	// soon returns other paths that are likely to be asked for.
	Want(path, kind, current string, soon func() []string) (string, error)
	// Forget drops the cached answers.
	Forget()
}

func (r *Reader) hasLabels() bool { return r.cfg.Labels != nil && r.cfg.Labels.Active() }

// labelAmong returns the label that a path should have. A new path in a directory with a customizable type, such as a container's
// volume, inherits that type instead of the policy's.
func (r *Reader) labelAmong(p, kind, current string, soon func() []string) (string, error) {
	if !r.hasLabels() {
		return current, nil
	}
	want, err := r.cfg.Labels.Want(p, kind, current, soon)
	if err != nil || current != "" || want == "" {
		return want, err
	}
	inherited, err := r.cfg.Labels.Current(path.Dir(p))
	if err != nil || inherited == "" {
		return want, err
	}
	accepted, err := r.cfg.Labels.Want(p, kind, inherited, soon)
	if accepted == inherited {
		want = inherited
	}
	return want, err
}

// treeForArchive returns a tree that looks up the labels of an archive's entries together.
func (w *Writer) treeForArchive(dir string, a *archive.Archive) files.WriteTree {
	tree, dir := w.tree, w.r.realPath(dir)
	if tree.Label = nil; !w.r.hasLabels() {
		return tree
	}
	tree.Label = func(p, kind, current string) (string, error) {
		return w.r.labelAmong(p, kind, current, func() (paths []string) {
			for _, e := range a.Entries {
				if e.Kind == kind {
					paths = append(paths, path.Join(dir, e.Name))
				}
			}
			return paths
		})
	}
	return tree
}

// wantLabel is a files.Labeler.
func (r *Reader) wantLabel(p, kind, current string) (string, error) {
	return r.labelAmong(p, kind, current, func() (declared []string) {
		for p := range r.byPath {
			declared = append(declared, r.realPath(p))
		}
		return declared
	})
}

// wrongLabel returns the label of a path and the policy's. Both are empty unless they differ.
func (r *Reader) wrongLabel(p, kind string) (have, want string, err error) {
	if kind != fsys.KindFile && kind != fsys.KindDirectory && kind != fsys.KindSymlink || !r.hasLabels() {
		return "", "", nil
	}
	p = r.realPath(p)
	if have, err = r.cfg.Labels.Current(p); err != nil {
		return "", "", err
	}
	if have == "" {
		if parent, err := r.cfg.Labels.Current(path.Dir(p)); parent == "" { // the file system was never labeled
			return "", "", err
		}
	}
	if want, err = r.wantLabel(p, kind, have); err != nil || want == have {
		return "", "", err
	}
	return cmp.Or(have, "none"), want, nil
}
