package host

import (
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/drift"
	"gyrum.ai/internal/services"
)

// ServiceTest is the failed test of a service that reads changed files.
type ServiceTest struct{ refusal Refusal }

// ServiceTest returns the test from which a refusal comes, and false if it comes from a declared validator.
func (r Refusal) ServiceTest() (ServiceTest, bool) {
	return ServiceTest{r}, r.reading != nil
}

// MayPassAfter reports whether the action of another resource may make the test pass. That holds for a package or a command, which can bring
// anything, for an account or a path that the error names, and for another file of the service.
func (t ServiceTest) MayPassAfter(res *drift.Resource) bool {
	failed := t.refusal.reading
	if failed.tested[res.ID] {
		return false
	}
	kind, name := res.Owned()
	lacksAddress := strings.Contains(t.refusal.Text, "assign requested address") || strings.Contains(t.refusal.Text, "no local interface")
	switch p := pathOf(res); {
	case kind == drift.Package || scriptOf(res) != "":
		return !t.LoadedBy(res)
	case lacksAddress && p == "": // a unit or a sysctl may provide it
		return !t.LoadedBy(res)
	case kind == drift.User || kind == drift.AccountGroup:
		return strings.Contains(t.refusal.Text, name)
	case p != "":
		return failed.service.reads(p, filePathOf(res) == "") || t.refusal.Runs(p)
	}
	return false
}

// LoadedBy reports whether the action of a resource makes the service load its files.
func (t ServiceTest) LoadedBy(res *drift.Resource) bool {
	s := t.refusal.reading.service.Service
	if kind, name := res.Owned(); kind == drift.Unit {
		return s.RunsIn(name) && res.Text("state") != "stopped"
	}
	return loadsService(scriptOf(res), s)
}

// loadsService reports whether a script seems to reload or restart a service: it has both such a verb and one of the service's names.
func loadsService(script string, s services.Service) bool {
	has := func(word string) bool { return word != "" && word != "." && strings.Contains(script, word) }
	names := []string{path.Base(s.Program)}
	for _, unit := range s.Units() {
		names = append(names, strings.TrimSuffix(unit, ".service"))
	}
	return slices.ContainsFunc([]string{"reload", "restart", "graceful", "HUP"}, has) && slices.ContainsFunc(names, has)
}
