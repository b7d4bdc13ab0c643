package catalog

import (
	"cmp"
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/drift/canonical"
)

// HostPlan is the desired state of one host: its roles and resources in the order of apply.
type HostPlan struct {
	Host      string
	Roles     []RoleUse
	Resources []drift.Resource
	// Digest identifies the parsed content and the source files that this host uses. It consists of "sha256:" and
	// hexadecimal digits. It does not change with comments, descriptions, labels or the roles of other hosts.
	Digest string

	catalog *Catalog
	record  *host
	roles   map[string]*role
	files   []string // the files that the plan depends on
}

// Host checks everything that one host uses and returns the host's plan. The plan is nil when a finding is an error.
func (c *Catalog) Host(name string) (*HostPlan, []Finding) {
	if !has(c.hosts, name) {
		return nil, []Finding{c.noHost(name)}
	}
	h, _ := c.host(name)
	rec, _ := c.catalog()
	return c.planOf(name, h, rec, c.evaluatedFor(h, rec))
}

// planOf returns what Host does. evaluated has the manifests of the host's roles in CUE.
func (c *Catalog) planOf(name string, h *host, rec *catalogRecord, evaluated map[string]*manifest) (*HostPlan, []Finding) {
	_, found := c.host(name)
	_, of := c.catalog()
	found = append(slices.Clone(found), of...)
	if h == nil {
		return nil, errorsOf(found)
	}
	uses, roles, more := c.carried(h, rec, evaluated)
	found = append(found, more...)
	for _, u := range uses {
		if c.inCUE[u.name] {
			continue // carried has checked it with the values of this host
		}
		_, of := c.role(u.name)
		found = append(found, of...)
		if ro := roles[u.name]; ro != nil {
			found = append(found, c.roleLinks(ro, rec, roles)...)
		}
	}
	for _, f := range c.catalogLinks(rec) {
		if f.Rule == "R1" { // every host carries the default roles
			found = append(found, f)
		}
	}
	if found = errorsOf(found); HasErrors(found) {
		Sort(found)
		return nil, found
	}
	p := &HostPlan{Host: name, catalog: c, record: h, roles: roles, files: usedFiles(h, uses, roles)}
	places := map[string]int{}
	for _, u := range uses {
		ro := roles[u.name]
		p.Roles = append(p.Roles, RoleUse{Name: ro.name, Description: ro.description, Version: ro.version, Requires: texts(ro.requires), From: u.from})
		for i := range ro.resources {
			res := ro.resources[i].Resource
			if at, twice := places[res.ID]; twice { // the two are equal, or hostLinks would have refused them
				p.Resources[at].SharedWith = append(p.Resources[at].SharedWith, ro.name)
				continue
			}
			places[res.ID] = len(p.Resources)
			p.Resources = append(p.Resources, res)
		}
	}
	expandInputs(p.Resources)
	c.noteCiphertexts(p.Resources)
	p.Digest = digest(p, roles)
	return p, found
}

// Enforced returns the roles of the host that the agent applies by itself, in the order of the plan.
func (p *HostPlan) Enforced() []string {
	rec, _ := p.catalog.catalog()
	var enforced []string
	for _, role := range p.Roles {
		if slices.ContainsFunc(rec.enforce, func(n *node) bool { return n.text == role.Name }) {
			enforced = append(enforced, role.Name)
		}
	}
	return enforced
}

// Effective returns the roles of a host in the order of apply. It works even when some of the manifests are wrong.
// Roles that have no place in the order come last. The result is nil when the host's record cannot be read.
func (c *Catalog) Effective(name string) ([]RoleUse, []Finding) {
	if !has(c.hosts, name) {
		return nil, []Finding{c.noHost(name)}
	}
	h, found := c.host(name)
	if h == nil {
		return nil, found
	}
	rec, of := c.catalog()
	uses, roles, more := c.carried(h, rec, c.evaluatedFor(h, rec))
	found = append(append(slices.Clone(found), of...), more...)
	out := []RoleUse{}
	all := c.effective(h, rec, &report{})
	ordered := len(uses)
	for _, u := range all {
		if !slices.ContainsFunc(uses, func(o use) bool { return o.name == u.name }) {
			uses = append(uses, u)
		}
	}
	for i, u := range uses {
		ru := RoleUse{Name: u.name, From: u.from, Unordered: i >= ordered}
		if ro := roles[u.name]; ro != nil {
			ru.Description, ru.Version, ru.Requires = ro.description, ro.version, texts(ro.requires)
		}
		out = append(out, ru)
	}
	return out, found
}

// carried returns the roles of a host in the order of apply, their manifests by name, and the findings about the roles
// together. They include the findings about roles in CUE, which differ from host to host.
func (c *Catalog) carried(h *host, rec *catalogRecord, evaluated map[string]*manifest) ([]use, map[string]*role, []Finding) {
	r := &report{file: h.file}
	uses := c.effective(h, rec, r)
	c.unusedValues(h, uses, r)
	parallel(len(uses), func(i int) {
		if !c.inCUE[uses[i].name] {
			c.role(uses[i].name)
		}
	})
	roles := make(map[string]*role, len(uses))
	for _, u := range uses {
		m := evaluated[u.name]
		if m == nil {
			ro, _ := c.role(u.name)
			m = &manifest{role: ro}
		}
		r.findings = append(r.findings, m.findings...)
		if m.role != nil {
			roles[u.name] = m.role
		}
	}
	for _, u := range uses {
		if ro := roles[u.name]; ro != nil && c.inCUE[u.name] {
			r.findings = append(r.findings, c.roleLinks(ro, rec, roles)...)
		}
	}
	ordered := c.order(uses, roles, r)
	c.hostLinks(h, uses, roles, r)
	return ordered, roles, r.findings
}

