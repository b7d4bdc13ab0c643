package hosttest

import (
	"context"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/account"
	"gyrum.ai/engine/host/process"
	"gyrum.ai/engine/host/systemd"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/secret"
)

// StateDir is gyrum's state folder on a model host.
const StateDir = "/var/lib/gyrum"

// Host is a whole host in memory. Only the kernel, the bus, dpkg and processes are models. The code above them is
// that of a real host.
type Host struct {
	Power    *Power
	FS       *FS
	Packages *Packages
	Units    *Units
	Commands *Commands
	Accounts *Accounts
	// Secrets has the values of secrets. The key is the reference as a manifest writes it.
	Secrets map[string]string
}

// NewHost returns a minimal host: a few directories, the user root, and no packages or units.
func NewHost() *Host {
	power := NewPower()
	fs := NewFS(power)
	for _, d := range []string{"/etc/systemd/system", "/run/systemd/system", "/usr/lib/systemd/system", "/var/lib/dpkg/info", "/var/tmp"} {
		fs.AddDir(d, 0o755, 0, 0)
	}
	fs.AddDir(StateDir, 0o700, 0, 0)
	fs.AddFile("/etc/passwd", "root:x:0:0::/root:/bin/sh\n", 0o644)
	fs.AddFile("/etc/group", "root:x:0:\n", 0o644)
	units := NewUnits(power, fs)
	return &Host{
		Power: power, FS: fs, Units: units, Packages: NewPackages(power, fs, units),
		Commands: &Commands{Power: power}, Secrets: map[string]string{},
		Accounts: &Accounts{Power: power, FS: fs, Running: map[uint32]bool{}},
	}
}

// Configs returns the parts for a new program on this host. It has none of the answers that an earlier program
// cached.
func (h *Host) Configs() (host.ReadConfig, host.WriteConfig) {
	tree := files.Tree{FS: h.FS}
	units := systemd.NewUnits(h.Units, systemd.Config{
		Packages: h.Packages,
		Records:  systemd.LoadRecords(tree, StateDir),
		Glob:     func(pattern string) ([]string, error) { return glob(tree, pattern) },
	})
	save := systemd.SaveRecords(files.NewWriteTree(h.FS, 0), StateDir, 0)
	accounts := account.New(tree, nil)
	accounts.Processes = func(uid uint32) (bool, error) { return h.Accounts.Running[uid], nil }
	read := host.ReadConfig{
		FS: h.FS, StateDir: StateDir, Accounts: accounts, Packages: h.Packages, Units: units, Secrets: secrets{h},
	}
	return read, host.WriteConfig{
		FS: h.FS, Packages: h.Packages, Units: systemd.NewWriter(units, h.Units, save, h.Units.Sleep),
		Commands: h.Commands, Accounts: h.Accounts, CommandEnv: process.CommandEnv, Now: h.FS.Now, Fetch: noNetwork,
	}
}

// secrets resolves references from the map.
type secrets struct{ h *Host }

// Resolve returns the value of a reference.
func (s secrets) Resolve(_ context.Context, ref drift.SecretRef) (secret.Value, error) {
	v, ok := s.h.Secrets[ref.String()]
	if !ok {
		return secret.Value{}, fault.New(fault.SecretUnresolved, "%s cannot be resolved", ref)
	}
	return secret.NewValue([]byte(v)), nil
}

// Forget does nothing, since nothing is cached.
func (s secrets) Forget() {}
