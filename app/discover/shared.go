package discover

import (
	"maps"
	"slices"
)

// roleShared has the files that the services of several roles read.
const roleShared = "shared-files"

// separateSharedFiles moves each file that the services of several roles read into a role that can come before all of them.
func (p *proposal) separateSharedFiles() {
	readings := map[*Role][]*reading{}
	for _, name := range slices.Sorted(maps.Keys(p.units)) {
		for _, u := range p.units[name] {
			if u.runs() {
				readings[p.roles[name]] = append(readings[p.roles[name]], p.readingOf(u))
			}
		}
	}
	for _, r := range p.sortedRoles() {
		for _, x := range slices.Clone(r.Resources) {
			if !p.isShared(r, x, readings) {
				continue
			}
			shared := p.role(roleShared, "Files that the services of several roles read.")
			shared.Resources = append(shared.Resources, x)
			r.remove(func(other Resource) bool { return other.ID() == x.ID() })
			r.after = append(r.after, shared)
		}
	}
	if shared := p.roles[roleShared]; shared != nil {
		p.folders(shared) // before the readers claim them
	}
}

// isShared reports whether the services of several roles read a file of a role. A package's own file stays with the package, and the
// code and the settings of an added service with that service.
func (p *proposal) isShared(holder *Role, x Resource, readings map[*Role][]*reading) bool {
	isOfApplication := x.from != nil && (x.from.content || x.from.use != notOfProject)
	if !x.isFile() || x.Text("state") == "absent" || isOfApplication || len(p.m.ownersOf(x.path())) > 0 {
		return false
	}
	readers := 0
	for r, all := range readings {
		at := slices.IndexFunc(all, func(reading *reading) bool { return reading.includes(x, false) })
		if at < 0 {
			continue
		}
		if r == holder && all[at].u.local() && !unattached().MatchString(x.path()) {
			return false
		}
		readers++
	}
	return readers > 1
}
