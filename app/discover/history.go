package discover

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/subpath"
)

// rolePackages installs all packages before any service is configured. The other roles name their
// packages too and do not require it, so each of them also works alone (ADR 0066).
const rolePackages = "packages"

const packagesText = "Installs the packages of the other roles first, in the order of the adopted server."

// groundwork are the roles on which any service may rely, in the order in which they run.
var groundwork = []string{roleHostname, roleApt, roleLocales, roleUsers, roleMounts, roleSystem, roleTools, roleShared}

// readPositions numbers the packages in the order of their installation. Those that dpkg's log does
// not have keep the position 0.
func (m *Machine) readPositions(events []pkgdb.Event, requests [][]string) {
	events = slices.Clone(events)
	slices.SortStableFunc(events, func(a, b pkgdb.Event) int { return a.At.Compare(b.At) })
	for i, e := range events {
		of := m.packages[e.Package]
		if of != nil && e.Action == "install" {
			of.position = i + 1
		}
	}

	// Those of one command keep the order in which they were typed. It decides which of several
	// packages apt chooses for a dependency.
	for _, names := range requests {
		names = slices.DeleteFunc(names, func(name string) bool { return m.packages[name] == nil })
		var positions []int
		for _, name := range names {
			positions = append(positions, m.packages[name].position)
		}
		slices.Sort(positions)
		for i, name := range names {
			m.packages[name].position = positions[i]
		}
	}
}

// position returns the place of a role in the server's history. The role of a package has that of
// its first package. What someone has made by hand comes last, since it may use any of them.
func (p *proposal) position(r *Role) int {
	at := slices.Index(groundwork, r.Name)
	if at >= 0 {
		return at - len(groundwork)
	}

	first := math.MaxInt
	for _, x := range r.Resources {
		if x.Type != "package" {
			continue
		}
		of := p.m.packages[x.Name()]
		isOwn := of != nil && !of.Automatic && RoleName(p.m.titleOf(of)) == r.Name && p.declarer(x.ID()) == r
		if isOwn {
			first = min(first, of.position)
		}
	}
	return first
}

// InApplyOrder returns the roles in the order for a host's record, with a further one that installs
// their packages first. Roles of the same position stay sorted by name.
func (s *Survey) InApplyOrder() (ordered []*Role) {
	p := s.p
	positions := map[*Role]int{}
	for _, r := range s.Roles {
		positions[r] = p.position(r)
	}
	all := slices.Clone(s.Roles)
	slices.SortStableFunc(all, func(a, b *Role) int { return cmp.Compare(positions[a], positions[b]) })

	// An apply would let a role wait for a later one that it requires, so that one moves up.
	var place func(r *Role)
	place = func(r *Role) {
		if r == nil || slices.Contains(ordered, r) {
			return
		}
		for _, other := range all {
			if slices.Contains(r.Requires, other.Name) {
				place(other)
			}
		}
		ordered = append(ordered, r)
	}
	place(p.allPackages())
	for _, r := range all {
		place(r)
	}
	return ordered
}

// allPackages returns the role that installs all packages, or nil if there is no need for it. A
// package's script registers it only with what is installed, and a service's test needs the files
// of other packages.
func (p *proposal) allPackages() *Role {
	var installs []*pkg
	installing := map[*Role]bool{}
	for _, of := range p.m.byName {
		other := p.declarer("package:" + of.Name)
		if other != nil && !of.local { // one that no source offers would hold back all the others
			installs = append(installs, of)
			installing[other] = true
		}
	}
	isNeeded := len(installing) > 1 || len(installing) == 1 && p.sharesDependency
	if !isNeeded || p.hasPackagesFirst() {
		return nil
	}
	slices.SortStableFunc(installs, func(a, b *pkg) int { return a.position - b.position })

	r := &Role{Name: rolePackages, Description: packagesText}
	p.repeatInTransactions(r, p.m.providersFirst(installs))
	for _, other := range p.sortedRoles() {
		if slices.ContainsFunc(other.Resources, p.precedesPackages) {
			r.Requires = append(r.Requires, other.Name)
		}
	}
	return r
}

// providersFirst lets each package that dpkg's log lacks follow those that meet its needs. apt would
// otherwise choose a default, such as Exim for cron on a server with Postfix.
func (m *Machine) providersFirst(installs []*pkg) (ordered []*pkg) {
	positions := map[*pkg]int{}
	for i, of := range installs {
		positions[of] = i
	}

	isPlaced := map[*pkg]bool{}
	var place func(of *pkg)
	place = func(of *pkg) {
		if _, isInstalled := positions[of]; !isInstalled || isPlaced[of] {
			return
		}
		isPlaced[of] = true

		needed := map[*pkg]bool{}
		if of.position == 0 {
			m.pull(needed, of, true)
		}
		for _, need := range slices.Collect(maps.Keys(needed)) {
			// A package of another source only shares the dependency, and has not chosen it.
			if len(need.Provides) > 0 && m.asked(need).Source == need.Source {
				needed[m.asked(need)] = true
			}
		}

		byPosition := func(a, b *pkg) int { return positions[a] - positions[b] }
		for _, other := range slices.SortedFunc(maps.Keys(needed), byPosition) {
			place(other)
		}
		ordered = append(ordered, of)
	}

	for _, of := range installs {
		place(of)
	}
	return ordered
}

// repeatInTransactions declares packages in a role. apt configures adjacent ones in any order, so
// another resource separates those that create their databases through dbconfig-common.
func (p *proposal) repeatInTransactions(r *Role, installs []*pkg) {
	var late []*pkg
	for _, of := range installs {
		if p.m.reaches(of, "dbconfig-common") {
			late = append(late, of)
		} else {
			p.repeatPackage(r, of.Name)
		}
	}

	if len(late) > 0 && len(r.Resources) > 0 {
		x := NewResource("directory", "path", "/etc/dbconfig-common")
		x.Comment = "This entry ends apt's transaction, because the packages below need a running database server."
		r.Resources = append(r.Resources, x)
	}
	for _, of := range late {
		p.repeatPackage(r, of.Name)
	}
}

// hasPackagesFirst reports whether the host has that role already, perhaps with its name appended,
// or whether another role has taken the name.
func (p *proposal) hasPackagesFirst() bool {
	for _, res := range p.known.Resources {
		if slices.ContainsFunc(res.Roles(), func(role string) bool { return strings.HasPrefix(role, rolePackages) }) {
			return true
		}
	}
	return p.roles[rolePackages] != nil
}

// precedesPackages reports whether a resource must exist before the packages are installed. Their
// scripts would otherwise create an account with another id, or files below a mount point.
func (p *proposal) precedesPackages(x Resource) bool {
	switch x.Type {
	case "user", "group":
		hasFixedID := x.Value("uid") != nil || x.Value("gid") != nil
		return hasFixedID && p.m.accounts.packaged[x.Name()]
	case "mount":
		isOfPackage := slices.ContainsFunc(p.m.ownersOf(x.Name()), func(of *pkg) bool { return !of.base })
		return isOfPackage || subpath.Within(x.Name(), "/var")
	case "locale":
		return p.declarer(x.ID()).Name == roleLocales
	}
	return x.Type == "hostname" || isAptSource(x.path())
}

// repeatPackage declares a package of another role in r too. A host applies equal declarations
// once. An apply sets the answers to its questions first, in whichever role they are.
func (p *proposal) repeatPackage(r *Role, name string) {
	id := "package:" + name
	if r.resource(id) != nil {
		return
	}

	x := *p.declarer(id).resource(id)
	x.isRepeated = true
	r.Resources = append(r.Resources, x)
}
