package keep

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/record/manualedit"
)

// Edits are tried together, in rounds, so that the number of renderings does not grow with theirs.
// A round is accepted only if all its edits pass every check. Otherwise each failure is traced to
// the changes that may have caused it. If those are the changes of one edit, that edit goes on to
// its next attempt or is refused. If not, the later edits among them wait for the earlier ones.

// trial is an edit on its way into the catalog.
type trial struct {
	edit manualedit.Edit
	// number is its place among the edits, and after has the earlier ones for which it waits.
	number int
	after  []*trial

	// declared is the resource in basis, which is the draft for which the attempts were made.
	basis    *draft
	declared *manifest.Declared
	// attempts are those that have not failed, and err is the first failure.
	attempts [][]fileChange
	err      error

	// isSettled is set once the edit is kept, or has a refusal.
	isSettled bool
	refusal   *manualedit.Refusal
}

// settle keeps or refuses each edit.
func (k *keeper) settle(trials []*trial) {
	isOpen := func(t *trial) bool { return !t.isSettled }
	for {
		var ready []*trial
		for _, t := range trials {
			if t.isSettled || slices.ContainsFunc(t.after, isOpen) {
				continue
			}
			t.prepare(k.now)
			k.dropContradictions(t)
			if isOpen(t) {
				ready = append(ready, t)
			}
		}
		if len(ready) == 0 {
			return
		}
		k.newRound(ready).run()
	}
}

// assignment is a value in the host's record, with the resource whose kept edit has set it.
type assignment struct {
	value    *document.Node
	resource string
}

// noteAssignments records the values that a kept attempt has set. It leaves out an attempt that
// changes a list, because the entries of that can move.
func (k *keeper) noteAssignments(t *trial) {
	if slices.ContainsFunc(t.changes(), func(change fileChange) bool { return change.ifMissing }) {
		return
	}
	for _, change := range t.changes() {
		key := fmt.Sprintf("%q", change.path)
		if _, isSet := k.assignments[key]; change.file == k.base.HostFile && !isSet {
			k.assignments[key] = assignment{change.value, t.edit.Resource}
		}
	}
}

// dropContradictions fails the first attempts of a trial as long as they would change a value that
// a kept edit has set. Several such attempts cannot be tried together.
func (k *keeper) dropContradictions(t *trial) {
	for _, change := range t.changes() {
		set, isSet := k.assignments[fmt.Sprintf("%q", change.path)]
		if !isSet || change.file != k.base.HostFile || document.Equal(set.value, change.value) {
			continue
		}
		t.fail(contradiction(set.resource))
		if !t.isSettled {
			k.dropContradictions(t)
		}
		return
	}
}

func contradiction(resource string) error {
	return fmt.Errorf("it contradicts the edit of %s", resource)
}

// prepare makes the attempts for a draft. An edit for which none can be made gets one without
// changes, because another edit may be the same change of a value or a template.
func (t *trial) prepare(d *draft) {
	if t.basis == d {
		return
	}
	t.basis, t.declared, t.attempts, t.err = d, d.declared[t.edit.Resource], nil, nil

	if t.declared == nil {
		t.err = errors.New("another edit that is kept removes this resource")
	} else if !d.renders(t.edit) {
		t.attempts, t.err = d.attempts(t.declared, t.edit)
	}
	if len(t.attempts) == 0 {
		t.attempts = [][]fileChange{nil}
	}
}

// changes returns the present attempt.
func (t *trial) changes() []fileChange { return t.attempts[0] }

// changesRecord reports whether the present attempt changes the host's record.
func (t *trial) changesRecord() bool {
	return slices.ContainsFunc(t.changes(), func(c fileChange) bool { return c.file == t.basis.plan.HostFile })
}

// changesRole reports whether the present attempt changes more than the host's record.
func (t *trial) changesRole() bool {
	return slices.ContainsFunc(t.changes(), func(c fileChange) bool { return c.file != t.basis.plan.HostFile })
}

// signature returns a text that is the same for equal attempts.
func (t *trial) signature() string {
	var text strings.Builder
	for _, c := range t.changes() {
		fmt.Fprintf(&text, "%q %q %t %t %d %s", c.file, c.path, c.ifMissing, c.inserts, len(c.content), c.content)
		if c.value != nil {
			text.Write(c.value.JSON())
		}
	}
	return text.String()
}

// fail drops the present attempt. After the last one, it refuses the edit.
func (t *trial) fail(err error) {
	t.attempts, t.err = t.attempts[1:], cmp.Or(t.err, err)
	if len(t.attempts) == 0 {
		t.refuse(t.err.Error())
	}
}

func (t *trial) refuse(reason string) {
	t.isSettled, t.refusal = true, &manualedit.Refusal{Resource: t.edit.Resource, Reason: reason}
}
