package prune

import (
	"context"
	"encoding/json"
	"fmt"
	"gyrum.ai/engine/baseline"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	"maps"
)

// The host records what its catalog declares, in order to find what a later catalog drops.

func (p *Pruner) roleNames() (names []string) {
	for _, role := range p.Plan.Roles {
		names = append(names, role.Name)
	}
	return names
}

func (p *Pruner) declaredKeys() map[string]bool {
	keys := make(map[string]bool, len(p.Plan.Resources))
	for i := range p.Plan.Resources {
		keys[baseline.KeyOf(&p.Plan.Resources[i])] = true
	}
	return keys
}

// Record stores what the catalog declares, for later plans. needless is as for nextPrunable, and
// observe as for accessToRecord.
func (p *Pruner) Record(ctx context.Context, needless map[string]bool, observe bool) error {
	if p.IsUndo {
		return nil
	}
	access, unread := p.accessToRecord(ctx, observe)
	err := baseline.UpdateDeclared(p.Machine.Writing().FS, p.StateDir, p.Target.Host, func(seen *baseline.Declared) *baseline.Declared {
		next := p.nextPrunable(seen, needless)
		kept := maps.Clone(seen.Access)
		maps.DeleteFunc(kept, func(key string, record json.RawMessage) bool {
			return unread == nil && !p.isOfOtherCatalog(next.Owners, key) && !baseline.CanReturn(record)
		})
		next.Access = merged(kept, access)
		next.FileKeys = seen.FileKeys.With(p.Plan.Resources)
		return next
	})
	if err != nil {
		return fmt.Errorf("the declared resources could not be recorded, so later plans may not remove or report the dropped ones: %w", err)
	}
	return nil
}

// nextPrunable returns the record that follows seen, without its access. Of the dropped resources, it forgets those that are left to a
// cleanup, so that checks need not judge them again. needless has the ids of the removals that had nothing to do.
func (p *Pruner) nextPrunable(seen *baseline.Declared, needless map[string]bool) *baseline.Declared {
	id, keys := p.Catalog.ID(), p.declaredKeys()
	next := &baseline.Declared{Host: p.Target.Host, Owners: p.nextOwners(seen.Owners, p.Plan.Resources), Prunable: map[string]baseline.Prunable{}}
	for key, entry := range seen.Prunable {
		if seen.Owners[key] != id && !keys[key] {
			next.Prunable[key] = entry
		}
	}
	if id != "" {
		next.Roles = seen.Roles
	} else if p.IsOn {
		next.Roles = p.roleNames()
	}
	if !p.IsOn {
		return next
	}
	isDue := map[string]bool{}
	for removal, key := range p.State.keys {
		isDue[key] = !needless[removal]
	}
	for key, entry := range seen.Dropped(id, p.roleNames(), keys) {
		due, isRemoval := isDue[key]
		mayFollow := entry.Dropped || p.State.isSuspended || seen.Access[key] != nil // its server may be down, or a successor may come
		if due || !isRemoval && mayFollow {
			entry.Dropped = entry.Dropped || due
			next.Prunable[key] = entry
		}
	}
	readers := readersOf(p.Plan.Resources)
	for i := range p.Plan.Resources {
		r := &p.Plan.Resources[i]
		entry := baseline.PrunableOf(r)
		entry.Readers = readers[r.ID]
		next.Prunable[baseline.KeyOf(r)] = entry
	}
	return next
}

// readersOf returns baseline.Prunable.Readers for each id.
func readersOf(resources []drift.Resource) map[string]map[string]string {
	readers := map[string]map[string]string{}
	for i := range resources {
		r := &resources[i]
		for _, field := range []string{"reload_on", "restart_on", "run_on"} {
			if !r.Traits().Reads(field) {
				continue
			}
			for _, id := range inputsOf(r, field) {
				if readers[id] == nil {
					readers[id] = map[string]string{}
				}
				readers[id][r.ID] = field
			}
		}
	}
	return readers
}

// NeedlessRemovals returns the ids of the removals that were in sync without an action.
func NeedlessRemovals(checked []*plan.Step, planned map[string]json.RawMessage) map[string]bool {
	needless := map[string]bool{}
	for _, s := range checked {
		_, wasPlanned := planned[s.Resource.ID]
		if s.Resource.Pruned != "" && s.IsInSync() && !wasPlanned {
			needless[s.Resource.ID] = true
		}
	}
	return needless
}

// IsCurrent reports whether a record has all that the catalog declares, and nothing outdated.
func (p *Pruner) IsCurrent(seen *baseline.Declared) bool {
	return p.nextPrunable(seen, nil).SamePrunable(seen) && p.hasRecordedAccess(seen)
}
