package hosttest

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/sdbus"
)

// Units is a service manager for the unit files of an FS. It implements systemd.Manager and systemd.Control, so that
// all code above the bus is that of a real host.
//
// It knows services of the type simple that can be enabled. Every unit is active as soon as it is started. It fails at
// once if its environment file is missing. An instance has the file of its template, without specifiers.
//
// Each change of a unit is one effect. Running units survive the end of the program that started them. Reboot models
// a restart of the host.
type Units struct {
	Power *Power
	FS    *FS
	// LinksOutdate makes the model behave like systemd 257: after a unit was enabled or disabled, all units need a
	// daemon-reload.
	LinksOutdate bool
	// Slept is called each time somebody waits. It may be nil.
	Slept func()
	// Exits reports whether a unit exits as soon as it is started, for example because of its configuration. It may be nil.
	Exits func(name string) bool

	mu      sync.Mutex
	loaded  map[string]*unitFile
	read    map[string]reading // by unit
	last    int64              // when all unit files were last read
	boot    int64
	running map[string]*daemon
	failed  map[string]string // unit to result
	enabled map[string]bool
	masked  map[string]bool
	// outdated is set if links of units have changed since last.
	outdated bool
	starts   map[string]int
	count    int // invocations
}

// reading is a unit's definition in one state of the file system; file is nil if there is none.
type reading struct {
	state uint64
	file  *unitFile
}

// daemon is a running unit.
type daemon struct {
	invocation string
	start      int64
	from       map[string]string // the content of its files at the start, by path
}

// NewUnits returns a manager that has just started.
func NewUnits(power *Power, fs *FS) *Units {
	u := &Units{Power: power, FS: fs, enabled: map[string]bool{}, masked: map[string]bool{}, starts: map[string]int{}, read: map[string]reading{}}
	u.reset()
	return u
}

func (u *Units) reset() {
	u.loaded, u.running, u.failed = map[string]*unitFile{}, map[string]*daemon{}, map[string]string{}
	u.boot = u.FS.Now().UnixNano()
	u.last, u.outdated = u.boot, false
}

// files reads a unit's files. It uses the last result if the file system has not changed since.
func (u *Units) files(name string) (*unitFile, error) {
	if err := u.Power.On(); err != nil {
		return nil, err
	}
	state := u.FS.current()
	if r, ok := u.read[name]; ok && r.state == state {
		return r.file, nil
	}
	f, err := readUnit(files.Tree{FS: u.FS}, name)
	if err == nil {
		u.read[name] = reading{state, f}
	}
	return f, err
}

// Reboot ends all units and starts the enabled ones.
func (u *Units) Reboot() error {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.reset()
	for _, name := range slices.Sorted(maps.Keys(u.enabled)) {
		if err := u.startNamed(name); err != nil {
			return err
		}
	}
	return nil
}

// RunsFrom returns the content that a file had when the unit was started. A test can compare it with the current
// content.
func (u *Units) RunsFrom(name, p string) (content string, running bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	r := u.running[name]
	if r == nil {
		return "", false
	}
	return r.from[p], true
}

// Starts counts how often a unit was started.
func (u *Units) Starts(name string) int {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.starts[name]
}

// Set starts or stops a unit, as a person at the host could.
func (u *Units) Set(name string, up bool) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	if !up {
		delete(u.running, name)
		return nil
	}
	return u.startNamed(name)
}

// SetEnabled enables or disables a unit, as a person at the host could.
func (u *Units) SetEnabled(name string, enabled bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if enabled {
		u.enabled[name] = true
	} else {
		delete(u.enabled, name)
	}
}

// State describes every unit that is running, enabled or failed, for comparing hosts.
func (u *Units) State() map[string]string {
	u.mu.Lock()
	defer u.mu.Unlock()
	s := map[string]string{}
	for name := range u.running {
		s[name] += "running "
	}
	for name := range u.enabled {
		s[name] += "enabled "
	}
	for name, result := range u.failed {
		s[name] += "failed " + result
	}
	return s
}

// load returns a unit's definition. A unit that runs or is enabled keeps its definition until a daemon-reload. Other
// units are unloaded and read again each time, as systemd does.
func (u *Units) load(name string) (*unitFile, error) {
	if f := u.loaded[name]; f != nil && (u.running[name] != nil || u.enabled[name]) {
		return f, nil
	}
	f, err := u.files(name)
	if err != nil {
		return nil, err
	}
	u.loaded[name] = f
	return f, nil
}

// Properties returns the properties of a unit.
// Activity returns the same as Properties.
func (u *Units) Activity(ctx context.Context, name string) (sdbus.Properties, error) {
	return u.Properties(ctx, name)
}

func (u *Units) Properties(_ context.Context, name string) (sdbus.Properties, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if err := u.Power.On(); err != nil {
		return sdbus.Properties{}, err
	}
	f, err := u.load(name)
	if err != nil {
		return sdbus.Properties{}, err
	}
	p := sdbus.Properties{ID: name, LoadState: "not-found", ActiveState: "inactive", SubState: "dead", CanStart: true, CanStop: true}
	if f != nil {
		p.LoadState, p.Fragment, p.DropIns = "loaded", f.fragment, f.dropIns
		p.Type = "simple"
		for _, e := range f.environment {
			p.EnvironmentFiles = append(p.EnvironmentFiles, sdbus.EnvironmentFile{Pattern: e})
		}
		changed, err := u.changed(name, f)
		if err != nil {
			return p, err
		}
		p.NeedReload = changed || u.outdated
	}
	if r := u.running[name]; r != nil {
		p.ActiveState, p.SubState, p.Invocation, p.InactiveExit = "active", "running", r.invocation, r.start
		if u.starts[name] > 1 {
			p.InactiveEnter = r.start
		}
	} else if result, ok := u.failed[name]; ok {
		p.ActiveState, p.SubState, p.Result, p.ExecMainCode, p.ExecMainStatus = "failed", "failed", result, 1, 1
	}
	return p, nil
}

