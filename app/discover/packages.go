package discover

import (
	"cmp"
	"context"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/lazy"
)

// pkg is an installed Debian package.
type pkg struct {
	pkgdb.Package
	// base is true if the package came with the installation of Debian.
	base bool
	// local is true if no apt source offers it.
	local bool
	// position is its place in the order of installation.
	position int
}

// installation is when Debian was installed.
type installation struct {
	at time.Time
	// settled is when its inodes changed last. That is later if the files were copied since.
	settled time.Time
	// copied is when the copying of its files had begun, or zero.
	copied time.Time
}

// readInstallation returns when Debian was installed, by the logs that debootstrap and Debian's installer leave.
func readInstallation(h Host) installation {
	var i installation
	for _, log := range []string{"/var/log/bootstrap.log", "/var/log/installer/status", "/var/log/installer/syslog"} {
		if info, err := os.Stat(h.path(log)); err == nil && info.ModTime().After(i.at) {
			i = installation{at: info.ModTime(), settled: info.ModTime().Add(time.Minute)}
			if changed(info).After(i.settled) {
				i.copied, i.settled = changed(info), changed(info).Add(5*time.Minute)
			}
		}
	}
	return i
}

// settleBefore ends the copying at the first run of dpkg in the copy.
func (i *installation) settleBefore(events []pkgdb.Event) {
	for _, e := range events {
		if end := e.At.Add(time.Second); !i.copied.IsZero() && e.At.After(i.copied) && end.Before(i.settled) { // the log has whole seconds
			i.settled = end
		}
	}
}

// came reports whether a file came with the installation.
func (i installation) came(info os.FileInfo) bool {
	return !info.ModTime().After(i.at) && !changed(info).After(i.settled)
}

// readPackages reads the package database.
func (m *Machine) readPackages() error {
	db := pkgdb.Open(m.host.Root)
	installed, err := db.Installed()
	m.packages, m.owners = map[string]*pkg{}, map[string][]*pkg{}
	for _, p := range installed {
		m.packages[p.Name] = &pkg{Package: p, base: p.Essential || p.Standard}
	}
	events := history(db)
	m.readProviders()
	m.readRemoved(events)
	m.readPositions(events, db.Requests())
	m.installed.settleBefore(events)
	for _, e := range events { // a minimal system lacks most standard packages
		if p := m.packages[e.Package]; p != nil && e.Action == "install" && !m.installed.at.IsZero() && e.At.After(m.installed.at) {
			p.base = p.Essential
		}
	}
	for _, list := range db.FileLists() {
		if p := m.packages[list.Package]; p != nil && err == nil {
			if info, err := os.Stat(list.Path); err == nil && !info.ModTime().After(m.installed.at) {
				p.base = true
			}
			if p.base && !p.Essential && m.wasAddedLater(p) {
				p.base = false
			}
			err = m.readOwned(p, list.Path)
		}
	}

	// Every managed host has systemd, whose own units depend on the machine and on who is logged in.
	if m.packages["systemd"] != nil {
		m.packages["systemd"].base = true
	}
	return err
}

// wasAddedLater reports whether a package's own directory is younger than the installation. That
// outlasts upgrades, and dpkg's log.
func (m *Machine) wasAddedLater(p *pkg) bool {
	created := directoryCreated(m.host.path("/usr/share/doc/" + p.Name))
	return !m.installed.at.IsZero() && created.After(m.installed.settled)
}

// readOffers notes which of the packages that somebody installed came from a file. Without package lists, that is unknown.
func (m *Machine) readOffers(ctx context.Context) {
	argv := append([]string{"apt-cache", "madison"}, m.removed...)
	for name, p := range m.packages {
		if !p.Automatic && !p.base {
			argv = append(argv, name)
		}
		if !p.base {
			argv = append(argv, m.unmet(p)...)
		}
	}
	m.offered = map[string]bool{}
	for line := range strings.Lines(m.host.output(ctx, argv...)) {
		name, _, _ := strings.Cut(line, "|")
		m.offered[pkgdb.BaseName(strings.TrimSpace(name))] = true
	}
	for name, p := range m.packages {
		p.local = !p.Automatic && !p.base && m.unavailable(name)
	}
}

func (m *Machine) unavailable(name string) bool { return len(m.offered) > 0 && !m.offered[name] }

// isSuperseded reports whether apt offers other installed packages of a local package's source. A
// release upgrade leaves old libraries that way.
func (m *Machine) isSuperseded(p *pkg) bool {
	for _, other := range m.packages {
		isOffered := other.base || m.offered[other.Name]
		if other.Source == p.Source && isOffered {
			return true
		}
	}
	return false
}

// obsoleteDigest returns the original digest of a configuration file that no package ships any
// more, or "". A new installation lacks such a file.
func (m *Machine) obsoleteDigest(path string) string {
	if len(m.owners[path]) != 1 {
		return ""
	}
	return m.owners[path][0].Obsolete[path]
}

// readOwned notes which files a package has.
func (m *Machine) readOwned(p *pkg, list string) error {
	raw, err := os.ReadFile(list)
	if err != nil {
		return err
	}
	for line := range strings.Lines(string(raw)) {
		name := strings.Replace(strings.TrimSuffix(line, "\n"), "/usr/lib/systemd/", "/lib/systemd/", 1)
		m.owners[name] = append(m.owners[name], p)
	}
	return nil
}

