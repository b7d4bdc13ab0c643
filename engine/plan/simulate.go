package plan

import (
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
)

// simulate plays the plan's actions, in their order, on a model of what was observed. It notes where the end would not be what is
// declared: resources that undo each other never converge, however often they are applied. It works on records alone, so it knows
// nothing of what packages and commands do beyond their declarations.
func simulate(steps, ordered []*Step) {
	m := &model{paths: map[string]expected{}, owners: map[string]*Step{}, units: map[string]expected{}}
	for _, s := range steps {
		m.enter(s)
	}
	for _, s := range ordered {
		if s.Acts() {
			m.play(s)
		}
	}
	m.findRemovedDefinitions(steps)
	for _, s := range steps {
		if s.Observation.Unobservable == nil && (s.Decision == nil || s.Acts()) {
			m.compare(s)
		}
	}
}

// model is the state that the host is expected to have.
type model struct {
	paths  map[string]expected
	owners map[string]*Step    // path to the resource that declares it
	units  map[string]expected // unit to whether it runs
	// within has, for each folder, the first resource that is declared to exist below it. It is filled on first use.
	within map[string]*Step
	// removed has the resources that remove a unit file, by the file's name.
	removed map[string][]*Step
}

// expected is whether something exists or runs, and which action made it so. by is nil for what was observed.
type expected struct {
	there bool
	by    *Step
}

// enter takes what was observed of a resource into the model.
func (m *model) enter(s *Step) {
	var observed struct {
		Exists bool `json:"exists"`
		HasRun bool `json:"has_run"`
		Active bool `json:"active"`
	}
	_ = json.Unmarshal(OrNull(s.Observation.Observed), &observed) // a record of another form says nothing about these
	f := s.footprint
	switch {
	case f.path != "":
		m.owners[f.path] = s
		m.paths[f.path] = expected{there: observed.Exists}
	case f.unit != "":
		m.units[f.unit] = expected{there: observed.Active}
	}
	if f.creates != "" {
		if _, owned := m.paths[f.creates]; !owned {
			m.paths[f.creates] = expected{there: observed.HasRun}
		}
	}
}

// play takes what an action will do into the model.
func (m *model) play(s *Step) {
	f := s.footprint
	switch s.Decision.Verb {
	case drift.Write:
		m.paths[f.path] = expected{true, s}
	case drift.Remove:
		if f.path == "" || f.shared { // without a line, its file is still there
			return
		}
		if f.kind == drift.Directory {
			if child := m.firstWithin(f.path); child != nil {
				s.warnNotConverging(fmt.Sprintf("a directory that is not empty stays, and %s is declared in it", child.Resource.ID))
				return
			}
		}
		m.paths[f.path] = expected{false, s}
	case drift.Run:
		if f.creates == "" {
			return
		}
		if e := m.paths[f.creates]; e.there && e.by != nil {
			s.remark(fmt.Sprintf("%s makes %s first, so the command will not run", e.by.Resource.ID, f.creates))
			return
		}
		m.paths[f.creates] = expected{true, s}
	case drift.Start:
		m.units[f.unit] = expected{true, s}
	case drift.Stop:
		m.units[f.unit] = expected{false, s}
	}
}

// firstWithin returns the first resource that is declared to exist below a folder.
func (m *model) firstWithin(folder string) *Step {
	if m.within == nil {
		m.within = map[string]*Step{}
		for p, owner := range m.owners {
			for dir := path.Dir(p); owner.footprint.present; dir = path.Dir(dir) {
				if first := m.within[dir]; first == nil || owner.position < first.position {
					m.within[dir] = owner
				}
				if dir == "/" {
					break
				}
			}
		}
	}
	return m.within[folder]
}

// findRemovedDefinitions lists the unit files that are declared absent.
func (m *model) findRemovedDefinitions(steps []*Step) {
	m.removed = map[string][]*Step{}
	for _, s := range steps {
		d, ok := unitfile.DefinitionAt(s.footprint.path)
		if ok && !d.DropIn && !s.footprint.present && s.footprint.kind != drift.Directory {
			m.removed[d.Name] = append(m.removed[d.Name], s)
		}
	}
}

// compare notes where the model differs from what a resource declares.
func (m *model) compare(s *Step) {
	f := s.footprint
	at := f.path
	if at == "" {
		at = f.creates
	} else if f.shared && !f.present {
		at = "" // the file of an absent line may exist
	}
	if e, known := m.paths[at]; at != "" && known && e.there != f.present && e.by != nil && e.by != s {
		e.by.warnNotConverging("it undoes " + s.Resource.ID)
		s.warnNotConverging(e.by.Resource.ID + " undoes it")
	}
	switch {
	case f.unit == "":
	case f.state == "stopped":
		m.findTriggers(s)
	case f.state == "started":
		for _, d := range unitfile.Definitions(f.unit) {
			for _, owner := range m.removed[d.Name] {
				if !d.DropIn && (len(f.uses) == 0 || slices.Contains(f.uses, owner.footprint.path)) {
					owner.warnNotConverging(fmt.Sprintf("it takes the definition of %s away, which is declared started", f.unit))
					s.warnNotConverging(owner.Resource.ID + " takes its definition away")
				}
			}
		}
	}
}

// findTriggers notes what may start a stopped service again.
func (m *model) findTriggers(s *Step) {
	service, isService := strings.CutSuffix(s.footprint.unit, ".service")
	if !isService || m.units[s.footprint.unit].there {
		return
	}
	for _, kind := range []string{".socket", ".timer", ".path"} {
		if trigger := m.units[service+kind]; trigger.there {
			s.warnNotConverging(service + kind + " runs and may start it again at any time")
			if trigger.by != nil {
				trigger.by.warnNotConverging("it may start " + s.footprint.unit + " again, which is declared stopped")
			}
		}
	}
}

// warnNotConverging notes on an action that its effect will not last.
func (s *Step) warnNotConverging(why string) { s.remark("this will not converge: " + why) }

// remark notes something on an action, once. A resource without an action has no item that could carry a note.
func (s *Step) remark(note string) {
	if s.Acts() && !strings.Contains(s.note, note) {
		s.note = JoinNotes(s.note, note)
	}
}
