package prune

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
)

// The host records the access that its catalog declares, in order to find it once it is deleted.

// accessToRecord returns baseline.Declared.Access for the present catalog. If observe is set, it
// omits the dropped access that is gone.
func (p *Pruner) accessToRecord(ctx context.Context, observe bool) (map[string]json.RawMessage, error) {
	var remains []undo.Remains
	var effects []effect
	var err error
	if observe {
		remains, effects, err = p.observeAccess(ctx)
	} else {
		remains, err = p.DroppedAccess()
	}

	access := map[string]json.RawMessage{}
	for i, r := range remains {
		isLeft := !observe || effects[i] != isGone
		if isLeft && r.Copy == nil {
			access[r.Key] = r.Earlier.Declared
		}
	}

	seen, _ := baseline.ReadDeclared(p.Machine.Reading().FS, p.StateDir, p.Target.Host) // a damaged file is replaced
	for i := range p.Plan.Resources {
		r := &p.Plan.Resources[i]
		switch baseline.AccessOf(r) {
		case baseline.NoAccess:
		case baseline.Account:
			access[r.ID] = p.accountRecord(r, seen.Access[r.ID], observe)
		default:
			access[baseline.KeyOf(r)] = r.View
		}
	}
	return access, err
}

// hasRecordedAccess reports whether a record has all access that the catalog declares.
func (p *Pruner) hasRecordedAccess(seen *baseline.Declared) bool {
	for i := range p.Plan.Resources {
		r := &p.Plan.Resources[i]
		access := baseline.AccessOf(r)
		if access == baseline.NoAccess {
			continue
		}

		record := seen.Access[baseline.KeyOf(r)]
		if record == nil || (access == baseline.Account && !baseline.GrantedBy(record).Covers(r)) {
			return false
		}
	}
	return len(seen.FileKeys.With(p.Plan.Resources)) == len(seen.FileKeys)
}

// UnrecordedAccess returns the declared resources that let somebody in, and that a record lacks or
// may not prune yet.
func (p *Pruner) UnrecordedAccess(seen *baseline.Declared) (lacking []drift.Resource) {
	for i := range p.Plan.Resources {
		r := &p.Plan.Resources[i]
		access := baseline.AccessOf(r)
		if access == baseline.NoAccess || access == baseline.RunningUnit {
			continue
		}

		key := baseline.KeyOf(r)
		if seen.Access[key] == nil || (p.IsOn && access == baseline.SSHKey && !seen.Prunable[key].Revocable) {
			lacking = append(lacking, *r)
		}
	}
	return lacking
}

// RecordMatchedAccess is for a saved check without differences. A hub applies nothing to such a
// host, which would otherwise never learn of access that needs no change. It allows no removal.
func (p *Pruner) RecordMatchedAccess(system fsys.FS) error {
	seen, err := baseline.ReadDeclared(system, p.StateDir, p.Target.Host)
	lacking := slices.DeleteFunc(p.UnrecordedAccess(seen), func(r drift.Resource) bool {
		return seen.Access[baseline.KeyOf(&r)] != nil
	})
	if err != nil || len(lacking) == 0 || !p.ReportsAccess {
		return err
	}

	last, err := journal.Load(system, p.StateDir)
	if err != nil || (last.Host != "" && last.Host != p.Target.Host) { // the record is about that other host
		return err
	}

	addLacking := func(seen *baseline.Declared) *baseline.Declared {
		added := map[string]json.RawMessage{}
		for i := range lacking {
			added[baseline.KeyOf(&lacking[i])] = lacking[i].View
		}

		next := *seen
		next.Access = merged(added, seen.Access)
		next.FileKeys = seen.FileKeys.With(lacking)
		next.Owners = p.nextOwners(seen.Owners, lacking)
		return &next
	}
	return baseline.UpdateDeclared(system, p.StateDir, p.Target.Host, addLacking)
}

// RecordAdoptedAccess is for an adopt. It adds the access that the catalog declares to the record,
// which may be about another catalog. What a catalog without an id has applied stays with that one.
func (p *Pruner) RecordAdoptedAccess(ctx context.Context, wasApplied func(*drift.Resource) bool) error {
	access, unread := p.accessToRecord(ctx, false)
	addAccess := func(seen *baseline.Declared) *baseline.Declared {
		next := *seen
		next.Access = merged(seen.Access, access)
		next.FileKeys = seen.FileKeys.With(p.Plan.Resources)
		taken := slices.DeleteFunc(slices.Clone(p.Plan.Resources), func(r drift.Resource) bool {
			return wasApplied(&r) && seen.Owners[baseline.KeyOf(&r)] == ""
		})
		next.Owners = p.nextOwners(seen.Owners, taken)
		p.addRevocable(&next, taken)
		return &next
	}

	err := baseline.UpdateDeclared(p.Machine.Writing().FS, p.StateDir, p.Target.Host, addAccess)
	return errors.Join(unread, err)
}

// addRevocable lets later applies prune the SSH keys among some resources.
func (p *Pruner) addRevocable(record *baseline.Declared, resources []drift.Resource) {
	prunable := map[string]baseline.Prunable{}
	maps.Copy(prunable, record.Prunable)
	for i := range resources {
		entry := baseline.PrunableOf(&resources[i])
		if entry.Revocable {
			prunable[baseline.KeyOf(&resources[i])] = entry
		}
	}

	record.Prunable = prunable
	if p.Catalog.ID() == "" && record.Roles == nil {
		record.Roles = p.roleNames()
	}
}

func merged(earlier, later map[string]json.RawMessage) map[string]json.RawMessage {
	all := map[string]json.RawMessage{}
	maps.Copy(all, earlier)
	maps.Copy(all, later)
	return all
}
