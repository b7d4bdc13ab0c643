package controller

import (
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/app/ui/filediff"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/drift"
)

// joinEqual joins the steps that print the same diff, with the same context, for a file whose other
// lines differ between the hosts. That concerns only the text of a plan.
func joinEqual(steps []text.Step, hosts []*host) (joined []text.Step) {
	restarts := restartsOf(hosts)
	index := map[string][]int{}
	for _, step := range steps {
		key := equalityKey(step, restarts)
		if key == "" {
			joined = append(joined, step)
			continue
		}

		changesSamePlace := func(at int) bool { return filediff.HaveSameOrder(contentOf(joined[at]), contentOf(step)) }
		match := slices.IndexFunc(index[key], changesSamePlace)
		if match < 0 {
			index[key] = append(index[key], len(joined))
			joined = append(joined, step)
			continue
		}

		first := &joined[index[key][match]]
		first.Hosts = slices.Clone(first.Hosts) // the change in JSON shares them
		for i, name := range step.Hosts {
			place, _ := slices.BinarySearch(first.Hosts, name)
			first.Hosts = slices.Insert(first.Hosts, place, name)
			first.Items = slices.Insert(first.Items, place, step.Items[i])
		}
	}
	return joined
}

// contentOf returns the declared content of a step's file on one of its hosts, or nil.
func contentOf(step text.Step) *drift.Content {
	for _, r := range step.Places {
		if r.ID == step.Items[0].Resource.ID {
			return r.Content
		}
	}
	return nil
}

// hostResource names a resource of a host.
type hostResource struct{ host, id string }

// restartsOf describes the restarts, reloads and commands that the change of each resource causes.
func restartsOf(hosts []*host) map[hostResource]string {
	restarts := map[hostResource]string{}
	for _, h := range hosts {
		if h.planned.Plan == nil {
			continue
		}
		for _, it := range h.planned.Plan.Items {
			for _, cause := range it.BecauseOf {
				restarts[hostResource{h.Name, cause}] += fmt.Sprintf("%q %q", it.Resource.ID, it.Changes)
			}
		}
	}
	return restarts
}

// equalityKey returns a text that is the same for steps that can be joined, or "". A step is joined
// only if it shows its whole change, and all its hosts have the same.
func equalityKey(step text.Step, restarts map[hostResource]string) string {
	first := step.Items[0]
	traits := drift.TraitsOf(first.Resource.Type)
	isWholeFile := traits.OwnsA(drift.File) && !traits.Shared
	keepsContent := first.Action.Verb == drift.Chmod || first.Action.Verb == drift.Chown
	showsAll := filediff.ShowsWholeChange(step.Diff) || keepsContent
	if !isWholeFile || !showsAll {
		return ""
	}

	describe := func(i int) string {
		return describeChange(step.Items[i]) + restarts[hostResource{step.Hosts[i], first.Resource.ID}]
	}
	description := describe(0)
	for i := range step.Items {
		if describe(i) != description {
			return ""
		}
	}
	return description + step.Diff
}

// describeChange returns what an item does to a file apart from its content.
func describeChange(it drift.Item) string {
	parts := []string{it.Resource.ID, it.Role, string(it.Action.Verb), string(it.Severity), it.Reason.Code,
		it.Blocked, it.Origin, filediff.Access(it.Declared)}
	for _, change := range it.Changes {
		if !strings.HasPrefix(change.What, "content") {
			parts = append(parts, change.What, change.From, change.To)
		}
	}
	return fmt.Sprintf("%q", parts)
}
