// Package system is the real machine as a host: the kernel's file system, getent, dpkg and apt, systemd, and
// processes.
//
//	machine := system.Open(system.Options{StateDir: "/var/lib/gyrum"})
//	defer machine.Close()
//	reader := host.NewReader(machine.Reading(), resources)
//
// Open asks the machine nothing: each part connects with its first question. The package knows no resources.
package system

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/account"
	"gyrum.ai/engine/host/dpkg"
	"gyrum.ai/engine/host/health"
	"gyrum.ai/engine/host/preview"
	"gyrum.ai/engine/host/process"
	"gyrum.ai/engine/host/systemd"
	"gyrum.ai/internal/backend/jail"
	"gyrum.ai/internal/backend/selinux"
	"gyrum.ai/internal/effect/apparmor"
	"gyrum.ai/internal/effect/unitlog"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/initroot"
	"gyrum.ai/internal/system/sdbus"
	"gyrum.ai/internal/system/secret"
	"gyrum.ai/internal/util/tool"
)

// Options has the places of gyrum's files.
type Options struct {
	// StateDir is gyrum's state folder, absolute.
	StateDir string
	// CacheDir is the cache directory in use, absolute. It is empty if there is none.
	CacheDir string
	// Catalog reads a file of the catalog by its path relative to the root. It is needed for age secrets, and nil if
	// there is no catalog.
	Catalog func(name string) ([]byte, error)
	// Decrypted is passed to secret.Resolver.
	Decrypted map[string][]byte
	// PackageWait is how long to wait for another program that uses apt or dpkg. The default is that of dpkg.Manager.
	PackageWait time.Duration
	// Endpoints are those that may be asked.
	Endpoints host.Endpoints
}

// Host is this machine.
type Host struct {
	options  Options
	self     uint32
	bus      *systemd.Bus
	packages *dpkg.Manager
	units    *systemd.Units
	accounts *account.Accounts
	secrets  *secret.Resolver
}

// Open returns the host. It does not connect to anything yet.
func Open(o Options) *Host {
	h := &Host{options: o, self: uint32(os.Geteuid()), bus: &systemd.Bus{}, packages: &dpkg.Manager{LockTimeout: o.PackageWait}}
	tree := h.tree()
	h.units = systemd.NewUnits(h.bus, systemd.Config{
		Packages: h.packages,
		Records:  systemd.LoadRecords(tree, o.StateDir),
		Glob:     filepath.Glob,
		Read:     os.ReadFile,
		Reloaded: systemd.LastReload,
		Evidence: systemd.ReloadEvidence,
		Probe:    health.Prober{Helper: askListeners}.Probe,
	})
	h.accounts = account.New(tree, account.Getent)
	h.accounts.Processes, h.accounts.Initgroups = account.Processes, account.Initgroups
	h.secrets = &secret.Resolver{
		Tree: tree, Credentials: os.Getenv("CREDENTIALS_DIRECTORY"), Catalog: o.Catalog, Run: runSecretProgram,
		Kept: host.KeptPrivately(o.StateDir, ""), Decrypted: o.Decrypted,
	}
	go h.bus.Connect()
	return h
}

// Updates returns the read side of this machine's package manager.
func Updates() host.PackageUpdates { return struct{ host.PackageUpdates }{&dpkg.Manager{}} }

// IsInstalling reports whether a program is changing the packages of this machine. Only root sees that.
func IsInstalling() bool { return dpkg.Running() }

// Upgrader returns this machine's package manager. wait is as Options.PackageWait.
func Upgrader(wait time.Duration) host.PackageUpgrader { return &dpkg.Manager{LockTimeout: wait} }

func (h *Host) tree() files.Tree {
	return files.Tree{FS: fsys.ReadOnly(fsys.System("/")), Self: h.self}
}

