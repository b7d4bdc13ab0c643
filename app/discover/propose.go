package discover

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"gyrum.ai/app/discover/role"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

// The roles for what belongs to no application.
const (
	roleUsers    = "users"
	roleTools    = "tools"
	roleSystem   = "system"
	roleApt      = "apt"
	roleHostname = "hostname"
	roleLocales  = "locales"
	roleMounts   = "mounts"

	usersText  = "The people who work on this host, and what they may do."
	systemText = "Settings of the system itself."
	aptText    = "Package sources and the settings of apt."
	mountsText = "File systems that are mounted at boot."
)

// proposal collects the roles.
type proposal struct {
	m     *Machine
	known Declared
	// again has the declared resources that a survey takes again, by id and by path.
	again map[string]*drift.Resource
	// trees are the paths that declared archives and commands bring.
	trees []string
	// roles and sorted have the same roles.
	roles  map[string]*Role
	sorted []*Role
	// units maps the role of each unit to its units.
	units map[string][]*unit
	// readings caches readingOf, and startedServices has the result of declaredServices.
	readings        map[*unit]*reading
	startedServices []declaredService
	// only is set if everything goes into one role.
	only *Role
	// isSurvey is set if the whole machine is adopted.
	isSurvey bool
	// sharesDependency is set if a role needs a package that only the package of another role brings.
	sharesDependency bool
	// loose has the files that no role has yet, and claimed those that resources of other types replace.
	loose   map[string]*file
	claimed map[string]bool
	// leftovers are the files of removed packages that no service is known to use.
	leftovers map[string]*file
	// repositories are the git checkouts by path.
	repositories map[string]*repository
	// composed are the Compose projects whose files are in the roles.
	composed []*project
}

func (m *Machine) newProposal(known Declared) *proposal {
	return &proposal{m: m, known: known.withTableFiles(), roles: map[string]*Role{}, units: map[string][]*unit{},
		loose: map[string]*file{}, claimed: map[string]bool{}, repositories: map[string]*repository{},
		readings: map[*unit]*reading{}, startedServices: m.declaredServices(known.Resources)}
}

// has reports whether the catalog declares a resource for the host already.
func (p *proposal) has(id string) bool { return p.known.Has != nil && p.known.Has(id) }

// role returns the role with a name, and makes it.
func (p *proposal) role(name, description string) *Role {
	if p.only != nil {
		p.only.Description = cmp.Or(p.only.Description, description)
		return p.only
	}
	name = RoleName(name)
	if p.roles[name] == nil {
		p.addRole(&Role{Name: name, sources: p.sourcesOf(name)})
	}
	r := p.roles[name]
	r.Description = cmp.Or(r.Description, description)
	return r
}

// sourcesOf returns the names in its files folder that a role of the catalog uses.
func (p *proposal) sourcesOf(role string) (names []string) {
	for _, res := range p.known.Resources {
		if res.Role == role && res.Content != nil && res.Content.Source != "" {
			names = append(names, strings.TrimPrefix(res.Content.Source, "host-roles/"+role+"/files/"))
		}
	}
	return names
}

var notInNames = lazy.Regexp(`[^a-z0-9_-]+`)

// RoleName turns a name into one that a role can have.
func RoleName(name string) string {
	name = strings.Trim(notInNames().ReplaceAllString(strings.ToLower(name), "-"), "-_")
	return cmp.Or(name[:min(len(name), 60)], roleSystem)
}

// ofPackage returns the role for a package and for what belongs to it.
func (p *proposal) ofPackage(of *pkg) *Role {
	asked := p.m.asked(of)
	title, summary := p.m.titleOf(asked), asked.Summary
	if namesake := p.m.packages[title]; namesake != nil && namesake.base { // the role systemd is not about systemd-container alone
		summary = namesake.Summary
	}
	return p.role(title, sentence(summary))
}

// sentence makes a sentence of the summary of a package.
func sentence(text string) string {
	if text == "" {
		return ""
	}
	letters := []rune(strings.ToValidUTF8(text, "?"))
	return strings.ToUpper(string(letters[0])) + string(letters[1:]) + "."
}

