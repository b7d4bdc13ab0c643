package catalog

// Contact is what a host record says about selecting and reaching the host.
type Contact struct {
	// SSH is the record's field ssh, or else the host's name.
	SSH    string
	Labels map[string]string
	// Pool is set if the record stands for any number of machines, which have no destination.
	Pool bool
}

// Contact reads only the host's record, so it works while a role is invalid. It returns nil if the record has errors.
func (c *Catalog) Contact(name string) (*Contact, []Finding) {
	if !has(c.hosts, name) {
		return nil, []Finding{c.noHost(name)}
	}
	h, found := c.host(name)
	if h == nil || HasErrors(found) {
		return nil, found
	}
	p := &HostPlan{record: h}
	contact := &Contact{SSH: name, Labels: p.Labels(), Pool: p.IsPool()}
	if n := h.record.Get("ssh"); n != nil {
		contact.SSH = n.Text
	}
	return contact, nil
}
