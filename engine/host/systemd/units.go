package systemd

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/system/sdbus"
)

// Units answers questions about the units of a host. It implements host.Units.
type Units struct {
	Config
	manager Manager

	mu         sync.Mutex
	loads      *sdbus.Loads
	loaded     map[string]Record
	hidden     bool // this user may not read the records
	started    map[string]startInfo
	reloaded   map[string]Record // what units have read again in this apply
	knownLoads []int64           // every time at which the manager is known to have read all unit files
	appeared   map[string]int64  // the ctimes of unit files that this apply has added, by path without /usr
	// renewals has the last result of renewalOfWorkers for each unit.
	renewals map[string]int64
	// looks has what Unit has found since Forget. Remember uses it, so that it need not ask again.
	looks map[string]unitLook
}

// unitLook is what was found out about a unit.
type unitLook struct {
	p     sdbus.Properties
	fresh unitFreshness
}

// startInfo is what was known about a running unit when it was started or observed. After a later daemon-reload, it
// can no longer be found out.
type startInfo struct {
	invocation     string
	sameDefinition bool
}

// Config has what Units needs besides the manager. Every field is required, except Read, Reloaded, Evidence and Probe.
type Config struct {
	Packages host.Packages // for the packages that restart_on names
	// Records returns the stored records, as LoadRecords does.
	Records func() ([]byte, error)
	// Glob returns the paths that match an EnvironmentFile= pattern, sorted.
	Glob func(pattern string) ([]string, error)
	// Read returns the content of a unit file. Without it, no settings are compared with what systemd made of them.
	Read func(path string) ([]byte, error)
	// Reloaded returns when the last reload of a unit began that systemd completed, and zero if that is unknown.
	Reloaded func(ctx context.Context, unit string) int64
	// Evidence is as ReloadEvidence.
	Evidence func(ctx context.Context, mainPID uint32, since time.Time) (evidence string, logged bool, err error)
	// Probe returns why a service is unhealthy, or nil. owners are the units that may own its port; nil allows all.
	Probe func(ctx context.Context, h host.UnitHealth, owners []string) error
}

// NewUnits returns the reading side.
func NewUnits(m Manager, c Config) *Units {
	return &Units{Config: c, manager: m, started: map[string]startInfo{}, reloaded: map[string]Record{}, looks: map[string]unitLook{},
		appeared: map[string]int64{}, renewals: map[string]int64{}}
}

// Forget drops the cached records and load times.
func (u *Units) Forget() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.loaded, u.loads, u.looks = nil, nil, map[string]unitLook{}
}

// queryUnit asks the manager about a unit and the state of its file.
func (u *Units) queryUnit(ctx context.Context, name string) (p sdbus.Properties, state string, err error) {
	if p, err = u.manager.Properties(ctx, name); err != nil {
		return p, "", err
	}
	if state = p.FileState; state == "" {
		state, err = u.manager.FileState(ctx, name)
	}
	if script := initScript(p); state == "generated" && script != "" {
		state, err = u.scriptState(script)
	} else if state == "generated" && unitfile.Quadlet(p.Source) {
		state, err = u.quadletState(p.ID)
	}
	return p, state, err
}

