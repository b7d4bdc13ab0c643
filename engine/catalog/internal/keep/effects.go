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

// declarations has a host's resources, by id. It is nil if the host has errors.
type declarations map[string]declaration

// declaration is the view of a resource, with the position of its item and its source, if any.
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

func declarationsOf(resources []drift.Resource) declarations {
	all := make(declarations, len(resources))
	for i := range resources {
		all[resources[i].ID] = declarationOf(&resources[i])
	}
	return all
}

// render adds some hosts to those of a draft.
func (d *draft) render(hosts []string) {
	missing := slices.DeleteFunc(slices.Clone(hosts), func(host string) bool {
		_, isRendered := d.hosts[host]
		return isRendered
	})
	if len(missing) == 0 {
		return
	}
	d.plan.Render(missing, func(name string, resources []drift.Resource, isValid bool) {
		d.hosts[name] = nil
		if isValid {
			d.hosts[name] = declarationsOf(resources)
		}
	})
}

// effects returns how the declarations of all hosts differ between two drafts, apart from the edits that the second one renders.
func (k *keeper) effects(before, after *draft) []manualedit.Effect {
	changedRoles := map[string]bool{}
	for name, content := range after.files {
		if old, wasChanged := before.files[name]; !wasChanged || !bytes.Equal(content, old) {
			changedRoles[roleOf(name)] = true
		}
	}
	hosts := k.base.Hosts
	if !k.mayReachAll(before, after) {
		hosts = slices.DeleteFunc(slices.Clone(hosts), func(host string) bool {
			return host != k.request.Host && !k.mayHave(host, changedRoles)
		})
	}
	before.render(hosts)
	after.render(hosts)

	var effects []manualedit.Effect
	for _, host := range hosts {
		switch was := before.hosts[host]; {
		case was != nil && after.hosts[host] == nil:
			effects = append(effects, manualedit.Effect{Host: host, Change: becomesInvalid})
		case was == nil && k.mayHave(host, changedRoles):
			effects = append(effects, manualedit.Effect{Host: host, Change: staysInvalid})
		case was != nil:
			effects = append(effects, k.effectsOn(host, was, after)...)
		}
	}
	return effects
}

// mayReachAll reports whether a host may differ between two drafts although it has no changed
// role. It can read the values of the base role on the edited host, and its patterns may match
// only that host's resources.
func (k *keeper) mayReachAll(before, after *draft) bool {
	hasSameID := func(a, b drift.Resource) bool { return a.ID == b.ID }
	if !slices.EqualFunc(before.plan.Resources, after.plan.Resources, hasSameID) {
		return true
	}
	file, shared := k.base.HostFile, []string{"values", k.base.BaseRole}
	isChanged := !bytes.Equal(before.files[file], after.files[file])
	return isChanged && !document.Equal(before.outline(file).root.At(shared), after.outline(file).root.At(shared))
}

func (k *keeper) effectsOn(host string, was declarations, after *draft) []manualedit.Effect {
	var effects []manualedit.Effect
	now := after.hosts[host]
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

// roleOf returns the role to which a file of the catalog belongs, or "".
func roleOf(file string) string {
	inRoles, isRole := strings.CutPrefix(file, tree.RolesDir+"/")
	if !isRole {
		return ""
	}
	role, _, isSource := strings.Cut(inRoles, "/")
	if isSource {
		return role
	}
	return tree.Stem(role)
}

// mayHave reports whether a host, which need not be valid, may have one of some roles.
func (k *keeper) mayHave(host string, roles map[string]bool) bool {
	own := k.base.RolesOf(host)
	if own == nil {
		own = slices.Collect(maps.Keys(roles))
	}
	return slices.ContainsFunc(own, func(role string) bool { return role != "" && roles[role] })
}