// Reading returns the parts of the read side. Nothing that writes can be reached from them.
func (h *Host) Reading() host.ReadConfig {
	return host.ReadConfig{
		FS: h.tree().FS, Self: h.self, StateDir: h.options.StateDir, Accounts: h.accounts, Firewall: firewallLister{}, Sockets: sockets{},
		Packages: listedPackages{h.packages}, Units: loggedUnits{Units: h.units}, Secrets: h.secrets,
		CacheDir:  h.options.CacheDir,
		Labels:    &selinux.Policy{},
		Mounts:    initMounts{},
		Programs:  jail.Runner{},
		Endpoints: h.options.Endpoints,
		Prober:    &health.Prober{Helper: askListeners},
	}
}

// loggedUnits is the read side of the service manager, with its journal and with what
// confines its services.
type loggedUnits struct {
	host.Units
	apparmor.Kernel
}

func (loggedUnits) Log(ctx context.Context, args ...string) (string, error) {
	return tool.Journal(ctx, append([]string{"--boot", "--output=cat"}, args...)...)
}

func (loggedUnits) Sync(ctx context.Context) error { return tool.SyncJournal(ctx) }

// Instances returns the instances of templates that systemd has loaded, or none if it does not
// answer.
func (loggedUnits) Instances(ctx context.Context) []string {
	names, _ := tool.Systemctl(ctx, time.Minute, "show", "--property=Id", "--value", "*@*")
	return strings.Fields(names)
}

// Dependents returns the units to which systemd passes on the restart of a unit.
func (loggedUnits) Dependents(ctx context.Context, unit string) ([]string, error) {
	const properties = "--property=RequiredBy,RequisiteOf,BoundBy,ConsistsOf"
	names, err := tool.Systemctl(ctx, time.Minute, "show", properties, "--value", "--", unit)
	return unitfile.Words(names), err
}

// Resolves reports whether the name service switch finds an address for a name. A lookup that fails or hangs finds none, as it will
// for every other program.
func (loggedUnits) Resolves(ctx context.Context, name string) bool {
	_, err := tool.Output(ctx, 5*time.Second, "getent", "ahosts", "--", name)
	return err == nil
}

// listedPackages adds a question about apt's lists. Like loggedUnits, it hides the methods that write.
type listedPackages struct{ host.Packages }

func (listedPackages) Unlisted(ctx context.Context, file string) (components []string, hasFailed bool) {
	return dpkg.Unlisted(ctx, file)
}

// commands runs declared commands. On Linux, it can also write their output to the disks.
type commands struct{ process.Commands }

// Writing returns the parts of the write side.
func (h *Host) Writing() host.WriteConfig {
	fs := fsys.System("/")
	save := systemd.SaveRecords(files.NewWriteTree(fs, h.self), h.options.StateDir, uint32(os.Getegid()))
	return host.WriteConfig{
		FS: fs, Kernel: kernelWriter{}, Packages: h.packages, Units: systemd.NewWriter(h.units, h.bus, save, sdbus.Sleep),
		Commands: commands{}, Accounts: account.Tools{Lookup: h.accounts}, CommandEnv: process.CommandEnv,
		Validation: host.Validation{Preview: preview.Run, InPlace: preview.InPlace, Env: process.CommandEnv(nil)},
		Offline:    func() bool { return initroot.Check() != nil }, UnitLog: unitlog.Since,
		Programs: jail.Changer{},
	}
}

// Close closes the connections.
func (h *Host) Close() { h.bus.Close() }

// runSecretProgram runs the program of a secret without arguments. Its errors contain nothing of what the program
// printed.
func runSecretProgram(ctx context.Context, program string, timeout time.Duration, limit int64) ([]byte, error) {
	q := tool.Query{Argv: []string{program}, Env: process.CommandEnv(tempDirEnv()), Timeout: timeout, Limit: int(limit), Messages: io.Discard}
	answer, err := q.Run(ctx)
	if err != nil {
		return nil, fault.Of(err)
	}
	return []byte(answer.Output), nil
}

// tempDirEnv returns TMPDIR if it is set. In a check, that folder and the cache are the only places where a program
// can write.
func tempDirEnv() map[string]string {
	if dir := os.Getenv("TMPDIR"); dir != "" {
		return map[string]string{"TMPDIR": dir}
	}
	return nil
}
