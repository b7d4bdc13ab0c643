package checkout

import (
	"bytes"
	"fmt"
	"maps"
	"path"
	"slices"

	"gyrum.ai/engine/host/files"
	"gyrum.ai/engine/host/fsys"
)

// lostAndFound is in a checkout that has a file system of its own.
const lostAndFound = "lost+found"

// compareFiles hashes the work tree. A file that equals either commit is not a local edit, so an interrupted update can resume.
func (c *comparison) compareFiles(work fsys.ReadDir) error {
	c.write, c.seen, c.emptied = maps.Clone(c.want.entries), map[string]bool{}, map[string]bool{}
	if err := c.r.walk(work, ".", c.visit); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(c.Claims)) {
		if claim := c.Claims[name]; claim.Whole || len(claim.Edits) > 0 || c.have.entries[name].mode == 0 {
			c.Unmanaged = append(c.Unmanaged, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.write)) {
		switch {
		case c.isReplaced(name):
			delete(c.write, name)
		case !c.Absent && !c.seen[name] && c.have.entries[name].isBlob() && c.write[name].isBlob():
			c.Local = append(c.Local, "deleted "+name)
		}
	}
	return nil
}

// isReplaced reports whether another resource takes the place of a path or of a directory above it.
func (c *comparison) isReplaced(name string) bool {
	return name != "." && (c.Claims[name].Whole || c.isReplaced(path.Dir(name)))
}

func (c *comparison) visit(dir fsys.ReadDir, name string, info fsys.Info) (descend bool, err error) {
	have, want, isDirectory := c.have.entries[name], c.want.entries[name], info.Kind == fsys.KindDirectory
	claim, claimed := c.Claims[name]
	tracked := have.mode != 0 || want.mode != 0
	switch {
	case len(c.Local) > maxEntries:
		return false, fmt.Errorf("more than %d files are untracked", maxEntries)
	case name == ".git", claim.Whole && (!c.Absent || claim.Absent && claim.Force):
		return false, nil
	case !tracked && !isDirectory && files.IsTemp(path.Base(name)):
		c.obsolete, c.Repairs = append(c.obsolete, name), append(c.Repairs, name)
		return false, nil
	case !tracked && !c.Absent && (claimed || name == lostAndFound && isDirectory && info.UID == 0 || c.isIgnored(name, isDirectory)):
		return false, nil
	case isDirectory:
		return c.visitDirectory(name, info), c.fence.CheckDir(path.Join(c.Path, name), info)
	case !tracked:
		c.Local, c.discard = append(c.Local, "untracked "+name), append(c.discard, name)
		for dir := path.Dir(name); dir != "." && !c.want.entries[dir].isDirectory() && !c.emptied[dir]; dir = path.Dir(dir) {
			c.obsolete, c.emptied[dir] = append(c.obsolete, dir), true
		}
		return false, nil
	}
	found, err := c.identify(dir, name, info)
	if err != nil {
		return false, fmt.Errorf("%q: %w", name, err)
	}
	c.seen[name] = true
	switch {
	case found == want:
		c.checkAccess(name, info)
	case found != have:
		c.Local = append(c.Local, "modified "+name)
		if !want.isBlob() {
			c.discard = append(c.discard, name)
		}
	case !want.isBlob():
		c.obsolete = append(c.obsolete, name)
	}
	return false, nil
}

// isIgnored reports whether an untracked path may stay: a commit ignores it, and no file is to replace a directory above it.
func (c *comparison) isIgnored(name string, isDirectory bool) bool {
	return !c.isInTheWay(name) && (c.have.ignores(name, isDirectory) || c.want.ignores(name, isDirectory))
}

func (c *comparison) isInTheWay(name string) bool {
	return name != "." && (c.want.entries[name].isBlob() || c.isInTheWay(path.Dir(name)))
}

func (c *comparison) visitDirectory(name string, info fsys.Info) (descend bool) {
	have, want := c.have.entries[name], c.want.entries[name]
	if _, claimed := c.Claims[name]; want.isDirectory() {
		c.checkAccess(name, info)
	} else if have.isDirectory() && !claimed || c.isInTheWay(name) {
		c.obsolete = append(c.obsolete, name)
	}
	return c.Absent || want.mode != modeSubmodule
}

// checkAccess takes a path with the right content off the list to write, unless its owner or mode is wrong.
func (c *comparison) checkAccess(name string, info fsys.Info) {
	mode := info.Mode
	if info.GID == c.Owner.GID {
		mode &^= 0o020 // from a clone with umask 002
	}
	if info.Kind == fsys.KindDirectory {
		mode &^= 0o2000
	}
	claim := c.Claims[name]
	if (info.UID == c.Owner.UID || claim.Owner) && (mode == c.want.entries[name].permissions() || claim.Mode || info.Kind == fsys.KindSymlink) {
		delete(c.write, name)
	} else {
		c.Repairs = append(c.Repairs, name)
	}
}

func (e entry) permissions() uint32 {
	if e.mode == modeFile {
		return 0o644
	}
	return 0o755
}

// identify returns the entry that a file amounts to, apart from the mode and the lines that other resources declare.
func (c *comparison) identify(dir fsys.ReadDir, name string, info fsys.Info) (entry, error) {
	base, claim := path.Base(name), c.Claims[name]
	if info.Kind == fsys.KindSymlink {
		target, err := dir.Readlink(base)
		return entry{modeSymlink, object{"blob", []byte(target)}.id()}, err
	}
	found := entry{mode: fileMode(info.Mode)}
	if info.Kind != fsys.KindFile || info.Size > maxBlob {
		return found, nil
	}
	f, err := dir.Open(base)
	if err != nil {
		return found, err
	}
	defer f.Close()
	if found.id, err = blobID(f); err != nil {
		return found, err
	}
	for _, e := range []entry{c.want.entries[name], c.have.entries[name]} {
		if (e.mode == found.mode || claim.Mode && e.mode == fileMode(e.mode)) && (e.id == found.id || c.equalWhenEdited(dir, name, e)) {
			return e, nil
		}
	}
	return found, nil
}

// equalWhenEdited reports whether a file differs from a blob only in the lines that other resources manage.
func (c *comparison) equalWhenEdited(dir fsys.ReadDir, name string, e entry) bool {
	edits := c.Claims[name].Edits
	if len(edits) == 0 {
		return false
	}
	text, textErr := readFile(dir, path.Base(name), maxMetadata)
	blob, blobErr := c.r.object(e.id, maxMetadata)
	committed := bytes.Clone(blob.data)
	for i := 0; i < len(edits) && textErr == nil && blobErr == nil; i++ {
		text, textErr = edits[i](text)
		committed, blobErr = edits[i](committed)
	}
	return textErr == nil && blobErr == nil && bytes.Equal(text, committed)
}
