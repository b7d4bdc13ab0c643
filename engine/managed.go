package engine

import (
	"context"
	"path"
	"strings"
	"sync"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/undo"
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
func (e *Engine) Declared() func(drift.ThingKind, string) bool {
	return e.declaredBy(e.target.Resources)
}

func (e *Engine) declaredBy(resources []drift.Resource) func(drift.ThingKind, string) bool {
	managed, owners := e.namesOf(resources), e.owners()
	return func(kind drift.ThingKind, name string) bool {
		key := e.nameOf(kind, name)
		return managed[key] != 0 || e.declared.IgnoresThing(e.now(), kind, name) || e.isOfOtherCatalog(owners, key)
	}
}

// nameOf returns one name for all spellings of a thing. Its arguments are those of the result of Declared.
func (e *Engine) nameOf(kind drift.ThingKind, name string) string {
	if !path.IsAbs(name) {
		return string(kind) + ":" + strings.TrimSuffix(name, ":"+machine.Arch())
	}
	if real, err := e.reader.Resolve(name); err == nil {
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
func (e *Engine) namesOf(resources []drift.Resource) map[string]share {
	key := e.nameOf
	managed := map[string]share{}
	for _, r := range resources {
		if kind, name := r.Owned(); name != "" {
			managed[key(kind, name)] = isWhole
			if r.Traits().Shared {
				managed[key(kind, name)] = isPart
			}
			if declares.WholeContent(&r) {
				managed[key("", "the content of "+key(kind, name))] = isWhole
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
		if file := e.reader.KeyFile(&r); file != "" {
			managed[key("", file)] = isPart
		}
	}
	return managed
}

// Applied returns the index of what applies have left on this machine.
func (e *Engine) Applied() undo.Applied {
	types := sync.OnceValue(func() []drift.Type { return Types(e.store) })
	return undo.Applied{
		StateDir: e.StateDir(), CacheDir: e.store.Cache(), Types: types, Prunes: e.catalog.Prunes(),
		Machine: e.config.Machine, IsAsLastDeclared: e.isAsLastDeclared,
	}
}

// Dropped lists what gyrum applied or adopted and the catalog no longer declares.
func (e *Engine) Dropped() ([]string, error) {
	return e.Applied().Dropped(e.target.Host, e.target.Resources, sync.OnceValue(e.Declared))
}

// Lost lists what an undo could not bring back if a plan were executed, each with its reason.
func (e *Engine) Lost(ctx context.Context, plan *drift.Report) []string {
	applied := e.Applied()
	applied.Types = e.types
	lost := applied.Lost(plan, func(ids []string) map[string]string { return e.reader.Unkept(ctx, ids) })
	return undo.ExplainRotations(lost, plan.Items)
}

// UndoRisks returns undo.Applied.Risks for the undo of a run, whose catalog the engine has.
func (e *Engine) UndoRisks(ctx context.Context, log *journal.Log) ([]string, error) {
	plan, err := e.Check(ctx, CheckOptions{})
	if err != nil {
		return nil, err
	}
	return e.Applied().Risks(log, plan, e.machine.Reading().Packages), nil
}
