package plan

import (
	"context"
	"encoding/json"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/tool"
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
			} else if retires && s.Resource.Pruned == "" {
				retiring = append(retiring, s)
			}
		}
	}
	for _, old := range retiring {
		for _, s := range arriving {
			if !s.mayReplace(old) {
				continue
			}
			old.replacedBy = append(old.replacedBy, s)
			if old.runs() && old.Decision.Verb == drift.Stop {
				old.successors = append(old.successors, s.Resource.ID)
			}
		}
	}
	for _, s := range steps {
		if s.IsUnit() {
			linkInputs(s, files)
		}
	}
}

func (s *Step) unitStem() string {
	return strings.TrimSuffix(s.footprint.unit, path.Ext(s.footprint.unit))
}

func (s *Step) mayReplace(old *Step) bool {
	return s.unitStem() == old.unitStem() || slices.Contains(old.Resource.Roles(), s.Resource.Role)
}

// keepForSkipped holds back a retiring unit if the selection leaves out its successor, unless --only names the unit itself.
func keepForSkipped(ctx context.Context, o *Options, observer Observer, steps []*Step) {
	keeps := o.Selection.Keeper()
	for _, old := range steps {
		if !old.IsUnit() || slices.Contains(o.Selection.Only, old.Resource.ID) {
			continue
		}
		if _, retires := old.unitTransition(); !retires {
			continue
		}
		for _, r := range o.Target.Resources {
			if r.Type != old.Resource.Type || keeps(r) {
				continue
			}
			successor := &Step{Resource: r, footprint: footprintOf(r, o.Type(r.Type))}
			if !successor.mayReplace(old) {
				continue
			}
			observeType(ctx, observer, r.Type, []*Step{successor})
			if arrives, _ := successor.unitTransition(); arrives {
				old.heldBackBy = r.ID
				old.remark("this run leaves out its successor; " +
					"to retire it anyway, use --only " + tool.ShellQuote(old.Resource.ID))
				break
			}
		}
	}
}

// Unreplaced returns the failed successor of a retiring unit, and a step that declares the unit as it was. Both are nil if another
// successor may have taken its place.
func (s *Step) Unreplaced(failed func(*Step) bool) (successor, before *Step) {
	if !s.IsUnit() || len(s.replacedBy) == 0 {
		return nil, nil
	}
	successors := s.replacedBy
	if i := slices.IndexFunc(successors, func(n *Step) bool { return n.unitStem() == s.unitStem() }); i >= 0 {
		successors = successors[i : i+1]
	}
	var was struct{ Active, Enabled bool }
	var declared map[string]json.RawMessage
	if slices.ContainsFunc(successors, func(n *Step) bool { return !failed(n) }) ||
		json.Unmarshal(s.Observation.Observed, &was) != nil || json.Unmarshal(s.Resource.Declared, &declared) != nil {
		return nil, nil
	}
	if was.Active && declared["state"] != nil {
		declared["state"] = json.RawMessage(`"started"`)
	}
	if was.Enabled && declared["enabled"] != nil {
		declared["enabled"] = json.RawMessage("true")
	}
	if declared["masked"] != nil {
		declared["masked"] = json.RawMessage("false")
	}
	before = &Step{Resource: s.Resource, position: s.position, footprint: s.footprint, Derived: true}
	before.Resource.Declared, _ = json.Marshal(declared) // every value is valid JSON
	before.Resource.View = before.Resource.Declared      // a unit has neither contents nor secrets
	return successors[0], before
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
			if slices.Contains(s.Follows, old) || s.Acts() && (!s.footprint.kind.IsPath() || s.footprint.wide || !s.footprint.present) {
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
