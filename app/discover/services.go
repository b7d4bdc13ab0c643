package discover

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/internal/system/services"
	"gyrum.ai/internal/util/lazy"
)

// service is a known service that the host has, with what its configuration refers to.
type service struct {
	services.Service
	configuration services.Configuration
}

func (m *Machine) readServices() {
	files := services.Disk(m.host.Root)
	for _, s := range services.Installed(files) {
		m.services = append(m.services, service{s, s.Configuration(files)})
	}
	for _, u := range m.units {
		for _, s := range services.OfUnit(files, u.name) {
			if s.Inspection == "" { // systemd's own daemons follow systemdConfiguration
				u.services = append(u.services, service{s, s.Configuration(files)})
			}
		}
	}
}

// systemdConfiguration matches the configuration of one of systemd's own daemons, such as journald.
var systemdConfiguration = lazy.Regexp(`^/etc/systemd/(\w+)\.conf(\.d/[^/]+\.conf)?$`)

// loads reports whether the unit is known to keep a file in memory.
func (u *unit) loads(path string) bool {
	if strings.HasPrefix(path, "/etc/systemd/") {
		if found := systemdConfiguration().FindStringSubmatch(path); found != nil {
			return u.name == "systemd-"+found[1]+".service"
		}
	}
	return u.caches(path) || slices.ContainsFunc(u.services, func(s service) bool {
		return s.configuration.Loads(path) && s.LoadOf(path) != services.AtEachUse
	})
}

// inputField returns the field for most of the unit's inputs. A restart is always enough, so only a service's own unit is reloaded, and
// only if that makes it use its main file.
func (u *unit) inputField() string {
	reloads := slices.ContainsFunc(u.services, func(s service) bool {
		return s.Unit == u.name && len(s.Main) > 0 && s.LoadOf(s.Main[0]) == services.Reload
	})
	mayInheritSocket := u.triggered || u.hasAddedSocket // sshd cannot bind its port again at a reload
	if reloads && u.canReload && !mayInheritSocket {
		return services.Reload.Field()
	}
	return services.Restart.Field()
}

// fieldFor returns the field for one input of the unit.
func (u *unit) fieldFor(path string) string {
	needsRestart := slices.ContainsFunc(u.services, func(s service) bool { return s.Covers(path) && s.LoadOf(path) == services.Restart })
	if needsRestart || slices.Contains(u.environment, path) {
		return services.Restart.Field()
	}
	return u.inputField()
}

// isFile reports whether a resource declares a whole file or a link, which a service may read.
func (r Resource) isFile() bool { return r.Type == "file" || r.Type == "symlink" || r.Type == "env" }

// addReadingUnits adds the running services that load an adopted file, although nobody installed or enabled them.
func (p *proposal) addReadingUnits() {
	for _, name := range slices.Sorted(maps.Keys(p.m.units)) {
		u := p.m.units[name]
		if u.state != "active" || u.of == nil || p.hasUnitFor(u) {
			continue
		}
		r := p.find(func(x Resource) bool { return x.isFile() && u.loads(x.path()) })
		if r == nil || u.triggered && len(u.services) > 0 { // a socket starts that one when it is needed
			continue
		}
		if u.of.Source != "systemd" {
			r = p.ofPackage(u.of)
			p.needPackage(r, u.of.Name)
		}
		u.triggered = false // journald has sockets, but always runs
		p.units[r.Name] = append(p.units[r.Name], u)
	}
}

// hasUnitFor reports whether a role has the unit, or another one for the same service.
func (p *proposal) hasUnitFor(u *unit) bool {
	isSame := func(other *unit) bool {
		return other == u || slices.ContainsFunc(u.services, func(s service) bool { return s.RunsIn(other.name) })
	}
	for _, units := range p.units {
		if slices.ContainsFunc(units, isSame) {
			return true
		}
	}
	return false
}

