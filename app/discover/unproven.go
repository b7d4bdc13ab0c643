package discover

import (
	"crypto/md5" // dpkg and ucf record files by it
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

// The script of an upgrade may write a file again and keep its edits, or record them as the
// package's version. So only a first installation or a template proves that a file has no edit.

const unprovenNote = " is doubtful: a package's script may have written all of it. If nobody has edited it, " +
	"delete it from its role, because an upgrade may change it"

// installationLog is what dpkg's log shows about first installations.
type installationLog struct {
	// ended has the time at which the first installation of each package ended.
	ended map[string]time.Time
	// first are the times in which dpkg configured a new package, and later those of all upgrades.
	first, later []span
	// runs are the times at which dpkg was started.
	runs []time.Time
}

func readInstallationLog(events []pkgdb.Event) installationLog {
	log := installationLog{ended: map[string]time.Time{}}
	unpacked := map[string]pkgdb.Event{}
	configured := map[string]time.Time{}
	for i, e := range events {
		switch e.Action {
		case "startup":
			if i == 0 || !continues(events[i-1], e) {
				log.runs = append(log.runs, e.At)
			}
		case "install", "upgrade":
			unpacked[e.Package] = e
		case "configure":
			configured[e.Package] = e.At
		case "installed":
			began, isUnpacked := unpacked[e.Package]
			if began.IsFirst {
				log.first = append(log.first, span{configured[e.Package], e.At})
			} else if isUnpacked {
				log.later = append(log.later, span{began.At, e.At.Add(time.Second)})
			}
			if began.IsFirst && e.At.After(log.ended[e.Package]) { // rotated logs are in any order
				log.ended[e.Package] = e.At
			}
			delete(unpacked, e.Package)
		}
	}
	return log
}

// hadBefore reports whether a package was installed before the run of dpkg at a time began.
func (log installationLog) hadBefore(name string, at time.Time) bool {
	for _, run := range log.runs {
		if run.After(log.ended[name]) && !run.After(at) {
			return true
		}
	}
	return false
}

// isRewritten reports whether a file may have existed before the step of dpkg at a time.
func (m *Machine) isRewritten(path string, at time.Time) bool {
	if !m.duringInstall(at) {
		return false
	}
	for _, name := range m.namedBy[path] {
		if m.log.hadBefore(name, at) {
			return true
		}
	}

	isInUpgrade := anyHas(m.log.later, at) && !anyHas(m.log.first, at)
	return isInUpgrade || toolWritten().MatchString(path)
}

// isUnproven reports whether a script may have written a file in /etc, and nothing proves that the
// file has no edit.
func (m *Machine) isUnproven(f *file) bool {
	isCandidate := f.target == "" && subpath.Within(f.path, "/etc") && len(m.owners[f.path]) == 0
	isEmptyProfile := len(f.raw) == 0 && subpath.Within(f.path, "/etc/apparmor.d/local")
	if !isCandidate || isEmptyProfile || m.installed.came(f.info) {
		return false
	}

	at := f.info.ModTime()
	isScripted := len(m.namedBy[f.path]) > 0 || m.scripted(f.path)
	if isScripted && m.isBeforeLog(at) { // the script may have copied it with its time
		at = changed(f.info)
	}
	isProven := m.duringInstall(at) && !m.atEdge(at) && !m.isRewritten(f.path, at)
	return !isProven && !m.isTemplate(f)
}

// isBeforeLog reports whether dpkg's log does not reach back to a time.
func (m *Machine) isBeforeLog(at time.Time) bool { return m.logged.IsZero() || at.Before(m.logged) }

// isTemplate reports whether a file equals the template that a package has for it. A template with
// the file's very name excludes the variants beside it, which an edit can equal too.
func (m *Machine) isTemplate(f *file) bool {
	name := filepath.Base(f.path)
	for _, found := range m.packagedWithDigest(fmt.Sprintf("%x", md5.Sum(f.raw))) {
		isRelated := strings.Contains(filepath.Base(found.path), name) || slices.Contains(m.namedBy[f.path], found.of)
		namesake := filepath.Join(filepath.Dir(found.path), name)
		isVariant := namesake != found.path && len(m.owners[namesake]) > 0
		if isRelated && !isVariant && !subpath.Within(found.path, "/usr/share/doc") {
			return true
		}
	}
	return false
}

// cameWithTemplate reports whether a file is older than dpkg's log, and from the minute in which a
// template was copied into the same new directory of a package. Tools create instances that way.
func (m *Machine) cameWithTemplate(f *file) bool {
	dir := filepath.Dir(f.path)
	if f.of == nil || len(m.owners[dir]) > 0 || !m.isBeforeLog(f.info.ModTime()) {
		return false
	}

	entries, _ := os.ReadDir(m.host.path(dir)) // the file has just been read from it
	for _, e := range entries {
		other := m.look(filepath.Join(dir, e.Name()))
		isOfSameMinute := other != nil && other.info.ModTime().Sub(f.info.ModTime()).Abs() < time.Minute
		if isOfSameMinute && len(other.raw) > 0 && m.isTemplate(other) {
			return true
		}
	}
	return false
}

// settingsPath matches the names of files that have settings, and not only credentials.
var settingsPath = lazy.Regexp(`(conf|config|rc|\.(cf|cfg|ini|ya?ml|toml))$|^/etc/default/`)

// isTakenInDoubt reports whether a file is unproven, and losing an edit of it would change a program.
func (m *Machine) isTakenInDoubt(f *file) bool {
	isOfSystem := generated(f.path) || toolWritten().MatchString(f.path)
	if isOfSystem || !m.isUnproven(f) || !m.configuresProgram(f) {
		return false
	}
	return !hasCredentials(f) || settingsPath().MatchString(f.path)
}

func hasCredentials(f *file) bool {
	return f.target == "" && isHidden(f) && (HasSecret(f.raw) || slices.Contains(f.raw, 0))
}

// differsOnAnotherHost reports whether a script's file has credentials, which someone may have
// typed for it, or has got another mode or owner since.
func (m *Machine) differsOnAnotherHost(f *file) bool {
	if f.target != "" || len(m.namedBy[f.path]) == 0 || len(m.owners[f.path]) > 0 {
		return false
	}

	hasOwnCredentials := hasCredentials(f) && !m.isTemplate(f)
	return hasOwnCredentials || m.betweenInstalls(changed(f.info))
}

// hasUnprovenMode reports whether a packaged file has an unusual mode or owner, and dpkg's log does
// not show that a first installation has set it. An upgrade keeps those of a configuration file.
func (m *Machine) hasUnprovenMode(f *file) bool {
	uid, gid := ownerOf(f.info)
	isUsual := uid+gid == 0 && slices.Contains([]string{"0644", "0755"}, modeOf(f.info))
	at := changed(f.info)
	return !isUsual && (m.isBeforeLog(at) || m.isRewritten(f.path, at))
}

// rootRange matches a range of subordinate IDs that useradd has not assigned.
var rootRange = lazy.Regexp(`(?m)^root:`)

// listEditedGenerated lists those files that usually need no report, and that seem to be edited.
func (p *proposal) listEditedGenerated() {
	r := p.role(roleSystem, systemText)
	for _, path := range []string{"/etc/subuid", "/etc/subgid"} {
		f := p.m.look(path)
		if f != nil && rootRange().Match(f.raw) && !p.declares(path) {
			r.omit(path, Skipped, "it has a range for root; declare that as a line")
		}
	}

	for _, path := range []string{"/etc/ssl/certs/ssl-cert-snakeoil.pem", "/etc/ssl/private/ssl-cert-snakeoil.key"} {
		f := p.m.look(path)
		if f != nil && p.m.isUnproven(f) && !p.declares(path) {
			r.Omitted = append(r.Omitted, omittedFile(f, ThisMachine, byScript))
		}
	}
}

// configuresProgram reports whether a file is for a package that someone has installed, or for a
// service that runs or can start by itself. The table of services knows the files of some; for the
// others, all files of their packages count.
func (m *Machine) configuresProgram(f *file) bool {
	sources := map[string]bool{}
	for _, name := range m.namedBy[f.path] {
		if m.packages[name] != nil {
			sources[m.packages[name].Source] = true
		}
	}
	if len(sources) == 0 && f.of != nil {
		sources[f.of.Source] = true
	}
	for _, s := range m.services {
		if m.packages[s.Package] != nil {
			delete(sources, m.packages[s.Package].Source)
		}
	}

	for source := range sources {
		if slices.ContainsFunc(m.bySource[source], (*pkg).isAsked) && !m.supportsKnownService(source) {
			return true
		}
	}
	for _, u := range m.units {
		isOfPackage := len(u.services) == 0 && u.of != nil && sources[u.of.Source]
		if u.isInUse() && (isOfPackage || u.isKnownToRead(f.path)) {
			return true
		}
	}
	return false
}

// supportsKnownService reports whether a service of the table depends on a source package, as
// PostgreSQL does on postgresql-common.
func (m *Machine) supportsKnownService(source string) bool {
	isOfSource := func(name string) bool { return m.packages[name] != nil && m.packages[name].Source == source }
	for _, s := range m.services {
		of := m.packages[s.Package]
		if of != nil && slices.ContainsFunc(of.Depends, isOfSource) {
			return true
		}
	}
	return false
}

// isInUse reports whether a unit runs, or whether a boot, a socket or a timer starts it.
func (u *unit) isInUse() bool { return u.runs() || u.triggered || u.enabled == "enabled" }

// isKnownToRead reports whether a file is the unit's environment or a part of its configuration.
func (u *unit) isKnownToRead(path string) bool {
	for _, s := range u.services {
		for _, table := range s.configuration.Tables {
			if table.Source == path {
				return true
			}
		}
		if s.configuration.Mentions(path) {
			return true
		}
	}
	return slices.Contains(u.environment, path)
}
