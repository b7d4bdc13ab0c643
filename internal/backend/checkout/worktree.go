package checkout

import (
	"fmt"
	"maps"
	"path"
	"slices"

	"gyrum.ai/internal/backend/unpack"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// lostAndFound is in a checkout that has a file system of its own.
const lostAndFound = "lost+found"

// compareFiles hashes the work tree. A file that equals either commit is not a local edit, so an interrupted update can resume.
func (c *comparison) compareFiles(work fsys.ReadDir) error {
	c.write, c.seen, c.emptied = maps.Clone(c.want.entries), map[string]bool{}, map[string]bool{}
	c.keep, c.converted, c.clean = map[string]bool{}, map[string]bool{}, map[string]fsys.Info{}
	if c.have.damaged {
		c.addLocalRules(work, ".")
	}
	if err := c.r.walk(work, ".", c.visit); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(c.Claims)) {
		if claim := c.Claims[name]; claim.Whole || len(claim.Edits) > 0 || c.have.entries[name].mode == 0 {
			c.Unmanaged = append(c.Unmanaged, name)
		} else {
			c.Shared = append(c.Shared, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.write)) {
		switch {
		case c.isReplaced(name):
			delete(c.write, name)
		case !c.Absent && !c.seen[name] && c.have.entries[name].isBlob() && c.write[name].isBlob():
			c.report("deleted", name, "")
		}
	}
	c.findIncomplete()
	return nil
}

// findIncomplete lists the submodules that no resource declares, and the files that lack a conversion.
func (c *comparison) findIncomplete() {
	for name, e := range c.want.entries {
		text := ""
		if e.mode == modeSubmodule {
			text = "submodule " + name
		} else if e.mode == fileMode(e.mode) && !c.converted[name] {
			if attribute := c.want.attributesOf(name).unapplied(); attribute != "" {
				text = attribute + " for " + name
			}
		}
		if text != "" && !c.isReplaced(name) {
			c.Incomplete = append(c.Incomplete, text)
		}
	}
	slices.Sort(c.Incomplete)
	slices.Sort(c.Missing)
}

func isEmpty(parent fsys.ReadDir, name string) bool {
	dir, err := parent.OpenDir(name)
	if err != nil {
		return false
	}
	defer dir.Close()

	empty, err := dir.Empty()
	return err == nil && empty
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
	case name == ".git", name == c.staging, claim.Whole && (!c.Absent || claim.Absent && claim.Force):
		return false, nil
	case !tracked && !isDirectory && files.IsTemp(path.Base(name)):
		c.obsolete, c.Repairs = append(c.obsolete, name), append(c.Repairs, name)
		return false, nil
	case !tracked && files.IsTemp(name) && path.Dir(name) == ".":
		c.leftovers, c.Repairs = append(c.leftovers, name), append(c.Repairs, name)
		return false, nil
	case !tracked && !c.Absent && (claimed || name == lostAndFound && isDirectory && info.UID == 0):
		return false, nil
	case !tracked && !c.visitUntracked(name, isDirectory):
		return false, nil
	case isDirectory:
		if err := c.fence.CheckDir(path.Join(c.Path, name), info); err != nil {
			return false, err
		}
		if want.mode == modeSubmodule && isEmpty(dir, path.Base(name)) {
			c.Missing = append(c.Missing, name)
		}
		c.addLocalRules(dir, name)
		return c.visitDirectory(name, info), nil
	}
	found, err := identify(dir, name, info)
	if err != nil {
		return false, fmt.Errorf("%q: %w", name, err)
	}
	c.seen[name] = true
	switch {
	case c.matches(found, c.want):
		c.checkAccess(name, info)
		if found.id == want.id && c.isPointer(found) {
			c.Missing = append(c.Missing, name)
		}
		if c.converted[name] = found.id != want.id; found.id == want.id || len(claim.Edits) == 0 {
			c.clean[name] = info
		}
	case c.have == c.want || !c.matches(found, c.have):
		c.report("modified", name, c.cause(found))
		if !want.isBlob() {
			c.discard = append(c.discard, name)
		}
	case !want.isBlob():
		c.obsolete = append(c.obsolete, name)
	}
	return false, nil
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
	claim := unpack.ClaimAt(c.Claims, name)
	owned := (info.UID == c.Owner.UID || claim.Owner) && (c.Group == nil || info.GID == *c.Group || claim.Group)
	if owned && (mode == c.want.entries[name].permissions() || claim.Mode || info.Kind == fsys.KindSymlink) {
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
