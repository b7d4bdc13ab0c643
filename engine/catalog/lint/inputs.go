package lint

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/services"
)

// common are folders in which the files of many programs lie side by side.
var common = []string{"/etc", "/etc/cron.d", "/etc/default", "/etc/logrotate.d", "/etc/sudoers.d", "/etc/sysctl.d", "/etc/systemd/system", "/etc/tmpfiles.d",
	"/usr/local/bin", "/usr/local/lib", "/usr/local/sbin", "/var/lib"}

// inputList has the entries of restart_on, reload_on or run_on.
type inputList struct {
	ids      []string
	patterns []*manifest.Glob
}

func newInputList(ids []string) inputList {
	list := inputList{ids: ids}
	for _, id := range ids {
		if catalog.IsPattern(id) {
			list.patterns = append(list.patterns, catalog.Pattern(id))
		}
	}
	return list
}

// names reports whether the list names a resource, by its id, by the file that it is a part of, or by a pattern.
func (list inputList) names(id string) bool {
	if len(list.ids) == 0 {
		return false
	}

	_, name, _ := strings.Cut(id, ":")
	isItsFile := func(in string) bool { return strings.HasPrefix("file:"+name, in+"#") }
	return slices.Contains(list.ids, id) || strings.Contains(name, "#") && slices.ContainsFunc(list.ids, isItsFile) ||
		slices.ContainsFunc(list.patterns, func(pattern *manifest.Glob) bool { return catalog.Meets(pattern, id) })
}

// isReloadedFor reports whether one of the units is reloaded for a file without listing it.
func isReloadedFor(all []*declared, file *declared) bool {
	return slices.ContainsFunc(services.Readers(file.Path), func(s services.Service) bool {
		runsIt := func(d *declared) bool {
			return d.traits.OwnsA(drift.Unit) && d.State == "started" && s.RunsIn(d.Name)
		}
		return s.LeastLoadOf(file.Path) == services.Reload && slices.ContainsFunc(all, runsIt)
	})
}

// unlisted reports files that lie beside the inputs of a unit and that neither a unit nor a command reads. Most such files were
// forgotten, and the unit would run on with their old content.
func (l *linter) unlisted(all []*declared) {
	var units, files, readers []*declared
	for _, d := range all {
		if d.traits.OwnsA(drift.Unit) || len(d.inputs.ids) > 0 || len(d.runOn.ids) > 0 {
			readers = append(readers, d)
		}
		switch {
		case d.traits.OwnsA(drift.Unit) && len(d.inputs.ids) > 0:
			units = append(units, d)
		case d.traits.OwnsA(drift.File) && d.present():
			files = append(files, d)
		}
	}

	beside := map[string]*declared{} // the first unit with inputs in a folder
	var others []*declared
	for _, f := range files {
		first := slices.IndexFunc(units, func(unit *declared) bool { return unit.inputs.names(f.ID) })
		if first < 0 {
			others = append(others, f)
			continue
		}
		dir := path.Dir(f.Path)
		if !slices.Contains(common, dir) && !slices.Contains(units[:first], beside[dir]) {
			beside[dir] = units[first]
		}
	}

	for _, f := range others {
		reads := func(d *declared) bool {
			return d.inputs.names(f.ID) || d.runOn.names(f.ID) ||
				len(d.inputs.ids) > 0 && (f.defines(d) || slices.Contains(d.environmentFiles, f.Path))
		}
		unit := beside[path.Dir(f.Path)]
		if unit == nil || slices.ContainsFunc(readers, reads) || isReloadedFor(readers, f) {
			continue
		}
		if !l.catalog.Allows(f.Pos, RuleInputs) {
			l.warn(f.Pos, RuleInputs, fmt.Sprintf("%s is next to inputs of %s but is not an input", f.ID, unit.ID),
				fmt.Sprintf("add it to restart_on or reload_on there, or list the pattern %s:%s/**; if no service loads it, write # lint:allow %s above it",
					f.Type, path.Dir(f.Path), RuleInputs))
		}
	}
}
