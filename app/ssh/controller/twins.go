package controller

import (
	"fmt"

	"gyrum.ai/app/ui/exit"
	"gyrum.ai/internal/drift"
)

// twinError is the error for two host records that reach one machine. One would report and apply in the name of the other.
func twinError(a, b, how string) error {
	return exit.With(drift.ExitError, fmt.Errorf("nothing was changed: the host records %s and %s %s; correct the field ssh of one of them", a, b, how))
}

// checkDestinations refuses a selected host whose destination another record has too, whether that is selected or not.
func (c *Controller) checkDestinations() error {
	users := map[string][]string{}
	for _, name := range c.catalog.HostNames() {
		if contact, _ := c.catalog.Contact(name); contact != nil && !contact.Pool {
			users[contact.SSH] = append(users[contact.SSH], name)
		}
	}
	for _, h := range c.hosts {
		if names := users[h.target.Destination]; len(names) > 1 {
			return twinError(names[0], names[1], "have the same destination, "+h.target.Destination)
		}
	}
	return nil
}

// checkMachines refuses hosts whose plans come from one machine, as through an alias or a second address.
func (c *Controller) checkMachines() error {
	first := map[string]string{}
	for _, h := range c.hosts {
		if other := first[h.planned.Machine]; other != "" && h.planned.Machine != "" {
			return twinError(other, h.Name, "reach the same machine")
		}
		first[h.planned.Machine] = h.Name
	}
	return nil
}
