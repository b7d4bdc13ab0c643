package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// Source is where the last change of a resource came from.
type Source struct {
	catalog.Ancestry
	// Clone and Catalog are those of journal.Origin.
	Clone   string `json:"clone,omitempty"`
	Catalog string `json:"catalog,omitempty"`
	// Declaration is the result of the function of this name, or Undeclared after a cleanup or pruning.
	Declaration string `json:"declaration"`
	// Rollout is that of the run.
	Rollout string `json:"rollout,omitempty"`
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
		r.addSources(sources, func(it drift.Item) bool { return !IsRestart(it) })
		return false
	})
	return sources, err
}

// addSources adds those of the run's selected changes that a map lacks.
func (r Run) addSources(sources map[string]Source, selects func(drift.Item) bool) {
	from := r.log.Start.Origin
	source := Source{Clone: from.Clone, Catalog: from.Catalog, Ancestry: r.ancestry(), Rollout: r.Rollout}
	for i, it := range r.log.Items {
		id := cmp.Or(it.Pruned, it.Resource.ID)
		if _, isKnown := sources[id]; isKnown || !selects(it) {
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
}

// ListChanges sets Changes and IsFirst.
func (r *Run) ListChanges() {
	r.Changes = map[string]Source{}
	r.IsFirst = r.log.Start.Number == 0
	if r.Kind != "apply" && r.Kind != "cleanup" {
		return
	}
	r.addSources(r.Changes, func(it drift.Item) bool {
		return it.Origin != drift.OriginHost && it.Action.Verb != drift.Start && it.Action.Verb != drift.Run
	})
}

// HasSameChange reports whether another host's last change of a resource is one that the run has
// made too. The first apply of a new host repeats the whole past of the others, so only its own
// commit counts.
func (r Run) HasSameChange(id string, other Source) bool {
	own, ok := r.Changes[id]
	isSameRevision := own.Revision == other.Revision
	isCommitted := own.Revision != "" && !strings.HasSuffix(own.Revision, "+dirty")
	switch {
	case !ok:
		return false
	case own.Declaration == other.Declaration:
		return isSameRevision || !r.IsFirst
	}
	return isSameRevision && isCommitted // a template differs between hosts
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
