package prune

import (
	"context"
	"maps"
	"path"
	"slices"
	"time"

	"gyrum.ai/engine/apply"
	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/subpath"
)

// successorPatience is how long a new service may take to listen before an old one returns.
const successorPatience = 20 * time.Second

// StandingRemovals returns the ids of those removals of a failed apply that have nothing to do with
// its failure. The other removals are to be put back. Stop what ServicesInTheWay names first.
func (p *Pruner) StandingRemovals(ctx context.Context, result *apply.Result) (ids []string) {
	if result.After == nil {
		return nil
	}

	unfinished := unfinishedItems(result)
	hasLostReplacement := slices.ContainsFunc(result.Executed.Items, func(it drift.Item) bool {
		return p.wasToStart(it) && hasFailed(result, it.Resource.ID)
	})

	var standing []drift.Item
	var returning []string // paths
	backends := p.returningServices(result)
	down := slices.Concat(servicesDown(result.After), slices.Collect(maps.Values(backends)))
	for _, it := range drift.Begun(result.Executed.Items) {
		if it.Pruned == "" {
			continue
		}

		r := p.Resource.OfItem(it)
		isConcerned := func(other drift.Item) bool { return p.concerns(ctx, other, it) }
		mayHaveNeeded := func(service string) bool { return r.PrunedLast || p.Judge.BelongsTo(ctx, it, service) }
		_, isBackend := backends[r.ID]
		isNeeded := slices.ContainsFunc(unfinished, isConcerned) || slices.ContainsFunc(down, mayHaveNeeded)
		if isBackend || !isService(&r) && (isNeeded || hasLostReplacement) {
			returning = append(returning, p.pathOfItem(it))
		} else {
			standing = append(standing, it)
		}
	}

	// A directory returns with its files, and a file with its directory.
	for _, it := range standing {
		own := p.pathOfItem(it)
		isNested := func(other string) bool { return subpath.Within(own, other) || subpath.Within(other, own) }
		if !slices.ContainsFunc(returning, isNested) {
			ids = append(ids, it.Resource.ID)
		}
	}
	return ids
}

// ServicesInTheWay returns the ids of the new units and projects of a failed apply that have to stop
// before the old ones return. It may wait for the new ones to listen.
func (p *Pruner) ServicesInTheWay(ctx context.Context, result *apply.Result) (ids []string) {
	ctx, cancel := context.WithTimeout(ctx, successorPatience)
	defer cancel()

	executed := drift.Begun(result.Executed.Items)
	mayHaveMovedClient := false
	var needed []string // by the services that work
	for _, it := range executed {
		if it.Action.Verb == drift.Start && !hasFailed(result, it.Resource.ID) {
			mayHaveMovedClient = mayHaveMovedClient || !p.wasToStart(it)
			needed = append(needed, p.Applied.StartedBy(unitOf(it))...)
		}
	}

	for _, old := range executed {
		if old.Pruned == "" {
			continue // the apply itself starts a declared unit again
		}

		was := p.State.switched[old.Resource.ID]
		isUnreplaced := hasFailed(result, old.Successors...)
		mayReturn := isUnreplaced
		var inTheWay []string
		for _, it := range executed {
			if !slices.Contains(old.Successors, it.Resource.ID) || it.Action.Verb == drift.Run {
				continue
			}
			works := !hasFailed(result, it.Resource.ID)
			if works && (!isUnreplaced || mayHaveMovedClient) {
				p.awaitListener(ctx, it, was)
			}

			listeners, isWorker := p.listenersOf(it)
			isBeside := len(listeners) > 0 && len(was.addresses) > 0 && !was.isTaken(listeners)
			switch {
			case works && was.isTaken(listeners):
				mayReturn = false
			case works && (!isWorker || slices.Contains(needed, unitOf(it))):
			case isBeside && mayHaveMovedClient: // perhaps only its probe is wrong
			default:
				inTheWay = append(inTheWay, it.Resource.ID)
			}
		}
		if mayReturn {
			ids = append(ids, inTheWay...)
		}
	}
	return ids
}

// ForgetFailures clears the failures of stopped units, so that they are new to the next apply.
func (p *Pruner) ForgetFailures(ctx context.Context, ids []string) {
	for _, id := range ids {
		r, _ := p.Resource(id)
		_ = p.Machine.Writing().Units.ResetFailed(ctx, r.Text("name")) // systemd knows no project or unloaded unit
	}
}

// awaitListener keeps an old service from taking its address from a successor that starts slowly.
func (p *Pruner) awaitListener(ctx context.Context, it drift.Item, old switched) {
	r := p.Resource.OfItem(it)
	probe, _ := host.HealthOf(&r) // the plan has reported an error
	mayBeStarting := path.Ext(unitOf(it)) == ".service" && probe == nil
	for mayBeStarting && len(old.addresses) > 0 && ctx.Err() == nil {
		_, isWorker := p.listenersOf(it)
		if !isWorker || old.isTaken(p.sockets().Listeners()) {
			return
		}
		time.Sleep(250 * time.Millisecond)
	}
}

