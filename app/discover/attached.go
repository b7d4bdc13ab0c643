package discover

import (
	"context"
	"slices"

	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/system/livestate"
)

// readAdoptOnly lists the instances that comparisons and dry runs see in files.
func (m *Machine) readAdoptOnly(ctx context.Context) {
	var unknown []inventory.Unknown
	m.adoptOnly, unknown = m.host.listSome(ctx, true)
	m.facts.Unknown = inventory.MergeUnknown(m.facts.Unknown, unknown)
}

func (m *Machine) allInstances() []inventory.Instance {
	return slices.Concat(m.facts.Instances, m.adoptOnly)
}

// manifestOf returns the manifest of a type that has listed an instance.
func (h Host) manifestOf(instance inventory.Instance) *plugin.Manifest {
	at := slices.IndexFunc(h.Types, func(m *plugin.Manifest) bool { return m.Type == instance.Type })
	return h.Types[at]
}

// madeBy returns the names of the things of a kind that an instance makes, according to its type's trait makes.
func (h Host) madeBy(instance inventory.Instance, kind drift.ThingKind) []string {
	var names []string
	for _, property := range instance.Properties {
		if slices.Contains(h.manifestOf(instance).Makes, drift.Thing{Kind: kind, Field: property.Name}) {
			names = append(names, property.Values...)
		}
	}
	return names
}

// isMadeByInstance reports whether an instance makes a thing.
func (m *Machine) isMadeByInstance(kind drift.ThingKind, name string) bool {
	return slices.ContainsFunc(m.allInstances(), func(instance inventory.Instance) bool {
		return slices.Contains(m.host.madeBy(instance, kind), name)
	})
}

// isAttached reports whether an instance belongs to a package or a path, and so to the role that declares this.
func (h Host) isAttached(instance inventory.Instance) bool {
	traits := &h.manifestOf(instance).Traits
	return livestate.Field(traits, drift.LivePackageInput) != "" || livestate.Field(traits, drift.LivePermissions) != ""
}

// attachedInstances declares the instances that belong to a package or a path which the roles bring.
func (p *proposal) attachedInstances() {
	h := p.m.host
	for _, instance := range p.m.allInstances() {
		if !h.isAttached(instance) || p.has(instance.ID()) {
			continue
		}
		var r *Role
		for _, name := range h.madeBy(instance, drift.LivePackageInput) {
			if of := p.m.packages[name]; of != nil && !of.base {
				r = p.declarer("package:" + p.m.asked(of).Name)
			}
		}
		for _, path := range h.madeBy(instance, drift.LivePermissions) {
			r = p.roleWithPath(path)
		}
		if r != nil {
			r.Resources = append(r.Resources, p.instanceResource(instance))
			p.needPrograms(r, instance)
		}
	}
}

// roleWithPath returns a role after which a path exists. It declares a directory if necessary, and returns nil for a file that is data.
func (p *proposal) roleWithPath(path string) *Role {
	if r := p.owner(path); r != nil {
		return r
	}
	owners := p.m.ownersOf(path)
	info, err := p.m.stat(path)
	isProvided := len(owners) > 0 || slices.Contains(p.known.Paths, path)
	if err != nil || !info.IsDir() && !isProvided {
		return nil
	}
	r := p.role(roleSystem, systemText)
	p.needProvider(r, owners)
	if !isProvided {
		r.Resources = append(r.Resources, p.m.folder(path, info))
	}
	return r
}

// needPrograms makes a role bring the programs of a type's queries.
func (p *proposal) needPrograms(r *Role, instance inventory.Instance) {
	for _, query := range p.m.host.manifestOf(instance).Programs.Queries {
		p.needOneOf(r, p.m.ownersOf(query.Run[0]))
	}
}

// DeclaresPermissions reports whether a resource manages the access to a path beyond its mode.
func (s *Survey) DeclaresPermissions(path string) bool {
	return slices.ContainsFunc(s.p.m.allInstances(), func(instance inventory.Instance) bool {
		return s.Declares(instance.ID()) && slices.Contains(s.p.m.host.madeBy(instance, drift.LivePermissions), path)
	})
}