// loadTimes returns the load times. It asks the manager only once until Forget.
func (u *Units) loadTimes(ctx context.Context) (sdbus.Loads, error) {
	u.mu.Lock()
	known := u.loads
	u.mu.Unlock()
	if known != nil {
		return *known, nil
	}
	l, err := u.manager.Loads(ctx)
	if err != nil {
		return sdbus.Loads{}, err
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.loads = &l
	if bus, isReal := u.manager.(*Bus); isReal && !slices.Contains(u.knownLoads, bus.beforeTimers.Load()) {
		u.knownLoads = append(u.knownLoads, bus.beforeTimers.Load())
	}
	if !slices.Contains(u.knownLoads, l.Last) { // the manager reports only the last load
		u.knownLoads = append(u.knownLoads, l.Last)
	}
	return l, nil
}

// Unit returns the state of one unit.
func (u *Units) Unit(ctx context.Context, q host.UnitQuery) (host.UnitState, error) {
	p, state, j, err := u.inspect(ctx, q)
	if err == nil && AwaitRestart(ctx, u.manager, p) {
		p, state, j, err = u.inspect(ctx, q)
	}
	// On a busy host, a worker's whole run can pass between two looks.
	if err == nil && lastExitOf(p).AsPlanned() && AwaitRestart(ctx, u.manager, p) {
		p, state, j, err = u.inspect(ctx, q)
	}
	if err != nil {
		return host.UnitState{}, err
	}
	watched, loops := u.watchForLoop(ctx, p)
	if watched {
		p, state, j, err = u.inspect(ctx, q)
	}
	if err != nil {
		return host.UnitState{}, err
	}
	u.mu.Lock()
	u.looks[q.Name] = unitLook{p, j}
	u.mu.Unlock()
	isInLoop := loops && !sdbus.IsDown(p) || u.isBetweenFailures(ctx, p)
	if isInLoop { // all phases of a loop are one state, so that they have one plan
		p.ActiveState, p.SubState = "activating", "auto-restart" // as it was a moment ago; the pause can be shorter than a look
	}
	if LacksWorkers(ctx, p) {
		p.SubState = noWorkers
		q.Health = nil // a probe would only wait for its timeout
	}
	if state == "enabled" && u.lacksLinks(p) {
		state = host.PartlyEnabled
	}
	if p.LoadState == "not-found" && u.awaitsGenerator(ctx, q) {
		p.NeedReload, p.CanStart, state = true, true, "disabled"
	}
	// systemd loads no drop-ins for a masked unit, and so asks for a reload for as long as it has one.
	if p.LoadState == "masked" && strings.HasPrefix(state, "masked") && (p.ActiveState == "inactive" || p.ActiveState == "failed") {
		p.NeedReload = false
	}
	s := host.UnitState{
		LoadState: p.LoadState, ActiveState: p.ActiveState, SubState: p.SubState, UnitFileState: state,
		NeedDaemonReload: p.NeedReload, ServiceType: p.Type, RemainAfterExit: p.RemainAfterExit, Fragment: p.Fragment,
		Result: p.Result, ExecMainStatus: p.ExecMainStatus, CanStart: p.CanStart, CanStop: p.CanStop, CanReload: p.CanReload, Job: p.Job,
		TriggeredBy: []string{}, Inputs: j.names, Freshness: j.State, StaleInputs: append([]string{}, j.Freshness.Inputs...),
		FreshnessText: j.Text, Unhealthy: u.unhealthy(ctx, p, q.Health, j.State),
	}
	// systemd also calls a unit indirect if its only link is an alias that [Install] does not name. Such a unit can be enabled.
	hasOnlyOtherLinks := state == "indirect" && p.LoadState == "loaded" && u.lacksLinks(p)
	if hasOnlyOtherLinks {
		s.UnitFileState = "disabled"
	}
	s.LocalDropIns = u.localDropIns(q.Name, p)
	if p.LoadState == "not-found" {
		s.Quadlet = cmp.Or(u.quadletsOf(q.Name)...)
	}
	if state == "alias" && p.ID != q.Name {
		s.AliasOf = p.ID
		if s.AliasState, err = u.manager.FileState(ctx, p.ID); err != nil {
			return host.UnitState{}, err
		}
		if link := "/etc/systemd/system/" + q.Name; u.exists(link) {
			s.Fragment = link
		}
	}
	s.Outranked = unitfile.Outranked(q.Name, definingFile(q.Name, s))
	if s.UnitFilePresent, err = filePresent(q, p.Fragment, state); err != nil {
		return host.UnitState{}, err
	}
	if s.PulledInBy, err = u.pulledInBy(ctx, p, state); err != nil {
		return host.UnitState{}, err
	}
	if s.PartsDown, err = u.partsDown(ctx, p); err != nil {
		return host.UnitState{}, err
	}
	for _, t := range slices.Sorted(slices.Values(p.TriggeredBy)) {
		tp, err := u.manager.Properties(ctx, t)
		if err != nil {
			return host.UnitState{}, err
		}
		if tp.ActiveState == "active" {
			s.TriggeredBy = append(s.TriggeredBy, t)
		}
	}
	return s, nil
}

// localDropIns returns the administrator's drop-ins of a unit, and its file if that hides another one, as after systemctl edit --full.
// The manager overlooks a new directory of drop-ins until its next reload.
func (u *Units) localDropIns(name string, p sdbus.Properties) []string {
	onDisk, _ := u.Glob("/etc/systemd/system/" + strings.ReplaceAll(name, `\`, `\\`) + ".d/[^.]*.conf") // the loaded ones are known anyway
	all := slices.DeleteFunc(slices.Concat(p.DropIns, onDisk), func(file string) bool { return !unitfile.Local(file) })
	if p.LoadState == "loaded" && unitfile.Local(p.Fragment) && slices.ContainsFunc(unitfile.Outranked(name, p.Fragment), func(file string) bool {
		return !unitfile.Generated(file) && u.exists(file)
	}) {
		all = append(all, p.Fragment)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// definingFile returns the path of the file that defines the unit. If the manager has not loaded a mask yet, that is
// the path where systemctl(1) creates masks.
func definingFile(name string, s host.UnitState) string {
	state := cmp.Or(s.AliasState, s.UnitFileState)
	switch {
	case s.LoadState != "masked" && state == "masked":
		return "/etc/systemd/system/" + name
	case s.LoadState != "masked" && state == "masked-runtime":
		return "/run/systemd/system/" + name
	}
	return s.Fragment
}

// filePresent reports whether the unit's file exists. That is the declared file, else the one that the manager
// loaded, else any file that the manager finds for the name.
func filePresent(q host.UnitQuery, fragment, state string) (bool, error) {
	if q.UnitFile == "" && fragment == "" {
		return state != "", nil
	}
	fact, err := q.Inspect(cmp.Or(q.UnitFile, fragment))
	if err != nil && q.UnitFile == "" {
		return true, nil // it was loaded from there, and the resource does not declare it
	}
	return fact.Exists, err
}

// unitFreshness is a Freshness with the inputs that it was computed from.
type unitFreshness struct {
	Freshness
	names  []string
	inputs []Input
}

// inspect asks the manager about a unit and checks its freshness.
func (u *Units) inspect(ctx context.Context, q host.UnitQuery) (sdbus.Properties, string, unitFreshness, error) {
	p, state, err := u.queryUnit(ctx, q.Name)
	if err != nil {
		return sdbus.Properties{}, "", unitFreshness{}, err
	}
	inputs, err := u.inputs(ctx, p, q)
	if err != nil {
		return sdbus.Properties{}, "", unitFreshness{}, err
	}
	j := unitFreshness{inputs: inputs, names: []string{}}
	for _, in := range inputs {
		if j.names = append(j.names, in.Name); in.LeadsTo != "" {
			j.names = append(j.names, in.LeadsTo) // another resource can manage that file
		}
	}
	if p.Source != "" && unitfile.Generated(p.Fragment) {
		j.names = append(j.names, p.Source) // such as /etc/fstab, of which systemd makes the unit's file
	}
	j.names = append(j.names, u.quadletFiles(p, q)...)
	if !p.Running() {
		j.Freshness = CheckFreshness(Process{}, inputs, nil)
		return p, state, j, nil
	}
	loads, err := u.loadTimes(ctx)
	if err != nil {
		return sdbus.Properties{}, "", unitFreshness{}, err
	}
	running, record := u.process(q.Name, p, loads), u.withReload(u.record(q.Name), q.Name, p.Invocation)
	j.Freshness = CheckFreshness(running, inputs, record)
	mayBeRenewed := j.State != Fresh && slices.ContainsFunc(inputs, func(in Input) bool { return in.renewable })
	mayBeReloaded := j.State == Unknown && slices.ContainsFunc(inputs, func(in Input) bool { return in.Reload })
	dependsOnReload := j.State == Outdated || mayBeRenewed || mayBeReloaded
	if dependsOnReload && u.Reloaded != nil {
		running.Reloaded = max(u.lastLoad(ctx, p), u.plannedRenewal(ctx, p))
		j.Freshness = CheckFreshness(running, inputs, record)
	}
	if j.State == Outdated && u.unreadable() {
		// The records would show whether it was reloaded since.
		j.Freshness = Freshness{Unknown, j.Freshness.Inputs, "only root can see whether it was reloaded after a change: " + strings.Join(j.Freshness.Inputs, ", ")}
	}
	if p.LoadState == "not-found" && j.State == Fresh {
		j.Freshness = Freshness{State: Unknown, Text: "it runs, but its unit file is gone"}
	}
	return p, state, j, nil
}

// withReload returns a record with what the unit has read again since.
func (u *Units) withReload(r *Record, name, invocation string) *Record {
	u.mu.Lock()
	defer u.mu.Unlock()
	reloaded, ok := u.reloaded[name]
	if !ok || reloaded.Invocation != invocation {
		return r
	}
	if r == nil {
		return &reloaded
	}
	merged := Record{r.Invocation, maps.Clone(r.Inputs), map[string]int64{}}
	maps.Copy(merged.Changes, r.Changes)
	maps.Copy(merged.Changes, reloaded.Changes)
	if slices.ContainsFunc(slices.Collect(maps.Keys(reloaded.Inputs)), unitfile.Holds) {
		// A mount has all its unit files from the reload, and none that it had before.
		maps.DeleteFunc(merged.Inputs, func(name, _ string) bool { return unitfile.Holds(name) })
	}
	maps.Copy(merged.Inputs, reloaded.Inputs)
	return &merged
}

// noteRead remembers the inputs that a unit has read, when it was started or reloaded. isRead selects them.
func (u *Units) noteRead(name, invocation string, inputs []Input, isRead func(Input) bool) {
	read := recordOf(invocation, slices.DeleteFunc(slices.Clone(inputs), func(in Input) bool { return !isRead(in) }))
	if len(read.Inputs) == 0 {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.reloaded[name] = read
}

// process describes the unit's running process. It also uses what is known from starting the unit.
func (u *Units) process(name string, p sdbus.Properties, l sdbus.Loads) Process {
	u.mu.Lock()
	defer u.mu.Unlock()
	r := Process{
		Running: true, Invocation: p.Invocation, Start: p.InactiveExit, MainStart: p.FirstMainStart(),
		Loads: append([]int64{l.Boot, l.Last}, u.knownLoads...), SameDefinition: sameDefinition(p, l),
	}
	if born, ok := u.appeared[strings.TrimPrefix(p.Fragment, "/usr")]; ok {
		// The unit cannot have been loaded before its file was there.
		r.Loads = append(r.Loads, born+1)
	}
	if m, ok := u.started[name]; ok && m.invocation == p.Invocation {
		r.SameDefinition = r.SameDefinition || m.sameDefinition && !p.NeedReload
	}
	if r.SameDefinition {
		u.started[name] = startInfo{p.Invocation, true}
	}
	return r
}

// sameDefinition returns the value for Process.SameDefinition.
func sameDefinition(p sdbus.Properties, l sdbus.Loads) bool {
	return p.InactiveExit != 0 && p.InactiveEnter == 0 && !l.LastUnknown && l.Last < p.InactiveExit && !p.NeedReload
}

// noteStart remembers what is known right after a start. After a later daemon-reload, it could no longer be found
// out.
func (u *Units) noteStart(ctx context.Context, name string, p sdbus.Properties) {
	l, err := u.loadTimes(ctx)
	if err != nil {
		return // without it, the times decide
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.started[name] = startInfo{p.Invocation, sameDefinition(p, l)}
}
