package keep

import (
	"slices"

	"gyrum.ai/internal/drift"
)

// place is the id of a file of the catalog, followed by the path to a part of it. The place of an
// override that the role has yet to get is the id of its resource.
type place []string

func (k *keeper) place(file string, path ...string) place {
	if k.fileIDs[file] == "" {
		k.fileIDs[file] = k.base.Dir.FileID(file)
	}
	return append(place{k.fileIDs[file]}, path...)
}

// writes has the trials that change a place, and those that change its parts.
type writes struct {
	at, within []*trial
	parts      map[string]*writes
}

func (w *writes) add(p place, t *trial) {
	for _, step := range p {
		if w.parts == nil {
			w.parts = map[string]*writes{}
		}
		if w.parts[step] == nil {
			w.parts[step] = &writes{}
		}
		w.within = append(w.within, t)
		w = w.parts[step]
	}
	w.at = append(w.at, t)
}

// touching returns the trials that change a place, a part of it, or something around it.
func (w *writes) touching(p place) (trials []*trial) {
	for _, step := range p {
		w = w.parts[step]
		if w == nil {
			return trials
		}
		trials = append(trials, w.at...)
	}
	return append(trials, w.within...)
}

// noteWrites records the places that a trial changes.
func (r *round) noteWrites(t *trial) {
	for _, change := range t.changes() {
		path := change.path
		switch {
		case change.ifMissing:
			continue
		case change.item != nil:
			r.writes.add(place{t.edit.Resource}, t)
			continue
		case change.inserts, change.value == nil && path != nil: // other entries of a list may move
			path = path[:len(path)-1]
		}
		r.writes.add(r.place(change.file, path...), t)
	}
}

// causes returns the trials whose changes may reach a resource of a host, in their order. It does
// not know of conditions, nor of what gyrum derives from other resources.
func (r *round) causes(host, id string, was declaration) []*trial {
	inputs := []place{{id}, r.place(r.base.HostFile, "values", r.base.BaseRole)}
	if was.source != "" {
		inputs = append(inputs, r.place(was.source))
	}
	if item := r.now.itemOf(was.pos); item != nil {
		inputs = append(inputs, r.place(was.pos.File, item...))
	}
	for _, template := range r.templatesAt(was.pos) {
		inputs = append(inputs, r.place(template))
	}
	if declared := r.now.declared[id]; host == r.request.Host && declared != nil {
		values, _ := r.now.inputsOf(declared)
		for _, path := range values {
			inputs = append(inputs, r.place(r.base.HostFile, slices.Concat([]string{"values", declared.Role}, path)...))
		}
	}

	var causes []*trial
	for _, input := range inputs {
		causes = append(causes, r.writes.touching(input)...)
	}
	return inOrder(causes)
}

// templatesAt returns the templates of the item at a position, if the host has a resource from it.
func (r *round) templatesAt(pos drift.Position) []string {
	declared := r.now.atPosition[pos]
	if declared == nil {
		return nil
	}
	_, templates := r.now.inputsOf(declared)
	return templates
}

// ownCauses is causes for a resource of the edited host.
func (r *round) ownCauses(id string) []*trial {
	declared := r.now.declared[id]
	if declared == nil {
		return nil
	}
	return r.causes(r.request.Host, id, declarationOf(&declared.Resource))
}

// inOrder sorts trials, and drops repeated ones.
func inOrder(trials []*trial) []*trial {
	slices.SortFunc(trials, func(a, b *trial) int { return a.number - b.number })
	return slices.Compact(trials)
}