// declareUnits adds the resources for the units of a role.
func (p *proposal) declareUnits(r *Role) {
	units := p.units[r.Name]
	hasMain := slices.ContainsFunc(units, (*unit).main)
	for _, u := range units {
		onlyHelps := hasMain && u.helper() && len(u.services) == 0 && !p.m.switchedOff(u) && !p.m.switchedOn(u)
		x, ok := p.m.unitResource(u)
		// A service that its socket has started keeps its configuration too, although it need not run.
		isActivated := u.triggered && u.state == "active" && u.kind != "oneshot" && (u.local() || len(u.services) > 0)
		if !p.has(x.ID()) {
			r.noteFailure(u)
		}
		if onlyHelps || !ok && !isActivated || p.skips(x.ID()) {
			continue
		}
		r.runsAs = append(r.runsAs, p.m.unitField(u, "User"), p.m.unitField(u, "Group"))
		if u.runs() && strings.HasSuffix(u.name, ".service") && !hasInstance(u, units) {
			p.addInputs(r, &x, u)
			p.m.addProbe(&x, u)
			if p.m.hasLoadedSavedRules(u) || p.hasRereadPHP(u, x) {
				r.upToDate = append(r.upToDate, x.ID())
			}
		}
		willRunAgain := u.hasFailed() && !u.triggered && u.kind != "oneshot" && strings.HasSuffix(u.name, ".service")
		if isActivated || willRunAgain {
			p.addInputs(r, &x, u)
		}
		if !ok && len(x.Given) == 1 { // it has no inputs
			continue
		}
		if !ok {
			x.Set("masked", false) // a unit needs one of its states
		}
		r.Resources = append(r.Resources, x)
	}
}

// addServiceSteps adds the commands that compile the role's tables, and the validators of programs that have no unit, such as sudo.
func (p *proposal) addServiceSteps(r *Role) {
	for i, x := range slices.Clone(r.Resources) {
		if x.Type != "file" || x.Text("state") == "absent" {
			continue
		}
		for _, s := range p.m.services {
			if s.Unit == "" && s.Test != "" && s.Covers(x.path()) {
				r.Resources[i].Set("validate", s.Test)
			}
			for _, table := range s.configuration.Tables {
				if table.Source == x.path() {
					p.addCompileStep(r, s, table)
				}
			}
		}
	}
}

func (p *proposal) addCompileStep(r *Role, s service, table services.Table) {
	name := strings.NewReplacer("_", "-").Replace(RoleName(strings.TrimPrefix(table.Compiled, "/etc/")))
	x := NewResource("command", "id", "command:compile-"+strings.Join(strings.FieldsFunc(name, func(c rune) bool { return c == '-' }), "-"))
	x.Set("run", table.Command)
	x.Set("creates", table.Compiled)
	x.Set("run_on", []string{"file:" + table.Source})
	if p.has(x.ID()) {
		return
	}
	p.add(r, x)
	if of := p.m.packages[s.Package]; of != nil {
		p.needOneOf(r, []*pkg{of})
	}
	if !p.m.isNewer(table.Source, table.Compiled) {
		r.upToDate = append(r.upToDate, x.ID())
	}
}

// isNewer reports whether a file has changed since another one was made of it, or whether either is missing.
func (m *Machine) isNewer(source, made string) bool {
	sourceInfo, sourceErr := m.stat(source)
	madeInfo, madeErr := m.stat(made)
	return sourceErr != nil || madeErr != nil || madeInfo.ModTime().Before(sourceInfo.ModTime())
}

// UpToDate returns the ids of the role's commands and units that have already taken effect with their present inputs, although gyrum
// has no record of that. It exists for gyrum's own commands.
func (r *Role) UpToDate() []string { return r.upToDate }

// tableOf returns the table of a service whose compiled form is at a path.
func (m *Machine) tableOf(path string) (services.Table, bool) {
	for _, s := range m.services {
		for _, table := range s.configuration.Tables {
			if table.Compiled == path {
				return table, true
			}
		}
	}
	return services.Table{}, false
}

// sourceOf returns the file from which a file was compiled, or "". The source may be gone.
func (m *Machine) sourceOf(path string) string {
	if table, found := m.tableOf(path); found {
		return table.Source
	}
	extension := filepath.Ext(path)
	if !slices.Contains([]string{".db", ".lmdb", ".cdb"}, extension) {
		return ""
	}
	source := strings.TrimSuffix(path, extension)
	if info, err := m.stat(source); err == nil && info.Mode().IsRegular() {
		return source
	}
	return ""
}

// isRecompiled reports whether a path is a compiled table that an apply or a package makes again.
func (m *Machine) isRecompiled(path string) bool {
	table, found := m.tableOf(path)
	_, err := m.stat(table.Source)
	return found && err == nil
}
