package drift

import (
	"bytes"
	"encoding/json"
)

// Outcome is what one check found.
type Summary struct {
	// PlanHash is the plan hash of the report, empty if it has none.
	PlanHash string `json:"plan_hash,omitempty"`
	// Items are in the order of execution.
	Items []SummaryLine `json:"items"`
}

// Line is one item.
type SummaryLine struct {
	ID       string          `json:"id"`
	Role     string          `json:"role,omitempty"`
	Verb     Verb            `json:"verb"`
	Params   json.RawMessage `json:"params,omitempty"`
	Severity Severity        `json:"severity"`
	// Reason is the code of the reason.
	Reason string `json:"reason,omitempty"`
	// Blocked is set if the action will not be executed.
	Blocked bool `json:"blocked,omitempty"`
}

// Of returns the outcome of a report.
func Summarize(r *Report) Summary {
	o := Summary{PlanHash: r.PlanHash, Items: []SummaryLine{}}
	for _, it := range r.Items {
		o.Items = append(o.Items, SummaryLine{
			ID: it.Resource.ID, Role: it.Role, Verb: it.Action.Verb, Params: it.Action.Params,
			Severity: it.Severity, Reason: it.Reason.Code, Blocked: it.Blocked != "",
		})
	}
	return o
}

// sameAction reports whether both lines have the same action with the same severity.
func (l SummaryLine) sameAction(other SummaryLine) bool {
	return l.Verb == other.Verb && l.Severity == other.Severity && l.Blocked == other.Blocked && bytes.Equal(l.Params, other.Params)
}

// Change is a resource whose item differs between two checks.
type Difference struct {
	ID string `json:"id"`
	// Then and Now are the resource's items; nil if it is in sync or not declared.
	Then *SummaryLine `json:"then"`
	Now  *SummaryLine `json:"now"`
}

// Compare lists the resources whose items differ: first those that have an item now, in the order of execution, then
// those that only had one before.
func Differences(then, now Summary) []Difference {
	changes := []Difference{}
	before := map[string]*SummaryLine{}
	for i := range then.Items {
		before[then.Items[i].ID] = &then.Items[i]
	}
	for i := range now.Items {
		n := &now.Items[i]
		t := before[n.ID]
		delete(before, n.ID)
		if t == nil || !t.sameAction(*n) {
			changes = append(changes, Difference{ID: n.ID, Then: t, Now: n})
		}
	}
	for i := range then.Items {
		if t := before[then.Items[i].ID]; t != nil {
			changes = append(changes, Difference{ID: t.ID, Then: t})
			delete(before, t.ID)
		}
	}
	return changes
}