// Validate checks the whole catalog and returns every error, sorted.
func (c *Catalog) Validate() []Finding { return errorsOf(c.all()) }

// Warnings checks the whole catalog and returns every warning, sorted.
func (c *Catalog) Warnings() []Finding {
	return slices.DeleteFunc(c.all(), func(f Finding) bool { return f.Severity != SeverityWarn })
}

// all returns every finding of every file, sorted and without duplicates.
func (c *Catalog) all() []Finding {
	rec, of := c.catalog()
	found := append(slices.Clone(c.stray), of...)
	found = append(found, c.catalogLinks(rec)...)
	if len(c.hosts) == 0 && len(c.roles) == 0 {
		found = append(found, Finding{Pos: drift.Position{File: hostsDir}, Rule: RuleMissing, Severity: SeverityError, Message: "the catalog has no host and no role", Hint: "write hosts/<name>.yaml and host-roles/<role>.yaml"})
	}
	perHost, carried := c.allHosts(rec)
	perRole := make([][]Finding, len(c.roles))
	parallel(len(c.roles), func(i int) { c.role(c.roles[i]) })
	parallel(len(c.roles), func(i int) {
		if c.inCUE[c.roles[i]] && carried[c.roles[i]] {
			return // it was checked with the values of each host
		}
		ro, of := c.role(c.roles[i])
		perRole[i] = of
		if ro != nil {
			perRole[i] = append(slices.Clone(of), c.roleLinks(ro, rec, nil)...)
		}
	})
	found = slices.Concat(found, slices.Concat(perRole...), slices.Concat(perHost...), c.unusedCycles())
	Sort(found)
	return slices.CompactFunc(found, func(a, b Finding) bool {
		// A wrong restart_on in a role is one mistake, even when several hosts carry the role.
		// A mistake in a role in CUE is one, too; its hint names the first host.
		return a.Pos == b.Pos && a.Path == b.Path && (a.Rule == b.Rule && a.Message == b.Message || a.Rule == "R9" && b.Rule == "R9")
	})
}

// unusedCycles checks R6 for all roles together, so that a cycle is found before a host carries it.
func (c *Catalog) unusedCycles() []Finding {
	r := &report{}
	var uses []use
	roles := map[string]*role{}
	for _, name := range c.roles {
		if ro, _ := c.role(name); ro != nil {
			roles[name] = ro
			uses = append(uses, use{name: name})
		}
	}
	c.order(uses, roles, r)
	return r.findings
}

// noHost returns the finding for a host that has no record. The hint names a similar host or the existing ones.
func (c *Catalog) noHost(name string) Finding {
	hint := cmp.Or(c.misnamed(hostsDir, name), didYouMean(name, c.hosts))
	if hint == "" {
		hint = "write hosts/" + clip(name) + ".yaml, or name one with --host"
		if n := len(c.hosts); n > 0 && n <= 10 {
			hint += ": " + strings.Join(c.hosts, ", ")
		}
	}
	return Finding{Pos: drift.Position{File: hostsDir + "/" + clip(name) + extension}, Rule: "R1", Severity: SeverityError,
		Message: "the catalog has no host " + clip(name), Hint: hint}
}

// digest returns the catalog digest of a plan. It hashes a canonical document that contains the host's name and, for
// each role, the name, the version, the required roles and the views of the resources. A view contains the digest of a
// content instead of the content. The encrypted files of secrets follow, each with its digest.
func digest(p *HostPlan, roles map[string]*role) string {
	doc := canonical.AppendString([]byte(`{"host":`), p.Host)
	doc = append(doc, `,"roles":[`...)
	for i, u := range p.Roles {
		if i > 0 {
			doc = append(doc, ',')
		}
		requires := &node{kind: kindList, items: roles[u.Name].requires}
		doc = fmt.Appendf(doc, `{"requires":%s,"resources":[`, requires.json())
		for j := range roles[u.Name].resources {
			if j > 0 {
				doc = append(doc, ',')
			}
			doc = append(doc, roles[u.Name].resources[j].View...)
		}
		doc = append(canonical.AppendString(append(doc, `],"role":`...), u.Name), `,"version":`...)
		doc = append(strconv.AppendInt(doc, u.Version, 10), '}')
	}
	return canonical.Digest(p.catalog.appendSealed(append(doc, "]}"...), p.Resources))
}

// parallel runs f for 0 to n-1 on all processors of the machine.
func parallel(n int, f func(int)) {
	workers := min(n, runtime.GOMAXPROCS(0))
	if workers <= 1 {
		for i := range n {
			f(i)
		}
		return
	}
	var wg sync.WaitGroup
	var taken atomic.Int64
	for range workers {
		wg.Go(func() {
			for i := int(taken.Add(1)); i <= n; i = int(taken.Add(1)) {
				f(i - 1)
			}
		})
	}
	wg.Wait()
}

// texts returns the texts of nodes. The result is never nil.
func texts(ns []*node) []string {
	out := make([]string, 0, len(ns))
	for _, n := range ns {
		out = append(out, n.text)
	}
	return out
}

// errorsOf returns the findings that are errors.
func errorsOf(fs []Finding) []Finding {
	return slices.DeleteFunc(slices.Clone(fs), func(f Finding) bool { return f.Severity == SeverityWarn })
}
