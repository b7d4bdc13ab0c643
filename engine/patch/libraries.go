package patch

import (
	"os"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/lazy"
)

// libraries tells from the package database which packages an interpreter may have read.
type libraries struct {
	db pkgdb.Database
	// lists has the records of each package's files, and unpacked when dpkg last wrote one.
	lists    map[string][]string
	unpacked map[string]time.Time
	// installed has the packages by their names, and by those that they provide.
	installed map[string][]pkgdb.Package

	// These are filled on demand. isNew has the packages that were installed and never upgraded.
	isNew         map[string]bool
	files, needed map[string][]string
}

func readLibraries(db pkgdb.Database) (*libraries, error) {
	packages, err := db.Installed()
	if err != nil {
		return nil, err
	}

	l := &libraries{db: db, lists: map[string][]string{}, unpacked: map[string]time.Time{},
		installed: map[string][]pkgdb.Package{}, files: map[string][]string{}, needed: map[string][]string{}}
	for _, p := range packages {
		for _, name := range append([]string{p.Name}, p.Provides...) {
			l.installed[name] = append(l.installed[name], p)
		}
	}

	for _, list := range db.FileLists() {
		l.lists[list.Package] = append(l.lists[list.Package], list.Path)
		info, err := os.Stat(list.Path)
		if err == nil && info.ModTime().After(l.unpacked[list.Package]) {
			l.unpacked[list.Package] = info.ModTime()
		}
	}
	return l, nil
}

// upgradedSince returns the sorted packages whose files were replaced after some time, by a patch
// or by anything else. A time in the future comes from a wrong clock, and no restart would pass it.
func (l *libraries) upgradedSince(start time.Time) (names []string) {
	now := time.Now()
	for name, at := range l.unpacked {
		if at.After(start) && !at.After(now) && !l.wasOnlyInstalled(name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func (l *libraries) wasOnlyInstalled(name string) bool {
	if l.isNew != nil {
		return l.isNew[name]
	}

	l.isNew = map[string]bool{}
	events := l.db.History()
	slices.SortStableFunc(events, func(a, b pkgdb.Event) int { return a.At.Compare(b.At) })
	for _, e := range events {
		if e.Action == "install" || e.Action == "upgrade" {
			_, wasThere := l.isNew[e.Package]
			l.isNew[e.Package] = e.IsFirst && !wasThere
		}
	}
	return l.isNew[name]
}

func (l *libraries) filesOf(name string) []string {
	if l.files[name] == nil {
		for _, list := range l.lists[name] {
			l.files[name] = append(l.files[name], strings.Split(contents(list), "\n")...)
		}
	}
	return l.files[name]
}

func (l *libraries) ships(name, file string) bool {
	return file != "" && slices.ContainsFunc(l.filesOf(name), func(f string) bool { return merged(f) == merged(file) })
}

// neededBy returns a package and all that it depends on, directly or not.
func (l *libraries) neededBy(name string, withRecommended bool) []string {
	needed := []string{name}
	for i := 0; i < len(needed); i++ {
		for _, p := range l.installed[needed[i]] {
			more := append([]string{p.Name}, p.Depends...)
			if withRecommended {
				more = append(more, slices.Concat(p.Recommends...)...)
			}
			for _, other := range more {
				if !slices.Contains(needed, other) {
					needed = append(needed, other)
				}
			}
		}
	}
	return needed
}

// instance matches the part of a unit's name that its template lacks.
var instance = lazy.Regexp(`@.*\.`)

// packageOfService returns the package that ships both the script and the unit of a process, or "".
// With another unit, a script such as gunicorn runs code that its package does not know.
func (l *libraries) packageOfService(s script) string {
	if s.file == "" {
		return ""
	}

	unit := "/lib/systemd/system/" + instance().ReplaceAllString(s.unit, "@.")
	for name := range l.lists {
		if l.ships(name, s.file) && l.ships(name, unit) {
			return name
		}
	}
	return ""
}

// usedFile returns a file of a package that a process may have read, or "".
func (l *libraries) usedFile(s script, name string) string {
	if l.ships(name, s.file) {
		return s.file
	}
	if s.isIsolated {
		return ""
	}

	if l.needed[name] == nil {
		l.needed[name] = l.neededBy(name, false)
	}
	needed := l.needed[name]
	module := s.language.moduleIn(l.filesOf(name), needed)
	if module == "" {
		return ""
	}

	// A packaged service uses only what its package asks for, and the plugins that ask for it.
	own := l.packageOfService(s)
	if own != "" && !slices.Contains(needed, own) && !slices.Contains(l.neededBy(own, true), name) {
		return ""
	}
	return module
}
