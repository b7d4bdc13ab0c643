package host

import (
	"context"
	"time"

	"gyrum.ai/internal/drift"
)

// PackageUpdates answers questions about a host's package lists and the updates in them. It writes nothing.
type PackageUpdates interface {
	Packages
	// Updates returns the installed packages that have a newer candidate or security version. It fails if a source has no list.
	// The notes say why the host may need further updates.
	Updates(ctx context.Context) (updates []drift.Update, notes []string, err error)
	// UpdatesStamp returns a text that changes whenever the result of Updates may. An empty one proves nothing.
	UpdatesStamp() string
	// ListsTime returns when the security lists were last known to be current, or zero if there are none.
	ListsTime() time.Time
	// SourceErrors returns the package manager's messages if it cannot read its sources.
	SourceErrors(ctx context.Context) string
	// ParseVersions parses a list of NAME=VERSION.
	ParseVersions(list []string) (map[string]string, error)
}

// PackageUpgrader installs updates.
type PackageUpgrader interface {
	PackageUpdates
	// Refresh fetches all package lists. allowReleaseInfoChange accepts a repository's new origin,
	// label or codename.
	Refresh(ctx context.Context, allowReleaseInfoChange bool) error
	// PlanUpgrade returns what an upgrade would do.
	PlanUpgrade(ctx context.Context, q UpgradeRequest) (*UpgradePlan, error)
	// Upgrade makes exactly these changes in one transaction, and marks some packages as automatically installed.
	Upgrade(ctx context.Context, changes []drift.Update, automatic []string) error
}

// UpgradeRequest selects the updates of an upgrade.
type UpgradeRequest struct {
	// Security selects only security updates and what they need.
	Security bool
	// Versions, unless nil, replaces apt's candidates. No other package or version is installed.
	Versions map[string]string
	// Keep returns why a package must be neither installed nor upgraded, or "". It is required.
	Keep func(name string) string
	// Removable reports whether a package may be removed if it belongs to an unused kernel. If it is
	// nil, none is removed.
	Removable func(name string) bool
}

// UpgradePlan is what an upgrade would do.
type UpgradePlan struct {
	// Changes has every package that changes, and HeldBack the updates that are held back.
	Changes, HeldBack []drift.Update
	// Notes say why the host may need further updates.
	Notes []string
}

// UpgradePackages runs a transaction that changes the targets of the effects. Like every change of packages, it is recorded in the
// journal and as a change of the inputs of units and commands.
func (w *Writer) UpgradePackages(ctx context.Context, effects []Effect, transaction func() error) error {
	if len(effects) == 0 {
		return nil
	}
	changes := make([]*change, len(effects))
	for i, e := range effects {
		changes[i] = &change{Effect: e, pkg: &PackageChange{Name: e.Target}}
	}
	w.r.CloseFolders()
	defer w.r.CloseFolders()
	w.changingInputs(ctx, changes, func() {
		defer w.r.Forget()
		err := w.r.concealed(w.watchUnitFiles(ctx, effects[0], transaction))
		for _, c := range changes {
			c.err = err
		}
	})
	return changes[0].err
}
