package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/app/ui/filediff"
	"gyrum.ai/engine/catalog/compare"
)

// printedChange is a change between two catalogs with its hosts and its diff.
type printedChange struct {
	compare.Change
	hosts []string
	diff  string
}

// printedGroups returns the changes that the same hosts have, the most hosts first. Unlike in JSON,
// the same diff of a file appears once, even if the file's other lines differ between the hosts.
func printedGroups(r compare.Result) (groups [][]printedChange) {
	changes := joinedChanges(r)
	slices.SortStableFunc(changes, func(a, b printedChange) int {
		return cmp.Or(len(b.hosts)-len(a.hosts), slices.Compare(a.hosts, b.hosts), strings.Compare(a.ID, b.ID))
	})

	for _, c := range changes {
		last := len(groups) - 1
		if last >= 0 && slices.Equal(groups[last][0].hosts, c.hosts) {
			groups[last] = append(groups[last], c)
		} else {
			groups = append(groups, []printedChange{c})
		}
	}
	return groups
}

func joinedChanges(r compare.Result) (joined []printedChange) {
	index := map[string][]int{}
	for _, g := range r.Groups {
		for _, change := range g.Changes {
			c := printedChange{Change: change, hosts: g.Hosts, diff: strings.Join(filediff.Changed(change), "\n")}
			key := c.equalityKey()
			changesSamePlace := func(at int) bool {
				return key != "" && filediff.HaveSameOrder(joined[at].After.Content, c.After.Content)
			}
			match := slices.IndexFunc(index[key], changesSamePlace)
			if match < 0 {
				index[key] = append(index[key], len(joined))
				joined = append(joined, c)
				continue
			}

			at := index[key][match]
			joined[at].hosts = slices.Concat(joined[at].hosts, c.hosts)
			slices.Sort(joined[at].hosts)
		}
	}
	return joined
}

// equalityKey returns a text that is the same for changes that can be joined, or "".
func (c printedChange) equalityKey() string {
	if c.Before == nil || c.After == nil || c.Before.Content == nil || c.After.Content == nil {
		return ""
	}
	keepsContent := c.Before.Content.SHA256 == c.After.Content.SHA256
	if !filediff.ShowsWholeChange(c.diff) && !keepsContent {
		return ""
	}

	parts := []string{c.ID, c.Role, c.diff, filediff.Access(c.After.Declared)}
	for _, f := range c.Fields {
		if !isContentField(f.Name) {
			parts = append(parts, f.Name, string(f.From), string(f.To))
		}
	}
	return fmt.Sprintf("%q", parts)
}

func isContentField(name string) bool {
	return name == "content" || name == "source" || name == "sha256"
}

func (c printedChange) lines() []string {
	if c.diff == "" {
		return nil
	}
	return strings.Split(c.diff, "\n")
}
