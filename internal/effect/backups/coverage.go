// Package backups decides what the declared backups of a host cover.
package backups

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

// Declared is an entry of a role's field backups.
type Declared struct {
	Role           string
	Paths, Exclude []string
	// DumpedTo is the directory on the host that gets the backup. It is empty if the backup leaves the host.
	DumpedTo string
}

// Coverage decides which files the backups of a host's roles cover. The nil value covers nothing.
type Coverage struct {
	// root is "" except in tests.
	root string
	// copies take files as they are. dumps has only those whose directory a copy covers.
	copies, dumps []backup
	// databases has the known answers of isDatabase.
	databases map[string]bool
}

// backup is a declared backup whose paths have no wildcards.
type backup struct {
	paths, exclude []string
	// targets has what each declared path leads to.
	targets map[string]string
}

// Cover returns what some backups cover below a root directory, which is "" for this machine.
func Cover(root string, declared []Declared) *Coverage {
	if len(declared) == 0 {
		return nil
	}
	b := &Coverage{root: root, databases: map[string]bool{}}
	for _, d := range declared {
		if d.DumpedTo == "" {
			b.copies = append(b.copies, b.resolve(d))
		}
	}
	for _, d := range declared {
		if d.DumpedTo != "" {
			b.dumps = append(b.dumps, b.resolveDumped(d))
		}
	}
	return b
}

// resolveDumped is like resolve, but has only the paths whose dumps the copies cover.
func (b *Coverage) resolveDumped(declared Declared) backup {
	dumped := b.resolve(declared)
	if b.copiesAllOf(declared.DumpedTo) {
		return dumped
	}

	// Beside a link NAME.data, the link NAME.service leads to the dumps of only that server.
	dumped.paths = nil
	for link, data := range dumped.targets {
		name, ok := strings.CutSuffix(link, ".data")
		if ok && b.copiesAllOf(name+".service") {
			dumped.paths = append(dumped.paths, link, data)
		}
	}
	return dumped
}

