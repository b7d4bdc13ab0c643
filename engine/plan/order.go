package plan

import (
	"cmp"
	"encoding/json"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
)

// order returns the steps that have an item, in the order of execution. That is the order of the manifests, with these exceptions:
//   - A unit that starts, restarts or is enabled comes right behind the last step that changes one of its inputs, so that it starts
//     once and with all of them. So does a command with run_on.
//   - A folder that is removed comes right behind the last step that takes something out of it.
//   - A user or a group comes behind the step by which another one gives up its id.
//   - A user that is removed comes behind the units that stop.
//   - A service that starts comes behind the mounts of local file systems.
//   - Live state comes behind its inputs, as a database behind its owner.
//   - What may rely on a step that waits for others waits too.
func order(steps []*Step, target *Target) []*Step {
	q := &queue{target: target, pending: map[*Step]int{}, waitFor: map[*Step][]*Step{}, roles: map[string][]string{}}
	changes, ending := ChangesOf(steps), unitsThatEnd(steps)
	mounts := slices.DeleteFunc(slices.Clone(steps), func(s *Step) bool { return s.footprint.mount == "" })
	for _, s := range steps {
		if s.Acts() && (slices.Contains([]drift.Verb{drift.Start, drift.Enable, drift.Remove, drift.Run}, s.Decision.Verb) || isAccount(s.footprint.kind) || s.isLiveState()) {
			q.putBehind(s, append(ending.definedBy(s), q.awaited(s, changes, steps)...))
			q.orderBehind(s, slices.Concat(mountsBefore(s, mounts), stopsBefore(s, steps)))
		}
	}
	for _, s := range steps {
		if !s.reported() {
			continue
		}
		if q.mustWait(s, q.waiting) {
			q.waiting = append(q.waiting, s)
			continue
		}
		q.place(s)
	}
	for len(q.waiting) > 0 {
		// These steps wait for each other. An account that gives up its id may come after a command which relies on the account that
		// takes it. Only the second one really needs the other, so the id is given up first.
		i := slices.IndexFunc(q.waiting, func(w *Step) bool { return isAccount(w.footprint.kind) && q.pending[w] == 0 && len(q.waitFor[w]) > 0 })
		if i < 0 {
			// A unit is to start with an input that comes after a command which relies on the unit. The unit starts without the input,
			// and the next pass restarts it.
			i = q.firstUnitThatCanStart()
		}
		q.place(q.take(max(0, i)))
	}
	return q.ordered
}

// queue puts steps in order. A step waits until those that it must come behind are placed.
type queue struct {
	target  *Target
	ordered []*Step
	waiting []*Step             // in the order of the manifests
	pending map[*Step]int       // how many steps must still come before this one
	waitFor map[*Step][]*Step   // the steps that come behind this one
	roles   map[string][]string // a role to the roles whose steps it relies on
}

// putBehind has s wait for other steps.
func (q *queue) putBehind(s *Step, others []*Step) {
	slices.SortFunc(others, func(a, b *Step) int { return cmp.Compare(a.position, b.position) })
	others = slices.Compact(others)
	for _, other := range others {
		q.waitFor[other] = append(q.waitFor[other], s)
	}
	q.pending[s] = len(others)
	s.Follows = append(s.Follows, others...)
}

// orderBehind has s wait for other steps that it may not need, so that their failure does not hold it back.
func (q *queue) orderBehind(s *Step, others []*Step) {
	for _, other := range others {
		if !slices.Contains(q.waitFor[other], s) {
			q.waitFor[other] = append(q.waitFor[other], s)
			q.pending[s]++
		}
	}
}

// mustWait reports whether s waits for a step that is not placed, or needs or relies on one of those before it that wait.
func (q *queue) mustWait(s *Step, before []*Step) bool {
	return q.pending[s] > 0 || slices.ContainsFunc(before, func(other *Step) bool { return slices.Contains(s.Follows, other) || q.reliesOn(s, other) })
}

