package dpkg

import (
	"context"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/pkgdb"
)

// isAutomatic reports whether apt counts a package as installed for others. Without a readable record none counts as that, and
// autoremove removes none either.
func (m *Manager) isAutomatic(e *entry) bool {
	if m.automatic == nil {
		m.automatic, _ = pkgdb.Dpkg{}.Automatic()
	}
	return m.automatic[e.full()]
}

// release ends the hold of packages whose manifest declares one. Their change would be refused otherwise. mark puts them on hold again.
func (c *changing) release(ctx context.Context, changes []host.PackageChange) {
	c.tell(ctx, changes, "apt-mark", "unhold", func(t target) bool {
		return t.Hold != "" && t.entry != nil && t.entry.held() && (t.Hold == host.Release || !t.done())
	})
}

// mark does what is due after the packages have changed: it purges, marks wanted packages as such, and sets holds.
func (c *changing) mark(ctx context.Context, changes []host.PackageChange) {
	c.tell(ctx, changes, "dpkg", "--purge", func(t target) bool {
		return t.Purge && t.entry != nil && t.entry.status == "config-files"
	})
	c.tell(ctx, changes, "apt-mark", "manual", func(t target) bool {
		return !t.Absent && t.entry != nil && t.entry.installed() && c.isAutomatic(t.entry)
	})
	c.tell(ctx, changes, "apt-mark", "hold", func(t target) bool {
		return t.Hold == host.OnHold && t.entry != nil && t.entry.installed() && !t.entry.held()
	})
}

// tell runs a command for those packages without an error that need it.
func (c *changing) tell(ctx context.Context, changes []host.PackageChange, program, verb string, needs func(target) bool) {
	var due []target
	argv := []string{program, verb, "--"}
	for i, change := range changes {
		if c.results[i].Err != nil {
			continue
		}
		if t, err := c.target(ctx, i, change); err == nil && needs(t) {
			due, argv = append(due, t), append(argv, t.entry.full())
		}
	}
	if len(due) == 0 {
		return
	}
	a, err := c.change(ctx, argv...)
	c.forget()
	if err == nil && a.exit != 0 {
		err = fault.New(fault.Failed, "%s %s failed: %s", program, verb, lastLines(a.err))
	}
	for _, t := range due {
		c.results[t.index].Err = err
	}
}