// changed reports whether the files of a definition have changed since they were read.
func (u *Units) changed(name string, f *unitFile) (bool, error) {
	now, err := u.files(name)
	if err != nil || now == nil {
		return err == nil, err
	}
	return !maps.Equal(now.mtimes, f.mtimes), nil
}

// FileState returns the enable state of a unit.
func (u *Units) FileState(_ context.Context, name string) (string, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if err := u.Power.On(); err != nil {
		return "", err
	}
	f, err := u.files(name)
	switch {
	case u.masked[name]:
		return "masked", nil
	case err != nil || f == nil:
		return "", err
	case u.enabled[name]:
		return "enabled", nil
	}
	return "disabled", nil
}

// Loads returns when all unit files were read.
func (u *Units) Loads(context.Context) (sdbus.Loads, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	return sdbus.Loads{Boot: u.boot, Last: u.last}, u.Power.On()
}

// Failed lists failed units.
func (u *Units) Failed(_ context.Context, pattern string) ([]string, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	var names []string
	for name := range u.failed {
		if ok, err := path.Match(strings.ReplaceAll(pattern, `\`, `\\`), name); ok && err == nil {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names, u.Power.On()
}

// Job starts, stops or restarts a unit at once.
func (u *Units) Job(_ context.Context, kind host.UnitJobKind, name string) (func(context.Context) (string, error), error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	f, err := u.load(name)
	if err != nil {
		return nil, err
	}
	if kind != host.StopUnit && f == nil {
		return nil, fault.New(fault.Invalid, "%s: systemd says: Unit %s not found.", name, name)
	}
	if err := u.Power.Effect(); err != nil {
		return nil, err
	}
	if kind != host.StartUnit && kind != host.ReloadUnit {
		delete(u.running, name)
	}
	result := "done"
	if kind != host.StopUnit && u.running[name] == nil {
		u.start(name, f)
		if u.failed[name] != "" {
			result = "failed"
		}
	}
	return func(context.Context) (string, error) { return result, nil }, nil
}

// startNamed starts a unit if it exists and is not running.
func (u *Units) startNamed(name string) error {
	f, err := u.load(name)
	if err != nil || f == nil || u.running[name] != nil {
		return err
	}
	u.start(name, f)
	return nil
}

// start starts a unit with its loaded definition and the current environment files.
func (u *Units) start(name string, f *unitFile) {
	u.starts[name]++
	delete(u.failed, name)
	u.count++
	r := &daemon{invocation: fmt.Sprintf("%032x", u.count), start: u.FS.Now().UnixNano(), from: maps.Clone(f.contents)}
	for _, p := range f.environment {
		content, exists := u.FS.Content(p)
		if !exists {
			u.failed[name] = "resources"
			return
		}
		r.from[p] = content
	}
	if u.Exits != nil && u.Exits(name) {
		u.failed[name] = "exit-code"
		return
	}
	u.running[name] = r
}

// Hold does nothing: the model never unloads a unit's result.
func (u *Units) Hold(context.Context, string) func() { return func() {} }

// EnableFile enables a unit for the next boot.
func (u *Units) EnableFile(_ context.Context, name string) (bool, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	f, err := u.files(name)
	switch {
	case err != nil:
		return false, err
	case f == nil:
		return false, fault.New(fault.Invalid, "%s: systemd says: Unit file %s does not exist.", name, name)
	}
	if err := u.Power.Effect(); err != nil {
		return false, err
	}
	u.enabled[name] = true
	u.outdated = u.LinksOutdate
	return true, nil
}

// DisableFile disables a unit.
func (u *Units) DisableFile(_ context.Context, name string) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	if err := u.Power.Effect(); err != nil {
		return err
	}
	delete(u.enabled, name)
	u.outdated = u.LinksOutdate
	return nil
}

// MaskFile links the name of a unit to /dev/null, or removes that link.
func (u *Units) MaskFile(_ context.Context, name string, masked bool) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	if err := u.Power.Effect(); err != nil {
		return err
	}
	u.masked[name] = masked
	return nil
}

// Reload reads all unit files again.
func (u *Units) Reload(context.Context) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	if err := u.Power.Effect(); err != nil {
		return err
	}
	u.last, u.outdated = u.FS.Now().UnixNano(), false
	for name := range u.loaded {
		f, err := u.files(name)
		if err != nil {
			return err
		}
		u.loaded[name] = f
	}
	return nil
}

// ResetFailed clears a unit's failed state.
func (u *Units) ResetFailed(_ context.Context, name string) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	if err := u.Power.Effect(); err != nil {
		return err
	}
	delete(u.failed, name)
	return nil
}

// Sleep advances the model's time without waiting, in place of sdbus.Sleep.
func (u *Units) Sleep(context.Context, time.Duration) {
	if u.Slept != nil {
		u.Slept()
	}
	u.FS.Now()
}
