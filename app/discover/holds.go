package discover

// holds declares the packages that somebody holds back, also those of the installation and those that came as a dependency.
func (p *proposal) holds() {
	for _, of := range p.m.byName {
		if !p.m.facts.Packages[of.Name].Held || p.has("package:"+of.Name) {
			continue
		}
		x := p.m.packageResource(of)
		r := p.declarer(x.ID())
		if r == nil {
			r = p.roleOfInstalled(of)
		}
		r.remove(func(known Resource) bool { return known.ID() == x.ID() })
		r.Resources = append(r.Resources, x)
	}
}

// packageResource declares an installed package. One that is held gets its version, since a hold exists to keep that.
func (m *Machine) packageResource(of *pkg) Resource {
	x := NewResource("package", "name", of.Name)
	if state := m.facts.Packages[of.Name]; state.Held {
		x.Set("version", state.Version)
		x.Set("hold", true)
	}
	return x
}

// roleOfInstalled is ofPackage, except that the packages of the installation share the role for the system.
func (p *proposal) roleOfInstalled(of *pkg) *Role {
	if of.base {
		return p.role(roleSystem, systemText)
	}
	return p.ofPackage(of)
}
