package discover

import (
	"crypto/md5" // dpkg records files by it
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/subpath"
)

// readLeftovers notes the paths in /etc that only removed packages have, or name in their scripts.
// It needs the accounts.
func (m *Machine) readLeftovers() {
	db := pkgdb.Open(m.host.Root)
	removed := map[string]*pkg{}
	for _, p := range db.Removed() {
		if m.packages[p.Name] == nil { // another architecture of it can be installed
			removed[p.Name] = &pkg{Package: p}
		}
	}

	m.leftAccounts = map[string]bool{}
	for _, script := range db.Scripts() {
		if removed[script.Package] != nil {
			m.noteLeftAccounts(script)
		}
	}

	m.leftovers = map[string]*pkg{}
	for path, names := range m.namedBy {
		isStillNamed := slices.ContainsFunc(names, func(name string) bool { return removed[name] == nil })
		info, err := m.stat(path)
		if !isStillNamed && err == nil && !m.installed.came(info) {
			m.leftovers[path] = removed[names[0]]
		}
	}
	for _, list := range db.FileLists() {
		if removed[list.Package] == nil {
			continue
		}
		raw, _ := os.ReadFile(list.Path) // without it, the files are adopted
		for path := range strings.SplitSeq(string(raw), "\n") {
			m.leftovers[path] = removed[list.Package]
		}
	}

	maps.DeleteFunc(m.leftovers, func(path string, _ *pkg) bool {
		return !subpath.Within(path, "/etc") || standard().MatchString(path) || len(m.owners[path]) > 0
	})
}

// noteLeftAccounts notes the system accounts that the script of a removed package names, or with
// whose name that of the package begins.
func (m *Machine) noteLeftAccounts(script pkgdb.Record) {
	raw, _ := os.ReadFile(script.Path) // without it, the accounts are adopted
	isSeparator := func(r rune) bool { return strings.ContainsRune(" \t\n\"'=:;/", r) }
	words := strings.FieldsFunc(commentLine().ReplaceAllString(string(raw), ""), isSeparator)

	for _, g := range m.accounts.groups {
		isNamed := slices.Contains(words, g.name) || strings.HasPrefix(script.Package, strings.TrimPrefix(g.name, "_"))
		if isNamed && g.gid < firstPerson && m.accounts.byHand(g.name, g.gid) {
			m.leftAccounts[g.name] = true
		}
	}
}

// isLeftAccount reports whether a group, and the user of that name, are only a removed package's.
func (p *proposal) isLeftAccount(name string) bool {
	if !p.m.leftAccounts[name] {
		return false
	}
	for _, g := range p.m.accounts.groups {
		if g.name == name && len(g.members) > 0 {
			return false
		}
	}

	for _, r := range p.roles {
		paths := slices.Clone(r.directories)
		for _, f := range r.added {
			paths = append(paths, f.path, filepath.Dir(f.path))
			if strings.Contains(f.path+string(f.raw), name) {
				return false
			}
		}
		if slices.ContainsFunc(paths, func(path string) bool { return p.m.belongsTo(path, name) }) {
			return false
		}
	}
	return true
}

// belongsTo reports whether the owner or the group of a path has a name.
func (m *Machine) belongsTo(path, name string) bool {
	info, err := m.stat(path)
	if err != nil {
		return false
	}
	uid, gid := ownerOf(info)
	return m.accounts.userName(uid) == name || m.accounts.groupName(gid) == name
}

// leftoverOf returns the removed package that has left a path or its directory, or nil.
func (m *Machine) leftoverOf(path string) *pkg {
	for dir := path; strings.Count(dir, "/") > 1 && len(m.owners[dir]) == 0; dir = filepath.Dir(dir) {
		if m.leftovers[dir] != nil && !generated(path) && !generated(path+"/x") {
			return m.leftovers[dir]
		}
	}
	return nil
}

