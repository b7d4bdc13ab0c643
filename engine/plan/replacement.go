package plan

import (
	"encoding/json"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/drift"
)

// findReplacements links each step that retires something to the steps that may bring its successor, so that the old thing stays if
// the new one is refused. No manifest states this, so it is inferred:
//   - A unit that is stopped, disabled or masked is replaced by the units that the plan newly starts or enables, if they are in its role
//     or have its name, as ssh.socket and ssh.service do.
//   - A file that is removed is replaced by the new files among the inputs of the same unit.
func findReplacements(steps []*Step) {
	var arriving, retiring []*Step
	files := map[string]*Step{}
	for _, s := range steps {
		switch {
		case !s.reported():
		case s.footprint.kind == drift.File:
			files[s.Resource.ID] = s
		case s.IsUnit():
			if arrives, retires := s.unitTransition(); arrives {
				arriving = append(arriving, s)
			} else if retires {
				retiring = append(retiring, s)
			}
		}
	}
	stem := func(s *Step) string { return strings.TrimSuffix(s.footprint.unit, path.Ext(s.footprint.unit)) }
	for _, old := range retiring {
		for _, s := range arriving {
			if stem(s) == stem(old) || slices.Contains(old.Resource.Roles(), s.Resource.Role) {
				old.replacedBy = append(old.replacedBy, s)
			}
		}
	}
	for _, s := range steps {
		if s.IsUnit() {
			linkInputs(s, files)
		}
	}
}

// unitTransition reports whether a unit is to become active or enabled, or is to stop being so.
func (s *Step) unitTransition() (arrives, retires bool) {
	var observed struct{ Active, Enabled bool }
	var declared struct{ Enabled bool }
	_ = json.Unmarshal(OrNull(s.Observation.Observed), &observed) // a field of another form counts as false
	_ = json.Unmarshal(OrNull(s.Resource.Declared), &declared)
	return s.footprint.state == "started" && !observed.Active || declared.Enabled && !observed.Enabled,
		s.Acts() && (s.Decision.Verb == drift.Stop || s.Decision.Verb == drift.Disable) && (observed.Active || observed.Enabled)
}

func linkInputs(unit *Step, files map[string]*Step) {
	var created, removed []*Step
	for _, id := range unit.Observation.Inputs {
		switch s := files[id]; {
		case s == nil:
		case !s.footprint.present:
			removed = append(removed, s)
		case string(OrNull(s.Observation.Observed)) == "null":
			created = append(created, s)
		}
	}
	for _, old := range removed {
		old.replacedBy = append(old.replacedBy, created...)
	}
}

// retireLate moves a retiring unit behind the files of its successor, so that their validators run first. It passes only files: a
// package, a command or a unit may need the port that the old unit frees.
func retireLate(ordered []*Step) {
	for i := len(ordered) - 1; i >= 0; i-- {
		old, to := ordered[i], i
		if !old.IsUnit() || len(old.replacedBy) == 0 {
			continue
		}
		for j := i + 1; j < len(ordered); j++ {
			s := ordered[j]
			if slices.Contains(s.Follows, old) || s.Acts() && (s.groupKind() != drift.File || s.footprint.wide || !s.footprint.present) {
				break
			}
			if slices.ContainsFunc(old.replacedBy, func(successor *Step) bool { return slices.Contains(successor.Follows, s) }) {
				to = j
			}
		}
		copy(ordered[i:], ordered[i+1:to+1])
		ordered[to] = old
	}
}

// MayInstall reports whether the step's action may bring a program to the host. runs reports whether the program is at or below a path.
func (s *Step) MayInstall(runs func(path string) bool) bool {
	if f := s.footprint; s.Acts() && f.present {
		return f.wide && s.Decision.Severity == drift.SeverityDrift || f.path != "" && runs(f.path)
	}
	return false
}
