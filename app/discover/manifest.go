package discover

import (
	"cmp"
	"os"
	"slices"
	"strings"

	"gyrum.ai/app/discover/role"
	"gyrum.ai/internal/effect/cron"
	"gyrum.ai/internal/util/subpath"
)

// Resource is a resource with what adopt has learned about it.
type Resource struct {
	role.Resource

	// unread is set for a file that the role's services do not load.
	unread bool
	// from is the file of the host whose content it declares.
	from *file
	// mayBePlain is set for a file that is encrypted only because it is private.
	mayBePlain bool
	// listedAs is the id of a resource that a live type has listed.
	listedAs string
	// preparesPackage is set for a listed resource that a package reads while it is installed.
	preparesPackage bool
	// isRepeated is set for a copy of another role's declaration.
	isRepeated bool
	// preparesApt is set for a directory above a file that apt needs.
	preparesApt bool
	// grantsAccess is set for one that a service may need in order to start.
	grantsAccess bool
	// inputRoles are the roles with the inputs of a unit.
	inputRoles []*Role
}

// NewResource returns a resource with its name, which is in the field key.
func NewResource(typ, key, name string) Resource {
	return Resource{Type: typ, Given: []role.Field{{Name: key, Value: name}}}
}

// Without returns the resource without the fields that drop selects.
func (r Resource) Without(drop func(name string, value any) bool) Resource {
	r.Given = slices.DeleteFunc(slices.Clone(r.Given), func(f role.Field) bool { return drop(f.Name, f.Value) })
	return r
}

// With returns the resource with the fields of a later one for the same thing. What one of them removes has only the fields of the later one.
func (r Resource) With(later Resource) Resource {
	if (r.Text("state") == "absent") != (later.Text("state") == "absent") {
		return later
	}
	joined := Resource{Type: r.Type, Comment: cmp.Or(later.Comment, r.Comment), Given: slices.Clone(r.Given)}
	for _, f := range later.Given {
		instead := map[string]string{"content": "source", "source": "content"}[f.Name]
		at := slices.IndexFunc(joined.Given, func(known role.Field) bool { return known.Name == f.Name || known.Name == instead })
		ids, isList := f.Value.([]string)
		switch {
		case at < 0:
			joined.Given = append(joined.Given, f)
		case isList && strings.HasSuffix(f.Name, "_on"): // it starts again after changes of all of them
			known, _ := joined.Given[at].Value.([]string)
			ids = slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return slices.Contains(known, id) })
			joined.Given[at].Value = slices.Concat(known, ids)
		default:
			joined.Given[at] = f
		}
	}
	return joined
}

// path returns the path that the resource manages, or "".
func (r Resource) path() string {
	switch {
	case r.listedAs != "":
		return ""
	case r.Type == "cron_job":
		return cron.Dir + "/" + r.Name()
	case r.Type != "" && r.Type != "mount" && r.Type != "compose" && strings.HasPrefix(r.Name(), "/"):
		return r.Name()
	}
	return ""
}

// ID returns the id of the resource.
func (r Resource) ID() string {
	if r.listedAs != "" {
		return r.listedAs
	}
	if strings.HasPrefix(r.Name(), r.Type+":") { // a command has no other name
		return r.Name()
	}
	switch r.Type { // these have a key of two fields
	case "postgres_grant":
		return r.grantID()
	case "setting":
		return r.Type + ":" + r.Name() + "#" + strings.TrimPrefix(r.Text("section")+"."+r.Text("key"), ".")
	case "line", "membership", "ssh_key":
		second, _ := r.Given[1].Value.(string)
		return r.Type + ":" + r.Name() + "#" + second
	}
	return r.Type + ":" + r.Name()
}

// kinds is the order in which a bare host needs the resources of a role.
var kinds = []string{"apt_source", "package", "hostname", "timezone", "locale", "group", "user", "membership", "directory", "mount",
	"ssh_key", "file", "env", "symlink", "line", "sysctl", "cron_job", "command", "compose", "systemd_unit", "postgres_role", "postgres_database", "postgres_grant", "ufw_rule"}

// rank returns the position of a resource in kinds. The files of apt, and their directories, come before the packages that need them.
func rank(typ, path string, isPolicy bool) int {
	switch {
	case subpath.Within(path, "/etc/apt") || strings.Contains(path+"/", "/keyrings/"):
		return -1
	case isPolicy:
		return len(kinds)
	case typ == "git":
		typ = "directory"
	case !slices.Contains(kinds, typ):
		typ = "file"
	}
	return slices.Index(kinds, typ)
}

// rank sorts a mount among the directories, unless it binds one of them.
func (r Resource) rank() int {
	if r.preparesApt {
		return -1
	}
	if r.preparesPackage {
		return rank("apt_source", "", false)
	}
	if r.grantsAccess {
		return rank("command", "", false)
	}
	if r.listedAs != "" { // its program or its server comes first
		return len(kinds)
	}
	if r.Type == "mount" && !strings.Contains(r.Text("options"), "bind") {
		return rank("directory", "", false)
	}
	return rank(r.Type, r.path(), r.Value("policy") != nil)
}

// sort puts the resources into the order in which they are applied.
func (r *Role) sort() {
	ofApt := slices.DeleteFunc(slices.Clone(r.Resources), func(x Resource) bool { return x.rank() >= 0 })
	for i, x := range r.Resources {
		isInside := func(y Resource) bool { return subpath.Within(y.path(), x.path()) }
		if x.Type == "directory" && slices.ContainsFunc(ofApt, isInside) {
			r.Resources[i].preparesApt = true
		}
	}

	r.index = index{}
	slices.SortStableFunc(r.Resources, func(a, b Resource) int {
		if a.rank() == b.rank() && (a.rank() < 0 || a.rank() == rank("directory", "", false)) { // parents first
			return cmp.Or(strings.Compare(a.Name(), b.Name()), strings.Compare(b.Type, a.Type))
		}
		return a.rank() - b.rank()
	})
}

// Declared returns the number of resources, without the comments.
func (r *Role) Declared() int {
	n := 0
	for _, x := range r.Resources {
		if x.Type != "" {
			n++
		}
	}
	return n
}

// Manifest returns what is written of the role.
func (r *Role) Manifest() *role.Role {
	m := &role.Role{Name: r.Name, Description: r.Description, Requires: r.Requires, Files: r.Files}
	m.HasValues = r.expanded
	for _, x := range r.Resources {
		m.Resources = append(m.Resources, x.Resource)
	}
	return m
}

// YAML returns the manifest.
func (r *Role) YAML() []byte { return r.Manifest().YAML() }

// Write writes a role into a catalog. It returns role.ErrExists, and changes nothing, if the role
// has a manifest.
func Write(root *os.Root, r *Role) error {
	if err := role.CheckNew(root, r.Name); err != nil {
		return err
	}

	r.escapePlaceholders()
	return r.Manifest().Write(root)
}
