package lint

import (
	"crypto/sha256"
	"maps"
	"slices"
	"sync"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
)

// hosts collects what the rules need of the hosts while validation renders them, so that none is
// rendered twice. Hosts come in any order, and the result must not depend on it.
type hosts struct {
	linter *linter
	// needsPlans is set if a rule concerns the resources of hosts.
	needsPlans bool

	mu sync.Mutex
	// orders has the roles of each host in the order of apply.
	orders map[string][]catalog.RoleUse
	// seen has the digests of the rendered roles that have been checked.
	seen map[[sha256.Size]byte]bool
	// ofRoles has one warning about rendered resources for each line and rule.
	ofRoles map[line]catalog.Finding
	// unconfigured has a warning for each role and package, and firstHost the host that it names.
	unconfigured map[string]catalog.Finding
	firstHost    map[string]string
	idle         *catalog.IdleRules
}

// line is a position that breaks a rule.
type line struct {
	drift.Position
	rule string
}

func (l *linter) newHosts() *hosts {
	h := &hosts{linter: l, orders: map[string][]catalog.RoleUse{}, seen: map[[sha256.Size]byte]bool{},
		ofRoles: map[line]catalog.Finding{}, unconfigured: map[string]catalog.Finding{}, firstHost: map[string]string{},
		idle: l.catalog.IdleRules()}
	h.needsPlans = h.idle != nil || slices.ContainsFunc(l.catalog.RoleNames(), func(name string) bool {
		return repeatsPackages(name) || l.isRendered(name)
	})
	return h
}

// isRendered reports whether a role is written in YAML and has values.
func (l *linter) isRendered(name string) bool {
	r := l.roles[name]
	return r != nil && r.Text != "" && !l.catalog.InCUE(name)
}

// note applies the rules to one host.
func (h *hosts) note(host catalog.RenderedHost) {
	var plan *catalog.HostPlan
	if h.needsPlans {
		plan, _ = host.Plan()
	}

	h.mu.Lock()
	defer h.mu.Unlock()
	h.orders[host.Name] = host.Roles()
	if h.idle != nil {
		h.idle.Note(plan)
	}
	if plan == nil {
		return // validation reports why
	}

	for _, use := range plan.Roles {
		if h.linter.isRendered(use.Name) {
			h.noteRole(h.linter.roles[use.Name].RoleRecord, plan)
		}
	}
	h.notePackages(plan)
}

// noteRole checks the resources that a role has on a host, unless another host has the same.
func (h *hosts) noteRole(record *catalog.RoleRecord, plan *catalog.HostPlan) {
	var resources []*drift.Resource
	views := sha256.New()
	views.Write([]byte(record.Name))
	for i := range plan.Resources {
		if res := &plan.Resources[i]; res.Role == record.Name || slices.Contains(res.SharedWith, record.Name) {
			resources = append(resources, res)
			views.Write(res.View)
		}
	}
	digest := [sha256.Size]byte(views.Sum(nil))
	if h.seen[digest] {
		return
	}
	h.seen[digest] = true

	scratch := &linter{catalog: h.linter.catalog, roles: h.linter.roles}
	scratch.resources(newRole(record, resources))
	for _, f := range scratch.found {
		old, has := h.ofRoles[line{f.Pos, f.Rule}]
		if f.Pos.File == record.File && (!has || f.Message < old.Message) {
			h.ofRoles[line{f.Pos, f.Rule}] = f
		}
	}
}

// rendered adds the warnings about rendered resources for the lines that have none of that rule.
func (l *linter) rendered(h *hosts) {
	for _, f := range l.found {
		delete(h.ofRoles, line{f.Pos, f.Rule})
	}
	l.found = slices.AppendSeq(l.found, maps.Values(h.ofRoles))
}
