package keep

import (
	"fmt"
	"maps"
	"slices"
)

// round tries the present attempts of some trials together.
type round struct {
	*keeper
	trials []*trial
	// writers are the trials whose attempts change something, and writes has the places.
	writers []*trial
	writes  writes
	// twin has, for each writer, the first one with an equal attempt.
	twin map[*trial]*trial

	// failures has the first failure of each attempt. It is nil for an attempt whose failure may
	// be due to another one.
	failures map[*trial]error
}

func (k *keeper) newRound(trials []*trial) *round {
	r := &round{keeper: k, trials: trials, twin: map[*trial]*trial{}, failures: map[*trial]error{}}
	bySignature := map[string]*trial{}
	for _, t := range trials {
		if len(t.changes()) == 0 {
			continue
		}
		signature := t.signature()
		if bySignature[signature] == nil {
			bySignature[signature] = t
		}
		r.writers, r.twin[t] = append(r.writers, t), bySignature[signature]
		r.noteWrites(t)
	}
	return r
}

// run keeps all edits of the round, or else makes at least one of them fail or wait.
func (r *round) run() {
	next := r.draft()
	if next != nil && !r.holdBack(next) {
		r.checkHost(next)
	}
	if len(r.failures) == 0 && next != r.now {
		r.checkEffects(next)
	}

	if len(r.failures) > 0 {
		for t, err := range r.failures {
			if err != nil {
				t.fail(err)
			}
		}
		if next != nil && next != r.now {
			r.release(next)
		}
		return
	}

	for _, t := range r.trials {
		t.isSettled = true
		r.kept = append(r.kept, t.edit)
		r.noteAssignments(t)
		if t.changesRole() && !slices.Contains(r.changedRoles, t.declared.Role) {
			r.changedRoles = append(r.changedRoles, t.declared.Role)
		}
	}
	if next != r.now {
		r.release(r.now)
		r.now = next
	}
}

func (r *round) note(t *trial, err error) {
	if _, isNoted := r.failures[t]; !isNoted {
		r.failures[t] = err
	}
}

// areTwins reports whether some writers all make the same changes.
func (r *round) areTwins(writers []*trial) bool {
	return !slices.ContainsFunc(writers, func(t *trial) bool { return r.twin[t] != r.twin[writers[0]] })
}

// blame returns the suspects of a failure if they all make the same changes. Otherwise it makes
// their second half wait for the first. Without suspects, it takes all writers.
func (r *round) blame(suspects []*trial) (guilty []*trial) {
	if len(suspects) == 0 {
		suspects = r.writers
	}
	if r.areTwins(suspects) {
		return suspects
	}

	half := len(suspects) / 2
	for i, t := range suspects {
		if _, isNoted := r.failures[t]; !isNoted && i >= half {
			t.after = append(t.after, suspects[:half]...)
		}
		r.note(t, nil)
	}
	return nil
}

// failOneOf notes a failure that one of the suspects has caused.
func (r *round) failOneOf(suspects []*trial, err error) {
	for _, t := range r.blame(suspects) {
		r.note(t, err)
	}
}

// failOwn notes that a trial's own resource is wrong. If other changes may have reached it, the
// trial waits for the earlier ones among them, and the later ones wait for the trial.
func (r *round) failOwn(t *trial, suspects []*trial, err error) {
	for _, other := range suspects {
		isTwin := r.twin[other] == r.twin[t]
		if isTwin && (other.number >= t.number || r.failures[other] != nil) {
			continue
		}
		if other.number < t.number {
			t.after = append(t.after, other)
		} else {
			other.after = append(other.after, t)
		}
		err = nil
	}
	r.note(t, err)
}

// draft returns the catalog with all changes, or nil if it has noted a failure.
func (r *round) draft() *draft {
	if len(r.writers) == 0 {
		return r.now
	}
	files := maps.Clone(r.now.files)
	for step := 0; r.applyStep(files, step); step++ {
		if len(r.failures) > 0 {
			return nil
		}
	}
	plan, mistakes := r.base.With(files)
	if plan != nil {
		return r.newDraft(plan, files)
	}

	outlines := map[string]outline{}
	for _, m := range mistakes {
		file := m.Pos.File
		if _, isKnown := outlines[file]; !isKnown {
			outlines[file] = outlineOf(files[file])
		}
		suspects := r.writes.touching(r.place(file, outlines[file].pathOf(m.Pos)...))
		if len(suspects) == 0 {
			continue
		}
		if file != r.base.HostFile { // a value can make an item or a template fail
			values := r.place(r.base.HostFile, "values", suspects[0].declared.Role)
			suspects = append(suspects, r.writes.touching(values)...)
		}
		r.failOneOf(inOrder(suspects), m.Err)
	}
	if len(r.failures) == 0 || r.areTwins(r.writers) {
		clear(r.failures)
		r.failOneOf(r.writers, mistakes[0].Err)
	}
	return nil
}

// applyStep makes the change with an index of each attempt, and reports whether there was one. So
// the layout of what a change adds does not depend on the later changes of its attempt.
func (r *round) applyStep(files map[string][]byte, step int) bool {
	changes := map[string][]fileChange{}
	writers := map[string][]*trial{}
	for _, t := range r.writers {
		if step >= len(t.changes()) {
			continue
		}
		change := t.changes()[step]
		writers[change.file] = append(writers[change.file], t)
		if r.twin[t] == t {
			changes[change.file] = append(changes[change.file], change)
		}
	}

	for _, file := range slices.Sorted(maps.Keys(changes)) {
		if err := apply(r.base.Dir, files, file, changes[file]); err != nil {
			r.failOneOf(writers[file], fmt.Errorf("%s: %w", file, err))
		}
	}
	return len(changes) > 0
}
