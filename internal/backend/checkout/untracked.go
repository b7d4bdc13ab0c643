package checkout

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/system/fsys"
)

// keptList, in .git, has the paths that were ignored until an update, each followed by a NUL. No later update discards them: a
// rollback to a commit without the .gitignore entry must not cost a site its uploads. They are still drift, so the list hides nothing.
const keptList = "gyrum-kept"

func (r *repository) kept() (map[string]bool, error) {
	data, err := readFile(r.dir, keptList, maxIndex)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf(".git/%s: %w", keptList, err)
	}
	kept := map[string]bool{}
	for name := range strings.SplitSeq(string(data), "\x00") {
		if name != "" && len(kept) < maxEntries {
			kept[name] = true
		}
	}
	return kept, nil
}

func formatKept(kept map[string]bool) (list []byte) {
	for _, name := range slices.Sorted(maps.Keys(kept)) {
		list = append(append(list, name...), 0)
	}
	return list
}

// visitUntracked handles a path that neither commit has. It reports whether that is a directory to look into.
func (c *comparison) visitUntracked(name string, isDirectory bool) (descend bool) {
	if !c.Absent && !c.isInTheWay(name) {
		switch listed := c.listedAsKept(name); {
		case c.want.ignores(name, isDirectory):
			return false
		case c.have.ignores(name, isDirectory):
			c.keep[name], c.Kept = true, appendOnce(c.Kept, c.outermost(name))
			return false
		case listed != "":
			if c.keep[listed] = true; !isDirectory {
				c.Kept = appendOnce(c.Kept, c.outermost(name))
			}
			return isDirectory
		}
	}
	if isDirectory {
		return true
	}
	c.report("untracked", name, "")
	c.discard, c.Untracked = append(c.discard, name), appendOnce(c.Untracked, c.outermost(name))
	for dir := path.Dir(name); dir != "." && !c.want.entries[dir].isDirectory() && !c.emptied[dir]; dir = path.Dir(dir) {
		c.obsolete, c.emptied[dir] = append(c.obsolete, dir), true
	}
	return false
}

// isInTheWay reports whether a file of the target commit is to replace a path or a directory above it.
func (c *comparison) isInTheWay(name string) bool {
	return name != "." && (c.want.entries[name].isBlob() || c.isInTheWay(path.Dir(name)))
}

// listedAsKept returns the element of keptList that covers a path, or "".
func (c *comparison) listedAsKept(name string) string {
	for ; name != "."; name = path.Dir(name) {
		if c.kept[name] {
			return name
		}
	}
	return ""
}

// outermost returns the highest directory above an untracked path that is untracked too, or the path itself.
func (c *comparison) outermost(name string) string {
	if dir := path.Dir(name); dir != "." && c.have.entries[dir].mode == 0 && c.want.entries[dir].mode == 0 {
		return c.outermost(dir)
	}
	return name
}

// appendOnce appends a name unless it is the last one. A walk visits the contents of a directory in one go.
func appendOnce(names []string, name string) []string {
	if len(names) > 0 && names[len(names)-1] == name {
		return names
	}
	return append(names, name)
}

// addLocalRules lets a directory that a commit lacks exempt its own contents: if another resource declares it, or if it has a
// .gitignore file that ignores itself, as in a virtual environment. Without a readable HEAD, every .gitignore file stands in for HEAD's.
func (c *comparison) addLocalRules(parent fsys.ReadDir, name string) {
	if c.Absent || c.have.entries[name].mode != 0 && c.want.entries[name].mode != 0 {
		return
	}
	text, file := "*", path.Join(name, ".gitignore")
	if _, claimed := c.Claims[name]; !claimed {
		data, err := readFile(parent, path.Join(path.Base(name), ".gitignore"), maxIgnore-c.localRuleBytes)
		if err != nil {
			return
		}
		text, c.localRuleBytes = string(data), c.localRuleBytes+int64(len(data))
	}
	local := &tree{rules: map[string][]rule{name: parseIgnore(text)}}
	for _, t := range []*tree{c.have, c.want} {
		if t.damaged || name != "." && t.entries[name].mode == 0 && local.ignores(file, false) {
			t.rules[name] = local.rules[name]
		}
	}
}
