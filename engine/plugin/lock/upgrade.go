package lock

import (
	"slices"

	"gyrum.ai/engine/plugin"
)

// Admission is the decision of a lock about one plugin.
type Admission struct {
	// Problems are the reasons why the plugin may not run, as Check returns them. If there are any, the other fields are empty.
	Problems []string
	// Replaces names the build of gyrum that the lock was written for, if the plugin runs only as its successor.
	Replaces string
	// Rebuilt reports whether the lock pins the same sources, built with another Go version.
	Rebuilt bool
	// Granted is the plugin's manifest with the capabilities of the lock. It is nil if the lock grants all that the plugin wants.
	Granted *plugin.Manifest
}

// Admit decides whether a plugin may run. It accepts what Check accepts. Unless the lock is exact, it also lets a built-in type take
// the place of a released predecessor, with the capabilities that the lock grants.
func (l *Lock) Admit(info plugin.Info) Admission {
	problems := l.Check(info)
	if len(problems) == 0 || l.Exact || info.Lineage == nil {
		return Admission{Problems: problems}
	}
	pin := l.Plugins[info.Type]
	if pin.accepts(info.Lineage().Reference[info.Type]) && pin.restrict(info.Manifest) == nil {
		return Admission{Replaces: "a build with another Go version", Rebuilt: true}
	}
	for _, release := range info.Lineage().Released {
		build, had := release[info.Type]
		if pin.accepts(build) {
			return Admission{Replaces: "release " + build.Release, Granted: pin.restrict(info.Manifest)}
		}
		if had || pin != nil {
			continue
		}
		// A type that did not exist when the lock was written gets no capability, which blocks its resources and no others.
		for typ, other := range release {
			if l.Plugins[typ].accepts(other) {
				return Admission{Replaces: "release " + other.Release, Granted: new(Pin).restrict(info.Manifest)}
			}
		}
	}
	return Admission{Problems: problems}
}

// accepts reports whether the pin lists a build. A nil Pin lists none.
func (p *Pin) accepts(b plugin.Build) bool {
	return p != nil && slices.Contains(p.Accept, Modules{Observe: b.Observe, Apply: b.Apply})
}

// splitOff lists queries that took over a part of another query's reply. They reveal nothing new, so a pin with the original grants
// them too.
var splitOff = []struct{ typ, query, from string }{
	{"symlink", "content_matches", "file_stat"}, // the target of a link in a private directory
}

// restrict returns the manifest with the capabilities of the pin, or nil if it wants no others.
func (p *Pin) restrict(wanted *plugin.Manifest) *plugin.Manifest {
	m := *wanted
	m.Observe, m.Apply = grants(p.Observe), grants(p.Apply)
	for _, s := range splitOff {
		if s.typ == m.Type && len(p.Observe[s.from]) > 0 {
			m.Observe[s.query] = wanted.Observe[s.query]
		}
	}
	if len(wider(&Pin{Observe: scopes(m.Observe), Apply: p.Apply}, scopes(wanted.Observe), scopes(wanted.Apply))) == 0 {
		return nil
	}
	return &m
}

func grants(scopes map[string][]string) map[string]plugin.Grant {
	out := map[string]plugin.Grant{}
	for name, scope := range scopes {
		out[name] = plugin.Grant{Scope: scope}
	}
	return out
}
