package plan

import (
	"slices"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/history"
	"gyrum.ai/internal/system/livestate"
)

// orderRemovals moves the steps that prune something. A service stops as late as it can.
// Those with drift.Resource.PrunedLast or IsLastWayIn come last, unless an earlier step needs them.
func (o *Options) orderRemovals(ordered []*Step) []*Step {
	markRevocations(ordered)
	o.markLastLogins(ordered)
	o.markLastWayIn(ordered)
	if !slices.ContainsFunc(ordered, func(s *Step) bool { return s.Resource.Pruned != "" || s.IsLastWayIn }) {
		return ordered
	}

	isLast, isNeeded := map[*Step]bool{}, map[*Step]bool{}
	for _, s := range slices.Backward(ordered) {
		isLast[s] = (s.Resource.PrunedLast || s.IsLastWayIn) && !isNeeded[s]
		for _, earlier := range s.Follows {
			isNeeded[earlier] = isNeeded[earlier] || !isLast[s]
		}
	}
	first := slices.DeleteFunc(slices.Clone(ordered), func(s *Step) bool { return isLast[s] })
	for _, areJobs := range []bool{false, true} { // the stop of a job would take along what requires it
		for _, s := range ordered {
			if s.prunesService() && s.heldBackBy == "" && s.IsOneshot() == areJobs {
				first = o.placeStop(first, s)
			}
		}
	}
	return append(first, slices.DeleteFunc(ordered, func(s *Step) bool { return !isLast[s] })...)
}

// successorsOf returns the new units and projects of an old one's role, or else those of all roles.
// If the old one's role has a new unit, a real successor in an earlier role therefore starts before
// the old one stops, and its restarts while the port is in use can fail the apply.
func (o *Options) successorsOf(old *Step, steps []*Step) []*Step {
	var all, ofRole []*Step
	for _, s := range steps {
		hadFailed := s.Decision != nil && drift.IsFailing(s.Decision.Reason.Code)
		isOldFailure := hadFailed && len(s.changedInputs) == 0 &&
			baseline.SameDocument(o.LastDeclared[s.Resource.ID], s.Resource.View)
		if !drift.IsToStart(s.footprint.state, s.Observation.Observed) || !s.isService() || isOldFailure {
			continue
		}

		all = append(all, s)
		if slices.Contains(old.Resource.Roles(), s.Resource.Role) {
			ofRole = append(ofRole, s)
		}
	}
	if len(ofRole) > 0 {
		return ofRole
	}
	return all
}

// placeStop moves a stop to just before the first step that may need it, and lets it wait with that.
func (o *Options) placeStop(steps []*Step, stop *Step) []*Step {
	from := slices.Index(steps, stop)
	steps = slices.Delete(steps, from, from+1)
	successors := o.successorsOf(stop, steps)
	o.awaitSuccessors(stop, successors, steps)
	loaders := o.awaitLoaders(stop, steps)

	for i, s := range steps {
		isLater := i >= from && s.Acts() && !s.prunesService()
		mayNeedPort := len(successors) == 0 && (s.StartsUnit() || isLater && (s.isService() || s.footprint.wide))
		removesItsBasis := isLater && s.Decision.Verb == drift.Remove && s.footprint.kind != drift.File
		needsStop := removesItsBasis || slices.Contains(s.Follows, stop)
		if mayNeedPort {
			stop.replacedBy = append([]*Step{s}, loaders...)
		}
		if mayNeedPort || needsStop || slices.Contains(successors, s) || slices.Contains(loaders, s) {
			return slices.Insert(steps, i, stop)
		}
	}
	stop.Resource.PrunedLast = true
	return append(steps, stop)
}

// awaitLoaders returns the commands that may load the rules which the stop of a firewall would
// flush, and makes them its successors. Any command of its role may, unless it follows the last
// one that is known to change the firewall.
func (o *Options) awaitLoaders(stop *Step, steps []*Step) []*Step {
	if !o.FirewallUsers[stop.Resource.ID] || !stop.runs() {
		return nil
	}

	var loaders, possible []*Step
	for _, s := range steps {
		isKnown := o.FirewallUsers[s.Resource.ID]
		isOfRole := slices.Contains(stop.Resource.Roles(), s.Resource.Role)
		if !s.Acts() || s.Decision.Verb != drift.Run || (!isKnown && !isOfRole) {
			continue
		}

		possible = append(possible, s)
		if isKnown {
			loaders = possible
		}
	}

	if loaders == nil {
		loaders = possible
	}

	for _, s := range loaders {
		stop.successors = append(stop.successors, s.Resource.ID)
		stop.replacedBy = append(stop.replacedBy, s)
	}
	return loaders
}

// awaitSuccessors ties the stop of a running unit to the new ones. Their failure ends the apply only
// if all can then work as before, also after a boot. Otherwise the later steps may keep a site up.
// A new unit of another role never ends it, because it may have nothing to do with the old one.
// An early end can separate changes that belong together, such as a database's new password and the
// application's file with it, and the successor then gets no second start.
func (o *Options) awaitSuccessors(s *Step, successors, steps []*Step) {
	old := drift.Item{Declared: o.LastDeclared[s.Resource.ID], ChangedInputs: s.changedInputs}
	var ofRunning []string // the services that the plan restarts or reloads, and their inputs
	for _, other := range steps {
		if other.Acts() && other.Decision.Verb == drift.Start && other.runs() {
			ofRunning = slices.Concat(ofRunning, other.changedInputs, []string{other.Resource.ID})
		}
	}

	var hasChangedService, isOutdated bool
	for _, other := range steps {
		if other.Acts() && other.Resource.Pruned == "" {
			kind := history.KindOf(&other.Resource)
			isOutdated = isOutdated || kind == history.Download || kind == history.Checkout || old.HasInput(other.item(""))
			hasChangedService = hasChangedService || slices.Contains(ofRunning, other.Resource.ID)
		}
		if !slices.Contains(successors, other) || !s.runs() {
			continue
		}

		if slices.Contains(s.Resource.Roles(), other.Resource.Role) {
			other.endsApply = !hasChangedService && !isOutdated
			s.endsApply = s.endsApply || !hasChangedService
		}
		s.successors = append(s.successors, other.Resource.ID)
		if s.endsApply || other == successors[0] {
			s.replacedBy = append(s.replacedBy, other)
			other.Follows = append(other.Follows, s)
		}
	}
}

// announceEnds notes under each successor whether its failure ends the apply.
func announceEnds(steps []*Step) {
	for _, s := range steps {
		if s.endsApply && s.Resource.Pruned == "" && s.heldBackBy == "" {
			s.remark("if this fails, the apply ends here")
		}
	}
}

func (s *Step) isService() bool { return s.IsUnit() || livestate.IsProject(&s.Resource) }

func (s *Step) prunesService() bool { return s.Resource.Pruned != "" && s.isService() && s.Acts() }

func (s *Step) runs() bool { return drift.IsRunning(s.Observation.Observed) }