var globSyntax = strings.NewReplacer(`\`, `\\`, "[", `\[`)

// resolve returns a backup of the existing paths that match the declared ones, and of what they lead to.
func (b *Coverage) resolve(declared Declared) backup {
	c := backup{exclude: declared.Exclude, targets: map[string]string{}}
	for _, pattern := range declared.Paths {
		matches, _ := filepath.Glob(b.root + globSyntax.Replace(path.Clean(pattern))) // the escaped pattern is valid
		for _, match := range matches {
			name := strings.TrimPrefix(match, b.root)
			c.paths = append(c.paths, name)
			if target, err := filepath.EvalSymlinks(match); err == nil {
				c.targets[name] = strings.TrimPrefix(target, b.root)
				c.paths = append(c.paths, c.targets[name])
			}
		}
	}
	return c
}

// copiesAllOf reports whether a directory exists, and the copies leave out none of its files.
func (b *Coverage) copiesAllOf(dir string) bool {
	real, err := filepath.EvalSymlinks(b.root + dir)
	if err != nil {
		return false
	}
	return filepath.WalkDir(real, func(name string, _ fs.DirEntry, err error) error {
		name = strings.TrimPrefix(name, b.root)
		if err == nil && !anyHas(b.copies, name) && !anyBelow(b.copies, name) {
			return fs.ErrNotExist
		}
		return err
	}) == nil
}

// Covers reports whether a restore brings a path back. A copy of the files of a database server
// does not count, because they change while they are read.
func (b *Coverage) Covers(name string) bool {
	if b == nil || InAnonymousVolume(name) {
		return false
	}
	return anyHas(b.dumps, name) || anyHas(b.copies, name) && !b.isOfDatabase(name)
}

var anonymousVolume = lazy.Regexp(`/volumes/[0-9a-f]{64}/_data(/|$)`)

// InAnonymousVolume reports whether a path is in a volume whose name Docker has drawn at random.
func InAnonymousVolume(name string) bool { return anonymousVolume().MatchString(name) }

// Gap returns why it is not enough that a backup names a path which is not covered, or "".
func (b *Coverage) Gap(name string) string {
	switch {
	case InAnonymousVolume(name):
		return "no container of a new host would mount it, so give it a name: stop its container, copy its files " +
			"with cp -a into a new volume PROJECT_NAME, and mount NAME in the Compose file, as docs/recover.md shows"
	case b == nil:
		return ""
	case b.isOfDatabase(name):
		return "a database counts only through a dump that is backed up, as docs/recover.md shows"
	case slices.ContainsFunc(b.copies, func(c backup) bool { return c.names(name) }):
		return "the backup excludes files"
	}
	return ""
}

// LeadsTo reports whether a directory is above a path of a backup, whose restore creates it.
func (b *Coverage) LeadsTo(dir string) bool {
	return b != nil && (anyBelow(b.copies, dir) || anyBelow(b.dumps, dir))
}

func anyBelow(backups []backup, dir string) bool {
	isBelow := func(p string) bool { return subpath.Below(p, dir) }
	return slices.ContainsFunc(backups, func(c backup) bool { return slices.ContainsFunc(c.paths, isBelow) })
}

func anyHas(backups []backup, name string) bool {
	return slices.ContainsFunc(backups, func(c backup) bool { return c.names(name) && !c.excludes(name) })
}

// excludes reports whether a pattern matches a path, or its name below a declared path that leads through a symlink.
func (c backup) excludes(name string) bool {
	matches := func(name string) bool {
		return slices.ContainsFunc(c.exclude, func(pattern string) bool { return matchesExclude(pattern, name) })
	}
	for declared, target := range c.targets {
		isAlias := declared != target && subpath.Below(name, target)
		if isAlias && matches(path.Join(declared, strings.TrimPrefix(name, target))) {
			return true
		}
	}
	return matches(name)
}

func (c backup) names(name string) bool {
	return slices.ContainsFunc(c.paths, func(p string) bool { return subpath.Within(name, p) })
}

// matchesExclude reports whether a pattern matches a path or a directory above it. A malformed pattern matches everything.
func matchesExclude(pattern, name string) bool {
	if !path.IsAbs(pattern) {
		pattern = "/**/" + pattern
	}
	names := strings.Split(name, "/")
	// reached[i] is set if the pattern so far can match the first i names.
	reached := make([]bool, len(names)+1)
	reached[0] = true
	for _, element := range strings.Split(strings.TrimSuffix(path.Clean(pattern), "/"), "/") {
		next := make([]bool, len(reached))
		for i := range reached {
			switch {
			case element == "**":
				next[i] = reached[i] || i > 0 && next[i-1]
			case i > 0 && reached[i-1]:
				matches, err := path.Match(element, names[i-1])
				next[i] = matches || err != nil
			}
		}
		reached = next
	}
	return slices.Contains(reached, true)
}

// databaseMarks are files that PostgreSQL, MariaDB, MySQL and MongoDB keep at the top of their data.
var databaseMarks = []string{"postmaster.opts", "ibdata1", "aria_log_control", "WiredTiger"}

// isOfDatabase reports whether a path is in the directory of a database server.
func (b *Coverage) isOfDatabase(name string) bool {
	info, err := os.Lstat(b.root + name)
	if err == nil && info.IsDir() {
		return b.isDatabase(name)
	}
	return b.isDatabase(path.Dir(name))
}

func (b *Coverage) isDatabase(dir string) bool {
	is, known := b.databases[dir]
	if !known && dir != "/" {
		is = b.isDatabase(path.Dir(dir)) || slices.ContainsFunc(databaseMarks, func(mark string) bool { return b.exists(dir + "/" + mark) })
		b.databases[dir] = is
	}
	return is
}

func (b *Coverage) exists(name string) bool {
	_, err := os.Lstat(b.root + name)
	return err == nil
}
