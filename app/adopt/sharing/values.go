package sharing

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/lazy"
)

// value is a value of the role, with what each host has. That is nil if a host leaves it unset.
type value struct {
	name, label string
	nodes       []*document.Node
	// choosesFile is set if it is the name of a source.
	choosesFile bool
}

// values has the values of one role while it is rewritten.
type values struct {
	u *unifier
	// earlier are those that the role has declared before, and now those of the rewritten fields.
	earlier, now []value
	// dropped has the names of the earlier ones that the role no longer uses.
	dropped []string
}

func newValues(u *unifier) *values {
	var records []*document.Node
	for _, host := range u.hosts {
		raw := u.draft.read(catalog.Locate(u.draft.now.catalog.Files(), "hosts/"+host+".yaml"))
		records = append(records, document.Parse(&document.Report{}, raw).At([]string{"values", u.role.name}))
	}

	v := &values{u: u}
	for _, field := range u.role.root.Get("values").Members() {
		nodes := below(records, field.Name)
		for i := range nodes {
			if nodes[i] = cmp.Or(nodes[i], field.Value); nodes[i].Kind == schema.Null {
				nodes[i] = nil
			}
		}
		v.earlier = append(v.earlier, value{name: field.Name, nodes: nodes})
	}
	return v
}

// notation has the placeholders of a field or of a template.
type notation struct{ value, hostName string }

var (
	inField    = notation{"${value:%s}", "${host:name}"}
	inTemplate = notation{"{{.values.%s}}", "{{.host.name}}"}

	integer    = lazy.Regexp(`^(0|[1-9]\d{0,14})$`)
	notInNames = lazy.Regexp(`^[^a-z]+`, `[^a-z0-9]+`)
)

// join returns the text that has placeholders for some parts. label names a value whose line has no
// key, and known has the values that the text has had.
func (v *values) join(parts []part, form notation, label string, known []string) string {
	var text strings.Builder
	for _, p := range parts {
		switch {
		case p.isHostName:
			text.WriteString(form.hostName)
		case p.isValue():
			fmt.Fprintf(&text, form.value, v.add(typed(p.words), cmp.Or(p.key, label), known))
		default:
			text.WriteString(p.text)
		}
	}
	return text.String()
}

// typed returns words as integers if all of them are, so that a port in a file and in a field is
// one value.
func typed(words []string) (nodes []*document.Node) {
	kind := schema.Int
	if slices.ContainsFunc(words, func(word string) bool { return !integer().MatchString(word) }) {
		kind = schema.String
	}

	for _, word := range words {
		nodes = append(nodes, &document.Node{Kind: kind, Text: word})
	}
	return nodes
}

// add returns the name of the value with a node for each host. It keeps the name of an earlier
// value among the known ones if the hosts that were there before have the same.
func (v *values) add(nodes []*document.Node, label string, known []string) string {
	// Short words such as on and off, or 5 and 10, are often the same by chance.
	isShort := slices.ContainsFunc(nodes, func(n *document.Node) bool {
		return n == nil || n.IsScalar() && len(n.Text) < 4
	})
	for _, other := range v.now {
		if slices.EqualFunc(other.nodes, nodes, document.Equal) && (!isShort || other.label == label) {
			return other.name
		}
	}

	others := v.u.known
	at := slices.IndexFunc(v.earlier, func(old value) bool {
		isFree := slices.Contains(known, old.name) && find(v.now, old.name) == nil
		return isFree && slices.EqualFunc(old.nodes[:others], nodes[:others], document.Equal)
	})

	name := v.freeName(label)
	if at >= 0 {
		name = v.earlier[at].name
	}
	v.now = append(v.now, value{name: name, label: label, nodes: nodes})
	return name
}

func (v *values) freeName(label string) string {
	base := cmp.Or(strings.Trim(notInNames().ReplaceAllString(strings.ToLower(label), "_"), "_"), "value")
	name := base
	for n := 2; find(v.earlier, name) != nil || find(v.now, name) != nil; n++ {
		name = fmt.Sprintf("%s_%d", base, n)
	}
	return name
}

func find(all []value, name string) *value {
	at := slices.IndexFunc(all, func(v value) bool { return v.name == name })
	if at < 0 {
		return nil
	}
	return &all[at]
}

