package unpack

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/backend/archive"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// installation is one run of Install.
type installation struct {
	*directory
	tree  files.WriteTree
	owner files.Owner
	next  list
	// dirs are all directories of the archive. files and links are those that have to be written.
	dirs, files, links []archive.Entry
	// staged has the temporary names of written entries, by their final names.
	staged map[string]string
}

// Install makes the entries of the directory those of the archive. It writes all new files beside their places before it replaces the
// first one, and removes only entries of the previous archive. After an interruption the list says so, and the next run finishes.
func (t Target) Install(ctx context.Context, tree files.WriteTree, a *archive.Archive, owner files.Owner) error {
	d, err := t.prepare(tree, owner)
	if err != nil {
		return err
	}
	defer d.close()
	in := &installation{directory: d, tree: tree, owner: owner, staged: map[string]string{},
		next: list{origin: t.Origin, owner: ownerText(owner.UID, owner.GID), serial: d.list.serial + 1, entries: map[string]archive.Entry{}}}
	for _, e := range a.Entries {
		if err := in.plan(e); err != nil {
			return at(e.Name, err)
		}
	}
	extract := func() error { return a.Extract(ctx, in.files, in.stageFiles) }
	for _, step := range []func() error{in.sweep, in.begin, in.makeDirectories, extract, in.stageLinks, in.labelStaged, in.sync, in.admit, in.commit, in.setAccess, in.labelDirectories, in.sync} {
		if err := step(); err != nil {
			return errors.Join(err, in.sweep())
		}
	}
	return in.writeList(in.next)
}

// prepare opens the directory, which it creates if necessary. Without a list that vouches for it, it must first pass the checks for
// taking over a directory.
func (t Target) prepare(tree files.WriteTree, owner files.Owner) (*directory, error) {
	d, err := t.writeOurs(tree)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		err = tree.MakeDirectory(t.Path, owner)
	case err != nil, d.trusted:
		return d, err
	default:
		d.close()
		err = tree.Chown(t.Path, owner, fsys.KindDirectory)
	}
	if err != nil {
		return nil, err
	}
	return t.writeOurs(tree)
}

func (t Target) writeOurs(tree files.WriteTree) (*directory, error) {
	d, err := t.write(tree)
	if err != nil {
		return nil, err
	}
	if foreign, err := d.foreign(); err != nil || foreign {
		d.close()
		return nil, cmp.Or(err, error(fault.New(fault.Invalid, "gyrum has not unpacked %s; check it and move it away", t.Path)))
	}
	return d, nil
}

// plan decides what to do for an entry. It changes nothing.
func (in *installation) plan(e archive.Entry) error {
	in.next.entries[e.Name] = e
	if in.yields(e.Name, e.Kind) {
		return nil
	}
	if err := in.checkPlace(e); err != nil {
		return err
	}
	if e.Kind == fsys.KindDirectory {
		in.dirs = append(in.dirs, e)
		return nil
	}
	if in.list.origin == in.Origin { // a repair leaves intact files alone
		if same, err := in.matches(e, in.next.owner); err != nil || same {
			return err
		}
	}
	if e.Kind == fsys.KindFile {
		in.files = append(in.files, e)
	} else {
		in.links = append(in.links, e)
	}
	return nil
}

// checkPlace returns an error if an entry would destroy something that is not from the previous archive. The plan could not list that,
// because a check does not fetch the new one.
func (in *installation) checkPlace(e archive.Entry) error {
	info, err := in.lstat(e.Name)
	free := true
	switch {
	case err != nil, info.Kind == "":
	case info.Kind == fsys.KindDirectory && e.Kind == fsys.KindDirectory:
		if in.Claims[e.Name].Access == "" {
			err = in.checkDirectory(e, info)
		}
	case info.Kind == fsys.KindDirectory:
		for name := range in.Claims {
			free = free && !strings.HasPrefix(name, e.Name+"/")
		}
		err = in.findExtra(e.Name, func(string, []string) { free = false })
	case in.listed && !in.trusted: // the plan said that any file of the archive may differ
	case !in.list.has(e.Name):
		free, err = in.hasContent(info, e)
	}
	if err == nil && !free {
		return fault.New(fault.Invalid, "the archive would overwrite a %s with other data, so nothing was unpacked; move it away, or declare it", info.Kind)
	}
	return err
}

// begin records the entries of both versions, so that an interruption leaves none unaccounted for.
func (in *installation) begin() error {
	both := in.next
	both.origin, both.entries = incomplete, maps.Clone(in.next.entries)
	maps.Copy(both.entries, in.list.entries)
	return in.writeList(both)
}

func (in *installation) writeList(l list) error {
	text, mode := l.render()
	return in.change(ListName, func(top fsys.Dir, base string) error {
		temp := in.tree.TempName()
		f, err := top.Create(temp, 0o600)
		if err != nil {
			return err
		}
		_, err = io.WriteString(f, text)
		if err = errors.Join(err, f.SetAttributes(nil), f.Chmod(mode), f.Sync(), f.Close()); err == nil {
			err = top.Rename(temp, base)
		}
		if err != nil {
			return errors.Join(err, top.Unlink(temp))
		}
		return top.Sync()
	})
}

// directories returns the directories of both versions, and the target itself.
func (in *installation) directories() []string {
	names := []string{"."}
	for _, e := range slices.Concat(in.list.sorted(), in.next.sorted()) {
		if !in.yields(e.Name, e.Kind) {
			names = append(names, path.Dir(e.Name))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// sweep removes the temporary files of this installation and of interrupted runs.
func (in *installation) sweep() error {
	own := map[string]bool{}
	for _, temp := range in.staged {
		own[temp] = true
	}
	for _, dir := range in.directories() {
		names, err := in.contents(dir, ".")
		if err != nil {
			return err
		}
		for _, name := range names {
			if own[name] || files.IsTemp(name) && !strings.Contains(name, in.tree.Run) {
				_ = in.change(path.Join(dir, name), fsys.Dir.Unlink) // one that stays does no harm
			}
		}
	}
	return nil
}

// sync flushes each file system that holds a part of the archive.
func (in *installation) sync() error {
	synced := map[uint64]bool{}
	for _, name := range in.directories() {
		dir, err := in.enter(name)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		info, err := dir.Stat()
		if err == nil && !synced[info.Dev] {
			synced[info.Dev], err = true, dir.(fsys.Dir).SyncAll()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// isObsolete reports whether only the previous archive had an entry, and no resource declares it.
func (in *installation) isObsolete(e archive.Entry) bool {
	_, declared := in.Claims[e.Name]
	return !in.next.has(e.Name) && !declared && !in.yields(e.Name, e.Kind)
}

// commit removes what only the previous archive had, and moves the staged entries into place.
func (in *installation) commit() error {
	err := in.removeEntries(in.isObsolete)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(in.staged)) {
		err := in.change(name, func(parent fsys.Dir, base string) error {
			if info, err := parent.Lstat(base); err == nil && info.Kind == fsys.KindDirectory {
				if err := parent.Rmdir(base); err != nil {
					return err
				}
			}
			return parent.Rename(in.staged[name], base)
		})
		if err != nil {
			return err
		}
	}
	return nil
}
