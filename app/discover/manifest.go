package discover

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"

	"gyrum.ai/internal/effect/cron"
	"gyrum.ai/internal/util/subpath"
)

// Resource is a resource as a person would write it: only the fields that say something.
type Resource struct {
	// Type is empty for a comment that stands for itself.
	Type string
	// Comment stands above the resource.
	Comment string
	fields  []field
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

type field struct {
	name  string
	value any // a string, a bool, a list of strings, or a map of variables
}

// secretRef is a value that the host keeps for itself.
type secretRef struct {
	Ref string `yaml:"secret_ref"`
}

// NewResource returns a resource with its name, which is in the field key.
func NewResource(typ, key, name string) Resource {
	return Resource{Type: typ, fields: []field{{key, name}}}
}

// Set adds a field, or gives it another value.
func (r *Resource) Set(name string, value any) {
	r.fields = slices.Clone(r.fields)
	if at := slices.IndexFunc(r.fields, func(f field) bool { return f.name == name }); at >= 0 {
		r.fields[at].value = value
		return
	}
	r.fields = append(r.fields, field{name, value})
}

// setContent replaces the empty content of a file by the field that has it.
func (r *Resource) setContent(name string, value any) {
	r.fields = slices.Clone(r.fields)
	r.fields[slices.IndexFunc(r.fields, func(f field) bool { return f.name == "content" })] = field{name, value}
}

// setUnless sets a field unless the value is its default.
func (r *Resource) setUnless(name string, value, fallback any) {
	if value != fallback {
		r.Set(name, value)
	}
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

// Without returns the resource without the fields that drop selects.
func (r Resource) Without(drop func(name string, value any) bool) Resource {
	r.fields = slices.DeleteFunc(slices.Clone(r.fields), func(f field) bool { return drop(f.name, f.value) })
	return r
}

// With returns the resource with the fields of a later one for the same thing. What one of them removes has only the fields of the later one.
func (r Resource) With(later Resource) Resource {
	if (r.Text("state") == "absent") != (later.Text("state") == "absent") {
		return later
	}
	joined := Resource{Type: r.Type, Comment: cmp.Or(later.Comment, r.Comment), fields: slices.Clone(r.fields)}
	for _, f := range later.fields {
		instead := map[string]string{"content": "source", "source": "content"}[f.name]
		at := slices.IndexFunc(joined.fields, func(known field) bool { return known.name == f.name || known.name == instead })
		ids, isList := f.value.([]string)
		switch {
		case at < 0:
			joined.fields = append(joined.fields, f)
		case isList && strings.HasSuffix(f.name, "_on"): // it starts again after changes of all of them
			known, _ := joined.fields[at].value.([]string)
			ids = slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return slices.Contains(known, id) })
			joined.fields[at].value = slices.Concat(known, ids)
		default:
			joined.fields[at] = f
		}
	}
	return joined
}

// Value returns the value of a field, or nil.
func (r Resource) Value(name string) any {
	for _, f := range r.fields {
		if f.name == name {
			return f.value
		}
	}
	return nil
}

// Text returns the value of a field that is a text, or "".
func (r Resource) Text(name string) string {
	text, _ := r.Value(name).(string)
	return text
}

// Fields lists the names of the fields.
func (r Resource) Fields() []string {
	var names []string
	for _, f := range r.fields {
		names = append(names, f.name)
	}
	return names
}

// Name returns the name or the path of the resource.
func (r Resource) Name() string {
	name, _ := r.fields[0].value.(string)
	return name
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
		second, _ := r.fields[1].value.(string)
		return r.Type + ":" + r.Name() + "#" + second
	}
	return r.Type + ":" + r.Name()
}

// widest is the longest line on which a whole resource stands.
const widest = 110

// yaml returns the resource as an item of a list.
func (r Resource) yaml() string {
	n := &yaml.Node{Kind: yaml.MappingNode}
	add := func(name string, value any) {
		var v yaml.Node
		if err := v.Encode(value); err != nil {
			panic(err) // the fields have only strings, lists and maps of them
		}
		n.Content = append(n.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: name}, styled(&v))
	}
	add("type", r.Type)
	for _, f := range r.fields {
		add(f.name, f.value)
	}
	var b strings.Builder
	for line := range strings.Lines(r.Comment) {
		b.WriteString("  # " + strings.TrimSuffix(line, "\n") + "\n")
	}
	if r.Type == "" {
		return b.String()
	}
	n.Style = yaml.FlowStyle
	if line := marshal(n); len(line) <= widest && strings.Count(line, "\n") == 1 && !strings.Contains(line, `\n`) && !strings.Contains(line, "secret_ref") {
		return b.String() + "  - " + line
	}
	n.Style = 0
	for i, line := range strings.SplitAfter(strings.TrimSuffix(marshal(n), "\n"), "\n") {
		switch {
		case i == 0:
			line = "  - " + line
		case line != "\n":
			line = "    " + line
		}
		b.WriteString(line)
	}
	return b.String() + "\n"
}

// styled chooses how a value is written: references on one line, and texts of several lines as such.
func styled(n *yaml.Node) *yaml.Node {
	switch {
	case n.Kind == yaml.MappingNode && len(n.Content) == 2 && n.Content[0].Value == "secret_ref":
		n.Style, n.Content[1].Style = yaml.FlowStyle, yaml.DoubleQuotedStyle
		return n
	case n.Kind == yaml.ScalarNode && strings.Contains(n.Value, "\n"):
		n.Style = yaml.LiteralStyle
	}
	for _, child := range n.Content {
		styled(child)
	}
	return n
}

func marshal(value any) string {
	var b bytes.Buffer
	e := yaml.NewEncoder(&b)
	e.SetIndent(2)
	if err := e.Encode(value); err != nil {
		panic(err) // the fields have only strings, lists and maps of them
	}
	return b.String()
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
	for i, x := range r.Resources {
		hasFileOfApt := func(y Resource) bool { return y.rank() < 0 && subpath.Within(y.path(), x.path()) }
		if x.Type == "directory" && slices.ContainsFunc(r.Resources, hasFileOfApt) {
			r.Resources[i].preparesApt = true
		}
	}
	slices.SortStableFunc(r.Resources, func(a, b Resource) int {
		if a.rank() == b.rank() && (a.rank() < 0 || a.rank() == rank("directory", "", false)) { // parents first
			return cmp.Or(strings.Compare(a.Name(), b.Name()), strings.Compare(b.Type, a.Type))
		}
		return a.rank() - b.rank()
	})
}

// YAML returns the manifest.
func (r *Role) YAML() []byte {
	var b strings.Builder
	fmt.Fprintf(&b, "role: %s\nversion: 1\n", r.Name)
	if r.Description != "" {
		b.WriteString(marshal(map[string]string{"description": r.Description}))
	}
	if len(r.Requires) > 0 {
		fmt.Fprintf(&b, "requires: [%s]\n", strings.Join(r.Requires, ", "))
	}
	if r.expanded {
		b.WriteString("values: {}\n")
	}
	b.WriteString("resources:\n")
	b.WriteString(r.list())
	return []byte(b.String())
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

// list returns the resources as a list.
func (r *Role) list() string {
	var b strings.Builder
	for _, x := range r.Resources {
		b.WriteString(x.yaml())
	}
	if !slices.ContainsFunc(r.Resources, func(x Resource) bool { return x.Type != "" }) {
		b.WriteString("  []\n")
	}
	return b.String()
}
