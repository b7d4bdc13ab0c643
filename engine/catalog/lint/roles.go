package lint

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
)

// need is a resource that a unit needs when it starts, and that the unit's role does not declare.
type need struct {
	role   *role
	unit   *declared
	key    string // one of the resource's keys
	reason string
}

// declaration names a resource and the role that declares it.
type declaration struct{ role, id string }

// keys returns the names by which other resources can refer to this one: its id, and the file or package that it owns.
func (d *declared) keys() []string {
	keys := []string{d.ID}
	switch {
	case d.traits.Shared:
		keys = append(keys, "file "+path.Clean(d.Path), "file:"+path.Clean(d.Path))
	case d.traits.OwnsA(drift.File):
		keys = append(keys, "file "+path.Clean(d.Path))
	case d.traits.OwnsA(drift.Package):
		keys = append(keys, "package "+d.Name)
	}
	return keys
}

// gather records the resources that a role declares, and the resources that its units need from other roles.
func (l *linter) gather(r *role) {
	own := map[string]bool{}
	for _, d := range r.all {
		for _, key := range d.keys() {
			own[key] = true
			if d.present() {
				l.declaring[key] = append(l.declaring[key], declaration{r.Name, d.ID})
			}
		}
	}

	for _, d := range r.all {
		if !d.traits.OwnsA(drift.Unit) {
			continue
		}
		add := func(key, reason string) {
			if !own[key] {
				l.needs = append(l.needs, need{r, d, key, reason})
			}
		}
		for _, id := range d.inputs.ids {
			if !catalog.IsPattern(id) {
				add(id, "which is one of its inputs")
			}
		}
		for _, file := range d.environmentFiles {
			add("file "+file, "which its EnvironmentFile= names")
		}
		if d.State == "started" || d.Enabled {
			add("package "+strings.TrimSuffix(d.Name, path.Ext(d.Name)), "which installs it")
		}
	}
}

// acrossRoles reports units that come before the resources that they need on some host, because another role declares
// those.
func (l *linter) acrossRoles(orders map[string][]catalog.RoleUse) {
	open := map[string][]need{} // by role
	for _, n := range l.needs {
		declaresIt := func(r *role) bool { return l.declaredBy(r.Name, n.key) != "" }
		if len(l.declaring[n.key]) > 0 && !slices.ContainsFunc(l.before(n.role), declaresIt) {
			open[n.role.Name] = append(open[n.role.Name], n)
		}
	}

	for _, host := range l.catalog.HostNames() {
		for at, use := range orders[host] {
			later := orders[host][at+1:]
			open[use.Name] = slices.DeleteFunc(open[use.Name], func(n need) bool {
				i := slices.IndexFunc(later, func(u catalog.RoleUse) bool { return l.declaredBy(u.Name, n.key) != "" })
				if i < 0 {
					return false
				}
				other := later[i].Name
				l.warn(n.unit.Pos, RuleOrder, fmt.Sprintf("%s comes before %s of the role %s on the host %s, %s", n.unit.ID, l.declaredBy(other, n.key), other, host, n.reason),
					fmt.Sprintf("add %s to requires here; if it requires %s, declare both in one role", other, n.role.Name))
				return true
			})
		}
	}
}

// declaredBy returns the id of the resource that a role declares under a key. It returns "" if there is none.
func (l *linter) declaredBy(role, key string) string {
	for _, d := range l.declaring[key] {
		if d.role == role {
			return d.id
		}
	}
	return ""
}

// before returns the roles that come before a role on every host: the base role, and all roles that it requires.
func (l *linter) before(r *role) []*role {
	var roles []*role
	seen := map[string]bool{r.Name: true}
	for todo := append([]string{catalog.BaseRole}, r.Requires...); len(todo) > 0; todo = todo[1:] {
		if seen[todo[0]] {
			continue
		}
		seen[todo[0]] = true
		if other := l.roles[todo[0]]; other != nil {
			roles = append(roles, other)
			todo = append(todo, other.Requires...)
		}
	}
	return roles
}
