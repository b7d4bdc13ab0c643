package inventory

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/internal/format/systemctl"
	"gyrum.ai/internal/util/lazy"
)

const unitTypes = "--type=service,timer,socket,path,mount,automount"

var onDemand = lazy.Regexp(`^(run-|user@|user-runtime-dir@|gyrum(-|.x2d)rehearsal|modprobe@)`,
	`^(dbus|polkit|packagekit|systemd-(logind|hostnamed|timedated|localed))\.`)

// OnDemand reports whether a unit starts because a tool uses it, or belongs to a rehearsal's copy.
func OnDemand(unit string) bool { return onDemand().MatchString(unit) }

func (q *query) readUnitFiles() {
	files, err := systemctl.ParseUnitFiles(q.ask("systemctl", "list-unit-files", "--no-legend", "--full", unitTypes+",target"))
	q.fail(err)
	instances, _ := filepath.Glob(filepath.Join(q.Root, "/etc/systemd/system/*.wants/*@*")) // the list omits them
	for _, link := range instances {
		files = append(files, systemctl.UnitFile{Name: filepath.Base(link), State: "enabled"})
	}
	q.facts.UnitFiles = files
}

func (q *query) readUnits() {
	units := map[string]Unit{}
	for _, file := range q.facts.UnitFiles {
		if !OnDemand(file.Name) && file.State != "transient" { // the machine's jobs come and go between two copies
			units[file.Name] = Unit{Name: file.Name, Boot: file.State, State: "inactive"}
		}
	}
	loaded, err := q.listUnits(q.ctx, unitTypes)
	q.fail(err)
	for _, u := range loaded {
		if !OnDemand(u.Name) {
			units[u.Name] = Unit{Name: u.Name, Boot: units[u.Name].Boot, State: u.ActiveState, SubState: u.SubState}
		}
	}
	q.facts.Units = units
}

func (r *Reader) listUnits(ctx context.Context, filters ...string) ([]systemctl.Loaded, error) {
	out, err := r.Run(ctx, append([]string{"systemctl", "list-units", "--no-legend", "--plain", "--full"}, filters...)...)
	if err != nil {
		return nil, err
	}
	return systemctl.ParseLoaded(out)
}

// RunningServices returns the names of all services that have a running process. Without a running systemd, there are none.
func (r *Reader) RunningServices(ctx context.Context) ([]string, error) {
	loaded, err := r.listUnits(ctx, "--type=service", "--state=running")
	if _, absent := errors.AsType[systemctl.NoManager](err); absent {
		return nil, nil
	}
	var names []string
	for _, u := range loaded {
		names = append(names, u.Name)
	}
	return names, err
}

// Show returns some properties of units. A pattern, such as *.service, matches only loaded units. With an error, it returns the units
// that systemctl has described.
// A pattern also matches the units that are loaded but inactive.
func (r *Reader) Show(ctx context.Context, properties []string, units ...string) ([]systemctl.Properties, error) {
	argv := slices.Concat([]string{"systemctl", "show", "--property=" + strings.Join(properties, ","), "--all", "--"}, units)
	out, failed := r.Run(ctx, argv...)
	shown, err := systemctl.ParseShow(out)
	if failed != nil {
		return shown, failed
	}
	return shown, err
}
