package controller

import (
	"slices"

	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/app/ssh/remote"
)

// Execution is how the user's command has gone on a host.
type Execution struct {
	Host string
	remote.Executed
	// Err is why the exit code or a part of the output is missing.
	Err error
}

// Exec runs a command on the hosts that the words select, in which a bare word is a whole name.
// The results are in the order of the hosts.
func (c *Controller) Exec(words string, e remote.Exec) ([]Execution, error) {
	if err := c.selectHosts(filter.Exact(words)); err != nil {
		return nil, err
	}

	results := make([]Execution, len(c.hosts))
	c.each(readTimeout, func(h *host) {
		r := &results[slices.Index(c.hosts, h)]
		r.Host = h.Name
		if h.target.Destination == "" {
			r.Err = h.catalogError()
			return
		}
		r.Executed, r.Err = c.Transport.Exec(c.ctx, &h.target, e)
	})
	return results, nil
}
