// Package runnable finds what keeps enabled services from running their programs, or from reading their inputs, as their users. It reads
// only files. Where a unit has privileges or a view of the file system that it cannot follow, it finds nothing.
package runnable

import (
	"maps"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/access"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/system/services"
)

// Host is what the search needs of engine/host.
type Host interface {
	livestate.Host
	access.Names
	Identity(name string) (u access.User, isKnown bool, err error)
	UserID(name string) (uint32, bool, error)
	GroupID(name string) (uint32, bool, error)
	// InputsOf returns the paths in the restart_on and reload_on of a unit.
	InputsOf(unit string) []string
}

// Obstacle is something that a service needs and does not get.
type Obstacle struct {
	Unit string
	// Need is the path, the account or the unit that it needs.
	Need string
	// Text is a sentence that begins with the unit. It is empty if the question could not be answered.
	Text string
	// Causes are the files whose resources are most likely to blame, in that order.
	Causes []string
}

// Search reads each unit once, and all other files whenever it is asked.
type Search struct {
	host    Host
	files   services.Files
	source  unitfile.Source
	units   *unitfile.Finder
	known   map[string]unitfile.Unit
	enabled []string
	// wantedBy has the units for which each unit is enabled, and starters the units that make each service count as enabled.
	wantedBy, starters map[string][]string
}

// NewSearch returns a search. files are those of the host.
func NewSearch(h Host, files services.Files) *Search {
	source := livestate.UnitSource(h, h.ReadSettings)
	source.Declared = nil
	source.Read = remembered(source.Read) // many units share their drop-ins
	source.Names = remembered(source.Names)
	return &Search{host: h, files: files, source: source, units: unitfile.NewFinder(source), known: map[string]unitfile.Unit{}}
}

// remembered returns a function that asks about each path once, unless that fails.
func remembered[T any](ask func(string) (T, error)) func(string) (T, error) {
	answers := map[string]T{}
	return func(p string) (T, error) {
		if answer, isKnown := answers[p]; isKnown {
			return answer, nil
		}
		answer, err := ask(p)
		if err == nil {
			answers[p] = answer
		}
		return answer, err
	}
}

func (s *Search) find(name string) unitfile.Unit {
	unit, isKnown := s.known[name]
	if !isKnown {
		unit = s.units.Find(name)
		s.known[name] = unit
	}
	return unit
}

// Enabled returns the services that start at boot, through an enabled timer, socket or path, or because the catalog starts them.
func (s *Search) Enabled() []string {
	if s.enabled != nil {
		return s.enabled
	}
	var wanted []string
	s.wantedBy = map[string][]string{}
	const local = "/etc/systemd/system"
	for _, dir := range s.namesIn(local) {
		if path.Ext(dir) != ".wants" && path.Ext(dir) != ".requires" {
			continue
		}
		for _, name := range s.namesIn(path.Join(local, dir)) {
			wanted = append(wanted, name)
			s.wantedBy[name] = append(s.wantedBy[name], strings.TrimSuffix(dir, path.Ext(dir)))
		}
	}
	for _, res := range s.host.Resources() {
		if kind, name := res.Owned(); kind == drift.Unit && res.Text("state") == "started" {
			wanted = append(wanted, name)
		}
	}
	s.starters = map[string][]string{}
	for _, name := range wanted {
		if service := s.serviceOf(name); service != "" {
			s.starters[service] = append(s.starters[service], name)
		}
	}
	s.enabled = slices.Sorted(maps.Keys(s.starters))
	return s.enabled
}

func (s *Search) namesIn(dir string) []string {
	found, err := s.source.Names(dir)
	if err != nil {
		return nil // everybody can read these directories
	}
	return found
}

// serviceOf returns the service that a unit is or starts, or "".
func (s *Search) serviceOf(name string) string {
	starts := ""
	switch path.Ext(name) {
	case ".service":
		return name
	case ".timer", ".path", ".socket":
		unit := s.find(name)
		settings, err := unit.Settings()
		if err != nil || unit.File == "" || unit.Masked {
			return ""
		}
		starts = settings.Triggers(name)
	}
	if path.Ext(starts) != ".service" {
		return ""
	}
	return starts
}

// isLocal reports whether a drop-in is the administrator's, and for more than all services alike.
func isLocal(dropIn string) bool {
	return unitfile.Local(dropIn) && unitfile.UnitOf(dropIn) != ""
}

// Obstacles returns those of one service.
func (s *Search) Obstacles(name string) []Obstacle {
	unit := s.find(name)
	settings, err := unit.Settings()
	if err != nil || unit.File == "" || unit.Masked {
		return nil
	}
	v := &service{Search: s, name: name, settings: settings.Expand(unit.Name), definition: append(slices.Clone(unit.DropIns), unit.File)}
	v.isPackaged = unitfile.Packaged(unit.File) && !slices.ContainsFunc(unit.DropIns, isLocal)
	if !v.isPackaged {
		v.checkRequirements()
	}
	v.checkEnablement()
	if v.hasOwnRoot() || !v.findUser() {
		return v.found
	}
	v.checkSetUp()
	v.checkCommands()
	v.checkInputs()
	v.checkConfiguration()
	v.checkServed()
	return v.found
}
