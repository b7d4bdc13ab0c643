package catalog

import (
	"slices"

	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/engine/catalog/internal/expand"
	"gyrum.ai/internal/manifest/document"
)

// addressesOf is the expand.AddressLookup of the catalog.
func (c *Catalog) addressesOf(s evaluate.Selection, r *document.Report) []string {
	index, found := c.inventory()
	if index == nil {
		r.Findings = append(r.Findings, found...)
		return nil
	}
	return index.Addresses(s, c.roles, r)
}

// expandDefault returns a default of the role with its references to the host and its addresses.
func (l *lookups) expandDefault(value *document.Node) *document.Node {
	r := &document.Report{File: l.catalog.roleFile(l.role)}
	value = expand.WithAddresses(l.catalog.expander(l.host, l.role)(value), l.catalog.addressesOf, r, "values")
	for _, f := range r.Findings {
		if !slices.Contains(l.ofDefaults, f) { // the entries of a mapping share their defaults
			l.ofDefaults = append(l.ofDefaults, f)
		}
	}
	return value
}

// refuseAddresses reports an addresses_of among the values of a role in CUE, which would get it as
// it is.
func refuseAddresses(r *document.Report, values *document.Node, at string) {
	for _, f := range values.Fields {
		if n := expand.FindAddresses(f.Value); n != nil {
			r.At(n, RuleValue, at, "only the values of a role in YAML can have addresses_of",
				"select the hosts in the role, with gyrum.#Hosts")
		}
	}
}
