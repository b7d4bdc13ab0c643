package sharing

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// unifier rewrites one role so that each of its hosts gets what it is meant to have. It derives
// the role from the finished texts of all hosts, so a further host needs no other rules.
type unifier struct {
	draft *draft
	role  *manifest
	next  changes

	// hosts ends with the one that joins, if any. items has what each is to get, in the role's
	// order.
	hosts []string
	items [][]catalog.Item
	// former has what the first host has got so far, and known the number of hosts that had the
	// role.
	former []catalog.Item
	known  int
	values *values

	differing              []string
	perHostFiles, allFiles int
}

// newUnifier returns the unifier for a role, with the hosts that have it.
func (d *draft) newUnifier(role string, next changes) (*unifier, error) {
	m, err := d.manifest(role)
	if err != nil {
		return nil, err
	}
	errPerson := fmt.Errorf("somebody has given %s values, templates or loops", role)
	if d.isWrittenByPerson(m, IsShared(m.raw) || d.host.IsConverted) {
		return nil, errPerson
	}

	u := &unifier{draft: d, role: m, next: next}
	for _, host := range d.now.hostsOf[role] {
		plan := d.now.plans[host]
		switch {
		case plan == nil:
			return nil, fmt.Errorf("the catalog has errors for the host %s", host)
		case len(plan.Items(role)) != len(m.root.List("resources")):
			return nil, errPerson
		}
		u.hosts, u.items = append(u.hosts, host), append(u.items, plan.Items(role))
	}
	u.former, u.known = u.items[0], len(u.hosts)
	return u, nil
}

// join adds a host that is to get some items from the role.
func (u *unifier) join(host string, items []catalog.Item) error {
	items, err := inOrderOf(u.former, u.hosts[0], items, host)
	u.hosts, u.items = append(u.hosts, host), append(u.items, items)
	return err
}

// inOrderOf sorts a host's items like those of another host. It returns an error unless they have
// the same ids, apart from the hosts' own names.
func inOrderOf(model []catalog.Item, modelHost string, items []catalog.Item, host string) ([]catalog.Item, error) {
	var sorted []catalog.Item
	items = slices.Clone(items)
	for _, other := range model {
		at := slices.IndexFunc(items, func(item catalog.Item) bool { return item.ID == other.ID })
		if at < 0 {
			at = slices.IndexFunc(items, func(item catalog.Item) bool {
				parts := split([]string{other.ID, item.ID}, []string{modelHost, host})
				return parts != nil && !slices.ContainsFunc(parts, part.isValue)
			})
		}
		if at < 0 {
			return nil, fmt.Errorf("it lacks %s", other.ID)
		}
		sorted, items = append(sorted, items[at]), slices.Delete(items, at, at+1)
	}

	if len(items) > 0 {
		return nil, fmt.Errorf("it also declares %s", items[0].ID)
	}
	return sorted, nil
}

// rewrite adds the changes of the role and of the host records. The role goes on requiring only
// roles that the adopted host has too.
func (u *unifier) rewrite(hasRole func(name string) bool) error {
	before := len(u.next)
	u.values = newValues(u)
	err := u.draft.edit(u.next, u.role.file, func(root *document.Node) (err error) {
		if requires := root.Get("requires"); requires != nil {
			requires.Items = slices.DeleteFunc(requires.Items, func(n *document.Node) bool { return !hasRole(n.Text) })
		}
		for i, item := range root.List("resources") {
			err = cmp.Or(err, u.resource(item, i))
		}
		return err
	})
	if err == nil {
		err = u.values.declare()
	}
	if err == nil && len(u.next) > before {
		err = u.draft.raiseVersion(u.role.file, u.next)
	}
	return cmp.Or(err, u.values.assign())
}

// resource rewrites the item of the role that has an index.
func (u *unifier) resource(written *document.Node, index int) error {
	var items []catalog.Item
	var fields []*document.Node
	for _, ofHost := range u.items {
		items, fields = append(items, ofHost[index]), append(fields, ofHost[index].Fields)
	}
	former := u.former[index]
	if !allEqual(fields) || !haveSameContent(items) {
		u.differing = append(u.differing, items[len(items)-1].ID)
	}

	first := fields[0]
	subject := path.Base(cmp.Or(first.Str("key"), first.Str("path"), first.Str("name"), first.Str("id")))
	if items[0].ID != items[len(items)-1].ID {
		subject = strings.Replace(subject, u.hosts[0], "", 1)
	}

	hasText := slices.ContainsFunc(items, isText)
	if hasText || first.Get("content") != nil {
		u.allFiles++
	}
	if hasText {
		if err := u.file(written, items, former, subject); err != nil {
			return err
		}
	}

	for _, name := range fieldNames(fields) {
		if hasText && (name == "content" || name == "source") {
			continue
		}

		label := subject + " " + name
		if name == "content" || name == "value" {
			label = subject
		}
		put(written, name, u.field(written.Get(name), below(fields, name), former.Fields.Get(name), label))
	}
	return nil
}

