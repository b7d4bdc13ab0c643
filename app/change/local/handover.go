package local

import (
	"context"
	"fmt"
	"os"

	"gyrum.ai/app/change/bootstrap"
)

// HandOver points the agent and the timer to the catalog that a bootstrap has applied. managed is set if that catalog declares their
// settings itself.
func (s State) HandOver(ctx context.Context, b *bootstrap.Bootstrap, dir string, managed bool) error {
	if !s.SharedWithUnits() || s.JoinedAs() != "" {
		return nil
	}
	// The units refuse a catalog that another user could replace, such as one in a home directory.
	if unsafe := CheckOwners(dir); unsafe != nil {
		if err := b.Copy(ctx, dir); err != nil {
			return fmt.Errorf("the catalog is applied, but the agent and the timer need a copy of it (%v): %w", unsafe, err)
		}
		b.Say("another user can change %s, so the agent and the timer use a copy in %s; run bootstrap again to update it", dir, b.Folder)
		dir = b.Folder
	}
	applied, _ := os.Stat(dir)
	if current, _ := os.Stat(UnitsCatalog()); os.SameFile(current, applied) {
		return nil
	}
	if managed {
		b.Say("the catalog manages %s: declare GYRUM_CATALOG=%s there, or the agent and the timer use %s", Settings, dir, UnitsCatalog())
		return nil
	}
	if err := b.SetCatalog(Settings, dir); err != nil {
		return fmt.Errorf("the catalog is applied, but GYRUM_CATALOG=%s could not be set in %s: %w", dir, Settings, err)
	}
	b.Say("set GYRUM_CATALOG=%s in %s for the agent and the timer", dir, Settings)
	return nil
}
