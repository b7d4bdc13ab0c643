package plan

import (
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
)

// SelectionError is the error for a selection with a term that names nothing on the host.
type SelectionError struct{ Flag, Term, Host string }

// Error names the term.
func (e *SelectionError) Error() string {
	if e.Flag == rerunFlag {
		return e.rerunText()
	}
	return fmt.Sprintf("selection: %s %s is not a role, resource type or resource id of host %s", e.Flag, e.Term, e.Host)
}

// ExitCode returns the exit code for this error.
func (e *SelectionError) ExitCode() int { return drift.ExitUsage }

// Selection narrows a run to a part of the host's resources. A term is a role, a resource type or a resource id.
type Selection struct {
	// Only keeps what matches one of its terms. An empty list keeps everything.
	Only []string
	// Skip drops what matches one of its terms.
	Skip []string
	// Ignore drops these resources, and the report lists them with their reasons.
	Ignore []drift.Ignored
	// Rerun has the ids of commands to run, and of units to restart, even if that is not due.
	Rerun []string `json:",omitempty"`
}

// Keeps reports whether the selection keeps a resource.
func (s Selection) Keeps(r drift.Resource) bool { return s.Keeper()(r) }

// Keeper returns Keeps for many resources.
func (s Selection) Keeper() func(drift.Resource) bool {
	var ignore []string
	for _, i := range s.Ignore {
		ignore = append(ignore, i.Resource)
	}
	only, skip, ignored := among(s.Only), among(s.Skip), among(ignore)
	keeps := func(r *drift.Resource) bool {
		return (len(s.Only) == 0 || matches(only, *r)) && !matches(skip, *r) && !ignored(r.ID)
	}
	return func(r drift.Resource) bool {
		if r.ImpliedBy != nil { // it goes with the resources that need it
			return (only(r.ID) || slices.ContainsFunc(r.ImpliedBy, keeps)) && !skip(r.ID) && !skip(r.Type) && !ignored(r.ID)
		}
		return keeps(&r)
	}
}

// pick returns the resources that the selection keeps, in order.
func (s Selection) pick(t Target) ([]drift.Resource, error) {
	if len(s.Only)+len(s.Skip)+len(s.Ignore) == 0 {
		return t.Resources, nil
	}
	ids, terms := map[string]bool{}, map[string]bool{}
	for _, r := range t.Resources {
		ids[r.ID], terms[r.ID], terms[r.Type] = true, true, true
		if r.Pruned != "" {
			terms[r.Pruned], terms[typeOfID(r.Pruned)] = true, true
		}
	}
	for _, r := range t.Roles {
		terms[r.Name] = true
	}
	for _, list := range []struct {
		flag  string
		terms []string
	}{{"--only", s.Only}, {"--skip", s.Skip}} {
		for _, term := range list.terms {
			if !terms[term] {
				return nil, &SelectionError{list.flag, term, t.Host}
			}
		}
	}
	for _, i := range s.Ignore {
		if !ids[i.Resource] {
			return nil, &SelectionError{"--ignore", i.Resource, t.Host}
		}
	}
	keeps := s.Keeper()
	return slices.DeleteFunc(slices.Clone(t.Resources), func(r drift.Resource) bool { return !keeps(r) }), nil
}

// canonical returns both lists sorted and without duplicates, as they enter the plan hash.
func (s Selection) canonical() map[string][]string {
	tidy := func(terms []string) []string {
		return sortedSet(append([]string{}, terms...)) // an empty list, not null
	}
	lists := map[string][]string{"only": tidy(s.Only), "skip": tidy(s.Skip)}
	for _, i := range s.Ignore {
		lists["ignore"] = append(lists["ignore"], i.Resource)
	}
	if s.Ignore != nil {
		lists["ignore"] = tidy(lists["ignore"])
	}
	return lists
}

// among returns a function that reports whether a term is in a list, which can be long.
func among(terms []string) func(string) bool {
	if len(terms) < 10 {
		return func(t string) bool { return slices.Contains(terms, t) }
	}
	set := map[string]bool{}
	for _, t := range terms {
		set[t] = true
	}
	return func(t string) bool { return set[t] }
}

// matches reports whether one of the terms names a resource, its type or one of its roles. A removal also has the id and the type of
// what it prunes.
func matches(named func(term string) bool, r drift.Resource) bool {
	namesDropped := r.Pruned != "" && (named(r.Pruned) || named(typeOfID(r.Pruned)))
	return named(r.ID) || named(r.Type) || named(r.Role) || slices.ContainsFunc(r.SharedWith, named) || namesDropped
}

func typeOfID(id string) string {
	typ, _, _ := strings.Cut(id, ":")
	return typ
}
