package plan

import (
	"slices"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/internal/history/baseline"
	"gyrum.ai/internal/leftover"
)

// markRevocations lets the removals of keys and sudo rules depend on nothing. The pruned ones come
// last, and the absent ones keep their declared place.
func markRevocations(steps []*Step) {
	mayRevoke := func(s *Step) bool { return s.Resource.Pruned != "" || s.Resource.Text("state") == "absent" }
	if !slices.ContainsFunc(steps, mayRevoke) {
		return
	}

	var items []drift.Item
	for _, s := range steps {
		it := s.item("")
		it.Pruned = s.Resource.Pruned
		items = append(items, it)
	}

	ids := baseline.Revocations(items)
	for _, s := range steps {
		s.revokes = slices.Contains(ids, s.Resource.ID)
		if s.revokes && s.Resource.Pruned != "" {
			s.Resource.PrunedLast = true
		}
	}
}

// markLastLogins finds the absent keys and sudo rules that the last administrator needs. It judges
// all removals of the plan together, since each of two keys may be needless alone.
func (o *Options) markLastLogins(steps []*Step) {
	if o.LastLogins == nil || !slices.ContainsFunc(steps, (*Step).removesLogin) {
		return
	}

	var going []drift.Resource
	for _, s := range steps {
		if s.Acts() && s.Resource.Text("state") == "absent" {
			going = append(going, s.Resource)
		}
	}

	needed := o.LastLogins(going)
	for _, s := range steps {
		if s.removesLogin() && needed[s.Resource.ID] {
			s.isStillNeeded = func() bool { return o.LastLogins(going)[s.Resource.ID] }
		}
	}
}

// removesLogin reports whether the step removes a key or a sudo rule that is declared absent.
func (s *Step) removesLogin() bool {
	isAbsent := s.Acts() && s.Resource.Pruned == "" && s.Resource.Text("state") == "absent"
	return isAbsent && baseline.IsKeyOrRule(&s.Resource)
}

// WarningsIfHeld returns the warnings of a step that an apply holds back. Only the removal of an
// absent key or sudo rule has one.
func (s *Step) WarningsIfHeld() []drift.Reason {
	if !s.removesLogin() {
		return nil
	}

	text := s.Resource.ID + " is not revoked"
	if s.isStillNeeded != nil {
		text += ", because no administrator is known to be able to log in without it"
	}
	return []drift.Reason{{Code: leftover.NotRevoked, Text: text + "; correct the failure, and apply again"}}
}
