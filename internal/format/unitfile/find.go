// Package unitfile reads the files of systemd's units without asking systemd, which knows neither the files that a plan will write nor
// those that have changed since its last reload. It follows systemd.unit(5):
//
//	settings, err := unitfile.NewFinder(unitfile.Disk()).Find("ssh.service").Settings()
//	commands := settings.Values("Service", "ExecStart")
package unitfile

import (
	"bytes"
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/util/subpath"
)

// Unit is what the files say about one unit.
type Unit struct {
	// Name is the unit's own name, even if it was found by an alias.
	Name string
	// File is the file that defines or masks the unit, or "".
	File   string
	Masked bool
	// DropIns are in the order in which systemd reads them. A unit without a File can have some, since a package or a generator may
	// still bring it.
	DropIns []string

	settings Settings
	err      error
}

// Settings returns the assignments of the unit's file and drop-ins. A masked unit has none. It fails if a file or a directory that may
// belong to the unit could not be read.
func (u Unit) Settings() (Settings, error) {
	if u.err != nil {
		return nil, u.err
	}
	return u.settings, nil
}

// Finder finds units. It lists the search path once, so it does not see files that are created later.
type Finder struct {
	source Source
	// places has the directories of the search path that have an entry, by its name, the strongest first.
	places map[string][]string
	// declared has the names of the source's declared drop-ins, by directory.
	declared map[string][]string
	err      error
}

// NewFinder lists the search path of a source.
func NewFinder(source Source) *Finder {
	f := &Finder{source: source, places: map[string][]string{}, declared: map[string][]string{}}
	declaredEntries := map[string][]string{}
	for _, file := range source.Declared {
		dir := path.Dir(file)
		switch {
		case slices.Contains(directories, dir):
			declaredEntries[dir] = append(declaredEntries[dir], path.Base(file))
		case slices.Contains(directories, path.Dir(dir)):
			declaredEntries[path.Dir(dir)] = append(declaredEntries[path.Dir(dir)], path.Base(dir))
			f.declared[dir] = append(f.declared[dir], path.Base(file))
		}
	}
	for _, dir := range directories {
		f.add(dir, declaredEntries[dir])
		isSecondName := dir == packaged && path.Join("/", source.Target("/lib")) == "/usr/lib"
		if isSecondName {
			continue
		}
		names, err := source.Names(dir)
		f.err = cmp.Or(f.err, err)
		f.add(dir, names)
	}
	return f
}

func (f *Finder) add(dir string, names []string) {
	for _, name := range names {
		if !slices.Contains(f.places[name], dir) {
			f.places[name] = append(f.places[name], dir)
		}
	}
}

