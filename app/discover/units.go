package discover

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/tool"
)

// unit is a unit that systemd has loaded.
type unit struct {
	name string
	// file defines the unit, as dpkg's lists name it.
	file                 string
	state, enabled, kind string
	canReload, instance  bool
	environment, dropIns []string
	// directory is its working directory, if it has one.
	directory string
	// triggered is true if a timer, a socket or a path starts the unit.
	triggered bool
	// hasAddedSocket is set for a service if someone has enabled its socket.
	hasAddedSocket bool
	// waitsForBoot is set for a socket that cannot start on a new host, where its service runs.
	waitsForBoot bool
	// sparesChildren is set if a stop ends only the main process.
	sparesChildren bool
	of             *pkg
	services       []service
	// quadlets are the generated service of a container, and those of its images, volumes and
	// networks.
	quadlets []unitfile.QuadletService
	// text and mentioned cache unitText and mentions.
	text      *string
	mentioned []string
}

// readUnits asks systemd about all units that can be declared.
func (m *Machine) readUnits(ctx context.Context) {
	m.units = map[string]*unit{}
	m.readDefaults()
	names := []string{"*.service", "*.timer", "*.socket", "*.path"} // the loaded ones
	for _, file := range m.facts.UnitFiles {
		isTemplate := strings.Contains(file.Name, "@.")
		settable := slices.Contains([]string{"enabled", "disabled", "masked", "generated"}, file.State)
		if settable && !isTemplate && !strings.HasSuffix(file.Name, ".target") {
			names = append(names, file.Name)
		}
	}
	properties := strings.Fields("Id LoadState ActiveState UnitFileState FragmentPath CanReload Type EnvironmentFiles TriggeredBy KillMode WorkingDirectory DropInPaths")
	shown, err := m.host.Reader().Show(ctx, append(properties, "SourcePath"), names...)
	if err != nil {
		m.facts.AddUnknown(inventory.Unknown{Part: inventory.Units, Partial: true, Detail: err.Error()})
	}
	for _, p := range shown {
		file := p.Get("FragmentPath")
		isInitScript := filepath.Dir(p.Get("SourcePath")) == "/etc/init.d"
		isContainer := unitfile.RunsContainers(p.Get("SourcePath"))
		if isInitScript || isContainer {
			file = p.Get("SourcePath")
		}
		exists := p.Get("LoadState") == "loaded" || p.Get("LoadState") == "masked"
		if !exists || strings.HasPrefix(file, "/run/") || generated(file) {
			continue
		}
		if isInitScript && m.obsoleteDigest(file) != "" {
			continue
		}
		u := &unit{
			name: p.Get("Id"), file: strings.Replace(file, "/usr/lib/systemd/", "/lib/systemd/", 1), state: p.Get("ActiveState"),
			enabled: p.Get("UnitFileState"), kind: p.Get("Type"), canReload: p.Get("CanReload") == "yes",
			instance: strings.Contains(p.Get("Id"), "@"), sparesChildren: p.Get("KillMode") == "process",
			directory: strings.TrimLeft(p.Get("WorkingDirectory"), "!-"), dropIns: strings.Fields(p.Get("DropInPaths")),
		}
		if isInitScript {
			m.readRunlevels(u)
		}
		if isContainer {
			m.readQuadlet(u)
		}
		startsAtBoot := u.enabled == "enabled" && u.state == "active" && u.kind != "oneshot" // MariaDB does, and has a socket too
		u.triggered = p.Get("TriggeredBy") != "" && !startsAtBoot
		for word := range strings.FieldsSeq(p.Get("EnvironmentFiles")) {
			if strings.HasPrefix(word, "/") {
				u.environment = append(u.environment, word)
			}
		}
		if owners := m.owners[u.file]; len(owners) > 0 {
			u.of = owners[0]
		}
		m.units[u.name] = u
	}
	m.readReplacingSockets()
}

// readReplacingSockets finds the sockets that someone has enabled for a service which its package
// starts directly.
func (m *Machine) readReplacingSockets() {
	for _, socket := range m.units {
		stem, isSocket := strings.CutSuffix(socket.name, ".socket")
		service := m.units[stem+".service"]
		isAdded := isSocket && socket.enabled == "enabled" && !m.defaults[socket.name]
		if isAdded && service != nil && m.defaults[service.name] {
			service.hasAddedSocket = true
			socket.waitsForBoot = service.state == "active" // otherwise its role stops the service
		}
	}
}

// readRunlevels sets whether the unit of an init script is enabled. systemd reports only that it is
// generated. A package enables its script, and disabling it leaves a link that stops it.
func (m *Machine) readRunlevels(u *unit) {
	for letter, state := range map[string]string{"S": "enabled", "K": "disabled"} {
		links, _ := filepath.Glob(m.host.path(unitfile.RunlevelLinks(letter, filepath.Base(u.file))))
		if len(links) > 0 {
			u.enabled = state
			m.defaults[u.name] = true
		}
	}
}

// local reports whether somebody added the unit to this machine.
func (u *unit) local() bool {
	isAdded := strings.HasPrefix(u.file, "/etc/systemd/system/") || unitfile.Quadlet(u.file)
	return isAdded && u.of == nil && u.enabled != "masked"
}

// runs reports whether the unit is meant to run, and not only started by another one or once at boot.
func (u *unit) runs() bool {
	return slices.Contains([]string{"active", "activating", "reloading"}, u.state) && !u.triggered
}

