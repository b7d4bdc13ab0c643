package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"gyrum.ai/engine/bootstrap"
	"gyrum.ai/engine/host/envfile"
	"gyrum.ai/engine/host/own"
	"gyrum.ai/engine/journal"
)

// unitsCatalog returns the catalog that the agent and the timer use. It is empty if the units are not installed.
func unitsCatalog() string {
	raw, _ := os.ReadFile(settings)
	return envfile.Read(raw).Vars["GYRUM_CATALOG"]
}

// sharesStateWithUnits reports whether the units are installed and continue where this run ends.
func (p *program) sharesStateWithUnits() bool {
	_, err := os.Stat(settings)
	return err == nil && os.Geteuid() == 0 && p.flags.stateDir == defaultStateDir
}

// handOver points the agent and the timer to the catalog that a bootstrap has applied. managed is set if that catalog declares their
// settings itself.
func (p *program) handOver(ctx context.Context, b *bootstrap.Bootstrap, dir string, managed bool) error {
	if !p.sharesStateWithUnits() || p.joinedAs() != "" {
		return nil
	}
	// The units refuse a catalog that another user could replace, such as one in a home directory.
	if unsafe := checkOwners(dir); unsafe != nil {
		if err := b.Copy(ctx, dir); err != nil {
			return fmt.Errorf("the catalog is applied, but the agent and the timer need a copy of it (%v): %w", unsafe, err)
		}
		p.say("another user can change %s, so the agent and the timer use a copy in %s; run bootstrap again to update it", dir, b.Folder)
		dir = b.Folder
	}
	applied, _ := os.Stat(dir)
	if current, _ := os.Stat(unitsCatalog()); os.SameFile(current, applied) {
		return nil
	}
	if managed {
		p.say("the catalog manages %s: declare GYRUM_CATALOG=%s there, or the agent and the timer use %s", settings, dir, unitsCatalog())
		return nil
	}
	if err := b.SetCatalog(settings, dir); err != nil {
		return fmt.Errorf("the catalog is applied, but GYRUM_CATALOG=%s could not be set in %s: %w", dir, settings, err)
	}
	p.say("set GYRUM_CATALOG=%s in %s for the agent and the timer", dir, settings)
	return nil
}

// hostsCatalog returns the catalog of the units or, without them, that of the bootstrap unless another user could replace it.
func (p *program) hostsCatalog() string {
	if dir := unitsCatalog(); dir != "" {
		return dir
	}
	if dir := bootstrap.Applied(stateFS(), p.flags.stateDir).Folder; dir != "" && checkOwners(dir) == nil {
		return dir
	}
	return ""
}

// checkOwners returns an error if another user could replace the catalog in dir.
func checkOwners(dir string) error {
	_, err := own.Gyrum().Resolve(own.Kernel, filepath.Join(dir, "hosts"))
	return err
}

// bootstrappedAs returns the host name of this machine's bootstrap if it differs from the machine's name. A hub or a later apply under
// another name overrides it.
func (p *program) bootstrappedAs(machine string) string {
	host := bootstrap.Applied(stateFS(), p.flags.stateDir).Host
	if host == "" || host == machine || p.joinedAs() != "" {
		return ""
	}
	if last, err := journal.Load(stateFS(), p.flags.stateDir); err != nil || last.Host != "" && last.Host != host {
		return ""
	}
	return host
}
