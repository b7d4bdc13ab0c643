package fleet

import (
	"slices"
	"time"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
)

// difference is one thing that differs on a host.
type difference struct {
	of    *one
	since time.Time
	cause status.Cause
	// steps are the host's own words for the change. Their old values are not part of its key.
	steps []drift.Change
}

// one is a change that some hosts share.
type one struct {
	view.Change
	key   string
	hosts int // how many hosts have it
}

// shared has the changes of all hosts, each once.
type shared map[string]*one

// add adds what differs on a host, as its report has it.
func (s shared) add(r *message.Report) []difference {
	var all []difference
	for _, c := range ChangesOf(r) {
		if c.Severity == drift.SeverityWarn && c.Digest == "" {
			continue
		}
		key := c.Key
		d := difference{s[key], c.Since, c.Cause, c.Changes}
		if d.of == nil {
			c.Hosts, c.Since, c.Cause = nil, time.Time{}, ""
			d.of = &one{Change: c, key: key}
			s[key] = d.of
		}
		if slices.Equal(d.steps, d.of.Changes) {
			d.steps = d.of.Changes // one copy for all hosts
		}
		d.of.hosts++
		all = append(all, d)
	}
	return all
}

// release forgets the changes that no host has any more.
func (s shared) release(all []difference) {
	for _, d := range all {
		if d.of.hosts--; d.of.hosts == 0 {
			delete(s, d.of.key)
		}
	}
}

// groups collects the hosts that have a change.
type groups map[*one]*view.Change

func (g groups) add(h *Host) {
	for _, d := range h.differs {
		c := g[d.of]
		if c == nil {
			copied := d.of.Change
			c = &copied
			c.Hosts = make([]string, 0, d.of.hosts)
			c.Changes = slices.Clone(d.steps)
			g[d.of] = c
		}
		for i := range min(len(c.Changes), len(d.steps)) {
			if c.Changes[i].From != d.steps[i].From { // no old value is true of all its hosts
				c.Changes[i].From = ""
			}
		}
		c.Hosts = append(c.Hosts, h.Name)
		if !d.since.IsZero() && (c.Since.IsZero() || d.since.Before(c.Since)) {
			c.Since, c.Cause = d.since, d.cause
		}
	}
}

// sorted returns the changes with the most hosts first.
func (g groups) sorted() []view.Change {
	all := make([]view.Change, 0, len(g))
	for _, c := range g {
		slices.Sort(c.Hosts) // for the binary search of view.Fleet.Followers, also in other programs
		all = append(all, *c)
	}
	view.SortChanges(all)
	return all
}
