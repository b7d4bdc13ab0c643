package lint

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/services"
)

// common are folders in which the files of many programs lie side by side.
var common = []string{"/etc", "/etc/cron.d", "/etc/default", "/etc/logrotate.d", "/etc/sudoers.d", "/etc/sysctl.d", "/etc/systemd/system", "/etc/tmpfiles.d",
	"/usr/local/bin", "/usr/local/lib", "/usr/local/sbin", "/var/lib"}

// inputs lists what restart_on and reload_on of a unit name.
func (d *declared) inputs() []string { return slices.Concat(d.RestartOn, d.ReloadOn) }

// named reports whether a list of inputs names a resource, by its id, by the file that it is a part of, or by a pattern.
func named(inputs []string, id string) bool {
	return slices.ContainsFunc(inputs, func(in string) bool {
		_, part, _ := strings.Cut(id, ":")
		return in == id || strings.HasPrefix("file:"+part, in+"#") || catalog.IsPattern(in) && catalog.Meets(catalog.Pattern(in), id)
	})
}

// reloadsFor reports whether a unit is reloaded for a file without listing it.
func (d *declared) reloadsFor(file *declared) bool {
	reloads := func(s services.Service) bool { return s.RunsIn(d.Name) && s.LeastLoadOf(file.Path) == services.Reload }
	isStartedUnit := d.traits.OwnsA(drift.Unit) && d.State == "started"
	return isStartedUnit && slices.ContainsFunc(services.Readers(file.Path), reloads)
}

// unlisted reports files that lie beside the inputs of a unit and that neither a unit nor a command reads. Most such files were
// forgotten, and the unit would run on with their old content.
func (l *linter) unlisted(all []*declared) {
	var units, files []*declared
	for _, d := range all {
		switch {
		case d.traits.OwnsA(drift.Unit) && len(d.inputs()) > 0:
			units = append(units, d)
		case d.traits.OwnsA(drift.File) && d.present():
			files = append(files, d)
		}
	}
	beside := map[string]*declared{} // the first unit with inputs in a folder
	for _, unit := range units {
		for _, f := range files {
			if dir := path.Dir(f.Path); beside[dir] == nil && named(unit.inputs(), f.ID) && !slices.Contains(common, dir) {
				beside[dir] = unit
			}
		}
	}
	for _, f := range files {
		reads := func(d *declared) bool {
			return named(d.inputs(), f.ID) || named(d.RunOn, f.ID) || d.reloadsFor(f) ||
				len(d.inputs()) > 0 && (f.defines(d.Name) || slices.Contains(environmentFiles(d, all), f.Path))
		}
		if unit := beside[path.Dir(f.Path)]; unit != nil && !slices.ContainsFunc(all, reads) && !l.allows(f, RuleInputs) {
			l.warn(f.Pos, RuleInputs, fmt.Sprintf("%s is next to inputs of %s but is not an input", f.ID, unit.ID),
				fmt.Sprintf("add it to restart_on or reload_on there, or list the pattern %s:%s/**; if no service loads it, write # lint:allow %s above it",
					f.Type, path.Dir(f.Path), RuleInputs))
		}
	}
}
