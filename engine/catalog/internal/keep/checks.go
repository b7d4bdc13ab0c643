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
			r.failOneOf(r.ownCauses(kept.Resource), contradiction(kept.Resource))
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
	roles := r.base.RolesOf(host)
	return slices.DeleteFunc(slices.Clone(r.writers), func(t *trial) bool {
		return !t.changesRole() || roles != nil && !slices.Contains(roles, t.declared.Role)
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
			return slices.Contains(fieldsOf(t.edit), field) || t.changesRecord()
		}
		if !slices.ContainsFunc(causes, explains) {
			return r.writers
		}
	}
	return causes
}
