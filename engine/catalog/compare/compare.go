// Package compare tells which hosts get something else from another version of a catalog. Changes that the same hosts have form one
// group, so that a change of a role that a thousand hosts carry is read once.
//
//	result := compare.Catalogs(before, after)
//	for _, g := range result.Groups {
//		fmt.Println(len(g.Hosts), g.Changes)
//	}
package compare

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
)

// The kinds of a change.
const (
	Added   = "added"
	Removed = "removed"
	Changed = "changed"
)

// SettingsID is the id of what catalog.yaml says about a host: the roles that the agent applies by itself, what gyrum leaves alone, when
// the host does not change, and who has to approve changes.
const SettingsID = "catalog.yaml"

// Result has all differences between two catalogs.
type Result struct {
	// Groups are sorted by the number of hosts, the largest first.
	Groups []Group `json:"groups"`
	// Same is the number of hosts that get the same as before.
	Same int `json:"same"`
	// Invalid has the hosts that one of the two catalogs has mistakes for.
	Invalid []string `json:"invalid"`
}

// Group is a list of changes that the same hosts have.
type Group struct {
	Hosts   []string `json:"hosts"`
	Changes []Change `json:"changes"`
}

// Change is one resource that differs.
type Change struct {
	Change string `json:"change"`
	// ID is that of the resource, or SettingsID if catalog.yaml says something else about the host.
	ID string `json:"id"`
	// Role is empty for SettingsID.
	Role string `json:"role"`
	// Fields has the fields that differ, of a resource that both catalogs declare.
	Fields []Field `json:"fields,omitempty"`
	// Before and After are the declarations. One of them is nil for a resource that was added or removed, and both for SettingsID.
	Before *drift.Resource `json:"-"`
	After  *drift.Resource `json:"-"`
}

// Field is a field with its values in both catalogs. A value is nil if the field is missing.
type Field struct {
	Name string          `json:"name"`
	From json.RawMessage `json:"from"`
	To   json.RawMessage `json:"to"`
}

// Catalogs compares what each host gets from two catalogs. A host that only one of them has gets nothing from the other.
func Catalogs(before, after *catalog.Catalog) Result {
	was, invalid := read(before)
	now, more := read(after)
	maps.Copy(invalid, more)
	names := maps.Clone(was)
	maps.Copy(names, now)
	result := Result{Invalid: slices.AppendSeq([]string{}, maps.Keys(invalid))} // in JSON a list, also without hosts
	slices.Sort(result.Invalid)
	found := map[string]*Group{}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if invalid[name] {
			continue
		}
		all := changes(was[name], now[name])
		if len(all) == 0 {
			result.Same++
		}
		for _, c := range all {
			key := c.key()
			if found[key] == nil {
				found[key] = &Group{Changes: []Change{c}}
			}
			found[key].Hosts = append(found[key].Hosts, name)
		}
	}
	result.Groups = join(found)
	return result
}

// key returns a text that is the same for equal changes.
func (c *Change) key() string {
	key := c.ID
	if c.ID == SettingsID {
		key += fmt.Sprintf("%+q", c.Fields)
	}
	for _, r := range []*drift.Resource{c.Before, c.After} {
		key += "\x00"
		if r != nil {
			key += string(r.View)
		}
	}
	return key
}

// plan is what a host gets. Equal resources of several hosts are kept once.
type plan struct {
	resources []*drift.Resource
	settings  json.RawMessage
}

func read(c *catalog.Catalog) (plans map[string]*plan, invalid map[string]bool) {
	plans, invalid = map[string]*plan{}, map[string]bool{}
	known, now := map[string]*drift.Resource{}, time.Now()
	c.Plans(func(name string, p *catalog.HostPlan, _ []catalog.Finding) {
		if p == nil {
			invalid[name] = true
			return
		}
		mine := &plan{settings: p.Settings(now)}
		for i := range p.Resources {
			r := &p.Resources[i]
			if r.ImpliedBy != nil {
				continue // the change shows in the resource that implies it
			}
			key := r.Role + "\x00" + string(r.View)
			if known[key] == nil {
				known[key] = r
			}
			mine.resources = append(mine.resources, known[key])
		}
		plans[name] = mine
	})
	return plans, invalid
}

// changes compares two plans. Either may be nil.
func changes(a, b *plan) []Change {
	a = cmp.Or(a, &plan{settings: json.RawMessage("{}")})
	byID := map[string]*drift.Resource{}
	for _, r := range a.resources {
		byID[r.ID] = r
	}
	var out []Change
	if b != nil {
		for _, f := range fields(a.settings, b.settings) {
			out = append(out, Change{Change: Changed, ID: SettingsID, Fields: []Field{f}})
		}
		for _, r := range b.resources {
			old := byID[r.ID]
			delete(byID, r.ID)
			switch {
			case old == nil:
				out = append(out, Change{Change: Added, ID: r.ID, Role: r.Role, After: r})
			case !bytes.Equal(old.View, r.View):
				out = append(out, Change{Change: Changed, ID: r.ID, Role: r.Role, Fields: fields(old.View, r.View), Before: old, After: r})
			}
		}
	}
	for _, r := range a.resources {
		if byID[r.ID] != nil {
			out = append(out, Change{Change: Removed, ID: r.ID, Role: r.Role, Before: r})
		}
	}
	return out
}

// fields returns the fields that differ. A content is compared by its digest.
func fields(a, b json.RawMessage) []Field {
	var was, now map[string]json.RawMessage
	if json.Unmarshal(a, &was) != nil || json.Unmarshal(b, &now) != nil {
		return nil
	}
	names := maps.Clone(was)
	maps.Copy(names, now)
	var out []Field
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if !bytes.Equal(was[name], now[name]) {
			out = append(out, Field{name, was[name], now[name]})
		}
	}
	return out
}

// join puts changes together that the same hosts have. groups has one group for each change.
func join(groups map[string]*Group) []Group {
	same := map[string]*Group{}
	for _, key := range slices.Sorted(maps.Keys(groups)) {
		g := groups[key]
		hosts := strings.Join(g.Hosts, " ")
		if first := same[hosts]; first != nil {
			first.Changes = append(first.Changes, g.Changes...)
		} else {
			same[hosts] = g
		}
	}
	out := []Group{}
	for _, g := range same {
		out = append(out, *g)
	}
	slices.SortFunc(out, func(a, b Group) int {
		return cmp.Or(len(b.Hosts)-len(a.Hosts), cmp.Compare(strings.Join(a.Hosts, " "), strings.Join(b.Hosts, " ")))
	})
	return out
}