// hasFailed reports whether the unit is down although it was meant to run.
func (u *unit) hasFailed() bool { return u.state == "failed" && u.enabled != "masked" }

// noteFailure lists a unit that has failed, because its resource declares no state that a check would miss.
func (r *Role) noteFailure(u *unit) {
	if !u.hasFailed() {
		return
	}
	advice := "repair it, and declare state: started if it should run"
	if u.triggered {
		advice = "repair it"
	}
	r.omit("the state of "+u.name, Skipped,
		"it has failed (journalctl -u "+tool.ShellQuote(u.name)+" says why); "+advice)
}

// readDefaults notes which units packages have enabled. Debian's deb-systemd-helper records their links.
func (m *Machine) readDefaults() {
	const records = "/var/lib/systemd/deb-systemd-helper-enabled"
	m.defaults = map[string]bool{}
	_ = filepath.WalkDir(m.host.path(records), func(name string, e fs.DirEntry, err error) error {
		record := m.host.name(name)
		link := "/etc/systemd/system" + strings.TrimPrefix(record, records)
		if err == nil && !e.IsDir() && !m.isRecordedLater(link, record) {
			m.defaults[filepath.Base(name)] = true
		}
		return nil
	})
}

// isRecordedLater reports whether a link is older than its record. An upgrade also records the
// links that someone else has made.
func (m *Machine) isRecordedLater(link, record string) bool {
	linkInfo, linkErr := m.stat(link)
	recordInfo, recordErr := m.stat(record)
	return linkErr == nil && recordErr == nil && recordInfo.ModTime().Sub(linkInfo.ModTime()) > time.Second
}

// asInstalled reports whether a unit that only helps a service is as its package has left it.
func (m *Machine) asInstalled(u *unit) bool {
	return u.of != nil && !strings.HasSuffix(u.name, ".service") && m.defaults[u.name] && u.enabled == "enabled"
}

// main reports whether a service has the name of its package, as ssh.service of openssh-server.
func (u *unit) main() bool {
	stem, _, _ := strings.Cut(strings.TrimSuffix(u.name, ".service"), "@")
	return u.of != nil && strings.HasSuffix(u.name, ".service") && strings.Contains(u.of.Name, stem)
}

// hasInstance reports whether instances do the work of a service, as postgresql@15-main.service for postgresql.service.
func hasInstance(u *unit, all []*unit) bool {
	prefix := strings.TrimSuffix(u.name, ".service") + "@"
	return slices.ContainsFunc(all, func(other *unit) bool { return strings.HasPrefix(other.name, prefix) && other.runs() })
}

// helper reports whether a package brings the service beside its main one.
func (u *unit) helper() bool {
	return u.of != nil && strings.HasSuffix(u.name, ".service") && !u.main() && u.enabled != "masked"
}

// switchedOff reports whether somebody disabled a unit that its package had enabled.
func (m *Machine) switchedOff(u *unit) bool {
	return u.of != nil && m.defaults[u.name] && u.enabled == "disabled" && u.state == "inactive"
}

// switchedOn reports whether somebody enabled a unit that its package had not.
func (m *Machine) switchedOn(u *unit) bool {
	links, _ := filepath.Glob(m.host.path("/etc/systemd/system/*.wants/" + u.name))
	return u.enabled == "enabled" && !m.defaults[u.name] && slices.ContainsFunc(links, func(link string) bool {
		info, err := os.Lstat(link)
		return err == nil && !m.installed.came(info) && (!m.duringInstall(info.ModTime()) || m.atEdge(info.ModTime()))
	})
}

// masked reports whether somebody masked the unit. Packages mask units too, in their own folder or by their scripts.
func (m *Machine) masked(u *unit) bool {
	_, err := m.stat("/var/lib/systemd/deb-systemd-helper-masked/" + u.name)
	isByScript := m.mentioned[u.file] || err == nil
	return u.enabled == "masked" && strings.HasPrefix(u.file, "/etc/systemd/system/") && !isByScript
}

// resource declares the run state of a unit, or returns false if there is nothing to say about it.
func (m *Machine) unitResource(u *unit) (Resource, bool) {
	r := NewResource("systemd_unit", "name", u.name)
	isEnabled := u.enabled == "enabled" || u.enabled == "enabled-runtime" && !u.instance
	switch {
	case u.enabled == "masked":
		if r.Set("masked", true); !u.runs() { // on a new host it may run, and a timer fails if it is masked then
			r.Set("state", "stopped")
		}
		return r, m.masked(u)
	case m.switchedOff(u):
		r.Set("state", "stopped")
		r.Set("enabled", false)
		return r, true
	case !u.runs() && !isEnabled:
		return r, false
	case u.runs() && !u.waitsForBoot:
		r.Set("state", "started")
	}
	if isEnabled {
		r.Set("enabled", true)
	}
	if u.local() {
		r.Set("unit_file", u.file)
	}
	return r, true
}

// notRead matches files that a service does not read itself. systemd, cron and logrotate do.
var notRead = lazy.Regexp(`^/etc/(systemd|cron\.[a-z]+|logrotate\.d|apt|sysctl\.d|sudoers\.d|tmpfiles\.d|rsyslog\.d|ufw|init\.d)/|^/etc/(crontab|sudoers)$|^/var/spool/cron/`)

// shared are folders in which the files of many programs lie side by side.
var shared = []string{"/etc", "/etc/default", "/usr/local/bin", "/usr/local/sbin", "/usr/local/lib", "/usr/local/etc"}