// leftoverFiles returns the files and links that removed packages have left, by path.
func (m *Machine) leftoverFiles() map[string]*file {
	found := map[string]*file{}
	for top := range m.leftovers {
		_ = filepath.WalkDir(m.host.path(top), func(name string, _ fs.DirEntry, _ error) error {
			path := m.host.name(name)
			if m.host.isForeign(path) {
				return fs.SkipDir
			}
			f := m.look(path) // nil for a directory, and for what cannot be read
			if f != nil && m.leftoverOf(path) != nil {
				found[path] = f
			}
			return nil
		})
	}
	return found
}

// mayBeEdited reports whether a leftover may differ from what its package has made.
func (m *Machine) mayBeEdited(f *file) bool {
	shipped := m.leftoverOf(f.path).Conffiles[f.path]
	if shipped != "" {
		return shipped != fmt.Sprintf("%x", md5.Sum(f.raw))
	}
	return m.byHand(f) || m.isUnproven(f)
}

// isStillUsed reports whether apt or a service reads a leftover. A service with the name of its
// directory counts, because someone may have built it to replace the package.
func (m *Machine) isStillUsed(f *file) bool {
	for _, u := range m.units {
		if !u.isInUse() || m.leftoverOf(u.file) != nil {
			continue
		}
		dir := "/etc/" + strings.TrimSuffix(u.name, ".service")
		hasDirectory := subpath.Within(f.path, dir) && m.leftovers[dir] != nil
		readsEdit := u.isKnownToRead(f.path) && m.mayBeEdited(f)
		if hasDirectory || readsEdit {
			return true
		}
	}

	// Their readers load whatever is in such directories.
	dir := filepath.Dir(f.path)
	isDropIn := isCronFile(f.path) || strings.HasSuffix(dir, ".d") && m.leftoverOf(dir) == nil
	return isAptSource(f.path) || isDropIn && m.mayBeEdited(f)
}

// usedLeftovers returns the leftovers that a service uses. The others join a role only if one of
// its files names them.
func (p *proposal) usedLeftovers() (used []*file) {
	p.leftovers = p.m.leftoverFiles()
	for _, path := range slices.Sorted(maps.Keys(p.leftovers)) {
		if p.m.isStillUsed(p.leftovers[path]) {
			used = append(used, p.leftovers[path])
			delete(p.leftovers, path)
		}
	}
	return used
}

// followLeftovers adds the leftover at a path that a file of a role names. For a directory, it adds
// those within, unless only a job names it, as a backup does.
func (p *proposal) followLeftovers(r *Role, path string, unread bool) {
	if p.m.leftoverOf(path) == nil {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(p.leftovers)) {
		isNamed := name == path || subpath.Within(name, path) && !unread
		if isNamed && !p.isPlaced(name) {
			p.leftovers[name].unread = unread
			r.addFile(p.m, p.leftovers[name])
		}
	}
}

// listLeftovers lists the leftovers that no role has. It names those that may be edited.
func (p *proposal) listLeftovers() {
	edited := map[string]Omission{}
	unedited := map[string]bool{}
	for _, path := range slices.Sorted(maps.Keys(p.leftovers)) {
		f := p.leftovers[path]
		name := p.m.leftoverOf(path).Name
		switch {
		case p.declares(path):
		case p.m.mayBeEdited(f):
			o := omittedFile(f, Skipped, "left by the removed package "+name+", and perhaps edited")
			o.What = strings.TrimPrefix(edited[name].What+", "+o.What, ", ")
			o.Adopt = append(edited[name].Adopt, o.Adopt...)
			edited[name] = o
		default:
			unedited[name] = true
		}
	}

	for name := range p.m.leftAccounts {
		if p.isLeftAccount(name) {
			unedited["the account "+name] = true
		}
	}

	r := p.role(roleSystem, systemText)
	for _, name := range slices.Sorted(maps.Keys(edited)) {
		r.Omitted = append(r.Omitted, edited[name])
	}
	if len(unedited) > 0 {
		names := strings.Join(slices.Sorted(maps.Keys(unedited)), ", ")
		r.omit("the unedited leftovers of removed packages", Skipped, names)
	}
}
