package undo

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

// isDelivered reports whether the run has fetched a download, or another commit of a checkout.
func (t *thing) isDelivered() bool {
	fetches := func(e host.Effect) bool { return e.Name == "download" || e.Name == "git_checkout" }
	isSameCommit := t.isCheckout() && canonical.Members(t.Observed).Text("commit") == t.resource().Text("commit")
	return slices.ContainsFunc(t.Effects, fetches) && !t.failed && !isSameCommit
}

// number matches a version in a path.
var number = lazy.Regexp(`[0-9][0-9.]*`)

// earlierVersions lists the downloads and checkouts from which an undo of some things would return to an earlier version. The run has
// replaced that version, has put another one beside it, or has pointed a link or a file at another one.
func (a Applied) earlierVersions(things []*thing) (risks []string) {
	const risk = "it would return to an earlier version of %s, and the new one may have converted data"
	x, err := a.index()
	if err != nil {
		return []string{"it is unknown whether it would return to an earlier version of a program: " + err.Error()}
	}
	for _, t := range things {
		file := path.Clean(t.resource().Text("path"))
		isOtherVersion := func(other indexed) bool {
			return other.Delivers != file && number().ReplaceAllString(other.Delivers, "") == number().ReplaceAllString(file, "")
		}
		if t.isDelivered() && (string(t.Observed) != "null" || slices.ContainsFunc(slices.Collect(maps.Values(x.Things)), isOtherVersion)) {
			risks = append(risks, fmt.Sprintf(risk, file))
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

// newlyNames returns a function that reports whether the thing is a link or a file that did not name a path before the
// run, and does now.
func (t *thing) newlyNames(stateDir string) func(delivered string) bool {
	definition, _ := unitfile.DefinitionAt(t.Name)
	if t.Kind != drift.File || t.isNew() && !definition.DropIn || t.isDownload() {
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
	return func(delivered string) bool {
		return t.content && strings.Contains(present, delivered) && !strings.Contains(old, delivered)
	}
}
