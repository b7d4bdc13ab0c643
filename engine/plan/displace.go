package plan

import (
	"encoding/json"
	"slices"
	"sync"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/history"
	"gyrum.ai/internal/util/subpath"
)

// displacement is a path that changes its kind, as from a directory to a symlink. A generated
// resource removes the old object, and other resources need a new one at that path.
type displacement struct {
	removal, path string
	// kind is what the other resources need, as fsys names it.
	kind string
}

// displacements returns those of the host's resources, whatever the selection.
func (o *Options) displacements() (found []displacement) {
	resources := o.Target.Resources
	needed := sync.OnceValue(func() history.NeededKinds { return history.KindsNeededBy(resources) })
	for i := range resources {
		r := &resources[i]
		if !isGenerated(r) {
			continue
		}

		f := footprintOf(*r, o.Type(r.Type))
		if f.present || f.shared || f.path == "" {
			continue
		}

		_, name := r.Owned()
		kind := needed().At(name)
		if kind != "" {
			found = append(found, displacement{removal: r.ID, path: f.path, kind: kind})
		}
	}
	return found
}

// clears reports whether a step removes the old object or something in it.
func (d displacement) clears(s *Step) bool {
	return isGenerated(&s.Resource) && !s.footprint.present && subpath.Within(s.footprint.path, d.path)
}

// fills reports whether a step makes the new object or something in it.
func (d displacement) fills(s *Step) bool {
	return s.footprint.present && subpath.Within(s.footprint.path, d.path)
}

// withoutClearing returns the steps that do not clear a path, so that each path has one owner.
func withoutClearing(steps []*Step, displacements []displacement) []*Step {
	return slices.DeleteFunc(slices.Clone(steps), func(s *Step) bool {
		return slices.ContainsFunc(displacements, func(d displacement) bool { return d.clears(s) })
	})
}

// beforeSuccessors moves the steps that clear a path before the first one that fills it.
func beforeSuccessors(steps []*Step, displacements []displacement) []*Step {
	for _, d := range displacements {
		first := slices.IndexFunc(steps, d.fills)
		if first < 0 {
			continue
		}

		clearing := slices.DeleteFunc(slices.Clone(steps[first:]), func(s *Step) bool { return !d.clears(s) })
		steps = slices.Concat(steps[:first], clearing, slices.DeleteFunc(steps[first:], d.clears))
		for i, s := range steps {
			s.position = i
		}
	}
	return steps
}

// settle corrects the decisions about a path, since each plugin has seen the object that is there
// now. Once that is the new one, the removals are done, and must not reach it or go through it.
func (d displacement) settle(steps []*Step) {
	var removal *Step
	at := slices.IndexFunc(steps, func(s *Step) bool { return s.Resource.ID == d.removal })
	if at >= 0 {
		removal = steps[at]
	}

	isDone := removal != nil && slices.Contains([]string{"", d.kind}, removal.foundKind())
	for _, s := range steps {
		switch {
		case isDone && d.clears(s):
			s.Decision = nil
		case isDone || !d.fills(s):
		case removal == nil:
			d.await(s).Blocked = d.removal + " has to go first, and this run leaves it out; select it too"
		case removal.Acts() && s.displaces == nil:
			s.displaces = removal
			removal.replacedBy = append(removal.replacedBy, s)
			fallthrough
		case removal.Acts():
			d.await(s)
		}
	}
}

// await gives a step the decision for a missing path, and returns it. The step's own plugin decides
// again just before the action.
func (d displacement) await(s *Step) *drift.Decision {
	s.Observation.Observed = nil
	s.Observation.Unobservable = nil
	s.Derived = true
	s.becauseOf = []string{d.removal}

	s.Decision = &drift.Decision{
		Verb: drift.Write, Severity: drift.SeverityDrift,
		Changes: []drift.Change{{What: "create", To: s.Resource.Type}},
		Reason:  drift.Reason{Code: "missing", Text: d.removal + " goes first"},
	}
	if s.footprint.path != d.path {
		s.Decision.Needs = []drift.Need{{Kind: "path", Name: d.path}}
	}
	return s.Decision
}

// foundKind returns the kind of the object at the step's path, or "" if there is none.
func (s *Step) foundKind() string {
	var facts struct{ Stat struct{ Kind string } }
	_ = json.Unmarshal(OrNull(s.Observation.Facts), &facts) // the types that own a path share this form
	return facts.Stat.Kind
}
