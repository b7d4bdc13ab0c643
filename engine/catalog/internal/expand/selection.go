package expand

import (
	"cmp"
	"strconv"

	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/engine/catalog/internal/inventory"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// Selector returns the hosts of each selection. It returns nil if it has reported why it cannot.
type Selector func([]evaluate.Selection) []*inventory.Match

// selection is an entry of a role's selections.
type selection struct {
	key          document.Field
	role, labels *expr // nil if the selection does not have them
	optional     bool
}

// Selects reports whether the role's manifest depends on the records of other hosts.
func (ro *Role) Selects() bool { return len(ro.selections) > 0 }

func (c *compiler) selections(all *document.Node) {
	for _, f := range all.Members() {
		at := schema.Join("selections", f.Name)
		if !identifier().MatchString(f.Name) {
			c.Add(f.Line, f.Column, document.RuleValue, at, "the name of a selection has only letters, digits and underscores", "write a name such as web_servers")
		}
		s := selection{key: f}
		if role := f.Value.Get("role"); role != nil {
			s.role = c.expr(expr{node: role, at: ".role"}, at)
		}
		if labels := f.Value.Get("labels"); labels != nil {
			s.labels = c.expr(expr{node: labels, at: ".labels"}, at)
		}
		if optional := f.Value.Get("optional"); optional != nil {
			s.optional, _ = document.Boolean(optional.Text)
		}
		c.role.selections = append(c.role.selections, s)
	}
}

// selectionsDecl declares the selections by their names. Each is a list of hosts.
func (ro *Role) selectionsDecl() *decl {
	if !ro.Selects() {
		return ofKind(schema.Map)
	}
	host := recordDecl(ro.base, scopeSelection)
	delete(host.fields, "machine")
	host.names = []string{"name", "labels", "address"}
	hosts := ofKind(schema.List)
	hosts.item = host

	all := ofKind(schema.Map)
	all.fields = map[string]*decl{}
	for _, s := range ro.selections {
		all.names = append(all.names, s.key.Name)
		all.fields[s.key.Name] = hosts
	}
	return all
}

// selection returns the reference to a selection, or nil if it reports that there is none.
func (c *compiler) selection(name string, n *document.Node, at string) *ref {
	all := c.role.selectionsDecl()
	if all.fields[name] == nil {
		c.At(n, document.RuleUnknown, at, "there is no selection "+schema.Printable(name), cmp.Or(schema.DidYouMean(name, all.names), "declare it under selections"))
		return nil
	}
	return &ref{scope: scopeSelection, path: []string{name}, decl: all.fields[name]}
}

// selectHosts resolves the role's selections. It reports whether the expansion can go on.
func (r *renderer) selectHosts() bool {
	var wanted []evaluate.Selection
	for _, s := range r.role.selections {
		wanted = append(wanted, r.criteria(s))
	}
	if r.failed() {
		return false
	}
	r.matches = r.request.Selector(wanted)
	r.selected = &document.Node{Kind: schema.Map}
	r.selectedData = map[string]any{}
	for i, match := range r.matches {
		name := r.role.selections[i].key.Name
		hosts := r.hostsOf(match, r.role.selectsShared(name))
		r.selected.Add(name, hosts.node)
		r.selectedData[name] = hosts.data
	}
	return r.matches != nil
}

// selectsShared reports whether the role names the shared values of the hosts in a selection.
func (ro *Role) selectsShared(name string) bool { return ro.testedSelections.named[name].namesShared() }

// hostList has the hosts of a match for placeholders and for templates. Nothing changes them.
type hostList struct {
	node *document.Node
	data any
}

// hostsOf converts a match once for all hosts, which would otherwise take quadratic time.
func (r *renderer) hostsOf(match *inventory.Match, withShared bool) hostList {
	type key struct {
		match      *inventory.Match
		withShared bool
	}
	if known, ok := r.role.hostLists.Load(key{match, withShared}); ok {
		return known.(hostList)
	}

	hosts := hostList{node: match.Node()}
	if withShared {
		hosts.node = WithShared(match, r.sharedOn)
	}
	hosts.data = native(hosts.node)
	if !r.lacksShared { // each host has to report that
		r.role.hostLists.Store(key{match, withShared}, hosts)
	}
	return hosts
}

// criteria renders a selection. No criterion is ever left out, because that would select more hosts.
func (r *renderer) criteria(s selection) evaluate.Selection {
	out := evaluate.Selection{Name: "selections." + s.key.Name, Optional: s.optional, Labels: map[string]string{},
		Place: evaluate.Place{File: r.role.File, Line: s.key.Line, Column: s.key.Column}}
	criterion := func(e *expr) string {
		n := r.expand(e, nil, nil)
		isEmptyRole := e == s.role && n.Text == ""
		if !r.failed() && (!n.IsScalar() || isEmptyRole) {
			r.problems = append(r.problems, evaluate.Problem{Kind: document.RuleValue, Place: r.place(e.node),
				Message: out.Name + e.at + ": this is empty or not a text", Hint: "give the name of one role, or one value for the label"})
		}
		return n.Text
	}
	if s.role != nil {
		out.Role = criterion(s.role)
	}
	if s.labels != nil {
		for i, label := range s.labels.children {
			out.Labels[s.labels.node.Fields[i].Name] = criterion(label)
		}
	}
	return out
}

// selectedOrigin returns the origin of a part of a selection: the record of the selected host.
func (r *renderer) selectedOrigin(path []string) origin {
	for i, s := range r.role.selections {
		if len(path) < 2 || s.key.Name != path[0] {
			continue
		}
		position, _ := strconv.Atoi(path[1]) // a loop has made it
		host := r.matches[i].Hosts[position]
		name := "the host " + host.Name + " in the selection " + s.key.Name
		return origin{Place: evaluate.Place{File: host.File, Line: 1, Column: 1}, name: name}
	}
	return origin{Place: r.place(r.role.root.Get("selections")), name: "the selection"}
}