// field returns what a role has to write for a field. nodes has what each host is to get, and
// former what the first host has had. written is the present form, and may be nil.
func (u *unifier) field(written *document.Node, nodes []*document.Node, former *document.Node, label string,
) *document.Node {
	if allEqual(nodes) {
		if document.Equal(former, nodes[0]) {
			return written
		}
		return detached(nodes[0])
	}

	known := mentioned(cmp.Or(written, &document.Node{Kind: schema.Null}).JSON())
	switch {
	case allAre(schema.Map, nodes) && !slices.ContainsFunc(nodes, isSecret):
		if written == nil || written.Kind != schema.Map {
			written = detached(nodes[0])
		}
		for _, name := range fieldNames(nodes) {
			entry := u.field(written.Get(name), below(nodes, name), former.Get(name), entryLabel(label, name))
			put(written, name, entry)
		}
		return written

	case allAre(schema.List, nodes):
		if list := u.listByNames(nodes); list != nil {
			return list
		}

	case allAre(schema.String, nodes):
		parts := split(document.Texts(nodes), u.hosts)
		if len(parts) > 1 || len(parts) == 1 && parts[0].isHostName {
			return document.StringNode(u.values.join(parts, inField, label, known))
		}
	}
	return document.StringNode(fmt.Sprintf(inField.value, u.values.add(nodes, label, known)))
}

// entryLabel returns the label of an entry of a mapping. That of a secret or a variable is its
// name.
func entryLabel(label, name string) string {
	if strings.HasSuffix(label, " secrets") || strings.HasSuffix(label, " vars") {
		return name
	}
	return label + " " + name
}

// listByNames returns one list for all hosts if theirs differ only in the hosts' names, or nil.
func (u *unifier) listByNames(lists []*document.Node) *document.Node {
	hasOtherLength := func(list *document.Node) bool { return len(list.Items) != len(lists[0].Items) }
	if slices.ContainsFunc(lists, hasOtherLength) {
		return nil
	}

	joined := detached(lists[0])
	for i := range joined.Items {
		items := below(lists, fmt.Sprint(i))
		if allEqual(items) {
			continue
		}

		parts := split(document.Texts(items), u.hosts)
		if !allAre(schema.String, items) || parts == nil || slices.ContainsFunc(parts, part.isValue) {
			return nil
		}
		joined.Items[i] = document.StringNode(u.values.join(parts, inField, "", nil))
	}
	return joined
}

// put gives a field of a mapping a value, or removes it for nil. A value that means the same stays.
func put(mapping *document.Node, name string, value *document.Node) {
	switch {
	case value == nil:
		_ = mapping.Put([]string{name}, nil) // a removal cannot fail
	case !document.Equal(mapping.Get(name), value):
		mapping.SetAfter("", name, value)
	}
}

// detached returns a copy of a node that has nothing of the file in which it was read.
func detached(n *document.Node) *document.Node {
	if n == nil {
		return nil
	}
	copied := document.FromJSON(n.JSON())
	copied.Place(0, 0)
	return copied
}

func below(nodes []*document.Node, step string) (children []*document.Node) {
	for _, n := range nodes {
		children = append(children, n.Child(step))
	}
	return children
}

func fieldNames(mappings []*document.Node) (names []string) {
	for _, mapping := range mappings {
		for _, field := range mapping.Fields {
			if !slices.Contains(names, field.Name) {
				names = append(names, field.Name)
			}
		}
	}
	return names
}

func allEqual(nodes []*document.Node) bool {
	return !slices.ContainsFunc(nodes, func(n *document.Node) bool { return !document.Equal(n, nodes[0]) })
}

func allAre(kind schema.Kind, nodes []*document.Node) bool {
	return !slices.ContainsFunc(nodes, func(n *document.Node) bool { return n == nil || n.Kind != kind })
}

func isSecret(n *document.Node) bool { return n.Get("secret_ref") != nil }
