package catalog

import (
	"fmt"

	"gyrum.ai/engine/catalog/internal/expand"
	"gyrum.ai/engine/catalog/internal/keep"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/manualedit"
	"gyrum.ai/internal/util/words"
)

// Keep returns the patch of the catalog that declares the manual edits of a host; see keep.Patch.
func (c *Catalog) Keep(q manualedit.Request) (*manualedit.Patch, error) {
	plan, found := c.Host(q.Host)
	if plan == nil {
		return nil, fmt.Errorf("the catalog has errors: %s", found[0])
	}
	return keep.Patch(c.rendering(q.Host, plan), q)
}

func (c *Catalog) rendering(host string, plan *HostPlan) *keep.Rendering {
	r := &keep.Rendering{Dir: c.dir, InCUE: c.inCUE, BaseRole: BaseRole,
		HostFile: plan.record.file, Resources: plan.Resources}
	for _, u := range plan.Roles {
		r.Roles = append(r.Roles, keep.Role{UsedAs: u.Name, Role: plan.roles[u.Name]})
	}

	r.Origins = func(role string) *expand.Origins {
		compiled, _ := c.withValues(role)
		if compiled == nil {
			return nil
		}
		rec, _ := c.catalog()
		settings, _ := c.converted(compiled, plan.record, rec, role) // the plan has no errors
		return compiled.Origins((&lookups{catalog: c, host: plan.record, role: role}).request(settings))
	}

	r.Hosts, r.Render, r.RolesOf = c.hosts, c.renderHosts, c.RolesOf
	r.With = func(files map[string][]byte) (*keep.Rendering, []keep.Mistake) { return c.renderingWith(host, files) }
	r.Close = func() { c.Close() }
	return r
}

// renderHosts implements keep.Rendering.Render.
func (c *Catalog) renderHosts(names []string, visit func(string, []drift.Resource, bool)) {
	c.plansOf(names, func(name string, p *HostPlan, _ []Finding) {
		if p == nil {
			visit(name, nil, false)
		} else {
			visit(name, p.Resources, true)
		}
	})
}

// renderingWith opens the catalog again with other contents in some files. It returns the errors
// in the host's part of it instead, if there are any.
func (c *Catalog) renderingWith(host string, files map[string][]byte) (*keep.Rendering, []keep.Mistake) {
	draft, err := Open(c.path)
	if err != nil {
		return nil, []keep.Mistake{{Err: err}}
	}
	draft.dir.Replace(files)
	draft.evaluator = c.evaluator
	draft.loader.Reserved = c.loader.Reserved
	draft.loader.Own = c.loader.Own
	draft.loader.Declined = c.loader.Declined

	plan, found := draft.Host(host)
	if plan != nil {
		return draft.rendering(host, plan), nil
	}

	draft.Close()
	mistakes := make([]keep.Mistake, len(found))
	for i, f := range found {
		err := fmt.Errorf("the catalog would be invalid: %s", words.Printable(f.String()))
		mistakes[i] = keep.Mistake{Pos: f.Pos, Err: err}
	}
	return nil, mistakes
}