// mayNeed reports whether a step may need what an earlier one does, although no record says so. A command may need each unit before
// it, units, packages and commands each account, and everything may need the commands before it.
func (s *Step) mayNeed(earlier *Step) bool {
	if isAccount(earlier.footprint.kind) {
		return earlier.footprint.present && (s.footprint.wide || s.Decision.Verb == drift.Start)
	}
	isPathOrPackage := s.footprint.path != "" || s.footprint.kind == drift.Package
	if slices.Contains(earlier.Observation.Inputs, s.Resource.ID) && (s.Decision.Verb == drift.Run || !isPathOrPackage) {
		return false // the earlier step names a command, or other state without content, as its input
	}
	mayUseUnit := s.Decision.Verb == drift.Run && earlier.StartsUnit()
	return earlier.Decision.Verb == drift.Run || mayUseUnit
}

// reliesOn reports whether s may need what an earlier step of its role, or of one that its role requires, does.
func (q *queue) reliesOn(s, earlier *Step) bool {
	if !s.Acts() || earlier.Decision == nil || !s.mayNeed(earlier) {
		return false
	}
	return q.hasRoleOf(s, earlier)
}

// hasRoleOf reports whether s has the role of another step, or requires it.
func (q *queue) hasRoleOf(s, earlier *Step) bool {
	roles, known := q.roles[s.Resource.Role]
	if !known {
		roles = append([]string{s.Resource.Role, BaseRole}, q.target.Required(s.Resource.Role)...)
		q.roles[s.Resource.Role] = roles
	}
	return slices.ContainsFunc(earlier.Resource.Roles(), func(role string) bool { return slices.Contains(roles, role) })
}

// place puts a step next, and behind it those that waited for nothing else.
func (q *queue) place(s *Step) {
	for s != nil {
		q.ordered = append(q.ordered, s)
		for _, behind := range q.waitFor[s] {
			q.pending[behind]--
		}
		s = nil
		for i, w := range q.waiting {
			if !q.mustWait(w, q.waiting[:i]) {
				s = q.take(i)
				break
			}
		}
	}
}

// firstUnitThatCanStart returns the index of the first waiting step that starts a unit and relies on none of those before it, or -1.
func (q *queue) firstUnitThatCanStart() int {
	for i, s := range q.waiting {
		isBehindAnother := slices.ContainsFunc(q.waiting[:i], func(other *Step) bool { return q.reliesOn(s, other) })
		if s.StartsUnit() && !isBehindAnother {
			return i
		}
	}
	return -1
}

// take removes a waiting step from the queue.
func (q *queue) take(i int) *Step {
	s := q.waiting[i]
	q.waiting = slices.Delete(q.waiting, i, i+1)
	return s
}

// StartsUnit reports whether the action starts a unit that does not run yet.
func (s *Step) StartsUnit() bool {
	if s.Decision == nil || s.Decision.Verb != drift.Start {
		return false
	}
	var params struct {
		Restart bool `json:"restart"`
		Reload  bool `json:"reload"`
	}
	_ = json.Unmarshal(OrNull(s.Decision.Params), &params) // the parameters were checked when the plugin answered
	return !params.Restart && !params.Reload
}

// IsOneshot reports whether the step has observed a service of Type=oneshot.
func (s *Step) IsOneshot() bool {
	var facts struct {
		ServiceType string `json:"service_type"`
	}
	_ = json.Unmarshal(OrNull(s.Observation.Facts), &facts) // facts of another form are not a unit's
	return facts.ServiceType == "oneshot"
}

// endingUnits are the steps that stop or disable a unit, by the names that the unit's file can have.
type endingUnits map[string][]*Step

func unitsThatEnd(steps []*Step) endingUnits {
	units := endingUnits{}
	for _, s := range steps {
		if s.footprint.unit == "" || !s.Acts() || s.Decision.Verb != drift.Stop && s.Decision.Verb != drift.Disable {
			continue
		}
		for _, d := range unitfile.Definitions(s.footprint.unit) {
			if !d.DropIn {
				units[d.Name] = append(units[d.Name], s)
			}
		}
	}
	return units
}

// definedBy returns the steps that stop or disable a unit whose file the step s removes. They come first: systemd finds the links
// that enable a unit by the unit's file. Without the file it leaves them dangling, and they enable whatever comes next under that
// name.
func (u endingUnits) definedBy(s *Step) []*Step {
	if d, ok := unitfile.DefinitionAt(s.footprint.path); ok && !d.DropIn && s.Decision.Verb == drift.Remove {
		return slices.Clone(u[d.Name])
	}
	return nil
}
