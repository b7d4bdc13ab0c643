// Package changetest is a machine on which the real change.Runner runs inside a test, also under testing/synctest. Its files and units
// are those of package hosttest. Only its state directory is on the disk, so that all code that reads a host's records works.
//
//	m := changetest.NewMachine(t, changetest.Plugins(t), "web-1")
//	catalog := changetest.Catalog(t, "", changetest.Site(changetest.Broken), "web-1")
//	outcome, err := m.Runner(catalog, change.ViaSSH).Do(ctx, request)
//
// The machine runs sshd and the service App. The contents of a few files decide whether those and the network work, so an undo that
// restores the files also ends the failure.
package changetest

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"gyrum.ai/app/change"
	"gyrum.ai/engine"
	"gyrum.ai/engine/doctor"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/secret"
	"gyrum.ai/internal/util/built"
	"gyrum.ai/plugins"
)

// Each of these files has the content Working at first. With the content Broken, it has the effect that its comment names.
const (
	// AppConfig and AppKey make App exit when it starts.
	AppConfig = "/etc/app/app.conf"
	AppKey    = "/etc/app/app.key"
	// NetworkConfig cuts every connection. Any change of it changes their carrier.
	NetworkConfig = "/etc/network/interfaces"
	// AccessConfig refuses new logins, and leaves open connections alone. Any change of it affects the login.
	AccessConfig = "/etc/security/access.conf"
	// BootFirewall refuses logins after the next reboot.
	BootFirewall = "/etc/boot-firewall.conf"

	Working = "working"
	Broken  = "broken"
)

// SSHDConfig has the port of sshd, which does not read a change of it.
const SSHDConfig = "/etc/ssh/sshd_config"

// App is the service that the machine runs.
const App = "app.service"

// Connection is a value for change.Request.Connection.
const Connection = "192.0.2.2 40000 192.0.2.1 22"

// Machine is one host.
type Machine struct {
	*hosttest.Host
	Name, StateDir string
	Timer          *Timer
	// Docker is the zero value for a machine without containers.
	Docker docker.Reader
	// Downloads has the content of each URL.
	Downloads map[string]string
	// Intercept, unless nil, is called before each call of the timer, with a name such as "Arm". An error fails that call.
	Intercept func(call string) error
	// Writing, unless nil, is called before each write of the engine to the state directory, such as to the journal. An error fails it.
	Writing func() error

	plugins  *plugin.Store
	reboots  int
	hasNginx bool
}

// Plugins opens gyrum's resource types for the machines of one test. Call it inside the test's synctest bubble.
func Plugins(t testing.TB) *plugin.Store {
	t.Helper()
	built.NeedModules(t)
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = t.TempDir()
	}
	// The test program of a package other than main does not record wazero's version. In a shared
	// cache, it and gyrum would keep replacing each other's native code.
	store, err := engine.OpenPlugins(plugins.Modules(), filepath.Join(cache, "gyrum-package-tests"), nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { store.Close() })
	return store
}

// NeedRoot skips a test in which a machine reads secrets, or writes root's files to the real disk.
func NeedRoot(t testing.TB) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("needs root: uses secrets or files that belong to root")
	}
}

// NewMachine returns a machine on which everything works.
func NewMachine(t testing.TB, store *plugin.Store, name string) *Machine {
	t.Helper()
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	m := &Machine{Host: hosttest.NewHost(), Name: name, StateDir: filepath.Join(dir, "state"), plugins: store}
	m.Timer = &Timer{machine: m}
	t.Cleanup(m.Timer.stop)
	t.Cleanup(func() { os.Remove(state.AppliedIndex.Of(m.StateDir).Path(store.Cache())) })

	for _, file := range []string{AppConfig, AppKey, NetworkConfig, AccessConfig, BootFirewall} {
		m.FS.AddFile(file, Working, 0o644)
	}
	m.FS.AddFile(SSHDConfig, "Port 22\n", 0o644)
	m.Units.Exits = func(unit string) bool { return unit == App && (m.isBroken(AppConfig) || m.isBroken(AppKey)) }
	for _, unit := range []string{App, "ssh.service"} {
		m.FS.AddFile("/usr/lib/systemd/system/"+unit, "[Service]\nExecStart=/usr/sbin/daemon\n", 0o644)
		m.Units.SetEnabled(unit, true)
		if err := m.Units.Set(unit, true); err != nil {
			t.Fatal(err)
		}
	}
	return m
}

