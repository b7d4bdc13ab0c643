package agent

import "gyrum.ai/internal/drift"

// places says where a change on the host concerns a resource.
type places struct {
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

// placesOf returns where a change concerns each of some resources.
func placesOf(resources []drift.Resource) []places {
	var all []places
	for i := range resources {
		r := &resources[i]
		w, traits := places{ID: r.ID}, r.Traits()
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