// Mentioning returns the sorted names of the units of a type, such as ".service", that have a word in a readable file of their own name.
// That is much cheaper than to find them all.
func (f *Finder) Mentioning(suffix, word string) (names []string) {
	for name, places := range f.places {
		mentions := func(dir string) bool {
			text, err := f.source.Read(dir + "/" + name)
			return err == nil && bytes.Contains(text, []byte(word))
		}
		isCandidate := path.Ext(name) == suffix && !parseName(name).isTemplate()
		if isCandidate && slices.ContainsFunc(places, mentions) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// Find returns a unit as systemd would load it.
func (f *Finder) Find(name string) Unit { return lookup{Finder: f}.find(name) }

// FindUnmasked returns a unit as systemd would load it without its masks.
func (f *Finder) FindUnmasked(name string) Unit {
	return lookup{Finder: f, skipsMasks: true}.find(name)
}

// lookup is one search for a unit.
type lookup struct {
	*Finder
	skipsMasks bool
}

// entry is a file in the search path.
type entry struct {
	file string
	// aliasOf is the name for which a link stands, or "".
	aliasOf string
	masks   bool
	text    []byte
	err     error
}

func (l lookup) find(name string) Unit {
	own, e := l.resolve(name)
	u := Unit{Name: own, File: e.file, Masked: e.masks}
	if u.Masked {
		return u
	}
	u.settings = Parse(e.file, e.text)
	u.err = cmp.Or(l.err, e.err)
	dropIns, err := l.dropIns(DropInDirectories(own, l.aliases(own, e.file)...))
	u.err = cmp.Or(u.err, err)
	for _, dropIn := range dropIns {
		u.DropIns = append(u.DropIns, dropIn.file)
		u.settings = append(u.settings, Parse(dropIn.file, dropIn.text)...)
		u.err = cmp.Or(u.err, dropIn.err)
	}
	return u
}

// resolve returns the own name of a unit, and its file or that of its template.
func (l lookup) resolve(name string) (own string, e entry) {
	for _, fileName := range FileNames(name) {
		e = l.follow(fileName)
		if e.file != "" {
			return withInstance(path.Base(e.file), parseName(name).instance), e
		}
	}
	return name, entry{}
}

// maxAliases is how many aliases in a row systemd follows.
const maxAliases = 8

// follow returns the file to which the aliases lead from a name. It is empty if they lead nowhere, or in a circle.
func (l lookup) follow(name string) entry {
	for range maxAliases {
		e := l.strongest(name)
		if e.aliasOf == "" {
			return e
		}
		name = e.aliasOf
		if len(l.places[name]) == 0 { // the alias of an instance can name one that has only a template
			name = withoutInstance(name)
		}
	}
	return entry{}
}

// strongest returns the first entry of a name in the search path that systemd does not ignore.
func (l lookup) strongest(name string) entry {
	for _, dir := range l.places[name] {
		file := dir + "/" + name
		target := l.source.Target(file)
		other, isAlias := aliasTarget(dir, target)
		if isAlias {
			isValid := other != name && path.Ext(other) == path.Ext(name)
			if isValid {
				return entry{file: file, aliasOf: other}
			}
			continue
		}
		e, exists := l.read(file, target)
		isSkipped := e.masks && l.skipsMasks
		if exists && !isSkipped {
			return e
		}
	}
	return entry{}
}

// aliasTarget returns the name to which a link in a directory leads. Only a link into the search path is an alias. Any other stands for
// the content of its target.
func aliasTarget(dir, target string) (name string, isAlias bool) {
	if target == "" {
		return "", false
	}
	if !path.IsAbs(target) {
		target = path.Join(dir, target)
	}
	return path.Base(target), slices.ContainsFunc(directories, func(d string) bool { return subpath.Within(target, d) })
}

// read reads a file, which is a link if it has a target. An empty file is a mask too.
func (f *Finder) read(file, target string) (e entry, exists bool) {
	if target == "/dev/null" {
		return entry{file: file, masks: true}, true
	}
	text, err := f.source.Read(file)
	if err != nil {
		return entry{file: file, err: err}, true
	}
	isEmpty := text != nil && len(text) == 0
	return entry{file: file, text: text, masks: isEmpty}, text != nil
}

// aliases returns the other names of a unit. It follows only names that have drop-ins, so that it need not read every link. The alias
// of a template is none of an instance that has a file of its own.
func (l lookup) aliases(own, file string) (aliases []string) {
	unit := parseName(own)
	for _, candidate := range l.namesWithDropIns(unit) {
		if candidate == own || !l.isLink(candidate) {
			continue
		}
		resolved, e := l.resolve(candidate)
		if resolved == own && e.file == file {
			aliases = append(aliases, candidate)
		}
	}
	return aliases
}

// namesWithDropIns returns the sorted names of a unit's type that have a file and a directory of drop-ins. A template is given the unit's
// instance.
func (f *Finder) namesWithDropIns(unit name) (names []string) {
	hasDirectory := func(name string) bool { return len(f.places[name+".d"]) > 0 }
	prefixes := f.prefixesWithDropIns(unit.suffix)
	for entryName := range f.places {
		begins := func(prefix string) bool { return strings.HasPrefix(entryName, prefix) }
		if !strings.HasSuffix(entryName, unit.suffix) || !slices.ContainsFunc(prefixes, begins) {
			continue
		}
		candidate := withInstance(entryName, unit.instance)
		if slices.ContainsFunc(specificNames(candidate), hasDirectory) {
			names = append(names, candidate)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// prefixesWithDropIns returns how the names of a type begin if they may have drop-ins. That rules out most names cheaply.
func (f *Finder) prefixesWithDropIns(suffix string) (prefixes []string) {
	ending := suffix + ".d"
	for entryName := range f.places {
		if strings.HasSuffix(entryName, ending) {
			prefixes = append(prefixes, parseName(strings.TrimSuffix(entryName, ".d")).prefix)
		}
	}
	return prefixes
}

// isLink reports whether the strongest file of a unit or of its template is a link.
func (f *Finder) isLink(unit string) bool {
	return slices.ContainsFunc(FileNames(unit), func(name string) bool {
		places := f.places[name]
		return len(places) > 0 && f.source.Target(places[0]+"/"+name) != ""
	})
}

// dropIns returns the drop-ins in some directories, sorted by file name. The first directory that has a name wins.
func (f *Finder) dropIns(dirs []string) (all []entry, failure error) {
	byName := map[string]entry{}
	for _, dir := range dirs {
		if !slices.Contains(f.places[path.Base(dir)], path.Dir(dir)) {
			continue
		}
		names, err := f.source.Names(dir)
		failure = cmp.Or(failure, err)
		for _, name := range slices.Concat(names, f.declared[dir]) {
			_, isOverridden := byName[name]
			if isOverridden || !isDropInName(name) {
				continue
			}
			file := dir + "/" + name
			e, exists := f.read(file, f.source.Target(file))
			if exists {
				byName[name] = e
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		all = append(all, byName[name])
	}
	return all, failure
}

func isDropInName(name string) bool {
	return path.Ext(name) == ".conf" && !strings.HasPrefix(name, ".")
}
