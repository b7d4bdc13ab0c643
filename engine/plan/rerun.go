package plan

import (
	"slices"
	"strings"

	"gyrum.ai/engine/drift"
)

// checkRerun returns an error unless all of Rerun are commands among the selected resources.
func (s Selection) checkRerun(host string, selected []drift.Resource) error {
	for _, id := range s.Rerun {
		if !slices.ContainsFunc(selected, func(r drift.Resource) bool { return r.ID == id && r.Traits().Reads("run_on") }) {
			return &SelectionError{rerunFlag, id, host}
		}
	}
	return nil
}

const rerunFlag = "--rerun"

func (e *SelectionError) rerunText() string {
	text := rerunFlag + " " + e.Term + " is not among the selected commands of host " + e.Host
	if !strings.Contains(e.Term, ":") {
		text += "; write the whole id, such as command:" + e.Term
	}
	return text
}