// fallback returns the default of a value. Only one that chooses a file has one, the first host's.
// Any other default would be used by no host, or give a new one the address or secret of another.
func (v value) fallback() *document.Node {
	if v.choosesFile {
		return detached(v.nodes[0])
	}
	return &document.Node{Kind: schema.Null, Text: "~"}
}

// used returns the text of the role's resources and templates, as they are in some files.
func (v *values) used(read func(name string) []byte) (text []byte) {
	for _, item := range document.Parse(&document.Report{}, read(v.u.role.file)).List("resources") {
		text = append(text, item.JSON()...)
		if template := item.Str("template"); template != "" {
			text = append(text, read(v.u.role.source(template))...)
		}
	}
	return text
}

// declare writes the values into the role, and removes those that it no longer uses.
func (v *values) declare() error {
	d, file, next := v.u.draft, v.u.role.file, v.u.next
	before := v.used(d.read)
	after := v.used(func(name string) []byte {
		if content, isChanged := next[name]; isChanged {
			return content
		}
		return d.read(name)
	})
	if string(before) == string(after) && len(v.now) == 0 {
		return nil
	}

	used := mentioned(after)
	v.dropped = slices.DeleteFunc(mentioned(before), func(name string) bool { return slices.Contains(used, name) })

	// An empty mapping is written anew, so that it gets the mark.
	err := d.edit(next, file, func(root *document.Node) error {
		if len(root.Get("values").Members()) > 0 || IsShared(v.u.role.raw) {
			return nil
		}
		return root.Put([]string{"values"}, nil)
	})
	return errors.Join(err, d.edit(next, file, v.declareIn))
}

func (v *values) declareIn(root *document.Node) (err error) {
	defaults := cmp.Or(root.Get("values"), &document.Node{Kind: schema.Map})
	constraints := cmp.Or(root.Get("constraints"), &document.Node{Kind: schema.Map})
	for _, name := range v.dropped {
		put(defaults, name, nil)
		put(constraints, name, nil)
	}

	for _, one := range v.now {
		if old := defaults.Get(one.name); old == nil || !allAre(old.Kind, one.nodes) {
			put(defaults, one.name, one.fallback())
		}
		if slices.Contains(one.nodes, nil) {
			yes := &document.Node{Kind: schema.Bool, Text: "true"}
			err = errors.Join(err, constraints.Put([]string{one.name, "optional"}, yes))
		}
	}

	if root.Get("values") == nil {
		beforeResources(root, "values", defaults.Commented(mark))
	}

	switch {
	case len(constraints.Fields) == 0:
		put(root, "constraints", nil)
	case root.Get("constraints") == nil:
		beforeResources(root, "constraints", constraints)
	}
	return err
}

func beforeResources(role *document.Node, name string, value *document.Node) {
	at := slices.IndexFunc(role.Fields, func(f document.Field) bool { return f.Name == "resources" })
	role.Fields = slices.Insert(role.Fields, at, document.Field{Name: name, Value: value})
}

// assign writes the values into the records of the role's hosts.
func (v *values) assign() (err error) {
	u := v.u
	for i, host := range u.hosts {
		joins := i >= u.known
		err = errors.Join(err, u.draft.edit(u.next, "hosts/"+host+".yaml", func(root *document.Node) (err error) {
			set := func(name string, node *document.Node) {
				at := []string{"values", u.role.name, name}
				if !document.Equal(root.At(at), node) {
					err = errors.Join(err, root.Put(at, detached(node)))
				}
			}

			for _, one := range v.now {
				set(one.name, one.nodes[i])
			}
			for _, old := range v.earlier {
				switch {
				case slices.Contains(v.dropped, old.name):
					set(old.name, nil)
				case joins && find(v.now, old.name) == nil && !document.Equal(old.nodes[0], old.nodes[i]):
					set(old.name, old.nodes[0]) // it is in a field that all hosts have alike
				}
			}

			for _, at := range [][]string{{"values", u.role.name}, {"values"}} {
				if len(v.dropped) > 0 && len(root.At(at).Members()) == 0 {
					err = errors.Join(err, root.Put(at, nil))
				}
			}
			return err
		}))
	}
	return err
}
