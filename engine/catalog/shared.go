package catalog

import (
	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/engine/catalog/internal/expand"
	"gyrum.ai/engine/catalog/internal/inventory"
	"gyrum.ai/engine/catalog/internal/layers"
	"gyrum.ai/engine/internal/manifest/document"
)

// sharesValues reports whether the base role has values that other roles can read.
func (c *Catalog) sharesValues() bool { return !c.inCUE[BaseRole] && c.TakesValues(BaseRole) }

// readBase compiles the values that the base role shares. The result is nil if they have errors,
// which every host gets with that role.
func (c *Catalog) readBase() *expand.Role {
	isUnreadable := has(c.roles, BaseRole) && !c.inCUE[BaseRole] && c.yamlRole(BaseRole).file == nil
	if isUnreadable {
		return nil
	}

	var root *document.Node
	if c.sharesValues() {
		file, report := c.parse(c.roleFile(BaseRole))
		root = file.Required(report)
	}
	return expand.CompileBase(BaseRole, root, &c.loader, &document.Report{File: c.roleFile(BaseRole)})
}

// sharedOn returns the values of the base role on a host whose record can be read, and their errors.
func (c *Catalog) sharedOn(name string) (*expand.Shared, []Finding) {
	return c.sharedValues.get(name, func(name string) (*expand.Shared, []Finding) {
		if !c.sharesValues() || c.base() == nil {
			return expand.Share(c.base(), &layers.Setting{}), nil
		}
		h, _ := c.host(name)
		rec, _ := c.catalog()
		set, conflicts := c.converted(c.base(), h, rec, BaseRole)
		shared := expand.Share(c.base(), set)
		if len(conflicts) > 0 || c.refusedSecret(h, set, BaseRole) {
			shared.IsInvalid = true
			return shared, conflicts
		}

		r := &document.Report{File: c.base().File}
		of := &valuesOf{host: h, use: use{name: BaseRole, at: h.record}, settings: set}
		for _, p := range c.base().Check(set) {
			of.report(r, BaseRole, p)
		}
		return shared, seenOn(h, exported(r.Findings))
	})
}

// lookups answers what a role asks about hosts while it is rendered, and collects the findings.
type lookups struct {
	catalog *Catalog
	host    *host
	role    string
	// ofSelections is about the role, and ofShared has the first errors in the values of a host.
	ofSelections, ofShared []Finding
}

func (l *lookups) request(settings *layers.Setting) expand.Request {
	return expand.Request{Settings: settings, Host: readable(l.host), HostName: l.host.name, HostFile: l.host.file,
		Selector: l.selectHosts, Shared: l.shared}
}

func (l *lookups) selectHosts(selections []evaluate.Selection) (matches []*inventory.Match) {
	matches, l.ofSelections = l.catalog.selectHosts(l.role, selections)
	return matches
}

func (l *lookups) shared(host string) *expand.Shared {
	shared, found := l.catalog.sharedOn(host)
	if l.ofShared == nil {
		l.ofShared = found
	}
	return shared
}
