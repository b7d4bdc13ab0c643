package prune

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/sshdconfig"
	"gyrum.ai/internal/record/leftover"
	"gyrum.ai/internal/util/canonical"
)

// Leftovers returns what the catalog no longer declares and is still on the host.
func (p *Pruner) Leftovers(ctx context.Context) (leftover.Report, error) {
	left, err := p.Applied.Leftovers(p.Target.Host, p.Target.Resources, sync.OnceValue(p.Declared))
	if err != nil {
		return leftover.Report{}, err
	}
	report := leftover.Report{Dropped: left.Dropped, AllStay: len(left.Removable) == 0, HasAdopted: left.HasAdopted}
	remains, effects, err := p.observeAccess(ctx)
	p.Applied.MarkLastLogins(remains, p.Target.Resources)
	pruned := slices.Collect(maps.Values(p.State.keys))
	for i, r := range remains {
		if r.IsClosed && baseline.AccessOf(&r.Earlier) == baseline.Account {
			report.Access = append(report.Access, p.openSession(&r.Earlier)...)
		}
		if effects[i] == isRetained && !p.Resource.Has(r.Earlier.ID) { // the item of a removal has that warning
			report.Access = append(report.Access, leftover.Access{ID: r.Earlier.ID, HeldBy: r.Earlier.Text("user")})
		}
		if effects[i] != works && effects[i] != mayWork {
			continue
		}
		if r.Copy != nil {
			report.Access = append(report.Access, p.accessOfCopy(r))
			continue
		}
		access := leftover.Access{ID: r.Earlier.ID, IsUnit: baseline.AccessOf(&r.Earlier) == baseline.RunningUnit, IsUnverified: effects[i] == mayWork}
		access.IsInFile = baseline.AccessOf(&r.Earlier) == baseline.LoginLines
		if slices.Contains(pruned, r.Key) {
			access.EndedBy = leftover.Apply
		} else if slices.Contains(left.Removable, r.Key) {
			access.EndedBy = leftover.Cleanup
		} else {
			access.IsLastLogin = r.IsLastLogin
		}
		if r.HasReturned && access.EndedBy == "" {
			report.Access = append(report.Access, leftover.Access{ID: r.Earlier.ID, HasReturned: true})
			continue
		}
		if p.Resource.Has(access.ID) && baseline.AccessOf(&r.Earlier) == baseline.SSHKey {
			access.EarlierKey = p.earlierKey(&r.Earlier)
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

	fields, unread := p.droppedFields()
	accepted := drift.Accepted(p.Plan.AcceptedDifferences())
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
func (p *Pruner) earlierKey(earlier *drift.Resource) string {
	if now, _ := p.Resource(earlier.ID); now.Pruned != "" {
		return ""
	}
	return earlier.Text("key")
}

// WorkingAccess returns the access in Leftovers. It reads the journal only if there can be any.
func (p *Pruner) WorkingAccess(ctx context.Context) ([]leftover.Access, error) {
	remains, err := p.DroppedAccess()
	fields, unread := p.droppedFields()
	if len(remains)+len(fields) == 0 {
		return nil, errors.Join(err, unread)
	}

	left, err := p.Leftovers(ctx)
	return left.Access, err
}

// MayDropAccess reports whether Leftovers can name any access. If not, a caller that wants only that need not read the journal.
func (p *Pruner) MayDropAccess() bool {
	fields, _ := p.droppedFields() // Leftovers reports the error
	return !p.State.dropsNoAccess.Load() || len(fields) > 0
}

// DroppedAccess returns the access that the catalog no longer declares, also if the target prunes it.
func (p *Pruner) DroppedAccess() ([]undo.Remains, error) {
	if !p.ReportsAccess || p.State.dropsNoAccess.Load() {
		return nil, nil
	}
	own := p.Target.Resources
	if len(p.State.keys) > 0 {
		own = slices.DeleteFunc(slices.Clone(own), func(r drift.Resource) bool { return r.Pruned != "" })
	}
	declared := sync.OnceValue(func() func(drift.ThingKind, string) bool { return p.declaredBy(own) })
	remains, err := p.Applied.DroppedAccess(p.Target.Host, own, declared)
	if len(remains) > 0 {
		owners := p.owners()
		remains = slices.DeleteFunc(remains, func(r undo.Remains) bool { return p.isOfOtherCatalog(owners, r.Key) })
	}
	p.State.dropsNoAccess.Store(err == nil && len(remains) == 0)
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
func (p *Pruner) observeAccess(ctx context.Context) ([]undo.Remains, []effect, error) {
	remains, err := p.DroppedAccess()
	effects := make([]effect, len(remains))
	declared := sync.OnceValue(p.Declared)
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
		case !p.isInDeclaredFile(&r.Earlier, declared):
			// Two keys can have one id, and a declared resource is hidden while its id is observed.
			batch := r.Earlier.Type
			now, isInTarget := p.Resource(r.Earlier.ID)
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
		for n, look := range p.observeEarlier(ctx, removedForms(earlier)) {
			effects[indexes[n]] = look.effect()
		}
	}
	for _, i := range p.ignoredCopies(ctx, remains, copies) {
		effects[i] = isDormant
	}
	return remains, effects, err
}

// isInDeclaredFile reports whether a resource is an SSH key in a file whose whole content the
// catalog declares, or in a declared line or block of its file.
func (p *Pruner) isInDeclaredFile(key *drift.Resource, declared func() func(drift.ThingKind, string) bool) bool {
	file := p.Reader.KeyFile(key)
	if file == "" {
		return false
	}

	blob := sshdconfig.KeyBlob(key.Text("key"))
	hasKey := func(r drift.Resource) bool {
		isThere := blob != "" && r.Text("state") != "absent" && strings.Contains(r.Text("line")+r.Text("block"), blob)
		return isThere && p.nameOf(r.Owned()) == p.nameOf(drift.File, file)
	}
	return declared()("", "the content of "+file) || slices.ContainsFunc(p.Target.Resources, hasKey)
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
