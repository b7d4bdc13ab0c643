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

// declarations has a host's resources, by id. It is nil if the host's part of the catalog has errors.
type declarations map[string]declaration

// declaration is the view of a resource, with the position of its item and its source, if it has one.
type declaration struct {
	view   []byte
	pos    drift.Position
	source string
}

func declarationOf(res *drift.Resource) declaration {
	d := declaration{view: res.View, pos: res.Pos}
	if res.Content != nil {
		d.source = res.Content.Source
	}
	return d
}

// The changes of a resource that only one of two drafts has.
const (
	added   = "added"
	removed = "removed"
)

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
		all := make(declarations, len(resources))
		for i := range resources {
			all[resources[i].ID] = declarationOf(&resources[i])
		}
		d.hosts[name] = all
	})
	return d.hosts
}

// effects returns how the declarations of all hosts differ between two drafts, apart from the edits that the second one renders.
func (k *keeper) effects(before, after *draft) []manualedit.Effect {
	var effects []manualedit.Effect
	was, now := before.declarations(), after.declarations()
	var changed []string
	for name, content := range after.files {
		if !bytes.Equal(content, before.files[name]) {
			changed = append(changed, name)
		}
	}

	for _, host := range slices.Sorted(maps.Keys(now)) {
		switch {
		case was[host] != nil && now[host] == nil:
			effects = append(effects, manualedit.Effect{Host: host, Change: becomesInvalid})
		case was[host] == nil && after.mayUse(host)(changed...):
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
	var changed []string
	for id, d := range was {
		if !bytes.Equal(d.view, now[id].view) {
			changed = append(changed, id)
		}
	}
	for id := range now {
		if was[id].view == nil {
			changed = append(changed, id)
		}
	}
	slices.Sort(changed)

	for _, id := range changed {
		effect := manualedit.Effect{Host: host, Resource: id}
		switch from, to := was[id].view, now[id].view; {
		case from == nil:
			effect.Change = added
		case to == nil:
			effect.Change = removed
		case host == k.request.Host:
			effect.Change = strings.Join(changedFields(from, to, k.editedFields(id, after)), ", ")
		default:
			effect.Change = strings.Join(changedFields(from, to, nil), ", ")
		}
		if effect.Change != "" {
			effects = append(effects, effect)
		}
	}
	return effects
}

// editedFields returns the fields of a resource that were edited on the host, if a draft renders that edit.
func (k *keeper) editedFields(id string, d *draft) []string {
	if !d.renders(k.edits[id]) {
		return nil
	}
	return fieldsOf(k.edits[id])
}

func fieldsOf(edit manualedit.Edit) (names []string) {
	if edit.Content != nil {
		names = append(names, "content")
	}
	for _, field := range edit.Fields {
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

// mayUse returns a function that reports whether one of some files may belong to a role of a host.
// The host need not be valid.
func (d *draft) mayUse(host string) func(files ...string) bool {
	roles, isKnown := d.plan.RolesOf(host)
	return func(files ...string) bool {
		return slices.ContainsFunc(files, func(name string) bool {
			inRoles, isRole := strings.CutPrefix(name, tree.RolesDir+"/")
			role, _, isSource := strings.Cut(inRoles, "/")
			if !isSource {
				role = tree.Stem(role)
			}
			return isRole && (!isKnown || slices.Contains(roles, role))
		})
	}
}
