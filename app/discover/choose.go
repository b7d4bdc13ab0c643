package discover

import (
	"fmt"
	"slices"
	"strings"
)

// inputFields are the fields that list the ids of other resources.
var inputFields = []string{"restart_on", "reload_on", "run_on"}

// Choose returns the role with a name, or all roles if the name is empty, in the order of an apply.
// exists reports whether a role cannot be written, because the catalog has it. Choose refuses a
// role that names the resources of another one, unless that exists.
func (s *Survey) Choose(name string, exists func(role string) bool) ([]*Role, error) {
	all := s.InApplyOrder()
	chosen := slices.DeleteFunc(slices.Clone(all), func(r *Role) bool { return name != "" && r.Name != name })
	isKept := func(r *Role) bool { return exists(r.Name) }
	fresh := slices.DeleteFunc(slices.Clone(all), isKept)

	for _, r := range fresh {
		for _, kept := range all {
			if !slices.Contains(fresh, kept) {
				r.dropReferences(r.referencesTo(kept), kept)
			}
		}
	}
	if name == "" || len(chosen) == 0 || isKept(chosen[0]) {
		return chosen, nil
	}
	return chosen, chosen[0].checkAlone(fresh)
}

// checkAlone returns an error if a role is invalid without some others. They are given in
// the order of an apply.
func (r *Role) checkAlone(others []*Role) error {
	needing := []*Role{r}
	var options, ids []string
	for _, other := range slices.Backward(others) {
		isNeeded := slices.ContainsFunc(needing, func(by *Role) bool { return len(by.referencesTo(other)) > 0 })
		if isNeeded {
			needing = append(needing, other)
			options = slices.Insert(options, 0, "--role "+other.Name)
			ids = append(ids, r.referencesTo(other)...)
		}
	}
	if len(options) == 0 {
		return nil
	}

	return fmt.Errorf("nothing was written: the role %s depends on files of other roles (%s); "+
		"first adopt with %s, or adopt the whole host", r.Name, firstOf(ids), strings.Join(options, ", then with "))
}

// references returns the ids and patterns by which a unit or a command names other resources.
func (r Resource) references() (ids []string) {
	for _, field := range inputFields {
		ids = append(ids, r.list(field)...)
	}
	if path := r.Text("unit_file"); path != "" {
		ids = append(ids, "file:"+path)
	}
	return ids
}

// declaresID reports whether the role has a resource. The id of a file also stands for its lines.
func (r *Role) declaresID(id string) bool {
	return slices.ContainsFunc(r.Resources, func(x Resource) bool {
		return x.ID() == id || x.Type == "line" && "file:"+x.path() == id
	})
}

// referencesTo returns the ids that the role names, and that only another one declares.
func (r *Role) referencesTo(other *Role) (ids []string) {
	for _, x := range r.Resources {
		for _, id := range x.references() {
			if other.declaresID(id) && !r.declaresID(id) {
				ids = append(ids, id)
			}
		}
	}
	return sortedSet(ids)
}

// dropReferences removes the ids of resources that an existing role lacks, and notes each.
func (r *Role) dropReferences(ids []string, existing *Role) {
	isDropped := func(id string) bool { return slices.Contains(ids, id) }
	for i := range r.Resources {
		x := &r.Resources[i]
		for _, field := range inputFields {
			for _, id := range x.list(field) {
				if isDropped(id) {
					r.Notes = append(r.Notes, fmt.Sprintf("the role %s lacks %s; once it has that, add it to %s of %s",
						existing.Name, id, field, x.ID()))
				}
			}
			if listed := x.list(field); listed != nil {
				x.Set(field, slices.DeleteFunc(slices.Clone(listed), isDropped))
			}
		}

		*x = x.Without(func(field string, _ any) bool {
			isEmptied := slices.Contains(inputFields, field) && len(x.list(field)) == 0
			return isEmptied || field == "unit_file" && isDropped("file:"+x.Text(field))
		})
	}
}
