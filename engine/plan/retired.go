package plan

import (
	"path"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/history"
)

// settleRetired takes the errors from live state that cannot be observed because its server has been retired on purpose.
func (o *Options) settleRetired(steps []*Step) {
	for _, s := range steps {
		lacksServer := s.blocked != "" && slices.Contains([]string{"server-stopped", "program-missing"}, s.Decision.Reason.Code)
		if !lacksServer {
			continue
		}
		// An undo or a cleanup changes live state first, and the run has the result of that action.
		if history.IsTemporaryRole(s.Resource.Role) && slices.ContainsFunc(o.Executed, (*Step).endsService) {
			s.Decision, s.blocked = nil, ""
			continue
		}
		at := slices.IndexFunc(steps, func(other *Step) bool { return other.hasRemovedServerOf(s) })
		if at >= 0 && !s.footprint.present {
			text := "it cannot be observed, because " + steps[at].Resource.ID + " is absent; delete it from the catalog, or install the server to drop it"
			reason := drift.Reason{Code: "server-removed", Text: text}
			s.Decision = &drift.Decision{Verb: drift.Noop, Severity: drift.SeverityWarn, Reason: reason}
			s.blocked = ""
		}
	}
}

// endsService reports whether the action stops a unit or removes a package.
func (s *Step) endsService() bool {
	return s.Decision.Verb == drift.Stop || s.footprint.kind == drift.Package && !s.footprint.present
}

// hasRemovedServerOf reports whether the step is a package that is absent as declared, and has the name of the server that another one needs.
func (s *Step) hasRemovedServerOf(live *Step) bool {
	if s.footprint.kind != drift.Package || s.footprint.present || s.reported() {
		return false
	}
	_, name := s.Resource.Owned()
	return slices.ContainsFunc(live.Decision.Needs, func(need drift.Need) bool {
		return name == path.Base(need.Name) || name == path.Base(need.Name)+"-server"
	})
}

// stopsBefore returns the steps that stop a unit, if s removes a user. The user's processes may belong to any of them.
func stopsBefore(s *Step, steps []*Step) []*Step {
	if s.footprint.kind != drift.User || s.Decision.Verb != drift.Remove {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(steps), func(other *Step) bool { return !other.Acts() || other.Decision.Verb != drift.Stop })
}
