package dpkg

import (
	"cmp"
	"context"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
)

// Upgrade makes the changes of PlanUpgrade and no others, in one transaction: apt downloads all packages before it unpacks the first.
// Old kernels are removed in between. Even after a failure, it marks the packages in automatic as automatically installed.
func (m *Manager) Upgrade(ctx context.Context, changes []drift.Update, automatic []string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	defer m.forget()
	return cmp.Or(m.installExactly(ctx, changes), m.markAutomatic(ctx, automatic))
}

func (m *Manager) installExactly(ctx context.Context, changes []drift.Update) error {
	var removed []string
	for _, u := range changes {
		if u.To == drift.NoVersion {
			removed = append(removed, u.Name)
		}
	}
	entries, db, err := m.present(ctx)
	if err == nil && db.unfinished() { // repair would go on to install apt's candidates
		if err = m.removeExactly(ctx, removed); err == nil { // a full /boot may be what stopped dpkg
			err = m.configurePending(ctx)
		}
		if err == nil {
			entries, _, err = m.present(ctx)
		}
	}
	changes = slices.DeleteFunc(slices.Clone(changes), func(u drift.Update) bool {
		e := entries[u.Name]
		return u.To == drift.NoVersion || e != nil && e.installed() && e.version == u.To
	})
	if err != nil {
		return err
	}
	if len(changes) == 0 {
		return m.removeExactly(ctx, removed)
	}
	options := []string{"--no-remove", "--no-install-recommends", "--no-install-suggests", "--no-fix-missing", "--mark-auto"}
	var arguments []string
	for _, u := range changes {
		e := entries[u.Name]
		if e != nil && e.version == u.To && !e.needsReinstall() {
			continue // apt configures it unasked, and could not reinstall it
		}
		if e != nil && e.version == u.To {
			options = append(options, "--reinstall")
		}
		arguments = append(arguments, aptArgument(u.Name, u.To))
	}
	a, err := simulateInstall(ctx, options, arguments)
	if err != nil {
		return err
	}
	if a.exit != 0 {
		return fault.New(Broken, "no package was upgraded: %s", unmet(a))
	}
	for _, s := range parseSteps(a.out) {
		if step := aptArgument(s.name, s.version); !slices.Contains(arguments, step) {
			return fault.New(Broken, "no package was upgraded: apt also wants %s, which is not in the plan", step)
		}
	}
	if len(removed) > 0 {
		if err := m.install(ctx, append(slices.Clip(options), "--download-only"), arguments); err != nil {
			return err
		}
		if err := m.removeExactly(ctx, removed); err != nil {
			return err
		}
	}
	return m.install(ctx, options, arguments)
}

func (m *Manager) install(ctx context.Context, options, arguments []string) error {
	a, err := m.change(ctx, slices.Concat([]string{"apt-get"}, aptOptions(unattended, m.lockOptions(), options), []string{"install", "--"}, arguments)...)
	m.forget()
	switch {
	case err != nil || a.exit == 0:
		return err
	case downloadFailed(a.err) && len(failedPackages(a.err)) == 0:
		return fault.New(fault.NotAvailable, "no package was upgraded, because one is not available: %s", errorLines(a.err))
	}
	return fault.New(fault.Failed, "the upgrade failed: %s", failureText(a.err))
}

func (m *Manager) markAutomatic(ctx context.Context, names []string) error {
	entries, _, err := m.present(ctx)
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return entries[name] == nil || m.isAutomatic(entries[name]) })
	if err != nil || len(names) == 0 {
		return err
	}
	a, err := m.change(ctx, append([]string{"apt-mark"}, aptOptions([]string{"auto", "--"}, names)...)...)
	if err == nil && a.exit != 0 {
		err = fault.New(fault.Failed, "apt-mark auto failed: %s", lastLines(a.err))
	}
	return err
}
