package plan

import (
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/history"
	"gyrum.ai/internal/util/canonical"
)

// ReasonDirectoryKept is the code of the note that a removal spares a directory with other files.
const ReasonDirectoryKept = "directory-kept"

// isGenerated reports whether gyrum has declared a resource itself, for a removal, an undo or a
// cleanup.
func isGenerated(r *drift.Resource) bool { return r.Pruned != "" || history.IsTemporaryRole(r.Role) }

// spareData returns the decision for a step whose resource gyrum may have generated. A directory
// with other people's files then stays, and no advice has force, which the user could neither set
// nor want.
func spareData(s *Step, d *drift.Decision) *drift.Decision {
	if d == nil || !isGenerated(&s.Resource) {
		return d
	}

	obstacle, _, _ := strings.Cut(d.Blocked, "; ") // the rest is advice for the author of a manifest
	removesDirectory := s.footprint.kind == drift.Directory && !s.footprint.present && d.Reason.Code != "kind-differs"
	switch {
	case removesDirectory && obstacle != "":
		reason := drift.Reason{Code: ReasonDirectoryKept, Text: "it stays, because " + obstacle}
		return &drift.Decision{Verb: drift.Noop, Severity: drift.SeverityWarn, Reason: reason}
	case d.Blocked != "" && needsForce(s, d):
		reworded := *d // a cache may share it
		reworded.Blocked = obstacle + "; move those files away, and repeat the command"
		return &reworded
	}
	return d
}

// needsForce reports whether an action would discard or hide files that gyrum has not written.
func needsForce(s *Step, d *drift.Decision) bool {
	mount := s.mountState()
	if mount.Discards || mount.Hides {
		return true
	}

	clonesOverFiles := s.Resource.Traits().Render == drift.RenderGit && d.Reason.Code == "missing"
	return d.Reason.Code == "not-empty" || clonesOverFiles || canonical.Members(d.Params).Get("discard") != nil
}