// ownersOf returns the packages that have a path. /bin and /lib are links into /usr, and packages name either.
func (m *Machine) ownersOf(path string) []*pkg {
	if short, ok := strings.CutPrefix(path, "/usr"); !ok && len(m.owners[path]) == 0 && inUsr().MatchString(path) {
		return m.owners["/usr"+path]
	} else if ok && len(m.owners[path]) == 0 && inUsr().MatchString(short) {
		return m.owners[short]
	}
	return m.owners[path]
}

var inUsr = lazy.Regexp(`^/(s?bin|lib\w*)(/|$)`)

// listDiversions lists the files that someone has moved out of a package's way.
func (p *proposal) listDiversions() {
	for _, path := range (pkgdb.Dpkg{Root: p.m.host.Root}).LocalDiversions() {
		r := p.role(roleSystem, systemText)
		r.omit("the diversion of "+path, Unsupported, "declare a command that runs dpkg-divert")
	}
}

// listStandardPackages lists those that someone may have added to an image without an installer's log.
func (p *proposal) listStandardPackages() {
	if !p.m.installed.at.IsZero() {
		return
	}
	isNeeded := map[string]bool{}
	for _, of := range p.m.packages {
		for _, name := range of.Depends {
			isNeeded[name] = true
		}
	}

	var names []string
	for _, name := range slices.Sorted(maps.Keys(p.m.packages)) {
		of := p.m.packages[name]
		mayBeAdded := of.base && !of.Essential && !of.Automatic
		isDeclared := p.has("package:"+name) || p.declarer("package:"+name) != nil
		if mayBeAdded && !isDeclared && !isNeeded[name] {
			names = append(names, name)
		}
	}
	if len(names) > 0 {
		p.role(roleSystem, systemText).omit("the standard packages "+strings.Join(names, ", "), Skipped,
			"a minimal image may lack them; adopt those that you have installed, as package:NAME")
	}
}

// wanted returns the packages that somebody installed for themselves, sorted. Those that only other packages need are left out,
// unless keep says that something of them was changed.
func (m *Machine) wanted(keep func(*pkg) bool) []*pkg {
	var all []*pkg
	for _, name := range slices.Sorted(maps.Keys(m.packages)) {
		if p := m.packages[name]; !p.Automatic && !p.base {
			all = append(all, p)
		}
	}
	dropped := map[string]bool{}
	for _, p := range all {
		for _, other := range all {
			isDeclared := other != p && !dropped[other.Name] && !other.local
			if isDeclared && !keep(p) && m.reaches(other, p.Name, map[string]bool{}) {
				dropped[p.Name] = true
			}
		}
	}
	return slices.DeleteFunc(all, func(p *pkg) bool { return dropped[p.Name] })
}

// reaches reports whether a package needs another one, itself or through others.
func (m *Machine) reaches(p *pkg, name string, seen map[string]bool) bool {
	for _, need := range p.Depends {
		if need == name {
			return true
		}
		if next := m.packages[need]; next != nil && !seen[need] {
			seen[need] = true
			if m.reaches(next, name, seen) {
				return true
			}
		}
	}
	return false
}

// isInstalledByDefault reports whether a package is a standard one, or such a package needs it.
func (m *Machine) isInstalledByDefault(p *pkg) bool {
	seen := map[string]bool{}
	for _, other := range m.packages {
		if other.Standard && m.reaches(other, p.Name, seen) {
			return true
		}
	}
	return p.Standard
}

// called returns the package with a name that somebody installed, or the first one whose name begins with it, as docker-ce with docker.
func (m *Machine) called(word string) *pkg {
	for _, name := range slices.Sorted(maps.Keys(m.packages)) {
		if p := m.packages[name]; !p.Automatic && !p.base && (name == word || len(word) > 2 && strings.HasPrefix(name, word+"-")) {
			return p
		}
	}
	return nil
}

// asked returns the package that somebody installed and that brought p: p itself, one from the same source, or one that needs p. Of
// several, it is the one with the most similar name, as postgresql-15 for postgresql-common.
func (m *Machine) asked(p *pkg) *pkg {
	if !p.Automatic || p.base {
		return p
	}
	var needing *pkg
	for _, name := range slices.Sorted(maps.Keys(m.packages)) {
		other := m.packages[name]
		switch {
		case other.Automatic || other.base:
		case other.Source == p.Source:
			return other
		case (needing == nil || similar(other.Name, p.Name) > similar(needing.Name, p.Name)) && m.reaches(other, p.Name, map[string]bool{}):
			needing = other
		}
	}
	return cmp.Or(needing, p)
}

// topOfSource returns the package that brings p with the most of its source, as exim4-daemon-light
// does for exim4-config. That is the program itself if only a recommendation has installed it.
func (m *Machine) topOfSource(p *pkg) *pkg {
	top := p
	for _, name := range slices.Sorted(maps.Keys(m.packages)) {
		other := m.packages[name]
		if other.Source == p.Source && m.reaches(other, top.Name, map[string]bool{}) {
			top = other
		}
	}
	return top
}

// titleOf returns the name under which people know what a package belongs to. It is that of the source, or a shorter one that somebody
// asked for, as postgresql for postgresql-common.
func (m *Machine) titleOf(p *pkg) string {
	if dockerSource().MatchString(p.Source) {
		return roleDocker
	}
	title := p.Source
	for _, other := range m.packages {
		if other.Source == p.Source && !other.Automatic && len(other.Name) < len(title) && strings.HasPrefix(p.Source, other.Name+"-") {
			title = other.Name
		}
	}
	return title
}

// similar returns how many letters two names have in common at their beginning.
func similar(a, b string) int {
	n := 0
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}