// Runner returns what a new process of gyrum on the machine would use. via is journal.Confirmer.Via. Its observer is a *Transcript.
func (m *Machine) Runner(catalog, via string) change.Runner {
	return change.Runner{
		Config:    engine.Config{Catalog: catalog, Host: m.Name, StateDir: m.StateDir, Store: m.plugins, Machine: m.newProcess()},
		Confirmer: journal.Confirmer{User: "root", Via: via},
		Observer:  &Transcript{},
		Timer:     m.Timer,
		Login:     login{m},
	}
}

// Reboot starts the enabled units anew.
func (m *Machine) Reboot() error {
	m.reboots++
	m.Timer.boot()
	return m.Units.Reboot()
}

// Content returns the content of a file, or "".
func (m *Machine) Content(file string) string {
	content, _ := m.FS.Content(file)
	return content
}

func (m *Machine) isBroken(file string) bool { return strings.HasPrefix(m.Content(file), Broken) }

// IsReachable reports whether packets reach the machine.
func (m *Machine) IsReachable() bool { return m.Power.On() == nil && !m.isBroken(NetworkConfig) }

// AdmitsLogin reports whether a new login would work now.
func (m *Machine) AdmitsLogin() bool {
	return m.IsReachable() && m.Runs("ssh.service") && !m.isBroken(AccessConfig)
}

// Runs reports whether a unit is running.
func (m *Machine) Runs(unit string) bool {
	_, running := m.Units.RunsFrom(unit, "")
	return running
}

// process is the machine as the engines of one process see it.
type process struct {
	machine *Machine
	read    host.ReadConfig
	write   host.WriteConfig
}

func (m *Machine) newProcess() *process {
	p := &process{machine: m}
	p.read, p.write = m.Configs()
	system := withDisk(m.FS, m.StateDir, func() error {
		if m.Writing == nil {
			return nil
		}
		return m.Writing()
	})
	p.read.FS = system
	p.read.Docker = m.Docker
	p.write.FS = system
	if m.Downloads != nil {
		p.write.Fetch = m.fetch
	}
	if m.hasNginx {
		p.write.Validation.Preview = m.preview
	}
	p.read.StateDir = m.StateDir
	p.read.Self = uint32(os.Geteuid())
	p.read.Secrets = &secret.Resolver{Tree: files.Tree{FS: system, Self: p.read.Self}, Kept: host.KeptPrivately(m.StateDir, "")}
	return p
}

func (m *Machine) fetch(_ context.Context, url string, to io.Writer) (string, error) {
	_, err := io.WriteString(to, m.Downloads[url])
	return fmt.Sprintf("%x", sha256.Sum256([]byte(m.Downloads[url]))), err
}

func (p *process) Reading() host.ReadConfig { return p.read }

func (p *process) Writing() host.WriteConfig { return p.write }

func (p *process) Close() {}

// Snapshot answers in place of package doctor.
func (p *process) Snapshot(declared doctor.Machine) verdict.Snapshot {
	s := verdict.Snapshot{Units: map[string]verdict.Unit{}, At: declared.Now, BootID: strconv.Itoa(p.machine.reboots)}
	for _, name := range declared.Units {
		runs := p.machine.Runs(name)
		s.Units[name] = verdict.Unit{Resource: declared.Started[name], Running: runs, Inactive: !runs}
	}
	for _, name := range declared.Stopped {
		s.Units[name] = verdict.Unit{Stopped: true}
	}
	for name, state := range p.machine.Units.State() {
		if strings.Contains(state, "running") {
			s.Active = append(s.Active, name)
		}
		if strings.Contains(state, "failed") {
			s.Findings = append(s.Findings, verdict.Finding{Kind: verdict.Failed, Subject: name, Text: name + " has failed"})
		}
	}
	slices.Sort(s.Active)
	return s
}
