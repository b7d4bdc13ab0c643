package engine

import (
	"maps"
	"slices"
	"sync"

	"gyrum.ai/internal/drift"
)

// Watched says where a change on the host concerns a resource.
type Watched struct {
	ID string
	// Paths are the files and directories that the resource manages, makes or uses. The one that it manages comes first.
	Paths []string
	// Entries reports whether it also manages which entries the first path has.
	Entries bool
	// Unit is the unit that it manages.
	Unit string
	// Follows reports whether its state can follow from other things than these paths. A unit, for example, has to be restarted when its
	// settings change.
	Follows bool
}

// Watched returns where a change concerns the host's resources, in the order of the plan.
func (e *Engine) Watched() []Watched {
	var all []Watched
	for i := range e.target.Resources {
		r := &e.target.Resources[i]
		w, traits := Watched{ID: r.ID}, r.Traits()
		add := func(kind drift.ThingKind, field string) {
			if name := r.Text(field); name != "" && kind.IsPath() {
				w.Paths = append(w.Paths, name)
			} else if kind == drift.Unit {
				w.Unit = name
			}
		}
		if traits.Owns != nil {
			add(traits.Owns.Kind, traits.Owns.Field)
			w.Entries = r.Enables("only_declared")
		}
		for _, made := range traits.Makes {
			add(made.Kind, made.Field)
		}
		for _, field := range traits.Uses {
			add(drift.File, field)
		}
		w.Follows = len(w.Paths) == 0 || w.Unit != "" || traits.Wide
		all = append(all, w)
	}
	return all
}

// NoteFiles returns a function that lists the files and directories that checks of this engine have looked at since. They include those that
// no resource manages, such as the settings of a unit.
func (e *Engine) NoteFiles() func() []string {
	var mu sync.Mutex
	looked := map[string]bool{}
	e.reader.OnFile(func(p string) {
		mu.Lock()
		defer mu.Unlock()
		looked[p] = true
	})
	return func() []string {
		mu.Lock()
		defer mu.Unlock()
		return slices.Sorted(maps.Keys(looked))
	}
}
