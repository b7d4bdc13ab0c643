package engine

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/sshdconfig"
	"gyrum.ai/internal/record/leftover"
	"gyrum.ai/internal/util/canonical"
)

// Leftovers returns what the catalog no longer declares and is still on the host.
func (e *Engine) Leftovers(ctx context.Context) (leftover.Report, error) {
	dropped, removable, err := e.Applied().Leftovers(e.target.Host, e.target.Resources, sync.OnceValue(e.Declared))
	if err != nil {
		return leftover.Report{}, err
	}
	report := leftover.Report{Dropped: dropped, AllStay: len(removable) == 0}
	remains, effects, err := e.observeAccess(ctx)
	e.Applied().MarkLastLogins(remains, e.target.Resources)
	pruned := slices.Collect(maps.Values(e.pruning.keys))
	for i, r := range remains {
		if r.IsClosed && baseline.AccessOf(&r.Earlier) == baseline.Account {
			report.Access = append(report.Access, e.openSession(&r.Earlier)...)
		}
		if effects[i] == isRetained && !e.declares(r.Earlier.ID) { // the item of a removal has that warning
			report.Access = append(report.Access, leftover.Access{ID: r.Earlier.ID, HeldBy: r.Earlier.Text("user")})
		}
		if effects[i] != works && effects[i] != mayWork {
			continue
		}
		if r.Copy != nil {
			report.Access = append(report.Access, e.accessOfCopy(r))
			continue
		}
		access := leftover.Access{ID: r.Earlier.ID, IsUnit: baseline.AccessOf(&r.Earlier) == baseline.RunningUnit, IsUnverified: effects[i] == mayWork}
		access.IsInFile = baseline.AccessOf(&r.Earlier) == baseline.LoginLines
		if slices.Contains(pruned, r.Key) {
			access.EndedBy = leftover.Apply
		} else if slices.Contains(removable, r.Key) {
			access.EndedBy = leftover.Cleanup
		} else {
			access.IsLastLogin = r.IsLastLogin
		}
		if r.HasReturned && access.EndedBy == "" {
			report.Access = append(report.Access, leftover.Access{ID: r.Earlier.ID, HasReturned: true})
			continue
		}
		if e.declares(access.ID) && baseline.AccessOf(&r.Earlier) == baseline.SSHKey {
			access.EarlierKey = e.earlierKey(&r.Earlier)
		}
		if len(r.Lines) == 0 || hasSecrets(&r.Earlier) {
			report.Access = append(report.Access, access)
			continue
		}
		for _, line := range r.Lines {
			access.Line = line
			report.Access = append(report.Access, access)
		}
	}

	fields, unread := e.droppedFields()
	accepted := drift.Accepted(e.declared.AcceptedDifferences())
	report.Access = slices.DeleteFunc(append(report.Access, fields...), func(a leftover.Access) bool {
		return accepted.Reason(drift.DroppedAccess, a.ID) != ""
	})
	return report, errors.Join(err, unread)
}

// hasSecrets reports whether a stored declaration has a secret in its content, or as its content.
func hasSecrets(r *drift.Resource) bool {
	return r.Field("secrets") != nil || canonical.Members(r.Field("content")).Get("secret_ref") != nil
}

// earlierKey returns the line of a dropped SSH key if its id now stands for another one.
func (e *Engine) earlierKey(earlier *drift.Resource) string {
	if now, _ := e.Resource(earlier.ID); now.Pruned != "" {
		return ""
	}
	return earlier.Text("key")
}

// MayDropAccess reports whether Leftovers can name any access. If not, a caller that wants only that need not read the journal.
func (e *Engine) MayDropAccess() bool {
	fields, _ := e.droppedFields() // Leftovers reports the error
	return !e.dropsNoAccess.Load() || len(fields) > 0
}

// reportsAccess reports whether the engine has the whole catalog of a real host.
func (e *Engine) reportsAccess() bool {
	return !e.config.Partial && !e.config.Image && e.tape == nil && e.patch == nil
}

// droppedAccess returns the access that the catalog no longer declares, also if the target prunes it.
func (e *Engine) droppedAccess() ([]undo.Remains, error) {
	if !e.reportsAccess() || e.dropsNoAccess.Load() {
		return nil, nil
	}
	own := e.target.Resources
	if len(e.pruning.keys) > 0 {
		own = slices.DeleteFunc(slices.Clone(own), func(r drift.Resource) bool { return r.Pruned != "" })
	}
	declared := sync.OnceValue(func() func(drift.ThingKind, string) bool { return e.declaredBy(own) })
	remains, err := e.Applied().DroppedAccess(e.target.Host, own, declared)
	if len(remains) > 0 {
		owners := e.owners()
		remains = slices.DeleteFunc(remains, func(r undo.Remains) bool { return e.isOfOtherCatalog(owners, r.Key) })
	}
	e.dropsNoAccess.Store(err == nil && len(remains) == 0)
	slices.SortStableFunc(remains, func(a, b undo.Remains) int {
		return cmp.Compare(baseline.AccessOf(&a.Earlier), baseline.AccessOf(&b.Earlier))
	})
	return remains, err
}

// effect is whether dropped access still works.
type effect int

const (
	isGone effect = iota
	works
	// mayWork is for what could not be observed.
	mayWork
	// isDormant is for what may work again, as when its server starts or its user is unlocked.
	isDormant
	// isRetained is for a membership that only running processes still have.
	isRetained
)

