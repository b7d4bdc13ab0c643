package plan

import (
	"cmp"
	"maps"
	"path"
	"slices"

	"gyrum.ai/internal/drift"
)

// Group is a part of a plan whose actions an apply performs together: neighbours that change things of one kind and do not
// need each other. What changes no files, units or packages is a group of its own.
type Group struct {
	Steps []*Step
	// After are the groups that must end before this one begins when several roles run at once.
	After []*Group

	number int
	batch  string
	// latest is the last step that acts.
	latest *Step
	// paths are those of the steps so far; true for a folder that the group makes.
	paths map[string]bool
	// shared are the paths of which the steps change only parts, such as single lines.
	shared map[string]bool
}

// Groups divides the steps of a plan into groups. In the order of the groups, each step comes behind everything that it may
// need. If beside is set, groups of different roles may run at the same time: a group then holds the steps of one role.
func Groups(steps []*Step, target *Target, beside bool) []*Group {
	var groups []*Group
	latest := map[string]*Group{}   // of each role
	shared := map[string][]*Group{} // by the other roles that declare a resource of the group
	of := make(map[*Step]*Group, len(steps))
	for _, s := range steps {
		role := ""
		if beside {
			role = s.Resource.Role
		}
		g := latest[role]
		var after []*Group
		if beside {
			after = groupsBefore(s, target, latest, shared, of)
		}
		if g == nil || !g.takes(s, of) || slices.ContainsFunc(after, func(b *Group) bool { return b.number > g.number }) {
			g = &Group{number: len(groups), paths: map[string]bool{}, shared: map[string]bool{}}
			groups = append(groups, g)
		}
		for _, b := range after {
			if b != g && !slices.Contains(g.After, b) {
				g.After = append(g.After, b)
			}
		}
		g.add(s)
		latest[role], of[s] = g, g
		for _, other := range s.Resource.SharedWith {
			shared[other] = append(shared[other], g)
		}
	}
	return groups
}

// groupsBefore returns the groups that must end before a step: the last ones of its role, of the base role and of the roles that
// its role requires, those with a resource that one of these roles declares too, and those of the steps that it follows.
func groupsBefore(s *Step, target *Target, latest map[string]*Group, shared map[string][]*Group, of map[*Step]*Group) []*Group {
	role := s.Resource.Role
	var before []*Group
	roles := append([]string{role, BaseRole}, target.Required(role)...)
	if s.Resource.PrunedLast || s.IsLastWayIn {
		roles = slices.Sorted(maps.Keys(latest))
	}
	for _, name := range roles {
		if latest[name] != nil {
			before = append(before, latest[name])
		}
		before = append(before, shared[name]...)
	}
	for _, other := range s.Follows {
		if of[other] != nil {
			before = append(before, of[other])
		}
	}
	return before
}

func (s *Step) batch() string { return cmp.Or(s.footprint.batch, s.footprint.kind.Batch()) }

// takes reports whether a step can be done together with the group's steps so far.
func (g *Group) takes(s *Step, of map[*Step]*Group) bool {
	if !s.Acts() || len(g.paths) == 0 {
		return true // it does nothing, or nothing was done yet
	}
	if g.batch == drift.BatchNone || s.batch() != g.batch || s.Resource.PrunedLast != g.latest.Resource.PrunedLast {
		return false
	}
	if s.IsLastWayIn != g.latest.IsLastWayIn {
		return false // it is judged once the others have taken effect
	}
	isOtherRevocation := s.revokes != g.latest.revokes || s.revokes && s.Resource.Type != g.latest.Resource.Type
	if isOtherRevocation {
		return false // a test refuses all files of a group
	}
	stopsJob := s.prunesService() && s.IsOneshot() // with the address of another unit, it would run again
	if stopsJob || s.prunesService() != g.latest.prunesService() || s.endsApply != g.latest.endsApply {
		return false // the stops, the new starts and the other jobs of a replacement
	}
	if g.batch != drift.BatchFiles {
		return !slices.ContainsFunc(s.Follows, func(other *Step) bool { return of[other] == g })
	}
	if of[s.inside] == g {
		return false // it is observed again once the archive is unpacked
	}
	if s.footprint.shared && g.shared[s.footprint.path] {
		return true
	}
	for p := s.footprint.path; ; p = path.Dir(p) {
		if made, touched := g.paths[p]; touched && !(made && p != s.footprint.path) {
			return false
		}
		if p == "/" || p == "" {
			return true
		}
	}
}

func (g *Group) add(s *Step) {
	g.Steps = append(g.Steps, s)
	if !s.Acts() {
		return
	}
	g.batch = s.batch()
	g.latest = s
	f := s.footprint
	g.shared[f.path] = f.shared
	g.paths[f.path] = f.kind == drift.Directory && s.Decision.Verb == drift.Write
}
