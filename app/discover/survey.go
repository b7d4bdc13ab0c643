package discover

import (
	"cmp"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/mounttab"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

const byScript = "a package's script may have written it"

// Survey is the roles for a machine, and what is needed to account for everything else on it.
type Survey struct {
	Roles []*Role
	// Omitted has the omissions of all roles, including those that have no resources.
	Omitted []Omission

	p *proposal
	// paths has what is declared, replaced by a live type, or in Omitted.
	paths map[string]bool
}

func (p *proposal) survey(roles []*Role) *Survey {
	s := &Survey{Roles: roles, Omitted: p.outgrownFiles(), p: p, paths: p.claimed}
	for _, r := range p.sortedRoles() {
		s.Omitted = append(s.Omitted, r.Omitted...)
		for _, x := range r.Resources {
			s.paths[cmp.Or(x.path(), x.Name())] = true // a mount has only a name
		}
	}
	for _, res := range p.known.Resources {
		if res.Type == "mount" {
			s.paths[res.Text("path")] = true
		}
	}
	for _, o := range s.Omitted {
		s.paths[o.What] = true
	}
	for _, path := range slices.Concat(p.known.Paths, p.m.host.Skip) {
		s.paths[path] = true
	}
	return s
}

// Declares reports whether the catalog or a role has a resource.
func (s *Survey) Declares(id string) bool { return s.p.has(id) || s.p.declarer(id) != nil }

// Holds reports whether the catalog or a role declares the hold of a package.
func (s *Survey) Holds(name string) bool {
	if s.p.find(func(x Resource) bool { return x.ID() == "package:"+name && x.Value("hold") == true }) != nil {
		return true
	}
	return slices.ContainsFunc(s.p.known.Resources, func(r drift.Resource) bool { return r.ID == "package:"+name && r.Enables("hold") })
}

// Provides reports whether a resource brings a path back, or Omitted has it.
func (s *Survey) Provides(path string) bool { return s.paths[path] || s.p.tracked(path) != nil }

// Covers reports whether a path needs no further omission: it is declared or in Omitted, or a fresh installation has it too.
func (s *Survey) Covers(path string) bool {
	m := s.p.m
	if s.Provides(path) || m.isRecompiled(path) || m.leftoverOf(path) != nil {
		return true
	}
	for dir, repo := range s.p.repositories {
		if subpath.Within(path, dir+"/.git") || repo.State == nil && subpath.Within(path, dir) {
			return true
		}
	}
	info, err := m.stat(path)
	switch {
	case err != nil:
		return len(m.owners[path]) == 0 || m.partOfImage(path)
	case m.installed.came(info), info.IsDir() && m.host.isReserved(path):
		return true
	case info.IsDir():
		return m.brought(path) || packagesWrite(path) && m.duringInstall(info.ModTime())
	case subpath.Within(path, "/var") && mayBeData(info):
		return false
	case !subpath.Within(path, "/etc"):
		isOfScript := packagesWrite(path) && m.duringInstall(info.ModTime()) && !m.isStray(path, info)
		return isOfScript && !anyHas(m.own.byPath[path], info.ModTime())
	}
	f := m.look(path)
	switch {
	case f == nil:
		return false
	case f.isEmptyKeyring():
		return true
	case strings.HasPrefix(path, "/etc/ssh/ssh_host_"): // a fresh installation has others
		return false
	case m.isUnproven(f):
		return m.claimedByUFW(f)
	case m.differsOnAnotherHost(f) && !subpath.Within(path, "/etc/ufw"):
		return false
	case f.target == "" && m.asShipped(f): // only its mode or its owner can have changed
		mayDiffer := m.betweenInstalls(changed(info)) || m.hasUnprovenMode(f)
		return !mayDiffer || subpath.Within(path, "/etc/ufw") // ufw rewrites its files
	case anyHas(m.own.byPath[path], info.ModTime()):
		return f.enabledByPackage(m) || m.claimedByUFW(f)
	case f.target == "" && len(m.namedBy[path]) > 0 && m.isBeforeLog(info.ModTime()) && m.isTemplate(f):
		return true
	case m.scripted(path) && m.duringInstall(changed(info)) && !m.betweenInstalls(info.ModTime()): // a script copied it with its time
		return true
	}
	return m.duringInstall(info.ModTime()) || f.enabledByPackage(m) || m.claimedByUFW(f) || f.target == "" && info.Size() == 0 && m.scripted(path)
}

// mayBeData reports whether a file is private or belongs to a service. A running service writes its
// data at any time, also while a package is being installed.
func mayBeData(info fs.FileInfo) bool {
	uid, _ := ownerOf(info)
	isPrivate := uid != 0 || info.Mode()&0o004 == 0
	return isPrivate && info.Mode().IsRegular() && info.Size() > 0
}

// packagesWrite reports whether the scripts of packages commonly create files at a path. Elsewhere, a file from the time of an
// installation is more likely an application's.
func packagesWrite(path string) bool {
	return subpath.Within(path, "/etc") || subpath.Within(path, "/usr") || subpath.Within(path, "/var/www/html") || subpath.Within(path, "/var") && !subpath.Within(path, "/var/www")
}

// ownPlace matches a program, and the directory of an application's state.
var ownPlace = lazy.Regexp(`/(usr/s?bin|var/lib)/[\w.@+-]+`)

// isStray reports whether a regular file has nothing to do with any package, whenever it was written:
// it is a program or is in an application's directory that no package has, and no script names.
func (m *Machine) isStray(path string, info fs.FileInfo) bool {
	if !info.Mode().IsRegular() || IsGenerated(path) {
		return false
	}
	place := ownPlace().FindString(path)
	isInPlace := place != "" && subpath.Within(path, place) && filepath.Dir(path) != "/var/lib"
	return isForPeople(path, info) || (isInPlace && len(m.ownersOf(place)) == 0 && !m.placesOfScripts[place])
}

// ChangedAfterInstall reports whether somebody changed a file or its attributes while no package was being installed.
func (s *Survey) ChangedAfterInstall(path string) bool { return s.p.m.changedAfterInstall(path) }

func (m *Machine) changedAfterInstall(path string) bool {
	info, err := m.stat(path)
	return err == nil && !m.installed.came(info) && m.betweenInstalls(changed(info))
}

// ChangedDirectory reports whether a directory that a package brings seems to have got another mode or owner since. New entries change
// its times too, so this is only known for a web root, and for a directory of root whose attributes changed last.
func (s *Survey) ChangedDirectory(path string) bool {
	info, err := s.p.m.stat(path)
	if err != nil || !info.IsDir() || s.Provides(path) || !s.ChangedAfterInstall(path) {
		return false
	}
	uid, gid := ownerOf(info)
	if path == "/var/www/html" {
		return uid+gid != 0 || modeOf(info) != "0755"
	}
	return len(s.p.m.owners[path]) > 0 && uid+gid == 0 && modeOf(info) != "0755" && changed(info).After(info.ModTime())
}

// Explain returns why a configuration file that Covers rejects was not adopted.
func (s *Survey) Explain(path string) Omission {
	m := s.p.m
	f := m.look(path)
	switch info, err := m.stat(path); {
	case subpath.Within(path, "/etc/letsencrypt"):
		return Omission{What: path, Reason: Data, Detail: "certbot renews the certificates; back them up with the other data"}
	case err == nil && info.IsDir():
		return Omission{What: path, Reason: Skipped, Detail: "no adopted file is in it", Adopt: []string{"directory:" + path}}
	case f == nil:
		return Omission{What: path, Reason: Unsupported, Detail: "it was removed, or cannot be read"}
	case m.sourceOf(path) != "":
		return Omission{What: path, Reason: Unsupported, Detail: "it is compiled from " + m.sourceOf(path) + "; declare that file and a command that compiles it"}
	case strings.HasPrefix(path, "/etc/ssh/ssh_host_"):
		return Omission{What: "the SSH host keys", Reason: ThisMachine}
	case IsOfMachine(path) && subpath.Within(path, "/etc/sudoers.d"):
		return omittedFile(f, ThisMachine, "without it, the provider's user may lack sudo on another host")
	case IsOfMachine(path) || slices.Contains([]string{"/etc/hosts", mounttab.Fstab, "/etc/apt/sources.list"}, path):
		return omittedFile(f, ThisMachine, "")
	case f.target == "" && m.asShipped(f) && !m.isUnproven(f) && !hasCredentials(f):
		if m.hasUnprovenMode(f) {
			return omittedFile(f, Skipped, "its mode or owner is unusual, and may differ from the package's")
		}
		return omittedFile(f, Skipped, "only its mode or owner differs from the package's")
	case m.isUnproven(f) && m.atEdge(f.info.ModTime()):
		return omittedFile(f, Skipped, sameSecond)
	case m.scripted(path) || m.isUnproven(f) && !generated(path):
		if hasCredentials(f) { // so that the command for the other files does not take it
			return omittedFile(f, Skipped, byScript+", with credentials")
		}
		return omittedFile(f, Skipped, byScript)
	case len(m.ownersOf(path)) > 0 && !subpath.Within(path, "/etc"):
		return omittedFile(f, Skipped, "it was edited, and an upgrade of its package replaces it")
	}
	return omittedFile(f, Skipped, "")
}

// writtenLater reports whether a file has a content that neither the installation nor a package is known to have given it.
func (m *Machine) writtenLater(f *file) bool {
	isOfPackage := m.madeByPackage(f.info) || m.asShipped(f)
	return len(f.raw) > 0 && !m.installed.came(f.info) && (!isOfPackage || m.isUnproven(f))
}
