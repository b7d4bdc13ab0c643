package discover

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/internal/format/crontab"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/system/services"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

// typePackages has the package that a type needs.
var typePackages = map[string]string{"cron_job": "cron", "git": "git", "ufw_rule": "ufw"}

// readerOf returns the package that acts on a file, if the file's directory does not imply it: other packages have that directory too,
// or even a minimal system does.
func (m *Machine) readerOf(path string) string {
	if isCronFile(path) {
		return "cron"
	}
	if unitfile.IsQuadletDefinition(path) {
		return "podman"
	}
	for _, s := range services.Readers(path) {
		isShared := slices.ContainsFunc(m.owners[filepath.Dir(path)], func(p *pkg) bool { return p.base })
		if of := m.packages[s.Package]; of != nil && !of.Essential && (s.Unit == "" && s.Instances == "" || of.base || isShared) {
			return s.Package
		}
	}
	return ""
}

// isAptSource reports whether a file decides from where apt takes packages, and which versions.
func isAptSource(path string) bool { return aptSource().MatchString(path) }

var aptSource = lazy.Regexp(`^/etc/apt/(sources\.list|preferences|keyrings|trusted\.gpg|auth\.conf)`)

func isCronFile(path string) bool {
	return strings.HasPrefix(path, "/etc/cron") || subpath.Within(path, crontab.UserDir)
}

// promote treats a package of the installation like one that somebody asked for if it was configured or enabled. A blank host may lack it.
func (m *Machine) promote(changed []*file) {
	for _, f := range changed {
		if of := m.packages[m.readerOf(f.path)]; of != nil {
			of.base, of.Automatic = false, false
		}
	}
	for _, u := range m.units {
		if u.of == nil || !u.of.base || u.of.Essential || !u.main() || u.of.Source == "systemd" {
			continue
		}
		configured := slices.ContainsFunc(changed, func(f *file) bool { return f.of == u.of })
		if configured && (u.runs() || u.enabled == "enabled") || m.switchedOn(u) {
			u.of.base, u.of.Automatic = false, false
		}
	}
}

// add adds a resource to a role, unless it is declared.
func (p *proposal) add(r *Role, x Resource) {
	if !p.has(x.ID()) && p.declarer(x.ID()) == nil {
		r.Resources = append(r.Resources, x)
	}
}

// needPackage declares a package in a role, also if another new role has it. A role that required
// that one instead would get its services, and could not come before them.
func (p *proposal) needPackage(r *Role, name string) {
	of := p.m.packages[name]
	if of == nil || of.Essential || p.has("package:"+name) {
		return
	}

	p.add(r, NewResource("package", "name", name))
	p.repeatPackage(r, name)
}

// needOneOf is needPackage for any of some packages, which may also come as a dependency. If only an
// unrelated service brings one, the role does not declare that service, which could then not be retired.
func (p *proposal) needOneOf(r *Role, candidates []*pkg) {
	name, isUnrelated := p.packageFor(r, candidates)
	if !isUnrelated {
		p.needPackage(r, name)
		return
	}

	p.sharesDependency = true
	comment := "This package also brings " + candidates[0].Name + ", which the role " + r.Name + " needs."
	other := p.declarer("package:" + name)
	for i, x := range other.Resources {
		if x.ID() == "package:"+name && !strings.Contains(x.Comment, comment) {
			other.Resources[i].Comment = strings.TrimSpace(x.Comment + "\n" + comment)
		}
	}
}

// needProvider is needOneOf for the packages that create an account or a directory of the role. It
// declares even another service, unless a default installation has the provider, as it has openssl.
func (p *proposal) needProvider(r *Role, candidates []*pkg) {
	if slices.ContainsFunc(candidates, p.m.isInstalledByDefault) {
		p.needOneOf(r, candidates)
		return
	}

	name, _ := p.packageFor(r, candidates)
	p.needPackage(r, name)
}

// packageFor returns the package that gives a role one of some packages, or "" if it needs none.
// isUnrelated is set for the package of another application, which only depends on one of them.
func (p *proposal) packageFor(r *Role, candidates []*pkg) (name string, isUnrelated bool) {
	isGiven := func(of *pkg) bool { return of.base || p.has("package:"+p.m.asked(of).Name) }
	if len(candidates) == 0 || slices.ContainsFunc(candidates, isGiven) {
		return "", false
	}
	brings := func(x Resource) bool {
		asked := p.m.packages[x.Name()]
		return x.Type == "package" && asked != nil && slices.ContainsFunc(candidates, func(of *pkg) bool {
			return of == asked || p.m.reaches(asked, of.Name)
		})
	}
	if slices.ContainsFunc(r.Resources, brings) {
		return "", false
	}

	for _, of := range candidates {
		if !of.Automatic {
			return of.Name, false
		}
	}

	// A declared package must not be marked as automatic, so another one has to bring it.
	for _, other := range p.sortedRoles() {
		for _, x := range other.Resources {
			if x.isRepeated || !brings(x) {
				continue
			}
			hasSameSource := func(of *pkg) bool { return of.Source == p.m.packages[x.Name()].Source }
			if other.Name == roleTools || slices.ContainsFunc(candidates, hasSameSource) {
				return x.Name(), false
			}
			name = cmp.Or(name, x.Name())
		}
	}
	return cmp.Or(name, p.m.topOfSource(candidates[0]).Name), name != ""
}