// observeAccess returns the dropped access, and the present effect of each.
func (e *Engine) observeAccess(ctx context.Context) ([]undo.Remains, []effect, error) {
	remains, err := e.droppedAccess()
	effects := make([]effect, len(remains))
	declared := sync.OnceValue(e.Declared)
	batches := map[string][]int{}
	hasID := map[string]bool{}
	var copies []int
	for i, r := range remains {
		switch {
		case r.Copy != nil:
			effects[i] = works
			copies = append(copies, i)
		case r.IsClosed:
			effects[i] = isDormant
		case baseline.AccessOf(&r.Earlier) == baseline.Account || len(r.Lines) > 0:
			effects[i] = works
		case baseline.AccessOf(&r.Earlier) == baseline.LoginLines:
			effects[i] = mayWork
		case !e.isInDeclaredFile(&r.Earlier, declared):
			// Two keys can have one id, and a declared resource is hidden while its id is observed.
			batch := r.Earlier.Type
			now, isInTarget := e.Resource(r.Earlier.ID)
			isDeclared := isInTarget && now.Pruned == ""
			if isDeclared || hasID[r.Earlier.ID] {
				batch = r.Key
			}
			hasID[r.Earlier.ID] = true
			batches[batch] = append(batches[batch], i)
		}
	}

	for _, indexes := range batches {
		var earlier []drift.Resource
		for _, i := range indexes {
			earlier = append(earlier, remains[i].Earlier)
		}
		for n, look := range e.observeEarlier(ctx, removedForms(earlier)) {
			effects[indexes[n]] = look.effect()
		}
	}
	for _, i := range e.ignoredCopies(ctx, remains, copies) {
		effects[i] = isDormant
	}
	return remains, effects, err
}

// isInDeclaredFile reports whether a resource is an SSH key in a file whose whole content the
// catalog declares, or in a declared line or block of its file.
func (e *Engine) isInDeclaredFile(key *drift.Resource, declared func() func(drift.ThingKind, string) bool) bool {
	file := e.reader.KeyFile(key)
	if file == "" {
		return false
	}

	blob := sshdconfig.KeyBlob(key.Text("key"))
	hasKey := func(r drift.Resource) bool {
		isThere := blob != "" && r.Text("state") != "absent" && strings.Contains(r.Text("line")+r.Text("block"), blob)
		return isThere && e.nameOf(r.Owned()) == e.nameOf(drift.File, file)
	}
	return declared()("", "the content of "+file) || slices.ContainsFunc(e.target.Resources, hasKey)
}

// removedForms returns the resources as they would be declared to end their access.
func removedForms(resources []drift.Resource) []drift.Resource {
	resources = slices.Clone(resources)
	for i := range resources {
		r := &resources[i]
		if r.Traits().OwnsA(drift.Unit) {
			setFields(r, map[string]any{"state": "stopped", "enabled": nil, "restart_on": nil, "reload_on": nil, "health": nil, "validate": nil})
		} else {
			setFields(r, map[string]any{"state": "absent", "password": nil})
		}
	}
	return resources
}

// look is what a plugin says about a resource that is not in the target.
type look struct {
	drift.DiffInput
	decision  *drift.Decision
	isDecided bool
}

func (l look) isKnown() bool { return l.isDecided && (l.decision == nil || l.decision.Blocked == "") }

// effect is for a look at one of removedForms.
func (l look) effect() effect {
	observed := canonical.Members(l.Observation.Observed)
	switch {
	case !l.isDecided:
		return mayWork
	case l.decision != nil && l.decision.Reason.Code == drift.GroupRetained:
		return isRetained
	case l.decision.IsMatch() || l.decision.Reason.Code == "program-missing":
		return isGone
	case l.Resource.Traits().OwnsA(drift.Unit) && !drift.IsRunning(l.Observation.Observed):
		return isGone
	case l.decision.Reason.Code == "server-stopped" || string(observed.Get("login")) == "false" || string(observed.Get("locked")) == "true":
		return isDormant
	}
	return works
}

// observeEarlier observes resources with different ids beside those of the target, and returns a look for each.
func (e *Engine) observeEarlier(ctx context.Context, earlier []drift.Resource) []look {
	if len(earlier) == 0 {
		return nil
	}
	others := slices.DeleteFunc(slices.Clone(e.target.Resources), func(r drift.Resource) bool {
		return slices.ContainsFunc(earlier, func(old drift.Resource) bool { return old.ID == r.ID })
	})
	reader := e.newReader(append(others, earlier...))
	defer reader.CloseFolders()
	observer := e.store.Reading(ctx, reader, plugin.Restricted(e.catalog.restrictions))

	looks := make([]look, len(earlier))
	byType := map[string][]*look{}
	for i, r := range earlier {
		looks[i].Resource = r
		byType[r.Type] = append(byType[r.Type], &looks[i])
	}
	for typ, ofType := range byType {
		decide(ctx, observer, typ, ofType)
	}
	return looks
}

// decide completes looks that have their resources. Those that cannot be observed stay undecided.
func decide(ctx context.Context, observer *plugin.Reading, typ string, looks []*look) {
	var resources []drift.Resource
	for _, l := range looks {
		resources = append(resources, l.Resource)
	}
	observations, err := observer.Observe(ctx, typ, resources)
	if err != nil || len(observations) != len(looks) {
		return
	}

	var observed []*look
	var inputs []drift.DiffInput
	for i, l := range looks {
		if observations[i].Unobservable == nil {
			l.Observation = observations[i]
			observed = append(observed, l)
			inputs = append(inputs, l.DiffInput)
		}
	}
	decisions, err := observer.Diff(ctx, typ, inputs)
	if err != nil || len(decisions) != len(observed) {
		return
	}

	for i, l := range observed {
		l.decision = decisions[i]
		l.isDecided = true
	}
}
