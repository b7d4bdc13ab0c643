package apply

import (
	"encoding/json"
	"slices"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
)

// startedEarly is the reason of a restart that takes the place of a planned start.
const startedEarly = "its package started it before the actions that precede its start"

// hasStartedEarly reports whether a package has started a service that the plan starts only after
// further changes. now is its step as it is just before the action.
func (r *run) hasStartedEarly(now *plan.Step) bool {
	if r.pass.isLoadingLate || !now.IsUnit() || !r.startsStopped(now.Resource.ID) || !isRestartable(now) {
		return false
	}

	mayHaveMissed := isPackaged(stateOf(now)) && r.hasActedAfterPackage(&now.Resource)
	return mayHaveMissed || r.isLoadDue(now) && r.mayRestart(now)
}

// isRestartable reports whether a step is that of a service which may be started twice.
func isRestartable(s *plan.Step) bool {
	unit := stateOf(s)
	// A package's oneshot service that can reload holds a configuration, or stands for its
	// instances. Any other is a command, which must not run twice.
	isCommand := s.IsOneshot() && !(unit.CanReload && isPackaged(unit))
	return unit.ServiceType != "" && unit.CanStop && !isCommand
}

func isPackaged(unit host.UnitState) bool {
	return unit.AliasOf != "" || !unitfile.Local(unit.Fragment) // packages put aliases into /etc
}

// startsStopped reports whether the plan of the pass starts a unit that was missing or stopped.
func (r *run) startsStopped(id string) bool {
	for _, s := range r.pass.todo {
		if s.Resource.ID == id && s.StartsUnit() {
			return slices.Contains([]string{"inactive", "failed"}, stateOf(s).ActiveState)
		}
	}
	return false
}

// hasActedAfterPackage reports whether the run has changed something that a new service may read,
// or has freed a port that it may have missed. It is unknown which package has brought the service.
// So stops and the actions of its own roles count from the first package on, and all others from
// the last one.
func (r *run) hasActedAfterPackage(service *drift.Resource) bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	roles := service.Roles()
	var hasInstalled, hasActed bool
	for _, s := range slices.Concat(r.begun, r.pendingPredecessors(service.ID)) {
		switch {
		case s.Resource.Traits().OwnsA(drift.Package):
			hasInstalled = true
			hasActed = false
		case !hasInstalled:
		case s.Decision.Verb == drift.Stop && drift.IsRunning(s.Observation.Observed):
			return true
		case s.IsUnit():
		case slices.ContainsFunc(s.Resource.Roles(), func(role string) bool { return slices.Contains(roles, role) }):
			return true
		default:
			hasActed = true
		}
	}
	return hasActed
}

// pendingPredecessors returns the stops that make way for a unit and have not begun, such as one in
// the unit's own group. The caller holds mu.
func (r *run) pendingPredecessors(id string) (stops []*plan.Step) {
	for _, s := range r.pass.todo {
		isPredecessor := slices.Contains(r.items[r.pass.index[s]].Successors, id)
		if isPredecessor && !slices.Contains(r.begun, s) {
			stops = append(stops, s)
		}
	}
	return stops
}

// stateOf returns what a unit's step has observed.
func stateOf(s *plan.Step) (state host.UnitState) {
	_ = json.Unmarshal(s.Observation.Facts, &state) // facts of another form are not a unit's
	return state
}
