package plan

import (
	"slices"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/gates"
	"gyrum.ai/internal/record/leftover"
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

// markLastWayIn sets IsLastWayIn.
func (o *Options) markLastWayIn(steps []*Step) {
	mayRevoke := func(s *Step) bool {
		_, name := s.Resource.Owned()
		isRevocationList := gates.Has(name, gates.Restricts) && !gates.Has(name, gates.AffectsLogin)
		return s.Resource.Text("state") == "absent" || baseline.IsKeyOrRule(&s.Resource) || isRevocationList
	}

	var acting []drift.Resource
	for _, s := range steps {
		if o.LastWayIn != nil && s.Acts() && mayRevoke(s) {
			acting = append(acting, s.Resource)
		}
	}
	if len(acting) == 0 {
		return
	}

	ids := o.LastWayIn(acting)
	for _, s := range steps {
		s.IsLastWayIn = slices.Contains(ids, s.Resource.ID)
		if s.IsLastWayIn {
			s.remark("no administrator can log in without it yet, so it goes last")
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
	text += "; correct the failure, and apply again"
	return []drift.Reason{{Code: leftover.NotRevoked, Text: text, Problem: true}}
}
