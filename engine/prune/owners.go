package prune

import (
	"maps"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/internal/drift"
)

// A thing belongs to the catalog that has declared it last. To all other catalogs, it is as if they ignored it.

// severalOwners is the owner of a file in which two catalogs have declared parts. It is no valid id.
const severalOwners = "*"

// isOfOtherCatalog reports whether another catalog owns the thing with one of the names of baseline.Declared.Owners.
func (p *Pruner) isOfOtherCatalog(owners map[string]string, name string) bool {
	return owners[name] != "" && owners[name] != p.Catalog.ID()
}

// owners returns baseline.Declared.Owners.
func (p *Pruner) owners() map[string]string {
	if p.Machine == nil {
		return nil
	}
	seen, _ := baseline.ReadDeclared(p.Machine.Reading().FS, p.StateDir, p.Target.Host) // pruning and the report of access return the error
	return seen.Owners
}

// nextOwners returns the owners once this catalog has taken some of its resources. A catalog without an id leaves its things without one.
func (p *Pruner) nextOwners(owners map[string]string, taken []drift.Resource) map[string]string {
	id := p.Catalog.ID()
	if id == "" && len(owners) == 0 {
		return nil
	}
	names := p.namesOf(taken)
	for i := range taken {
		names[baseline.KeyOf(&taken[i])] = isWhole
	}
	next := make(map[string]string, max(len(owners), len(names)))
	maps.Copy(next, owners)
	for name, share := range names {
		switch {
		case share == isPart && p.isOfOtherCatalog(owners, name):
			next[name] = severalOwners
		case id == "":
			delete(next, name)
		default:
			next[name] = id
		}
	}
	return next
}
