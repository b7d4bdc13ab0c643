package controller

import (
	"maps"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/plugin"
)

// Inventory lists host records by the filters of gyrum ssh. It contacts no host.
type Inventory struct {
	// Catalog, Host and Modules are as in Options.
	Catalog, Host string
	Modules       *plugin.Store
}

// Record is what the catalog says about a host or a pool.
type Record struct {
	Name string `json:"name"`
	// SSH is the destination. A pool has none.
	SSH    string            `json:"ssh,omitempty"`
	Pool   bool              `json:"pool,omitempty"`
	Roles  []string          `json:"roles"`
	Labels map[string]string `json:"labels"`
	// HasErrors is set if the host's part of the catalog has errors. Roles may then lack some.
	HasErrors bool `json:"has_errors,omitempty"`
}

// Records returns the records that the words select, and the names of those for which errors in
// the catalog leave that open.
func (i Inventory) Records(words string) (records []Record, invalid []string, err error) {
	c := &Controller{Options: Options{Catalog: i.Catalog, Host: i.Host, Modules: i.Modules}, onlyLists: true}
	if err := c.loadCatalog(); err != nil {
		return nil, nil, err
	}
	defer c.catalog.Close()
	if err := c.selectHosts(words); err != nil {
		return nil, nil, err
	}

	records = []Record{}
	for _, h := range c.hosts {
		if h.target.Destination == "" {
			invalid = append(invalid, h.Name)
			continue
		}
		contact, _ := c.catalog.Contact(h.Name) // it has given the destination
		records = append(records, recordOf(h, contact))
	}
	return records, invalid, nil
}

func recordOf(h *host, contact *catalog.Contact) Record {
	r := Record{Name: h.Name, Pool: contact.Pool, Roles: h.Roles, Labels: map[string]string{}}
	r.HasErrors = h.declared == nil
	maps.Copy(r.Labels, h.Labels)
	if !r.Pool {
		r.SSH = contact.SSH
	}
	return r
}
