package undo

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/format/systemctl"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/initroot"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/tool"
)

// This file has all that the package reads from a machine. Only the timer in pending.go goes its own way.

// Machine is a host other than this machine, such as a model in a test. An engine.Machine is one.
type Machine interface {
	Reading() host.ReadConfig
	Writing() host.WriteConfig
}

// facts answers the questions of one decision about a machine.
type facts struct {
	// machine is nil for this machine.
	machine Machine
	system  fsys.ReadFS
	// users, groups and logins read their files once.
	users  func() ([]passwd.User, error)
	groups func() ([]passwd.Group, error)
	logins func() *logins
	own    files.Tree
	// copyContent, realDirs and sharedTexts are nil except during hold. realDirs caches realPath by
	// directory, and sharedTexts the results of sharedText.
	copyContent func(stateDir, file, digest string, w io.Writer) error
	realDirs    map[string]string
	sharedTexts map[string][]byte
	// removedDirs has the directories that have become symlinks, each with the last run that
	// removed it.
	removedDirs map[string]string
}

func factsOf(machine Machine) *facts {
	f := &facts{machine: machine, system: fsys.ReadOnly(fsys.System("/")), removedDirs: map[string]string{}}
	if machine != nil {
		f.system = machine.Reading().FS
	}
	f.own = files.Own(f.system)
	f.users = sync.OnceValues(func() ([]passwd.User, error) { return parsed(f, passwd.UsersFile, passwd.ParseUsers) })
	f.groups = sync.OnceValues(func() ([]passwd.Group, error) { return parsed(f, passwd.GroupsFile, passwd.ParseGroups) })
	f.logins = sync.OnceValue(f.readLogins)
	return f
}

func (a Applied) facts() *facts { return factsOf(a.Machine) }

// stateFS returns the file system for changes of gyrum's own records.
func (a Applied) stateFS() fsys.FS {
	if a.Machine != nil {
		return a.Machine.Writing().FS
	}
	return fsys.System("/")
}

// hold lets the facts look up each directory once, until release is called. The caller must not
// change the host in between.
func (f *facts) hold() (release func()) {
	copyContent, closeCopies := host.ContentCopier(f.system)
	f.own.DirCache, f.copyContent = &files.DirCache{}, copyContent
	f.realDirs, f.sharedTexts = map[string]string{}, map[string][]byte{}

	return func() {
		closeCopies()
		f.own.DirCache.Forget()
		f.own.DirCache, f.copyContent, f.realDirs, f.sharedTexts = nil, nil, nil, nil
	}
}

func (f *facts) tree() files.Tree { return f.own }

// oldContent returns the kept copy of what a file had.
func (f *facts) oldContent(stateDir, file, digest string) (string, error) {
	var old strings.Builder
	var err error
	if f.copyContent != nil {
		err = f.copyContent(stateDir, file, digest, &old)
	} else {
		err = host.CopyContent(f.system, stateDir, file, digest, &old)
	}
	return old.String(), err
}

// read returns the content of the regular file to which a path leads, or nil if there is none.
func (f *facts) read(file string) ([]byte, error) { return livestate.PresentText(f.tree(), file) }

// sharedText is read for a file of which many things may be parts.
func (f *facts) sharedText(file string) ([]byte, error) {
	if text, ok := f.sharedTexts[file]; ok {
		return text, nil
	}

	text, err := f.read(file)
	if err == nil && f.sharedTexts != nil {
		f.sharedTexts[file] = text
	}
	return text, err
}

// parsed returns the entries of a file. After an error, it returns those that it could read.
func parsed[Entry any](f *facts, file string, parse func(string) ([]Entry, error)) ([]Entry, error) {
	text, unread := f.read(file)
	entries, err := parse(string(text))
	if err != nil {
		err = fmt.Errorf("%s: %w", file, err)
	}
	return entries, errors.Join(unread, err)
}

// names returns the sorted entries of the directory to which a path leads, or none if there is no such directory.
func (f *facts) names(dir string) ([]string, error) {
	is, real, err := f.tree().Follow(dir)
	if err != nil || is.Kind != fsys.KindDirectory {
		return nil, err
	}
	names, _, err := f.tree().NamesUnchecked(real, math.MaxInt32)
	return names, err
}

// glob returns the sorted paths that exist and match an absolute pattern.
func (f *facts) glob(pattern string) ([]string, error) {
	if files.HasWildcard(pattern) {
		return f.tree().GlobUnchecked(pattern)
	}

	exists, _, err := f.tree().Exists(pattern)
	if !exists {
		return nil, err
	}
	return []string{pattern}, nil
}

