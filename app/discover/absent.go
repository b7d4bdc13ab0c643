package discover

import (
	"maps"
	"slices"
	"strings"

	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/lazy"
)

// kernelPackage matches the packages of one kernel version, which upgrades replace.
var kernelPackage = lazy.Regexp(`^linux-.*\d\.\d`)

// readRemoved notes the packages that were removed since the installation, unless the log shows that they were also added since.
func (m *Machine) readRemoved(events []pkgdb.Event) {
	first, removed := map[string]pkgdb.Event{}, map[string]bool{}
	for _, e := range events {
		if e.Action != "install" && e.Action != "remove" {
			continue
		}
		if known, ok := first[e.Package]; !ok || e.At.Before(known.At) {
			first[e.Package] = e
		}
		removed[e.Package] = removed[e.Package] || e.Action == "remove" && e.At.After(m.installed.at)
	}
	for _, name := range slices.Sorted(maps.Keys(removed)) {
		added := first[name].Action == "install" && !m.installed.at.IsZero() && first[name].At.After(m.installed.at)
		if removed[name] && !added && m.providers[name] == nil && !kernelPackage().MatchString(name) {
			m.removed = append(m.removed, name)
		}
	}
}

// removedPackages lists the removed packages that a new installation may have. Declaring them could block an apply on another image.
func (p *proposal) removedPackages() {
	o := Omission{Reason: Skipped, Detail: "a new installation may have them"}
	var names []string
	for _, name := range p.m.removed {
		superseded := p.m.unavailable(name) && strings.ContainsAny(name, "0123456789") // as libssl1.1 after a release upgrade
		if !superseded && !p.has("package:"+name) {
			names, o.Adopt = append(names, name), append(o.Adopt, "package:"+name)
		}
	}
	if names != nil {
		o.What = "the removal of the packages " + strings.Join(names, ", ")
		r := p.role(roleSystem, systemText)
		r.Omitted = append(r.Omitted, o)
	}
}

func (m *Machine) readProviders() {
	m.providers = map[string][]*pkg{}
	for name, p := range m.packages {
		for _, name := range append([]string{name}, p.Provides...) {
			m.providers[name] = append(m.providers[name], p)
		}
	}
}

// unmet returns the names in the recommendations of a package that no installed package satisfies.
func (m *Machine) unmet(p *pkg) (names []string) {
	for _, alternatives := range p.Recommends {
		if !slices.ContainsFunc(alternatives, func(name string) bool { return m.providers[name] != nil }) {
			names = append(names, alternatives...)
		}
	}
	return names
}

// pull adds a package and what it depends on to a set, and optionally what it recommends.
func (m *Machine) pull(set map[*pkg]bool, p *pkg, recommends bool) {
	if set[p] {
		return
	}
	set[p] = true
	names := p.Depends
	if recommends {
		names = slices.Concat(names, slices.Concat(p.Recommends...))
	}
	for _, name := range names {
		for _, next := range m.providers[name] {
			if !next.base {
				m.pull(set, next, recommends)
			}
		}
	}
}

// neededPackages returns those that would be installed without any recommendation.
func (m *Machine) neededPackages() map[*pkg]bool {
	needed := map[*pkg]bool{}
	for _, of := range m.packages {
		if !of.Automatic || of.base {
			m.pull(needed, of, false)
		}
	}
	return needed
}

// recommendations keeps another host from getting recommended packages that this one lacks. If it has some and lacks others, no field can
// express that, so it lists them.
func (p *proposal) recommendations(r *Role, needed map[*pkg]bool) {
	m := p.m
	for i, x := range r.Resources {
		if x.Type != "package" || m.packages[x.Name()] == nil || p.isSubtracted(x) {
			continue
		}
		of := m.packages[x.Name()]
		brought, hasSome := map[*pkg]bool{}, false
		m.pull(brought, of, true)
		var lacking []string
		for other := range brought {
			lacking, hasSome = append(lacking, m.unmet(other)...), hasSome || other != of && !needed[other]
		}
		if lacking != nil && !hasSome {
			r.Resources[i].Set("recommends", false)
			continue
		}
		lacking = slices.DeleteFunc(lacking, func(name string) bool { return m.unavailable(name) || p.has("package:"+name) })
		if slices.Sort(lacking); len(lacking) > 0 {
			r.omit("the absence of "+strings.Join(slices.Compact(lacking), ", "), Skipped,
				"another host gets them as recommendations of "+of.Name+"; set recommends: false, and declare those that you want")
		}
	}
}
