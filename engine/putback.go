package engine

import (
	"context"
	"maps"
	"path"
	"slices"
	"time"

	"gyrum.ai/engine/apply"
	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/drift/canonical"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/internal/backend/livestate"
	"gyrum.ai/engine/internal/backend/ports"
	"gyrum.ai/internal/services"
	"gyrum.ai/internal/subpath"
)

// successorPatience is how long a new service may take to open a port before an old one returns.
const successorPatience = 20 * time.Second

// StandingRemovals returns the ids of those removals of a failed apply that have nothing to do with
// its failure. The other removals are to be put back. If they include a backend, it first waits
// for the new services to open their ports.
func (e *Engine) StandingRemovals(ctx context.Context, result *apply.Result) (ids []string) {
	if result.After == nil {
		return nil
	}

	unfinished := unfinishedItems(result)
	hasLostReplacement := slices.ContainsFunc(result.Executed.Items, func(it drift.Item) bool {
		isSame := func(other drift.Item) bool { return other.Resource.ID == it.Resource.ID }
		return e.wasToStart(it) && slices.ContainsFunc(unfinished, isSame)
	})
	if hasLostReplacement {
		return nil
	}

	var standing []drift.Item
	var returning []string // paths
	backends := e.neededBackends(ctx, result, unfinished)
	down := slices.Concat(servicesDown(result.After), slices.Collect(maps.Values(backends)))
	for _, it := range executedOf(result.Executed.Items) {
		if it.Pruned == "" {
			continue
		}

		r := e.resourceOfItem(it)
		isConcerned := func(other drift.Item) bool { return e.concerns(ctx, other, it) }
		mayHaveNeeded := func(service string) bool { return r.PrunedLast || e.belongsTo(ctx, it, service) }
		_, isBackend := backends[r.ID]
		if isBackend || slices.ContainsFunc(unfinished, isConcerned) || slices.ContainsFunc(down, mayHaveNeeded) {
			returning = append(returning, e.pathOfItem(it))
		} else {
			standing = append(standing, it)
		}
	}

	mayWait := len(backends) > 0 && len(servicesDown(result.After)) == 0
	if mayWait {
		e.awaitSuccessors(ctx, result.Executed.Items)
	}

	// A directory returns with its files, and a file with its directory.
	for _, it := range standing {
		own := e.pathOfItem(it)
		isNested := func(other string) bool { return subpath.Within(own, other) || subpath.Within(other, own) }
		if !slices.ContainsFunc(returning, isNested) {
			ids = append(ids, it.Resource.ID)
		}
	}
	return ids
}

// awaitSuccessors waits until the services that an apply has newly started listen on a port.
// Otherwise a unit that returns could take its old port from a successor that starts slowly.
func (e *Engine) awaitSuccessors(ctx context.Context, executed []drift.Item) {
	if e.config.Machine != nil {
		return // only this machine's ports can be read
	}

	var units []string
	for _, it := range executedOf(executed) {
		r := e.resourceOfItem(it)
		_, name := r.Owned()
		probe, _ := host.HealthOf(&r) // the start has waited for it
		mayBeStarting := e.wasToStart(it) && path.Ext(name) == ".service" && probe == nil
		if mayBeStarting {
			units = append(units, name)
		}
	}

	ctx, cancel := context.WithTimeout(ctx, successorPatience)
	defer cancel()
	for _, unit := range units {
		for ctx.Err() == nil && ports.RunsWithoutPort(ctx, unit) {
			time.Sleep(250 * time.Millisecond)
		}
	}
}

// neededBackends returns the names of the pruned units and projects, by id, to which a service
// with its old configuration may still connect.
func (e *Engine) neededBackends(ctx context.Context, result *apply.Result, unfinished []drift.Item) map[string]string {
	names := map[string]string{}
	for _, it := range executedOf(result.Executed.Items) {
		r := e.resourceOfItem(it)
		mayConnect := func(other drift.Item) bool { return e.mayConfigureClient(ctx, other, r.Role) }
		_, name := r.Owned()
		mayHaveClients := isService(&r) && path.Ext(name) != ".timer"
		isNeeded := it.Pruned != "" && mayHaveClients && slices.ContainsFunc(unfinished, mayConnect)
		if isNeeded {
			names[r.ID] = name
		}
	}
	return names
}

// mayConfigureClient reports whether an item is about a service, a command that reacts to a change,
// a path of a role, or a file of a service that the catalog need not declare.
func (e *Engine) mayConfigureClient(ctx context.Context, it drift.Item, role string) bool {
	r := e.resourceOfItem(it)
	kind, name := r.Owned()

	// Within one role, even sshd may have a backend, such as a server for its keys.
	isUnrelated := r.Role != role && hasNoBackends(kind, name)
	if isUnrelated {
		return false
	}

	isConfiguration := kind.IsPath() && (r.Role == role || host.IsTested(ctx, e.reader, name))
	return isService(&r) || len(inputsOf(&r, "run_on")) > 0 || isConfiguration
}

// hasNoBackends reports whether a unit or a path is that of a known service without backends.
func hasNoBackends(kind drift.ThingKind, name string) bool {
	for _, s := range services.All() {
		isItsUnit := kind == drift.Unit && s.RunsIn(name)
		isItsFile := kind.IsPath() && s.Covers(path.Clean(name))
		if isItsUnit || isItsFile {
			return s.HasNoBackends
		}
	}
	return false
}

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
func (e *Engine) wasToStart(it drift.Item) bool {
	r := e.resourceOfItem(it)
	was := canonical.Members(it.Observed)
	if livestate.IsProject(&r) {
		return r.Text("state") == "up" && was.Text("state") != "up"
	}
	return r.Traits().OwnsA(drift.Unit) && r.Text("state") == "started" && string(was.Get("active")) != "true"
}

// concerns reports whether an item is at or below the path of a removal, or is about a service that
// reads that path.
func (e *Engine) concerns(ctx context.Context, it, removal drift.Item) bool {
	r := e.resourceOfItem(it)
	kind, name := r.Owned()
	removed := e.pathOfItem(removal)
	switch {
	case it.Resource.ID == removal.Resource.ID || slices.Contains(it.BecauseOf, removal.Resource.ID):
		return true
	case kind == drift.Unit:
		return it.HasInput(removal) || e.belongsTo(ctx, removal, name)
	case livestate.IsProject(&r):
		return subpath.Below(removed, r.Text("path"))
	case !kind.IsPath() || removed == "":
		return false
	}
	return subpath.Within(name, removed) || host.AreTestedTogether(ctx, e.reader, name, removed)
}

// pathOfItem returns the path that the resource of an item owns, or "".
func (e *Engine) pathOfItem(it drift.Item) string {
	r := e.resourceOfItem(it)
	kind, name := r.Owned()
	if !kind.IsPath() {
		return ""
	}
	return path.Clean(name)
}
