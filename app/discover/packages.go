package discover

import (
	"cmp"
	"context"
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

// isAsked reports whether somebody has asked for the package since the installation.
func (p *pkg) isAsked() bool { return !p.Automatic && !p.base }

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
	m.packageIndex = indexPackages(m.packages)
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
	return slices.ContainsFunc(m.bySource[p.Source], func(other *pkg) bool {
		return other.base || m.offered[other.Name]
	})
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

	var names []string
	for _, of := range p.m.byName {
		id := "package:" + of.Name
		mayBeAdded := of.base && !of.Essential && !of.Automatic
		if mayBeAdded && len(p.m.dependents[of.Name]) == 0 && !p.has(id) && p.declarer(id) == nil {
			names = append(names, of.Name)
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
	dropped := map[*pkg]bool{}
	isBrought := func(p *pkg) bool {
		for other := range m.needers(p.Name) {
			if other != p && other.isAsked() && !dropped[other] && !other.local {
				return true
			}
		}
		return false
	}

	var all []*pkg
	for _, p := range m.byName {
		dropped[p] = !p.isAsked() || !keep(p) && isBrought(p)
		if !dropped[p] {
			all = append(all, p)
		}
	}
	return all
}

// isInstalledByDefault reports whether a package is a standard one, or such a package needs it.
func (m *Machine) isInstalledByDefault(p *pkg) bool {
	for other := range m.needers(p.Name) {
		if other.Standard {
			return true
		}
	}
	return p.Standard
}

// called returns the package with a name that somebody installed, or the first one whose name begins with it, as docker-ce with docker.
func (m *Machine) called(word string) *pkg {
	if p := m.packages[word]; p != nil && p.isAsked() {
		return p
	}
	if len(word) <= 2 {
		return nil
	}

	prefix := word + "-"
	at, _ := slices.BinarySearchFunc(m.byName, prefix, func(p *pkg, name string) int {
		return cmp.Compare(p.Name, name)
	})
	for ; at < len(m.byName) && strings.HasPrefix(m.byName[at].Name, prefix); at++ {
		if m.byName[at].isAsked() {
			return m.byName[at]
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
	if at := slices.IndexFunc(m.bySource[p.Source], (*pkg).isAsked); at >= 0 {
		return m.bySource[p.Source][at]
	}

	var needing *pkg
	isBetter := func(a, b *pkg) bool {
		return cmp.Or(similar(a.Name, p.Name)-similar(b.Name, p.Name), cmp.Compare(b.Name, a.Name)) > 0
	}
	for other := range m.needers(p.Name) {
		if other.isAsked() && (needing == nil || isBetter(other, needing)) {
			needing = other
		}
	}
	return cmp.Or(needing, p)
}

// topOfSource returns the package that brings p with the most of its source, as exim4-daemon-light
// does for exim4-config. That is the program itself if only a recommendation has installed it.
func (m *Machine) topOfSource(p *pkg) *pkg {
	top := p
	for _, other := range m.bySource[p.Source] {
		if m.reaches(other, top.Name) {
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
	for _, other := range m.bySource[p.Source] {
		if !other.Automatic && len(other.Name) < len(title) && strings.HasPrefix(p.Source, other.Name+"-") {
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
