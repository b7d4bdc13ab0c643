package discover

import (
	"slices"
	"strings"
)

// index finds the resources of a role. It catches up with appended ones by itself, but any other
// change of their number or order must reset it.
type index struct {
	// count is the number of resources that it has seen.
	count int
	// byID has the position of the role's own declaration, or else that of a repeated one.
	byID  map[string]int
	paths map[string]bool
}

// indexed returns the index of the role's present resources.
func (r *Role) indexed() *index {
	in := &r.index
	if in.byID == nil {
		in.byID, in.paths = map[string]int{}, map[string]bool{}
	}

	for ; in.count < len(r.Resources); in.count++ {
		x := &r.Resources[in.count]
		in.paths[x.path()] = true
		if x.Type == "" {
			continue
		}
		if at, found := in.byID[x.ID()]; !found || r.Resources[at].isRepeated {
			in.byID[x.ID()] = in.count
		}
	}
	return in
}

// resource returns the role's resource with an id, or nil.
func (r *Role) resource(id string) *Resource {
	if at, found := r.indexed().byID[id]; found {
		return &r.Resources[at]
	}
	return nil
}

// remove deletes the resources that match.
func (r *Role) remove(matches func(Resource) bool) {
	before := len(r.Resources)
	r.Resources = slices.DeleteFunc(r.Resources, matches)
	if len(r.Resources) < before {
		r.index = index{}
	}
}

// addRole adds a new role. It copies the sorted list, because a caller may be iterating over it.
func (p *proposal) addRole(r *Role) {
	p.roles[r.Name] = r
	at, _ := slices.BinarySearchFunc(p.sorted, r.Name, func(other *Role, name string) int {
		return strings.Compare(other.Name, name)
	})
	p.sorted = slices.Concat(p.sorted[:at], []*Role{r}, p.sorted[at:])
}

// sortedRoles returns the roles by name. The caller must not change the list.
func (p *proposal) sortedRoles() []*Role { return p.sorted }

// find returns the first role with a resource of its own that matches, or nil.
func (p *proposal) find(matches func(Resource) bool) *Role {
	for _, r := range p.sorted {
		if slices.ContainsFunc(r.Resources, func(x Resource) bool { return !x.isRepeated && matches(x) }) {
			return r
		}
	}
	return nil
}

// declarer is find for an id.
func (p *proposal) declarer(id string) *Role {
	for _, r := range p.sorted {
		if x := r.resource(id); x != nil && !x.isRepeated {
			return r
		}
	}
	return nil
}

// owner is find for a path.
func (p *proposal) owner(path string) *Role {
	for _, r := range p.sorted {
		if r.indexed().paths[path] {
			return r
		}
	}
	return nil
}
