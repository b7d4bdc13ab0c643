package unpack

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"syscall"

	"gyrum.ai/internal/backend/archive"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// maxNamed is how many extra entries of one directory are listed by name.
const maxNamed = 50

// Removal is what removing the directory would mean.
type Removal struct {
	// Extra is what is not from the archive, and keeps the directory in place. The name of a
	// directory ends in a slash. Names that are private or too many are counted.
	Extra []string
	// Refused is another reason why the directory must stay.
	Refused string
}

// PlanRemoval finds what else is in the directory.
func (t Target) PlanRemoval(tree files.Tree) (Removal, error) {
	var r Removal
	d, err := t.read(tree)
	if err != nil {
		return r, err
	}
	defer d.close()
	for _, name := range slices.Sorted(maps.Keys(t.Claims)) {
		if !t.Claims[name].Absent {
			r.Refused = fmt.Sprintf("%s is declared inside it; remove that resource from the manifest, or declare it absent", path.Join(t.Path, name))
			return r, nil
		}
	}
	err = d.findExtra(".", func(dir string, names []string) {
		p := path.Join(t.Path, dir)
		if t.Claims[dir].Absent {
			r.Refused = fmt.Sprintf("the declared directory %s is not empty; empty it, or declare it absent with force: true", p)
		}
		if s, err := tree.Stat(p); err != nil || s.Private || len(names) > maxNamed {
			names = []string{fmt.Sprintf("%s (%d)", path.Join(dir, "*"), len(names))}
		}
		r.Extra = append(r.Extra, names...)
	})
	return r, err
}

// findExtra calls found for each directory, from dir down, with its entries that are neither in the list nor declared absent.
func (d *directory) findExtra(dir string, found func(dir string, names []string)) error {
	all, err := d.contents(dir, "")
	var extra []string
	for _, base := range all {
		name := path.Join(dir, base)
		info, err := d.lstat(name)
		claim, isDir := d.Claims[name], info.Kind == fsys.KindDirectory
		switch {
		case err != nil, name == ListName, !isDir && files.IsTemp(base), claim.Absent && claim.Force:
		case isDir && (claim.Absent || d.list.has(name)):
			err = d.findExtra(name, found)
		case isDir:
			extra = append(extra, name+"/")
		case !claim.Absent && !d.list.has(name):
			extra = append(extra, name)
		}
		if err != nil {
			return err
		}
	}
	if extra != nil {
		found(dir, extra)
	}
	return err
}

// Remove removes the directory, unless PlanRemoval finds something else in it.
func (t Target) Remove(tree files.WriteTree) error {
	d, err := t.writeOurs(tree)
	if err != nil {
		return err
	}
	defer d.close()
	r, err := t.PlanRemoval(tree.Tree)
	if err != nil || r.Refused != "" {
		return cmp.Or(err, error(fault.New(fault.Invalid, "%s", r.Refused)))
	}
	if r.Extra != nil {
		return fault.New(fault.Busy, "%s has files that are not from its archive by now: plan again", t.Path)
	}

	err = tree.RemoveTree(t.Path)
	if err == nil || fault.Of(err).Code != fault.UnsafePath || !d.trusted {
		return err
	}
	// RemoveTree refuses a directory that a user could have moved here. The list vouches for all that is in this one.
	if err := d.removeEntries(func(archive.Entry) bool { return true }); err != nil {
		return err
	}
	if err := d.change(ListName, fsys.Dir.Unlink); err != nil {
		return err
	}
	return tree.RemoveTree(t.Path)
}

// removeEntries removes the chosen entries of the list. A directory that holds anything else stays, and so does
// whatever took the place of a directory.
func (d *directory) removeEntries(choose func(archive.Entry) bool) error {
	for _, e := range slices.Backward(d.list.sorted()) {
		if !choose(e) {
			continue
		}
		info, err := d.lstat(e.Name)
		switch {
		case err != nil, info.Kind == "":
		case info.Kind == fsys.KindDirectory:
			err = d.change(e.Name, fsys.Dir.Rmdir)
		case e.Kind != fsys.KindDirectory:
			err = d.change(e.Name, fsys.Dir.Unlink)
		}
		if err != nil && !errors.Is(err, syscall.ENOTEMPTY) && !errors.Is(err, syscall.EBUSY) {
			return err
		}
	}
	return nil
}
