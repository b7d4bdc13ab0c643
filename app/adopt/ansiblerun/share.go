package ansiblerun

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	"gopkg.in/yaml.v3"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/discover/role"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/lint"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/lazy"
)

// Shared is an existing role that also describes a new host.
type Shared struct {
	Name string
	// secrets are those of the new host, by path.
	secrets map[string][]byte
	// values are those of the new host, and files the role's manifest and templates, by path.
	values map[string]string
	files  map[string][]byte
}

// Share finds the roles of an earlier host that differ from the new ones only in single words. It removes those from Roles, and sets Shared.
func (m *Result) Share(dir, host string) {
	var own []*discover.Role
	for i, r := range m.Roles {
		if i > 0 && len(own) == 0 {
			r.Requires = []string{m.Shared[i-1].Name}
		}
		if len(own) == 0 && m.usualNames[i] != r.Name {
			if s, err := share(os.DirFS(dir), m.usualNames[i], r, host); err == nil {
				m.Shared = append(m.Shared, s)
				continue
			}
		}
		own = append(own, r) // so are the later ones, which require it
	}
	m.Roles = own
}

var errOther = errors.New("the roles differ in more than values")

// unifier turns the differences between two roles into values.
type unifier struct {
	Shared
	catalog fs.FS
	role    *discover.Role
	// defaults is the role's field values, and names has the value for each pair of an old and a new word.
	defaults *yaml.Node
	names    map[[2]string]string
}

func share(dir fs.FS, name string, r *discover.Role, host string) (Shared, error) {
	manifest := "host-roles/" + name + ".yaml"
	raw, err := fs.ReadFile(dir, manifest)
	var old, now yaml.Node
	if err := cmp.Or(err, yaml.Unmarshal(raw, &old), yaml.Unmarshal(r.YAML(), &now)); err != nil || len(old.Content) == 0 {
		return Shared{}, cmp.Or(err, errOther)
	}
	was, is := old.Content[0], now.Content[0]
	u := &unifier{Shared{name, r.Secrets, map[string]string{}, map[string][]byte{}}, dir, r, member(was, "values"), map[[2]string]string{}}
	origin, _, _ := strings.Cut(r.Description, ", with the values")
	if !strings.HasPrefix(member(was, "description").Value, origin+",") || !u.unify(member(was, "requires"), member(is, "requires"), "") || len(u.values) > 0 {
		return Shared{}, errOther
	}
	known := len(u.defaults.Content)
	if !u.unify(member(was, "resources"), member(is, "resources"), "") {
		return Shared{}, errOther
	}
	if len(u.names) > 0 {
		if known == 0 {
			at := slices.IndexFunc(was.Content, func(n *yaml.Node) bool { return n.Value == "resources" })
			u.defaults.Kind, was.Content = yaml.MappingNode, slices.Insert(was.Content, at, word("values"), u.defaults)
		}
		u.files[manifest], err = withFields(raw, &old)
		if err != nil {
			return Shared{}, err
		}
	}
	return u.Shared, u.verify(host)
}

// member returns the value of a key, or an empty node.
func member(mapping *yaml.Node, key string) *yaml.Node {
	for i := 0; i+1 < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == key {
			return mapping.Content[i+1]
		}
	}
	return &yaml.Node{}
}

// typed returns a text as a value of a role has it, so that hosts with other numbers can share the field.
func typed(text string) any {
	if n := number(text); strconv.Itoa(n) == text && len(text) < 16 {
		return n
	}
	return text
}

// word returns an integer or a string.
func word(text string) *yaml.Node {
	if strconv.Itoa(number(text)) == text {
		return &yaml.Node{Kind: yaml.ScalarNode, Value: text}
	}
	return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: text}
}

// withFields returns a file of the catalog in which the mapping at a path has the fields of a node.
func withFields(raw []byte, fields *yaml.Node, path ...string) ([]byte, error) {
	var out bytes.Buffer
	e := yaml.NewEncoder(&out)
	e.SetIndent(2)
	if err := e.Encode(fields); err != nil {
		return nil, err
	}
	return catalog.SetFields(raw, out.String(), path...)
}

// unify puts placeholders into old where now has other words. field names a value that nothing else does.
func (u *unifier) unify(old, now *yaml.Node, field string) bool {
	if old.Kind != now.Kind || len(old.Content) != len(now.Content) {
		return false
	}
	if old.Kind == yaml.ScalarNode {
		text, ok := u.unifyText(old.Value, now.Value, field, "${value:%s}")
		if text != old.Value {
			old.Value, old.Tag = text, "!!str"
		}
		return ok
	}
	for i, child := range old.Content {
		switch key := old.Content[i-i%2]; {
		case old.Kind != yaml.MappingNode:
		case oneOf(key.Value, "source template") && now.Content[i-i%2].Value == "source":
			if i%2 == 1 && !u.unifyFile(key, child, now.Content[i].Value) {
				return false
			}
			continue
		case i%2 == 0 && child.Value != now.Content[i].Value:
			return false
		default:
			field = key.Value
		}
		if !u.unify(child, now.Content[i], field) {
			return false
		}
	}
	return true
}

// unifyFile turns a source into a template if the new one has other words.
func (u *unifier) unifyFile(key, name *yaml.Node, source string) bool {
	at := path.Join("host-roles", u.Name, "files", name.Value)
	raw, err := fs.ReadFile(u.catalog, at)
	text, ok := u.unifyText(string(raw), string(u.role.Files[source]), "value", "{{.values.%s}}")
	if text != string(raw) {
		key.Value, u.files[at] = "template", []byte(text)
	}
	return ok && err == nil
}

