package host

import (
	"context"
	"strings"

	"gyrum.ai/internal/format/unitfile"
)

// hasOtherGenerators reports whether the host has a generator that is not systemd's own. Nothing lists the files that such a generator
// reads, so every input of a unit may be one: Ubuntu derives the port of ssh.socket from sshd_config.
func (r *Reader) hasOtherGenerators() bool {
	for _, dir := range unitfile.Generators() {
		names, _, _ := r.own.Names(dir, maxUnitFiles) // most of the directories do not exist
		packaged := strings.HasPrefix(strings.TrimPrefix(dir, "/usr"), "/lib/")
		for _, name := range names {
			if !packaged || !strings.HasPrefix(name, "systemd-") {
				return true
			}
		}
	}
	return false
}

// mayFeedGenerator reports whether a path is an input of a declared unit that a generator may read.
func (w *Writer) mayFeedGenerator(p string) bool {
	inputs := w.consumers().unitInputs
	return len(inputs) > 0 && inputs[w.r.realPath(p)] && w.r.hasOtherGenerators()
}

// outdatedByGenerator returns a unit to be started or restarted with an input that changed after the generators last ran, or nil. It finds
// the changes that gyrum did not make itself.
func (w *Writer) outdatedByGenerator(ctx context.Context, jobs []*change) *unitChange {
	if len(jobs) == 0 || len(w.consumers().unitInputs) == 0 || !w.r.hasOtherGenerators() {
		return nil
	}
	loaded := w.cfg.Units.LastLoad(ctx)
	for _, c := range jobs {
		if kind := unitJobs[c.Name]; kind != StartUnit && kind != RestartUnit {
			continue
		}
		q, _ := w.r.unitQuery(w.r.resources[c.Resource]) // observing the unit needed it too
		for _, in := range q.Inputs {
			if in.Path == "" {
				continue
			}
			if fact, err := w.r.InspectInput(in.Path); err != nil || !fact.Exists || fact.CTime >= loaded {
				return &unitChange{Path: c.Target, Resource: c.Resource}
			}
		}
	}
	return nil
}

// removesQuadletOf reports whether the quadlet that defines a unit exists and is declared absent.
func (r *Reader) removesQuadletOf(unit string) bool {
	for p, res := range r.byPath {
		if unitfile.Quadlet(p) && unitfile.Defines(p, unit) && res.Text("state") == "absent" {
			if exists, _, _ := r.own.Exists(p); exists {
				return true
			}
		}
	}
	return false
}