// needReaders declares the packages without which the role's resources have no effect.
func (p *proposal) needReaders(r *Role) {
	for _, x := range slices.Clone(r.Resources) {
		p.needPackage(r, typePackages[x.Type])
		p.needPackage(r, p.m.readerOf(x.path()))
	}
	for _, name := range r.needs {
		if of := p.m.packages[name]; of != nil {
			p.needOneOf(r, []*pkg{of})
		}
	}
}

// needProviders declares the packages that create the role's accounts and directories.
func (p *proposal) needProviders(r *Role) {
	for _, name := range slices.Concat(r.accounts(), r.memberOf()) {
		if p.declarer("user:"+name) != nil || p.declarer("group:"+name) != nil {
			continue
		}
		if of := p.m.accounts.makers[name]; of != nil {
			p.needProvider(r, []*pkg{of})
		} else if of := p.m.called(name); of != nil && slices.Contains(r.memberOf(), name) {
			p.needProvider(r, []*pkg{of})
		}
	}
	seen := map[string]bool{}
	for _, x := range slices.Clone(r.Resources) {
		if x.Text("state") == "absent" { // it needs no directory
			continue
		}
		for dir := filepath.Dir(x.path()); len(dir) > 1 && !seen[dir] && !standard().MatchString(dir); dir = filepath.Dir(dir) {
			seen[dir] = true
			if owners := p.m.ownersOf(dir); len(owners) > 0 {
				p.needProvider(r, owners)
				break
			}
		}
	}
}

// link fills in Requires. Roles cannot require each other, so the dependencies without which an apply fails come first.
func (p *proposal) link(all []*Role) {
	having := func(matches func(Resource) bool) []*Role {
		return slices.DeleteFunc(slices.Clone(all), func(r *Role) bool { return !slices.ContainsFunc(r.Resources, matches) })
	}
	withAptSources := having(func(x Resource) bool { return isAptSource(x.path()) })

	for _, wanted := range []func(r *Role) []*Role{
		func(r *Role) []*Role {
			if !slices.ContainsFunc(r.Resources, func(x Resource) bool { return x.Type == "package" }) {
				return nil
			}
			return withAptSources
		},
		func(r *Role) []*Role {
			used := r.accounts()
			return having(func(x Resource) bool {
				return (x.Type == "user" || x.Type == "group") && slices.Contains(used, x.Name())
			})
		},
		func(r *Role) []*Role { return r.parents },
		func(r *Role) []*Role { // a database server needs its locales, and files need their file system
			return having(func(x Resource) bool {
				return (x.Type == "locale" || x.Type == "mount") && slices.ContainsFunc(r.Resources, func(own Resource) bool {
					return x.Type == "locale" && own.Type == "package" && strings.HasPrefix(own.Name(), "postgresql") ||
						x.Type == "mount" && (subpath.Within(own.path(), x.Name()) || own.Type == "package" && subpath.Within(x.Name(), "/var"))
				})
			})
		},
		func(r *Role) (others []*Role) {
			for _, path := range r.named {
				others = append(others, p.owner(path))
			}
			return append(others, r.after...)
		},
		func(r *Role) (others []*Role) { // an added unit needs the units that it names, and may run any program
			for _, u := range p.units[r.Name] {
				if u.local() && u.runs() {
					named := strings.Fields(strings.ReplaceAll(p.m.unitText(u), "=", " "))
					others = append(append(others, p.roles[roleTools]), having(func(x Resource) bool {
						return x.Type == "systemd_unit" && slices.Contains(named, x.Name()) || u.usesQuadlet(x.path())
					})...)
				}
			}
			return others
		},
	} {
		for _, r := range all {
			for _, other := range wanted(r) {
				if slices.Contains(all, other) && !p.follows(other, r) && !slices.Contains(r.Requires, other.Name) {
					r.Requires = append(r.Requires, other.Name)
				}
			}
		}
	}
	for _, r := range all {
		slices.Sort(r.Requires)
	}
}

// follows reports whether a role is another one, or requires it.
func (p *proposal) follows(r, other *Role) bool {
	return r == other || slices.ContainsFunc(r.Requires, func(name string) bool { return p.follows(p.roles[name], other) })
}