// Survey returns a role for each application that somebody set up on the machine, sorted by name,
// and accounts for what the roles omit.
func (m *Machine) Survey(known Declared) *Survey {
	p := m.newProposal(known)
	p.isSurvey = true
	if !known.IsFinal {
		p.reconsider()
	}
	files := append(m.changedFiles(), p.usedLeftovers()...)
	m.promote(files)
	p.localUnits()
	p.projects()
	p.files(p.withoutUnreadDropIns(p.unclaimed(files)))
	p.linkSets()
	p.workingDirectories()
	p.lingering()
	p.checkouts()
	p.firewall()
	p.databases()
	p.privileges()
	p.instances()
	p.mounts()
	p.packages(files)
	p.holds()
	p.capabilities()
	p.removedPackages()
	p.packagedUnits()
	p.users()
	p.regional()
	p.attachedInstances()
	p.furtherEdits()
	p.linkProjects()
	p.listLeftovers()
	p.listEditedGenerated()
	p.listDiversions()
	p.listOverrides()

	roles := p.finished()
	p.listStandardPackages()
	return p.survey(roles)
}

// unclaimed returns the files that no live type replaces.
func (p *proposal) unclaimed(files []*file) []*file {
	return slices.DeleteFunc(slices.Clone(files), func(f *file) bool {
		if f.info != nil && f.target == "" && !slices.Contains(p.known.Paths, f.path) {
			p.claimed[f.path] = p.m.claimedByUFW(f) || p.m.isMadeByInstance(drift.File, f.path) ||
				p.m.isMadeByQuadlet(f.path) || sysctlFile().MatchString(f.path) && p.parameters(f)
		}
		return p.claimed[f.path]
	})
}

// localUnits makes a role for each unit that somebody added, and for the files that it names.
func (p *proposal) localUnits() {
	for _, name := range slices.Sorted(maps.Keys(p.m.units)) {
		if u := p.m.units[name]; u.local() {
			stem, _, _ := strings.Cut(strings.TrimSuffix(name, filepath.Ext(name)), "@")
			r := p.role(stem, p.m.describe(u))
			p.units[r.Name] = append(p.units[r.Name], u)
		}
	}
}

// roleOf returns the role that a file belongs to: that of the unit that names it, that of its package, that of the same name, or the
// one for the system.
func (p *proposal) roleOf(f *file) *Role {
	if isAptSource(f.path) {
		return p.role(roleApt, aptText)
	}
	for _, name := range slices.Sorted(maps.Keys(p.units)) {
		for _, u := range p.units[name] {
			if u.file == f.path || p.m.isOnlyUser(u, f.path) || slices.Contains(p.m.mentions(u), f.path) {
				return p.roles[name]
			}
		}
	}
	if f.of != nil && !f.of.base {
		return p.ofPackage(f.of)
	}
	if rest, ok := strings.CutPrefix(f.path, "/etc/systemd/system/"); ok { // a drop-in
		unit, _, _ := strings.Cut(rest, ".d/")
		if u := p.m.units[unit]; u != nil && u.of != nil {
			return p.ofPackage(u.of)
		}
	}
	below := strings.TrimPrefix(strings.TrimPrefix(f.path, "/usr/local"), "/etc")
	words := strings.FieldsFunc(below, func(r rune) bool { return strings.ContainsRune("/._", r) })
	for _, word := range slices.Backward(words) {
		word = strings.TrimLeft(word, "0123456789-") // as in 50unattended-upgrades
		if r := p.roles[RoleName(word)]; r != nil {
			return r
		}
		if of := p.m.called(word); of != nil {
			return p.ofPackage(of)
		}
	}
	if subpath.Within(f.path, "/etc/apt") {
		return p.role(roleApt, aptText)
	}
	if strings.HasPrefix(f.path, "/etc/sudoers") {
		return p.role(roleUsers, usersText)
	}
	if f.of != nil && !f.of.Automatic && !f.of.Essential && len(f.of.Conffiles) > 0 && f.of.Conffiles[f.path] == "" {
		return p.ofPackage(f.of)
	}
	return p.role(roleSystem, systemText)
}

// packages declares the packages that somebody installed. Those without anything else share a role.
func (p *proposal) packages(files []*file) {
	touched := map[string]bool{}
	for _, f := range files {
		if f.of != nil {
			touched[p.m.asked(f.of).Name] = true
		}
	}
	for _, u := range p.m.units {
		if u.of != nil && (u.runs() || u.hasFailed() && !u.of.base || p.m.switchedOff(u) || p.m.switchedOn(u)) {
			touched[p.m.asked(u.of).Name] = true
		}
	}

	var unavailable []string
	for _, pkg := range p.m.wanted(func(q *pkg) bool { return touched[q.Name] }) {
		x := NewResource("package", "name", pkg.Name)
		if p.skips(x.ID()) {
			continue
		}
		isUnavailable := pkg.local && !p.has(x.ID())

		r := p.extended(pkg)
		if touched[pkg.Name] || p.roles[RoleName(p.m.titleOf(pkg))] != nil {
			r = p.ofPackage(pkg)
		}
		if isUnavailable && (r == nil || p.m.isSuperseded(pkg)) {
			unavailable = append(unavailable, pkg.Name)
			continue
		}
		if r == nil {
			r = p.role(roleTools, "Programs for the people who work on this host.")
		}
		if isUnavailable {
			r.omit("the .deb file of "+pkg.Name, Unsupported, "no apt source offers the package, so another host cannot install it as declared")
		}
		r.Resources = append(r.Resources, x)
	}

	if len(unavailable) > 0 {
		p.role(roleSystem, systemText).omit("the packages "+strings.Join(unavailable, ", "), Unsupported,
			"no apt source offers them; unless an upgrade has only left them behind, declare each with its .deb file")
	}
}

