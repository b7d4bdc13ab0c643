package ledger

import (
	"cmp"
	"fmt"
	"slices"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/drift/canonical"
)

// Source is where the last change of a resource came from.
type Source struct {
	catalog.Ancestry
	// Clone and Catalog are those of journal.Origin.
	Clone   string `json:"clone,omitempty"`
	Catalog string `json:"catalog,omitempty"`
	// Declaration is the result of the function of this name, or Undeclared after a cleanup or pruning.
	Declaration string `json:"declaration"`
}

// Undeclared stands for the declaration of a resource that a host's catalog does not have.
const Undeclared = "undeclared"

// Declaration identifies what a catalog declares for a resource, from these fields of drift.Resource.
func Declaration(declared []byte, ciphertexts map[string]string) string {
	return canonical.Digest(fmt.Appendf(nil, "%s %v", declared, ciphertexts))
}

// IsRestart reports whether an item only makes a unit read its files, which takes nothing back however the unit is declared.
func IsRestart(it drift.Item) bool {
	isOther := func(c drift.Change) bool {
		return !slices.Contains([]string{"restart", "reload", "daemon-reload"}, c.What)
	}
	return len(it.Changes) > 0 && !slices.ContainsFunc(it.Changes, isOther)
}

// Sources returns the source of each resource that an apply or a cleanup has changed. A run that was undone does not count, and neither
// does a restart.
func (j Journal) Sources() (map[string]Source, error) {
	sources := map[string]Source{}
	_, err := j.find(func(r Run) bool {
		if r.UndoneBy != "" || r.Kind != "apply" && r.Kind != "cleanup" {
			return false
		}
		source := Source{Clone: r.log.Start.Origin.Clone, Catalog: r.log.Start.Origin.Catalog, Ancestry: r.ancestry()}
		for i, it := range r.log.Items {
			id := cmp.Or(it.Pruned, it.Resource.ID)
			if _, isKnown := sources[id]; isKnown || IsRestart(it) {
				continue
			}
			intent := r.log.Intent(i)
			hasChanged := it.Result != nil && it.Result.Status == drift.Applied || len(r.log.Effects(i)) > 0
			if intent == nil || !hasChanged {
				continue
			}
			source.Declaration = Undeclared
			if r.Kind == "apply" && it.Pruned == "" {
				source.Declaration = Declaration(it.Declared, intent.Ciphertexts)
			}
			sources[id] = source
		}
		return false
	})
	return sources, err
}

// LastApply returns where the newest apply came from that has passed or changed something, and was not undone. It returns nil if
// there is none.
func (j Journal) LastApply() (*catalog.Ancestry, error) {
	run, err := j.find(func(r Run) bool { return r.Kind == "apply" && r.UndoneBy == "" && (r.succeeded || r.changed) })
	if run == nil {
		return nil, err
	}
	ancestry := run.ancestry()
	return &ancestry, err
}

func (r Run) ancestry() catalog.Ancestry {
	origin := r.log.Start.Origin
	return catalog.Ancestry{Revision: r.log.Start.Catalog.Revision, Superseded: origin.Superseded,
		Committed: cmp.Or(origin.Committed, r.log.Records[0].Time.Unix())}
}
