package local

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"

	"gyrum.ai/app/change/bootstrap"
	"gyrum.ai/app/protocol/invite"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/format/envfile"
	"gyrum.ai/internal/system/own"
)

// Settings has the folder of this host's catalog, for the units of the package.
const Settings = "/etc/default/gyrum"

// pool returns the pool of which this host is a member, or "".
func (s State) pool() string {
	if m, err := invite.ReadMembership(string(s)); err == nil && m != nil && !m.OwnCatalog {
		return m.Pool
	}
	return ""
}

// JoinedAs returns the name under which this host follows the catalog of a hub. It is empty if the host does not do that.
func (s State) JoinedAs() string {
	if m, err := invite.ReadMembership(string(s)); err == nil && m != nil && !m.OwnCatalog {
		return m.Record()
	}
	return ""
}

// UnitsCatalog returns the catalog that the agent and the timer use. It is empty if the units are not installed.
func UnitsCatalog() string {
	raw, _ := os.ReadFile(Settings)
	return envfile.Read(raw).Vars["GYRUM_CATALOG"]
}

// SharedWithUnits reports whether the units are installed and continue where this run ends.
func (s State) SharedWithUnits() bool {
	_, err := os.Stat(Settings)
	return err == nil && os.Geteuid() == 0 && string(s) == engine.DefaultStateDir
}

// Catalog returns the catalog of the units or, without them, that of the bootstrap unless another user could replace it.
func (s State) Catalog() string {
	if dir := UnitsCatalog(); dir != "" {
		return dir
	}
	if dir := bootstrap.Applied(FS(), string(s)).Folder; dir != "" && CheckOwners(dir) == nil {
		return dir
	}
	return ""
}

// CheckOwners returns an error if another user could replace the catalog in dir.
func CheckOwners(dir string) error {
	_, err := own.Gyrum().Resolve(own.Kernel, filepath.Join(dir, "hosts"))
	return err
}

// bootstrappedAs returns the host name of this machine's bootstrap if it differs from the machine's name. A hub or a later apply under
// another name overrides it.
func (s State) bootstrappedAs(machine string) string {
	host := bootstrap.Applied(FS(), string(s)).Host
	if host == "" || host == machine || s.JoinedAs() != "" {
		return ""
	}
	if last, err := journal.Load(FS(), string(s)); err != nil || last.Host != "" && last.Host != host {
		return ""
	}
	return host
}

// IsCatalog reports whether dir has host records.
func IsCatalog(dir string) bool { return hasRecord(dir, ".") }

func hasRecord(dir, name string) bool {
	_, err := os.Stat(filepath.Join(dir, catalog.Locate(os.DirFS(dir), "hosts/"+name)))
	return err == nil
}

// Host returns this machine's record in a catalog, or "" for the one with the machine's name. If the catalog lacks that, it is the one as
// which the host has joined a hub, or else the one of the last apply. The name that a bootstrap was given takes precedence over the
// machine's name. So does the last apply, once gyrum has set the hostname.
func (s State) Host(dir string) string {
	name, err := engine.ShortHostName()
	if err != nil {
		return ""
	}
	if pool := s.pool(); pool != "" && (hasRecord(dir, pool+".yaml") || !IsCatalog(dir) || dir == s.Catalog()) { // the agent starts before the catalog arrives
		return pool
	}
	if pinned := journal.PinnedHost(FS(), string(s)); pinned != "" {
		if host := cmp.Or(s.JoinedAs(), pinned); hasRecord(dir, host+".yaml") || !IsCatalog(dir) {
			return host
		}
	}
	if host := s.bootstrappedAs(name); host != "" && (hasRecord(dir, host+".yaml") || !hasRecord(dir, name+".yaml")) {
		return host
	}
	if !IsCatalog(dir) || hasRecord(dir, name+".yaml") {
		return ""
	}
	if joined := s.JoinedAs(); joined != "" { // the hub's newest catalog may not be here yet
		return joined
	}
	if last, err := journal.Load(FS(), string(s)); err == nil && last.Machine == journal.Machine(FS()) {
		return last.Host
	}
	return ""
}

// Name returns the name under which this machine joins a hub: its short hostname, unless gyrum has set that.
func (s State) Name() (string, error) {
	if pinned := journal.PinnedHost(FS(), string(s)); pinned != "" {
		short, _, _ := strings.Cut(pinned, ".")
		return short, nil
	}
	return engine.ShortHostName()
}

// IsMember reports whether the machine has joined a hub.
func (s State) IsMember() bool {
	m, err := invite.ReadMembership(string(s))
	return err == nil && m != nil
}