// returningServices returns the names of the pruned units and projects that are to return, by id.
// A unit returns with the files and the data as the apply has left them, and its probe is not run.
// One that has stopped only because it is PartOf= a pruned unit stays down.
func (p *Pruner) returningServices(result *apply.Result) map[string]string {
	names := map[string]string{}
	listeners := p.sockets().Listeners()

	// systemd starts what a returning unit pulls in. Without a record, no later apply would stop that.
	var pulledIn []string
	for _, it := range result.After.Items {
		if drift.IsDown(it.Reason.Code) {
			pulledIn = append(pulledIn, p.Applied.StartedBy(unitOf(it))...)
		}
	}
	for range p.State.switched {
		for _, it := range drift.Begun(result.Executed.Items) {
			was := p.State.switched[it.Resource.ID]
			hasNoSuccessor := was.wasAtWork && len(it.Successors) == 0
			isMissed := len(was.addresses) > 0 || hasNoSuccessor || hasFailed(result, it.Successors...)
			returns := isMissed && !was.isTaken(listeners) || slices.Contains(pulledIn, unitOf(it))
			if it.Pruned != "" && returns {
				names[it.Resource.ID] = unitOf(it)
				pulledIn = append(pulledIn, was.pullsIn...)
			}
		}
	}
	return names
}

// hasFailed reports whether an apply has left one of some services failed, held back or down.
func hasFailed(result *apply.Result, ids ...string) bool {
	if result.After == nil {
		return true
	}
	isBroken := func(f *verdict.Finding) bool { return slices.Contains(ids, f.Resource) }
	isLeft := func(it drift.Item) bool {
		isOnlyOutdated := it.Result == nil && drift.IsRunning(it.Observed) && !drift.IsDown(it.Reason.Code)
		return slices.Contains(ids, it.Resource.ID) && !isOnlyOutdated
	}
	return slices.ContainsFunc(unfinishedItems(result), isLeft) || slices.ContainsFunc(result.After.Broken(), isBroken)
}

// unitOf returns the name of an item's unit, or "" for a project.
func unitOf(it drift.Item) string { return canonical.Members(it.Declared).Text("name") }

func isService(r *drift.Resource) bool { return r.Traits().OwnsA(drift.Unit) || livestate.IsProject(r) }

// unfinishedItems returns the resources that an apply has not brought in sync. A removal counts
// only if its own action has failed.
func unfinishedItems(result *apply.Result) (items []drift.Item) {
	for _, it := range result.Executed.Items {
		hasFailed := it.Result != nil && it.Result.Status == drift.Failed
		isHeldBack := it.HeldBack != "" && it.Pruned == ""
		if hasFailed || isHeldBack {
			items = append(items, it)
		}
	}

	for _, it := range result.After.Items {
		if it.Severity != drift.SeverityWarn && it.Pruned == "" {
			items = append(items, it)
		}
	}
	return items
}

// servicesDown returns the services that have gone down during an apply.
func servicesDown(after *drift.Report) (services []string) {
	if after.Verdict == nil {
		return nil
	}

	for _, finding := range after.Verdict.Findings {
		if finding.ServiceDown() != "" {
			services = append(services, finding.ServiceDown())
		}
	}
	return append(services, after.Verdict.Outages...)
}

// wasToStart reports whether an item is about a unit or a project that is to run, and did not.
func (p *Pruner) wasToStart(it drift.Item) bool {
	r := p.Resource.OfItem(it)
	return isService(&r) && drift.IsToStart(r.Text("state"), it.Observed)
}

// concerns reports whether an item is at or below the path of a removal, or is about a service that
// reads that path.
func (p *Pruner) concerns(ctx context.Context, it, removal drift.Item) bool {
	r := p.Resource.OfItem(it)
	kind, name := r.Owned()
	removed := p.pathOfItem(removal)
	switch {
	case it.Resource.ID == removal.Resource.ID || slices.Contains(it.BecauseOf, removal.Resource.ID):
		return true
	case kind == drift.Unit:
		return it.HasInput(removal) || p.Judge.BelongsTo(ctx, removal, name)
	case livestate.IsProject(&r):
		return subpath.Below(removed, r.Text("path"))
	case !kind.IsPath() || removed == "":
		return false
	}
	return subpath.Within(name, removed) || host.AreTestedTogether(ctx, p.Reader, name, removed)
}

// pathOfItem returns the path that the resource of an item owns, or "".
func (p *Pruner) pathOfItem(it drift.Item) string {
	r := p.Resource.OfItem(it)
	kind, name := r.Owned()
	if !kind.IsPath() {
		return ""
	}
	return path.Clean(name)
}