// extended returns the role of the application that a package is a module of, as libnginx-mod-stream is, or nil.
func (p *proposal) extended(module *pkg) *Role {
	name := strings.TrimPrefix(module.Name, "lib")
	for i, c := range name {
		if c == '-' && p.roles[name[:i]] != nil && p.m.packages[name[:i]] != nil {
			return p.roles[name[:i]]
		}
	}
	return nil
}

// packagedUnits finds the units of the packages in the roles.
func (p *proposal) packagedUnits() {
	for _, name := range slices.Sorted(maps.Keys(p.m.units)) {
		u := p.m.units[name]
		isAddedSocket := strings.HasSuffix(name, ".socket") && p.m.switchedOn(u) // it may replace its service
		isSwitched := isAddedSocket || p.m.switchedOff(u)
		switch {
		case p.m.masked(u) && (u.of == nil || u.of.base), u.of != nil && u.of.base && isSwitched:
			p.units[roleSystem] = append(p.units[p.role(roleSystem, systemText).Name], u)
			continue
		case u.of == nil || u.of.base || p.m.asInstalled(u), u.name == "ufw.service": // ufw_rule manages that one
			continue
		case u.of.Source == "cloud-init" && !isSwitched && !p.m.masked(u):
			continue // it runs only at the boot of a cloud server, and a start could replace the host's keys
		}
		if r := p.roles[RoleName(p.m.titleOf(p.m.asked(u.of)))]; r != nil {
			p.units[r.Name] = append(p.units[r.Name], u)
		}
	}
}

// finished adds the folders and the units, and returns the roles that have resources.
func (p *proposal) finished() []*Role {
	var all []*Role
	p.separateSharedFiles()
	for _, r := range p.sortedRoles() {
		p.folders(r)
		p.needReaders(r)
	}
	for _, name := range slices.Sorted(maps.Keys(p.roles)) {
		r := p.roles[name]
		r.leaveOutInvalid()
		p.addServiceSteps(r)
		p.forgetDeclaredFiles(r)
	}
	p.addContents()
	p.addReadingUnits()
	for _, r := range p.sortedRoles() {
		p.declareUnits(r)
	}
	needed := p.m.neededPackages()
	for _, r := range p.sortedRoles() {
		if len(r.Resources) > 0 {
			p.followParentOwners(r)
			p.needProviders(r)
			p.recommendations(r, needed)
			all = append(all, r)
		}
	}
	p.link(all)
	p.placeUnits(all)
	for _, r := range all {
		p.keepOnlyEdits(r)
		r.markUnread()
		r.sort()
	}
	return p.subtract(all)
}

// leaveOutInvalid removes the resources that the machine has and no manifest can declare, such as a file whose name is not UTF-8.
func (r *Role) leaveOutInvalid() {
	r.remove(func(x Resource) bool {
		if r.expanded {
			return false
		}
		why := x.Invalid()
		if why != "" {
			for _, f := range x.Given {
				if ref, ok := f.Value.(role.SecretRef); ok {
					delete(r.Secrets, strings.TrimPrefix(ref.Ref, "file:"))
				}
			}
			r.omit(cmp.Or(x.path(), x.ID()), Unsupported, "no manifest can declare it: "+why)
		}
		return why != ""
	})
}

// Invalid returns why no manifest can declare the resource, or "".
func (r Resource) Invalid() string {
	for _, f := range r.Given {
		if !utf8.ValidString(fmt.Sprint(f.Value)) {
			return "it has a string that is not UTF-8"
		}
	}
	if strings.HasPrefix(r.Type, catalog.OwnPrefix) { // only its catalog knows its fields
		return ""
	}
	if found := catalog.CheckResources([]byte(r.YAML())); r.Type != "" && len(found) > 0 {
		return found[0].Message
	}
	return ""
}
