package catalog

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// RoleUse describes a role that a host carries.
type RoleUse struct {
	Name        string
	Description string
	Version     int64
	Requires    []string
	// From is the reason why the host carries the role: base, defaults, roles or activate.
	From string
	// Unordered is true when the role has no place in the order of apply. Such a role is in a cycle of requires, or
	// requires a role that is in one (R6).
	Unordered bool
}

// use is a role of a host, with the node in the host's record that names it.
type use struct {
	name, from string
	at         *document.Node
}

// effective returns the roles of a host: the base role, the catalog's defaults, the host's own roles and the activated
// ones, without the deactivated ones. A role that is named twice keeps its first place. Mistakes in the host's record
// (R1 and R13) are added to r.
func (c *Catalog) effective(h *host, rec *catalogRecord, r *document.Report) []use {
	var uses []use
	at := map[string]int{}
	add := func(name, from string, n *document.Node) {
		if _, twice := at[name]; twice {
			if from == "activate" {
				r.Warn(n, "R13", "activate", name+" is active already", "delete it from activate")
			}
			return
		}
		at[name] = len(uses)
		uses = append(uses, use{name: name, from: from, at: n})
	}
	if has(c.roles, BaseRole) {
		add(BaseRole, "base", h.record)
	}
	for _, n := range rec.defaults {
		if has(c.roles, n.Text) { // an unknown default is a finding of catalog.yaml
			add(n.Text, "defaults", h.record)
		}
	}
	for i, n := range h.roles {
		if c.known(r, n, "R1", fmt.Sprintf("roles[%d]", i)) {
			add(n.Text, "roles", n)
		}
	}
	for i, n := range h.activate {
		at := fmt.Sprintf("activate[%d]", i)
		switch {
		case n.Text == BaseRole:
			r.At(n, "R13", at, "the base role "+BaseRole+" is always active", "delete it from activate")
		case c.known(r, n, "R13", at):
			add(n.Text, "activate", n)
		}
	}
	for i, n := range h.deactivate {
		at := fmt.Sprintf("deactivate[%d]", i)
		switch {
		case n.Text == BaseRole:
			r.At(n, "R13", at, "the base role "+BaseRole+" cannot be deactivated", "delete it from deactivate")
		case !c.known(r, n, "R13", at):
		case !slices.ContainsFunc(uses, func(u use) bool { return u.name == n.Text }):
			r.Warn(n, "R13", at, n.Text+" is not active", "delete it from deactivate")
		default:
			uses = slices.DeleteFunc(uses, func(u use) bool { return u.name == n.Text })
		}
	}
	return uses
}

// known reports whether a role with this name has a manifest. It adds a finding when the name is valid but has no
// manifest.
func (c *Catalog) known(r *document.Report, n *document.Node, rule, at string) bool {
	if has(c.roles, n.Text) {
		return true
	}
	if !schema.Definitions.Role.Field("role").Alts[0].Accepts(n.Text) {
		return false // an invalid name has its own finding
	}
	hint := cmp.Or(c.misnamed(tree.RolesDir, n.Text), schema.DidYouMean(n.Text, c.roles), "write "+tree.RolesDir+"/"+schema.Clip(n.Text)+tree.Extension+", or take the name out")
	r.At(n, rule, at, "there is no role "+schema.Clip(n.Text), hint)
	return false
}

// misnamed returns a hint that names the file which was probably meant as a manifest but is not read, and "" if there is none.
func (c *Catalog) misnamed(dir, name string) string {
	for _, f := range c.stray {
		if f.Meant == path.Join(dir, name) {
			return strings.Replace(f.Hint, " it ", " "+f.Pos.File+" ", 1)
		}
	}
	return ""
}

// order returns the roles in the order of apply: the base role first, then each role after the roles that it requires.
// Otherwise the roles keep their order. A cycle is reported as R6. The result omits the roles of a cycle and the roles
// that depend on them.
func (c *Catalog) order(uses []use, roles map[string]*manifest.Role, r *document.Report) []use {
	at := make(map[string]int, len(uses))
	for i, u := range uses {
		at[u.name] = i
	}
	waits := make([]int, len(uses)) // for each role, how many required roles are not in out yet
	frees := make([][]int, len(uses))
	var ready []int // sorted
	for i, u := range uses {
		if ro := roles[u.name]; ro != nil && u.name != BaseRole {
			for _, n := range ro.Requires {
				if q, carried := at[n.Text]; carried && !slices.Contains(frees[q], i) {
					frees[q] = append(frees[q], i)
					waits[i]++
				}
			}
		}
		if waits[i] == 0 {
			ready = append(ready, i)
		}
	}
	out := make([]use, 0, len(uses))
	for len(ready) > 0 {
		i := ready[0]
		ready = ready[1:]
		out = append(out, uses[i])
		for _, j := range frees[i] {
			if waits[j]--; waits[j] == 0 {
				at, _ := slices.BinarySearch(ready, j)
				ready = slices.Insert(ready, at, j)
			}
		}
	}
	waiting := map[string]bool{}
	for i, u := range uses {
		if waits[i] > 0 {
			waiting[u.name] = true
		}
	}
	cycles(waiting, roles, r)
	return out
}

// cycles reports each cycle of requires once (R6). waiting holds the roles that order could not place. For each of them
// cycles looks for the shortest cycle that contains it.
func cycles(waiting map[string]bool, roles map[string]*manifest.Role, r *document.Report) {
	said := map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(waiting)) {
		if said[name] {
			continue
		}
		path, edge := shortest(name, waiting, roles)
		if path == nil {
			continue // this role only depends on a cycle
		}
		for _, in := range path {
			said[in] = true
		}
		last := path[len(path)-1]
		r.Findings = append(r.Findings, document.Finding{Pos: drift.Position{File: roles[last].File, Line: edge.Line, Column: edge.Column}, Rule: "R6",
			Severity: SeverityError, Message: "the roles require each other: " + strings.Join(append(path, name), " -> "), Hint: "take one of them out of requires", Path: "requires"})
	}
}

// shortest returns the shortest cycle of requires that begins at a role, without the repeated role at the end. edge is
// the name that closes the cycle. Both are nil when the role is in no cycle.
func shortest(name string, among map[string]bool, roles map[string]*manifest.Role) (path []string, edge *document.Node) {
	from := map[string]string{}
	for todo := []string{name}; len(todo) > 0; todo = todo[1:] {
		for _, n := range roles[todo[0]].Requires {
			if n.Text == name {
				for at := todo[0]; at != name; at = from[at] {
					path = append(path, at)
				}
				path = append(path, name)
				slices.Reverse(path)
				return path, n
			}
			if _, seen := from[n.Text]; among[n.Text] && !seen {
				from[n.Text] = todo[0]
				todo = append(todo, n.Text)
			}
		}
	}
	return nil, nil
}

// MissingRoles returns the roles that a host's roles require and that the host neither carries nor deactivates.
func (c *Catalog) MissingRoles(name string) []string {
	h, _ := c.host(name)
	if h == nil {
		return nil
	}
	carried := c.RolesOf(name)
	var missing []string
	off := document.Texts(h.deactivate)
	for i := 0; i < len(carried); i++ {
		ro, _ := c.role(carried[i])
		if ro == nil {
			continue
		}
		for _, n := range ro.Requires {
			if has(c.roles, n.Text) && !slices.Contains(carried, n.Text) && !slices.Contains(off, n.Text) {
				carried, missing = append(carried, n.Text), append(missing, n.Text)
			}
		}
	}
	return missing
}
