package plan

import (
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
)

// checkRerun returns an error unless all of Rerun are among the selected resources, and can be run again.
func (s Selection) checkRerun(host string, selected []drift.Resource) error {
	for _, id := range s.Rerun {
		if !slices.ContainsFunc(selected, func(r drift.Resource) bool { return r.ID == id && canRerun(&r) }) {
			return &SelectionError{rerunFlag, id, host}
		}
	}
	return nil
}

// canRerun reports whether a resource is a command, or a unit that is declared started.
func canRerun(r *drift.Resource) bool {
	return r.Traits().Reads("run_on") || r.Traits().Reads("restart_on") && r.Text("state") == "started"
}

// rerunReason returns the decision for a step with the reason of a restart that only Rerun asks for. The plugin of units takes the
// request for a changing input.
func rerunReason(s *Step, d *drift.Decision) *drift.Decision {
	if !s.rerun || !s.IsUnit() || d == nil || d.Reason.Code != "input-changes" {
		return d
	}
	requested := *d // a cache may share it
	requested.Reason = drift.Reason{Code: "rerun", Text: "named by " + rerunFlag}
	return &requested
}

const rerunFlag = "--rerun"

func (e *SelectionError) rerunText() string {
	text := rerunFlag + " " + e.Term + " is not among the selected commands and started units of host " + e.Host
	if !strings.Contains(e.Term, ":") {
		text += "; write the whole id, such as command:" + e.Term + " or systemd_unit:" + strings.TrimSuffix(e.Term, ".service") + ".service"
	}
	return text
}
