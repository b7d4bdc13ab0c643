package readers

import (
	"maps"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/outcome"
	"gyrum.ai/internal/system/services"
	"gyrum.ai/internal/util/lazy"
)

// MayPassAfter reports whether the action of another resource may make the failed test of a refusal pass. That holds for a package or a
// command, which can bring anything, for an account or a path that the error names, and for another file of the service.
func (r Refusal) MayPassAfter(res *drift.Resource) bool {
	if r.Test.tested[res.ID] {
		return false
	}
	kind, name := res.Owned()
	lacksAddress := strings.Contains(r.Text, "assign requested address") || strings.Contains(r.Text, "no local interface")
	switch p := declares.Path(res); {
	case r.Test.service.Inspection != "":
		return r.mayInspectionPassAfter(res)
	case kind == drift.Package || declares.Script(res) != "":
		return !r.Test.LoadedBy(res)
	case lacksAddress && p == "": // a unit or a sysctl may provide it
		return !r.Test.LoadedBy(res)
	case kind == drift.User || kind == drift.AccountGroup:
		return strings.Contains(r.Text, name)
	case p != "":
		return r.Test.service.reads(p, declares.FilePath(res) == "") || r.Runs(p)
	}
	return false
}

// mayInspectionPassAfter is MayPassAfter for files that stand alone. They can lack only a user, or another file of the same unit.
func (r Refusal) mayInspectionPassAfter(res *drift.Resource) bool {
	kind, name := res.Owned()
	if strings.Contains(r.Text, services.NoUser) {
		return kind == drift.Package || declares.Script(res) != "" || kind == drift.User && strings.Contains(r.Text, services.NoUser+name)
	}
	unit := unitfile.UnitOf(declares.FilePath(res))
	return r.Test.Reads(declares.FilePath(res)) || unit != "" && strings.Contains(r.Text, unit)
}

// LoadedBy reports whether the action of a resource makes the service load its files.
func (t *Test) LoadedBy(res *drift.Resource) bool {
	if kind, name := res.Owned(); kind == drift.Unit {
		isDefined := slices.ContainsFunc(slices.Collect(maps.Keys(t.paths)), func(file string) bool { return unitfile.Defines(file, name) })
		return (isDefined || t.service.RunsIn(name)) && res.Text("state") != "stopped"
	}
	return t.service.Inspection == "" && loadsService(declares.Script(res), t.service.Service)
}

// loadsService reports whether a script seems to reload or restart a service: it has both such a verb and one of the service's names.
func loadsService(script string, s services.Service) bool {
	if s.LoadCommands != nil && s.LoadCommands().MatchString(script) {
		return true
	}

	has := func(word string) bool { return word != "" && word != "." && strings.Contains(script, word) }
	names := []string{path.Base(s.Program)}
	for _, unit := range s.Units() {
		names = append(names, strings.TrimSuffix(unit, ".service"))
	}
	return loadVerb().MatchString(script) && slices.ContainsFunc(names, has)
}

var loadVerb = lazy.Regexp(`reload|restart|graceful|HUP`)

// Dropped is the error of a change that was dropped with its group.
type Dropped struct {
	// With is the id of the resource whose change was refused.
	With string
	// IsUnrelated is set if the test that has refused does not read the change's path.
	IsUnrelated bool
}

func (d Dropped) Error() string { return outcome.NotChanged("for the same reason as " + d.With) }
