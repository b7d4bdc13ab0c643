package host

import (
	"cmp"
	"path"

	"gyrum.ai/engine/host/fsys"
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

// wantLabel is a files.Labeler.
func (r *Reader) wantLabel(p, kind, current string) (string, error) {
	if !r.hasLabels() {
		return current, nil
	}
	return r.cfg.Labels.Want(p, kind, current, func() (declared []string) {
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
