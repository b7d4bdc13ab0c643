package keep

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/internal/record/manualedit"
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
	if next != nil {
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
			suspects = append(suspects, r.writes.touching(r.place(r.base.HostFile, "values", suspects[0].declared.Role))...)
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

var errInexact = errors.New("no change of a value or of the template renders exactly what the host has; " +
	"a value or a loop may print the edited text in other places too")

// checkHost notes a failure unless a draft renders the round's edits and all that are kept already,
// and neither removes other resources nor changes their secrets.
func (r *round) checkHost(next *draft) {
	for _, t := range r.trials {
		if t.declared != nil && next.declared[t.edit.Resource] == nil {
			r.failOwn(t, r.writers, errInexact)
		} else if !next.renders(t.edit) {
			r.failOwn(t, r.ownCauses(t.edit.Resource), errInexact)
		}
	}
	for _, id := range r.alsoRemoved(next) {
		r.failOneOf(r.ownCauses(id), fmt.Errorf("declaring it absent would also remove %s from this host; "+
			"if it is an entry of a loop, delete the entry from the values", id))
	}
	for _, kept := range r.kept {
		if !next.renders(kept) {
			r.failOneOf(r.ownCauses(kept.Resource), fmt.Errorf("it contradicts the edit of %s", kept.Resource))
		}
	}
	for _, t := range r.trials {
		after := next.declared[t.edit.Resource]
		if t.declared != nil && after != nil && changesOtherSecrets(t.edit, t.declared, after) {
			r.failOwn(t, r.ownCauses(t.edit.Resource), errors.New("it would change which secrets the resource has"))
		}
	}
}

// changesOtherSecrets reports whether two declarations differ in more secrets than that of an edit.
func changesOtherSecrets(edit manualedit.Edit, before, after *manifest.Declared) bool {
	expected := maps.Clone(before.Secrets)
	if edit.Secret != nil {
		expected[edit.Secret.Field] = after.Secrets[edit.Secret.Field]
	}
	return !maps.Equal(expected, after.Secrets)
}

// alsoRemoved returns the resources that a draft newly declares absent although nobody has removed
// them from the host.
func (k *keeper) alsoRemoved(next *draft) (ids []string) {
	was := k.now.resources
	for i := range next.plan.Resources {
		res := &next.plan.Resources[i]
		old := was[res.ID]
		if old == nil || string(old.Declared) == string(res.Declared) {
			continue
		}
		isRemoved := res.Text("state") == "absent" && old.Text("state") != "absent"
		if isRemoved && !slices.Contains(k.editedFields(res.ID, next), "state") {
			ids = append(ids, res.ID)
		}
	}
	return ids
}

// checkEffects refuses the edits that have effects which the request does not allow.
func (r *round) checkEffects(next *draft) {
	effects := r.effects(r.now, next)
	for _, effect := range slices.Backward(effects) {
		if effect.Change != becomesInvalid {
			continue
		}
		for _, t := range r.blame(r.reaching(effect.Host)) {
			if !t.isSettled {
				t.refuse("the catalog would be invalid for the host " + effect.Host)
			}
			r.note(t, nil)
		}
	}
	if len(r.failures) > 0 { // the other effects on such a host are unknown
		return
	}

	own := map[*trial][]manualedit.Effect{}
	isShared := map[*trial]bool{}
	for _, effect := range effects {
		forbids := func(t *trial) bool { return !r.allows(t, effect) }
		suspects := r.suspects(effect)
		if effect.Change != staysInvalid && slices.ContainsFunc(suspects, forbids) {
			suspects = r.blame(suspects)
		}
		for _, t := range suspects {
			own[t] = append(own[t], effect)
			isShared[t] = isShared[t] || forbids(t)
		}
	}

	isAllowed := map[*trial]bool{} // by twin; the later ones change nothing further
	for _, t := range r.writers {
		isAllowed[r.twin[t]] = isAllowed[r.twin[t]] || !isShared[t]
		if _, isUnclear := r.failures[t]; !isAllowed[r.twin[t]] && !isUnclear {
			t.refuse("keeping it would also change other hosts or entries of the role " + t.declared.Role)
			t.refusal.Role, t.refusal.Effects = t.declared.Role, own[t]
			r.note(t, nil)
		}
	}
}

// allows reports whether the request lets a trial have an effect.
func (r *round) allows(t *trial, effect manualedit.Effect) bool {
	other := r.now.declared[effect.Resource]
	isOtherEntry := other != nil && other.ID != t.declared.ID && other.Pos == t.declared.Pos
	isShared := t.changesRole() || isOtherEntry || effect.Host != r.request.Host
	return !isShared || slices.Contains(r.request.Roles, t.declared.Role)
}

// reaching returns the writers that change a role which a host may have.
func (r *round) reaching(host string) []*trial {
	roles, isKnown := r.base.RolesOf(host)
	return slices.DeleteFunc(slices.Clone(r.writers), func(t *trial) bool {
		return !t.changesRole() || isKnown && !slices.Contains(roles, t.declared.Role)
	})
}

// suspects returns the writers that may have caused an effect. That is all of them, unless the
// changes that reach the resource can explain each field that differs.
func (r *round) suspects(effect manualedit.Effect) []*trial {
	if effect.Change == staysInvalid {
		return r.reaching(effect.Host)
	}
	if effect.Change == added || effect.Change == removed {
		return r.writers
	}

	causes := r.causes(effect.Host, effect.Resource, r.now.hosts[effect.Host][effect.Resource])
	for field := range strings.SplitSeq(effect.Change, ", ") {
		explains := func(t *trial) bool {
			return slices.Contains(fieldsOf(t.edit), field) || slices.Contains(t.files(), r.base.HostFile)
		}
		if !slices.ContainsFunc(causes, explains) {
			return r.writers
		}
	}
	return causes
}
