package undo

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/drift/canonical"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/internal/systemdpath"
	"gyrum.ai/internal/subpath"
)

// isDelivered reports whether the run has fetched a download, or another commit of a checkout.
func (t *thing) isDelivered() bool {
	fetches := func(e host.Effect) bool { return e.Name == "download" || e.Name == "git_checkout" }
	isSameCommit := t.isCheckout() && canonical.Members(t.Observed).Text("commit") == t.resource().Text("commit")
	return slices.ContainsFunc(t.Effects, fetches) && !t.failed && !isSameCommit
}

// earlierVersions lists the downloads and checkouts from which an undo of some things would return to an earlier version. The run has
// either replaced that version, or has pointed a link, a unit or a script at another directory.
func (a Applied) earlierVersions(things []*thing) (risks []string) {
	const risk = "it would return to an earlier version of %s, and the new one may have converted data"
	x, err := a.index()
	if err != nil {
		return []string{"it is unknown whether it would return to an earlier version of a program: " + err.Error()}
	}
	for _, t := range things {
		if t.isDelivered() && string(t.Observed) != "null" {
			risks = append(risks, fmt.Sprintf(risk, t.resource().Text("path")))
		}
	}
	for _, t := range things {
		names := t.newlyNames(a.StateDir)
		for _, entry := range x.Things {
			if entry.Delivers != "" && names(entry.Delivers) {
				risks = append(risks, fmt.Sprintf(risk, entry.Delivers))
			}
		}
	}
	slices.Sort(risks)
	return slices.Compact(risks)
}

// newlyNames returns a function that reports whether the thing is a link, a script or a file of a unit that did not name a path before the
// run, and does now.
func (t *thing) newlyNames(stateDir string) func(delivered string) bool {
	definition, isOfUnit := systemdpath.DefinitionAt(t.Name)
	if t.Kind != drift.File || t.isNew() && !definition.DropIn {
		return func(string) bool { return false }
	}
	if target := t.resource().LinkTarget(); target != "" {
		leadsTo := func(target, delivered string) bool {
			if !path.IsAbs(target) {
				target = path.Join(path.Dir(t.Name), target)
			}
			return subpath.Within(target, delivered) || subpath.Within(delivered, target)
		}
		was := t.Effects[0].Was.Target
		return func(delivered string) bool {
			return leadsTo(target, delivered) && (was == "" || !leadsTo(was, delivered))
		}
	}
	old, present, _ := t.contents(stateDir) // an undo that lacks the old content is not automatic anyway
	runsPrograms := t.content && (isOfUnit || strings.HasPrefix(present, "#!"))
	return func(delivered string) bool {
		return runsPrograms && strings.Contains(present, delivered) && !strings.Contains(old, delivered)
	}
}