var (
	token       = lazy.Regexp(`\$\{value:\w+\}`, `\{\{\.values\.\w+\}\}`, `\w+(?:[.-]\w+)*`, `(?s:.)`)
	placeholder = lazy.Regexp(`^\$\{value:(\w+)\}$`, `^\{\{\.values\.(\w+)\}\}$`)
	wordStart   = lazy.Regexp(`^\w`)
)

func (u *unifier) unifyText(old, now, label, form string) (string, bool) {
	if old == now {
		return old, true
	}
	tokens, others := token().FindAllString(old, -1), token().FindAllString(now, -1)
	if len(tokens) != len(others) {
		return old, false
	}
	for i, t := range tokens {
		var name string
		switch m := placeholder().FindStringSubmatch(t); {
		case t == others[i]:
			if alphanumeric().MatchString(t) && t[0] > '9' {
				label = t
			}
			continue
		case !wordStart().MatchString(others[i]), m == nil && !wordStart().MatchString(t):
			return old, false
		case m != nil:
			name = m[1] + m[2]
		default:
			name = u.nameOf(t, others[i], label)
			tokens[i] = fmt.Sprintf(form, name)
		}
		if set, is := u.values[name]; is && set != others[i] {
			return old, false
		}
		u.values[name] = others[i]
	}
	return strings.Join(tokens, ""), true
}

// nameOf returns the value that has one word as its default and another on the new host. A new one is named after the word before it.
func (u *unifier) nameOf(old, now, label string) string {
	if name := u.names[[2]string{old, now}]; name != "" {
		return name
	}
	base := strings.ReplaceAll(slug(label, "value"), "-", "_")
	name := base
	for i := 2; member(u.defaults, name).Kind != 0; i++ {
		name = fmt.Sprintf("%s_%d", base, i)
	}
	u.names[[2]string{old, now}], u.defaults.Content = name, append(u.defaults.Content, word(name), word(old))
	return name
}

// verify has the catalog render the shared role. It must be the new role on the new host, and as before with its defaults.
func (u *unifier) verify(host string) error {
	dir, err := os.MkdirTemp("", "gyrum-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	manifest := "host-roles/" + u.Name + ".yaml"
	raw, err := fs.ReadFile(u.catalog, manifest)
	own, _ := fs.Sub(u.catalog, "host-roles/"+u.Name)
	if err := cmp.Or(err, discover.Write(root, u.role), root.WriteFile(manifest, raw, 0o644)); err != nil {
		return err
	}
	_ = os.CopyFS(dir+"/host-roles/"+u.Name, own) // a role need not have files, and a missing one makes it invalid
	for _, required := range u.role.Requires {
		err = errors.Join(err, discover.Write(root, &discover.Role{Name: required}))
	}
	render := func(host, name string, values Shared) []drift.Resource {
		err = errors.Join(err, root.RemoveAll("hosts"), role.AddRoles(root, host, append(slices.Clone(u.role.Requires), name)), values.write(root, host))
		c, failure := catalog.Open(dir)
		if err = errors.Join(err, failure); err != nil {
			return nil
		}
		defer c.Close()
		if p, _ := c.Host(host); p != nil {
			return p.Resources
		}
		err = errOther
		return nil
	}
	same := func(a, b []drift.Resource) bool {
		return slices.EqualFunc(a, b, func(a, b drift.Resource) bool { return bytes.Equal(withoutSource(a.View), withoutSource(b.View)) })
	}
	if !same(render(host, u.Name, Shared{}), render(host, u.Name, Shared{files: u.files})) || !same(render(host, u.role.Name, Shared{}), render(host, u.Name, u.Shared)) {
		return cmp.Or(err, errOther)
	}
	return err
}

var sourceField = lazy.Regexp(`,"source":"[^"]*"`)

// withoutSource returns a view without the name of the file that its content came from.
func withoutSource(view []byte) []byte { return sourceField().ReplaceAll(view, nil) }

// write changes the role, and adds the values to the record of a host, which must exist.
func (s Shared) write(root *os.Root, host string) error {
	for name, content := range s.files {
		if err := lint.Replace(root, name, content, 0o644); err != nil {
			return err
		}
	}
	if len(s.values) == 0 {
		return nil
	}
	name := catalog.Locate(root.FS(), "hosts/"+host+".yaml")
	raw, err := root.ReadFile(name)
	if err != nil {
		return err
	}
	values := &yaml.Node{Kind: yaml.MappingNode}
	for _, key := range keys(s.values) {
		values.Content = append(values.Content, word(key), word(s.values[key]))
	}
	raw, err = withFields(raw, &yaml.Node{Kind: yaml.MappingNode, Content: []*yaml.Node{word(s.Name), values}}, "values")
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return lint.Replace(root, name, raw, 0o644)
}

// StoreSecrets stores the secrets of all roles on this machine.
func (m *Result) StoreSecrets() (err error) {
	for _, r := range m.Roles {
		err = cmp.Or(err, discover.StoreSecrets(discover.ThisHost(), r))
	}
	for _, s := range m.Shared {
		err = cmp.Or(err, discover.StoreSecrets(discover.ThisHost(), &discover.Role{Secrets: s.secrets}))
	}
	return err
}

// WriteShared adds the shared roles to a host. It returns the files of the roles that changed, and the paths of their secrets.
func (m *Result) WriteShared(root *os.Root, host string) (changed, secrets []string, err error) {
	changed, secrets = []string{}, []string{}
	for _, s := range m.Shared {
		if err := role.AddRoles(root, host, []string{s.Name}); err != nil {
			return nil, nil, err
		}
		if err := s.write(root, host); err != nil {
			return nil, nil, err
		}
		changed, secrets = append(changed, keys(s.files)...), append(secrets, keys(s.secrets)...)
	}
	return changed, secrets, nil
}
