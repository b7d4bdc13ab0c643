package sharing

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/lint"
	"gyrum.ai/internal/drift"
)

// rendering is what a catalog declares for all its hosts.
type rendering struct {
	catalog *engine.Catalog
	// plans has nil for a host with errors.
	plans   map[string]*catalog.HostPlan
	hostsOf map[string][]string
	// findings are those of lint.
	findings []catalog.Finding
}

func (h Host) render(dir string) (*rendering, error) {
	c, err := h.open(dir)
	if err != nil {
		return nil, err
	}

	r := &rendering{catalog: c, plans: map[string]*catalog.HostPlan{}, hostsOf: hostsByRole(c)}
	for _, name := range c.HostNames() {
		r.plans[name], _ = c.Host(name)
	}
	r.findings, _ = lint.Catalog(c.Catalog, lint.Options{}) // the error is about git's revisions
	return r, nil
}

func (r *rendering) close() { r.catalog.Close() }

func hostsByRole(c *engine.Catalog) map[string][]string {
	hosts := map[string][]string{}
	for _, name := range c.HostNames() {
		for _, role := range c.RolesOf(name) { // the proof refuses a catalog with a record that has errors
			hosts[role] = append(hosts[role], name)
		}
	}
	return hosts
}

func (r *rendering) secretFiles() (names []string) {
	for _, plan := range r.plans {
		if plan == nil {
			continue
		}
		for _, res := range plan.Resources {
			for _, ref := range res.Secrets {
				if ref.Provider == "age" {
					names = append(names, ref.Name)
				}
			}
		}
	}
	return names
}

// proveSame returns an error unless each host has the same resources and settings as before, and
// lint finds nothing new. The adopted hosts must have the resources of their plans, in any order.
func (r *rendering) proveSame(after *rendering, adopted map[string]*catalog.HostPlan) error {
	now := time.Now()
	for _, host := range slices.Sorted(maps.Keys(r.plans)) {
		was, is := r.plans[host], after.plans[host]
		if was == nil {
			if r.catalog.RolesOf(host) == nil {
				return fmt.Errorf("the record of %s has errors, so its roles are unknown", host)
			}
			continue // it does not have the role
		}
		if is == nil {
			_, found := after.catalog.Host(host)
			return fmt.Errorf("the catalog would be invalid: %s", found[0].Message)
		}

		before, resources := was.Resources, is.Resources
		if wanted := adopted[host]; wanted != nil {
			before, resources = byID(wanted.Resources), byID(resources)
		}
		if !slices.EqualFunc(before, resources, isSameResource) {
			return fmt.Errorf("the resources of %s would change", host)
		}
		if !bytes.Equal(was.Settings(now), is.Settings(now)) {
			return fmt.Errorf("catalog.yaml would say something else about %s", host)
		}
	}
	return r.proveNoNewFinding(after)
}

func byID(resources []drift.Resource) []drift.Resource {
	return slices.SortedFunc(slices.Values(resources), func(a, b drift.Resource) int { return cmp.Compare(a.ID, b.ID) })
}

// isSameResource compares the views, which have a content's digest but not the name of its source.
func isSameResource(a, b drift.Resource) bool {
	return a.ID == b.ID && bytes.Equal(a.View, b.View) && maps.Equal(a.Secrets, b.Secrets) &&
		a.HasDefaultMode == b.HasDefaultMode
}

func (r *rendering) proveNoNewFinding(after *rendering) error {
	known := map[string]int{}
	for _, f := range r.findings {
		known[f.Rule]++
	}

	for _, f := range after.findings {
		known[f.Rule]--
		if known[f.Rule] < 0 {
			return fmt.Errorf("lint would report %s: %s", f.Rule, f.Message)
		}
	}
	return nil
}

// proveOrder returns an error unless a host has its roles in the same order, with shared for own.
func proveOrder(before, after *catalog.HostPlan, own, shared string) error {
	isSameRole := func(was, is catalog.RoleUse) bool {
		return was.Name == is.Name || was.Name == own && is.Name == shared
	}
	if !slices.EqualFunc(before.Roles, after.Roles, isSameRole) {
		return errors.New("the order of the host's roles would change")
	}
	return nil
}
