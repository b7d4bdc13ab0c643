package keep

import (
	"bytes"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/record/manualedit"
)

// declarations has the views of a host's resources, by id. It is nil if the host's part of the catalog has errors.
type declarations map[string][]byte

// The changes of a host whose resources cannot be compared.
const (
	becomesInvalid = "it would have errors"
	staysInvalid   = "unknown, because it has errors"
)

// declarations renders every host.
func (d *draft) declarations() map[string]declarations {
	if d.hosts != nil {
		return d.hosts
	}
	d.hosts = map[string]declarations{}
	d.plan.EachHost(func(name string, resources []drift.Resource, isValid bool) {
		d.hosts[name] = nil
		if !isValid {
			return
		}
		d.hosts[name] = declarations{}
		for _, res := range resources {
			d.hosts[name][res.ID] = res.View
		}
	})
	return d.hosts
}

// effects returns how the declarations of all hosts differ between two drafts, apart from the edits that the second one renders.
func (k *keeper) effects(before, after *draft) []manualedit.Effect {
	var effects []manualedit.Effect
	was, now := before.declarations(), after.declarations()
	for _, host := range slices.Sorted(maps.Keys(now)) {
		switch {
		case was[host] != nil && now[host] == nil:
			effects = append(effects, manualedit.Effect{Host: host, Change: becomesInvalid})
		case was[host] == nil && after.mayAffect(host, before):
			effects = append(effects, manualedit.Effect{Host: host, Change: staysInvalid})
		case was[host] != nil:
			effects = append(effects, k.effectsOn(host, was[host], after)...)
		}
	}
	return effects
}

func (k *keeper) effectsOn(host string, was declarations, after *draft) []manualedit.Effect {
	var effects []manualedit.Effect
	now := after.declarations()[host]
	all := maps.Clone(was)
	maps.Copy(all, now)
	for _, id := range slices.Sorted(maps.Keys(all)) {
		effect := manualedit.Effect{Host: host, Resource: id}
		switch {
		case bytes.Equal(was[id], now[id]):
		case was[id] == nil:
			effect.Change = "added"
		case now[id] == nil:
			effect.Change = "removed"
		case host == k.request.Host:
			effect.Change = strings.Join(changedFields(was[id], now[id], k.editedFields(id, after)), ", ")
		default:
			effect.Change = strings.Join(changedFields(was[id], now[id], nil), ", ")
		}
		if effect.Change != "" {
			effects = append(effects, effect)
		}
	}
	return effects
}

// editedFields returns the fields of a resource that were edited on the host, if a draft renders that edit.
func (k *keeper) editedFields(id string, d *draft) []string {
	i := slices.IndexFunc(k.edits, func(edit manualedit.Edit) bool { return edit.Resource == id })
	if i < 0 || !d.plan.renders(k.edits[i]) {
		return nil
	}
	var names []string
	if k.edits[i].Content != nil {
		names = append(names, "content")
	}
	for _, field := range k.edits[i].Fields {
		names = append(names, field.Name)
	}
	return names
}

// changedFields returns the names of the fields in which two views differ, without the excepted ones.
func changedFields(was, now []byte, except []string) []string {
	before, after := document.FromJSON(was), document.FromJSON(now)
	var names []string
	for _, field := range slices.Concat(before.Fields, after.Fields) {
		differs := !document.Equal(before.Get(field.Name), after.Get(field.Name))
		if differs && !slices.Contains(except, field.Name) && !slices.Contains(names, field.Name) {
			names = append(names, field.Name)
		}
	}
	return names
}

// mayAffect reports whether a host that cannot be rendered may have a role whose files differ from those of an earlier draft.
func (d *draft) mayAffect(host string, earlier *draft) bool {
	roles, isKnown := d.plan.RolesOf(host)
	for name, content := range d.files {
		inRoles, isRole := strings.CutPrefix(name, tree.RolesDir+"/")
		if !isRole || bytes.Equal(content, earlier.files[name]) {
			continue
		}
		role, _, isSource := strings.Cut(inRoles, "/")
		if !isSource {
			role = tree.Stem(role)
		}
		if !isKnown || slices.Contains(roles, role) {
			return true
		}
	}
	return false
}
