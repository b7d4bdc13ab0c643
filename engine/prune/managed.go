package prune

import (
	"path"
	"strings"
	"sync"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/machine"
)

// Declared returns a function that reports whether a resource of the host manages a thing, another catalog owns it, or the catalog
// tells gyrum to leave it alone.
// Two paths that lead to the same place through symlinks are the same thing, as are a package with and without the machine's own
// architecture. Without a kind, the name is one of host.PartsOf, a file with SSH keys, the id of a resource,
// "the content of PATH",
// or "the line TEXT in PATH".
func (p *Pruner) Declared() func(drift.ThingKind, string) bool {
	return p.declaredBy(p.Target.Resources)
}

func (p *Pruner) declaredBy(resources []drift.Resource) func(drift.ThingKind, string) bool {
	managed, owners := p.namesOf(resources), p.owners()
	return func(kind drift.ThingKind, name string) bool {
		key := p.nameOf(kind, name)
		return managed[key] != 0 || p.Plan.IgnoresThing(p.Now(), kind, name) || p.isOfOtherCatalog(owners, key)
	}
}

// nameOf returns one name for all spellings of a thing. Its arguments are those of the result of Declared.
func (p *Pruner) nameOf(kind drift.ThingKind, name string) string {
	if !path.IsAbs(name) {
		return string(kind) + ":" + strings.TrimSuffix(name, ":"+machine.Arch())
	}
	if real, err := p.Reader.Resolve(name); err == nil {
		name = real
	}
	if kind == "" {
		return "a key in " + path.Clean(name)
	}
	return path.Clean(name)
}

// share is how much of a thing a resource manages.
type share int

const (
	isPart share = iota + 1
	isWhole
)

// namesOf returns the nameOf of everything that some resources manage.
func (p *Pruner) namesOf(resources []drift.Resource) map[string]share {
	key := p.nameOf
	managed := make(map[string]share, 3*len(resources))
	for _, r := range resources {
		if kind, name := r.Owned(); name != "" {
			owned := key(kind, name)
			managed[owned] = isWhole
			if r.Traits().Shared {
				managed[owned] = isPart
			}
			if declares.WholeContent(&r) {
				managed[key("", "the content of "+owned)] = isWhole
			}
		}
		parts := host.PartsOf(&r)
		if traits := r.Traits(); parts == nil && (traits.Owns == nil || traits.Cleanup == drift.Redeclare) {
			parts = []string{r.ID}
		}
		if r.Traits().Render == drift.RenderLines {
			parts = append(parts, r.ID)
			if line := r.Text("line"); line != "" {
				parts = append(parts, "the line "+line+" in "+key(r.Owned()))
			}
		}
		for _, part := range parts {
			managed[key("", part)] = isWhole
		}
		if file := p.Reader.KeyFile(&r); file != "" {
			managed[key("", file)] = isPart
		}
	}
	return managed
}

// Dropped lists what gyrum applied or adopted and the catalog no longer declares.
func (p *Pruner) Dropped() ([]string, error) {
	return p.Applied.Dropped(p.Target.Host, p.Target.Resources, sync.OnceValue(p.Declared))
}
