package dpkg

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host/fault"
)

// fetchedStamp is the file that by convention has the time of the last successful apt-get update.
const fetchedStamp = "/var/lib/apt/periodic/update-success-stamp"

// ListsTime returns when the package lists were last known to be current, or zero if there are none. apt records neither a failed
// update nor one that found nothing new, so the lists can be more current than this, but not less.
func (*Manager) ListsTime() (newest time.Time) {
	if !haveLists() {
		return newest
	}
	lists, _ := filepath.Glob(listsDir + "/*_*")
	for _, file := range append(lists, fetchedStamp) {
		if info, err := os.Stat(file); err == nil && info.ModTime().After(newest) {
			newest = info.ModTime()
		}
	}
	return newest.UTC().Truncate(time.Second)
}

// UpdatesStamp returns a text that changes whenever the result of Updates may. An empty one proves nothing.
func (*Manager) UpdatesStamp() string {
	lists, _ := filepath.Glob(listsDir + "/*_*") // those of a local repository are links
	return stampOf(slices.Concat(databaseFiles(), aptFiles(), lists, []string{os.Getenv("APT_CONFIG")})...)
}

// SourceErrors returns apt's messages if it cannot read its sources, and "" otherwise.
func (*Manager) SourceErrors(ctx context.Context) string {
	a, err := run(ctx, true, "apt-get", "indextargets")
	if err != nil || a.exit == 0 {
		return ""
	}
	return a.err
}

// allTargets returns the index targets of all sources, of which there must be one.
func allTargets(ctx context.Context) (string, error) {
	targets, err := indexTargets(ctx)
	if err == nil && strings.TrimSpace(targets) == "" {
		err = fault.New(fault.NotAvailable, "apt has no package sources")
	}
	return targets, err
}

// Refresh fetches the package lists. Unlike apt, it fails if a repository cannot be reached.
func (m *Manager) Refresh(ctx context.Context) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, err := allTargets(ctx); err != nil {
		return err
	}
	if m.refresh(ctx); m.notFetched == nil {
		_ = os.WriteFile(fetchedStamp, nil, 0o644) // without it, the lists only look older
	}
	return m.notFetched
}

// Updates returns the installed packages for which apt has a newer candidate, sorted by name. It writes nothing. It fails if a
// source has no package list, since that source may have updates.
func (m *Manager) Updates(ctx context.Context) ([]drift.Update, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	inv, err := m.inventory(ctx)
	if err != nil {
		return nil, err
	}
	return inv.updates, nil
}

// inventory is the installed packages and what the package lists offer for them, by apt's names.
type inventory struct {
	db       *database
	entries  map[string]*entry
	policies map[string]policy
	security map[string]bool // by package list
	updates  []drift.Update
}

// present returns the installed and half-installed packages by apt's names.
func (m *Manager) present(ctx context.Context) (map[string]*entry, *database, error) {
	m.fresh = false
	db, err := m.database(ctx)
	if err != nil {
		return nil, nil, err
	}
	native, err := m.native(ctx)
	entries := map[string]*entry{}
	for _, es := range db.byName {
		for _, e := range es {
			if e.installed() || e.half() {
				entries[strings.TrimSuffix(strings.TrimSuffix(e.full(), ":all"), ":"+native)] = e
			}
		}
	}
	return entries, db, err
}

// inventory asks apt about all installed packages and some more.
func (m *Manager) inventory(ctx context.Context, more ...string) (*inventory, error) {
	targets, err := allTargets(ctx)
	if err != nil {
		return nil, err
	}
	if names := unlisted(targets); names != nil {
		return nil, fault.New(ListsMissing, "apt has no package list for %s; run apt-get update", joinNames(names))
	}
	inv := &inventory{}
	if inv.entries, inv.db, err = m.present(ctx); err != nil {
		return nil, err
	}
	names := slices.Sorted(maps.Keys(inv.entries))
	out, err := askPolicy(ctx, slices.Concat(names, more)...)
	if err != nil {
		return nil, err
	}
	inv.policies = parsePolicies(out)
	names = slices.DeleteFunc(names, func(name string) bool { return !older(inv.entries[name].version, inv.policies[name].candidate) })
	if len(names) > 0 {
		out, err = askPolicy(ctx)
		inv.security = parseSecurityLists(out)
	}
	for _, name := range names {
		inv.updates = append(inv.updates, inv.update(name, inv.policies[name].candidate))
	}
	return inv, err
}

// update describes the change of a package to a version.
func (inv *inventory) update(name, to string) drift.Update {
	u := drift.Update{Name: name, To: to}
	if e := inv.entries[name]; e != nil {
		u.From, u.Security = e.version, inv.policies[name].fixes(e.version, to, inv.security)
		if e.held() && e.version != to {
			u.HeldBack = "on hold"
		}
	}
	return u
}
