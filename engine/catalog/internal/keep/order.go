package keep

import "slices"

// An edit may only follow from another one: somebody has switched a value in one file, and has
// changed a second file to match. Its attempt would change a branch or a value that is no longer
// used, and no check of the result could notice that. So it waits for the other edit.

// holdBack makes each writer wait for those that change what its resource is made from. It reports
// whether any must wait.
func (r *round) holdBack(next *draft) bool {
	causes := map[*trial][]*trial{}
	for _, t := range r.writers {
		isTwin := func(other *trial) bool { return r.twin[other] == r.twin[t] }
		causes[t] = slices.DeleteFunc(r.switchers(t, next), isTwin)
	}

	for _, t := range r.writers {
		for _, other := range causes[t] {
			// Waiting for a later edit makes no cycle if that one waits for none.
			if other.number < t.number || len(causes[other]) == 0 {
				t.after = append(t.after, other)
				r.note(t, nil)
			}
		}
	}
	return len(r.failures) > 0
}

// switchers returns the writers that may change how the resource of a trial is rendered.
func (r *round) switchers(t *trial, next *draft) []*trial {
	after := next.declared[t.edit.Resource]
	if after == nil || slices.Equal(r.now.itemOf(t.declared.Pos), next.itemOf(after.Pos)) {
		return r.ownCauses(t.edit.Resource)
	}

	// Another item declares it now, so a condition may have changed.
	setsNoValue := func(other *trial) bool { return !other.changesRecord() }
	return append(slices.DeleteFunc(slices.Clone(r.writers), setsNoValue), r.ownCauses(t.edit.Resource)...)
}