// mayExist reports whether something is at a path, or that is unknown.
func (f *facts) mayExist(name string) bool {
	exists, _, err := f.tree().Exists(name)
	return exists || err != nil
}

// realPath returns a path without symlinks to folders.
func (f *facts) realPath(name string) string {
	if f.realDirs == nil || name != path.Clean(name) {
		return resolve(f.tree(), name)
	}
	dir := path.Dir(name)
	if f.realDirs[dir] == "" {
		f.realDirs[dir] = path.Dir(resolve(f.tree(), name))
	}
	return path.Join(f.realDirs[dir], path.Base(name))
}

func (f *facts) isSameFile(a, b string) bool {
	first, _, errFirst := f.tree().Follow(a)
	second, _, errSecond := f.tree().Follow(b)
	return errFirst == nil && errSecond == nil && first.Exists && first.Same(second.Info)
}

// userID returns the uid of a user, or "" if none is known.
func (f *facts) userID(name string) string {
	users, _ := f.users() // mayHaveAccount tells a missing user from an unknown one
	if i := slices.IndexFunc(users, func(u passwd.User) bool { return u.Name == name }); i >= 0 {
		return fmt.Sprint(users[i].UID)
	}
	return ""
}

// groupID returns the gid of a group, or "" if none is known.
func (f *facts) groupID(name string) string {
	groups, _ := f.groups() // as in userID
	if i := slices.IndexFunc(groups, func(g passwd.Group) bool { return g.Name == name }); i >= 0 {
		return fmt.Sprint(groups[i].GID)
	}
	return ""
}

// mayHaveAccount reports whether a user or a group exists, or that is unknown.
func (f *facts) mayHaveAccount(kind drift.ThingKind, name string) bool {
	if kind == drift.User {
		_, err := f.users()
		return err != nil || f.userID(name) != ""
	}
	_, err := f.groups()
	return err != nil || f.groupID(name) != ""
}

// unitFinder finds the files of units.
func (f *facts) unitFinder() *unitfile.Finder { return livestate.PresentUnits(f.tree()) }

// serviceFiles implements services.Files. What cannot be read names no further files.
type serviceFiles struct{ *facts }

func (f serviceFiles) Read(file string) []byte {
	text, _ := f.read(file)
	return text
}

func (f serviceFiles) Glob(pattern string) []string {
	found, _ := f.glob(pattern)
	return found
}

func (f serviceFiles) Resolve(file string) string {
	if is, real, err := f.tree().Follow(file); err == nil && is.Exists {
		return real
	}
	return file
}

// runs reports whether a unit is active. None is in a root directory that systemd has not booted.
func (f *facts) runs(unit string) (bool, error) {
	if f.machine != nil {
		reader := host.NewReader(f.machine.Reading(), nil)
		defer reader.CloseFolders()
		state, err := f.machine.Reading().Units.Unit(context.Background(), host.UnitQuery{Name: unit, Inspect: reader.InspectInput})
		return systemctl.IsActive(state.ActiveState), err
	}
	if initroot.Check() != nil {
		return false, nil
	}
	return isActive(unit)
}

func isActive(unit string) (bool, error) {
	state, err := tool.Systemctl(context.Background(), time.Minute, "is-active", "--", unit)
	return systemctl.IsActive(state), err
}

// packageHistory returns the log of dpkg. Only this machine has one.
func (f *facts) packageHistory() []pkgdb.Event {
	if f.machine != nil {
		return nil
	}
	return pkgdb.Open("/").History()
}

// packageScripts returns the scripts that dpkg runs for the packages. Only this machine has those.
func (f *facts) packageScripts() []pkgdb.Record {
	if f.machine != nil {
		return nil
	}
	return pkgdb.Open("/").Scripts()
}

// installedPackages returns the packages with their dependencies. Only this machine has those.
func (f *facts) installedPackages() ([]pkgdb.Package, error) {
	if f.machine != nil {
		return nil, nil
	}
	return pkgdb.Open("/").Installed()
}

// isOfPackage reports whether an installed package ships a file. Only this machine has those.
func (f *facts) isOfPackage(file string) bool {
	if f.machine != nil {
		return false
	}
	return slices.ContainsFunc(pkgdb.Open("/").FileLists(), func(list pkgdb.Record) bool {
		paths, _ := f.read(list.Path) // the file then counts as nobody's
		return bytes.Contains(paths, []byte("\n"+file+"\n"))
	})
}

// cacheTree returns the tree with the cache, which belongs to this process whatever its machine is.
func cacheTree() files.Tree { return files.Own(fsys.ReadOnly(fsys.System("/"))) }
