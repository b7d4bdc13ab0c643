package expand

import (
	"slices"
	"strconv"

	"gyrum.ai/engine/catalog/internal/inventory"
	"gyrum.ai/engine/catalog/internal/layers"
	"gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// sharedField is the field of a host that has the values of the base role. Only a role that names
// it gets it, so that a loop over a host or its digest keeps its result.
const sharedField = "values"

// UndeclaredShared is the hint for a shared value that does not exist.
const UndeclaredShared = "declare it under values in the base role, host, which must be written in YAML"

// CompileBase compiles only the values of the base role, so that the roles which read them do not
// depend on its resources. root is nil if it has none. The result is nil if there is an error.
func CompileBase(name string, root *document.Node, l *manifest.Loader, r *document.Report) *Role {
	declarations := (&document.Node{Kind: schema.Map}).Add("role", document.StringNode(name))
	declarations.Add("version", &document.Node{Kind: schema.Int, Text: "1"})
	declarations.Add("resources", &document.Node{Kind: schema.List})
	declarations.Add("values", root.Get("values")).Add("constraints", root.Get("constraints"))
	return Compile(name, declarations, nil, l, r)
}

// Shared has the values of the base role on one host. It is safe for concurrent use.
type Shared struct {
	by *renderer
	// IsInvalid is set if a value is wrong or missing. Only Trace goes on then.
	IsInvalid bool
}

// Share returns the values of the base role, which is nil if it has errors, with the settings of a
// request.
func Share(base *Role, q Request) *Shared {
	if base == nil {
		empty := &Role{root: &document.Node{}, values: ofKind(schema.Map)}
		return &Shared{by: empty.renderer(Request{Settings: &layers.Setting{}}), IsInvalid: true}
	}
	r := base.renderer(q)
	return &Shared{by: r, IsInvalid: r.failed()}
}

// Values returns the values as the host's own roles read them.
func (s *Shared) Values() *document.Node { return s.by.values }

// WithShared returns the selected hosts with their values, but without their secret references.
func WithShared(m *inventory.Match, of func(host string) *Shared) *document.Node {
	hosts := m.Node().Clone()
	for i, h := range m.Hosts {
		hosts.Items[i].Add(sharedField, withoutSecrets(of(h.Name).Values()))
	}
	return hosts
}

func withoutSecrets(values *document.Node) *document.Node {
	isSecret := func(n *document.Node) bool { return n.Get("secret_ref") != nil }
	public := values.Clone()
	each(public, func(n *document.Node) {
		n.Items = slices.DeleteFunc(n.Items, isSecret)
		n.Fields = slices.DeleteFunc(n.Fields, func(f document.Field) bool { return isSecret(f.Value) })
	})
	return public
}

// recordDecl declares what a role can read of its own host, or of a selected one. base is nil if
// the values of the base role are unknown.
func recordDecl(base *Role, scope string) *decl {
	shared := *anything
	if base != nil {
		shared = *base.values
	}
	shared.sharedBy = scope

	record := hostDecl(inventory.Readable())
	record.fields[sharedField] = &shared // not in names, which a loop over the host would reach
	return record
}

// namesShared reports whether the role names the shared values at or below a slot, which may be nil.
func (p *slot) namesShared() bool {
	if p == nil {
		return false
	}
	for _, part := range p.named {
		if part.namesShared() {
			return true
		}
	}
	return p.decl.sharedBy != "" || p.unnamed.namesShared()
}

// nameShared names the shared values of the hosts among some slots, also of those in selections.
func (all slots) nameShared() {
	for _, p := range all {
		switch {
		case p.decl == nil:
		case p.decl.isHost():
			slots{p}.below(sharedField)
		case p.decl.hasHosts():
			slots{p}.entries().nameShared()
		}
	}
}

func (d *decl) isHost() bool {
	return d != nil && d.fields[sharedField] != nil && d.fields[sharedField].sharedBy != ""
}

// hasHosts reports whether a declaration is a selection, or the mapping of all selections.
func (d *decl) hasHosts() bool {
	for _, field := range d.fields {
		if field.item.isHost() {
			return true
		}
	}
	return d.item.isHost()
}

// sharedOn returns the shared values of a host, and notes whether they are usable.
func (r *renderer) sharedOn(host string) *Shared {
	shared := r.request.Shared(host)
	r.lacksShared = r.lacksShared || shared.IsInvalid
	return shared
}

// inShared returns the host in whose shared values a datum is, and its path in the base role. The
// path is nil for any other datum.
func (r *renderer) inShared(d datum) (host string, path []string) {
	switch {
	case !d.isValue() || d.path[0] == "values":
		return "", nil
	case d.path[0] == scopeHost:
		return r.request.HostName, d.path[1:]
	}
	position, _ := strconv.Atoi(d.path[2]) // a loop has made it
	return r.selected.Get(d.path[1]).Items[position].Str("name"), d.path[3:]
}

// isValue reports whether a datum is among the values of the role or the shared ones of a host.
func (d datum) isValue() bool {
	if len(d.path) == 0 {
		return false
	}
	at := 0
	switch d.path[0] {
	case scopeHost:
		at = 1
	case scopeSelection:
		at = 3 // after the name of the selection and the index of the host
	}
	return at < len(d.path) && d.path[at] == sharedField
}
