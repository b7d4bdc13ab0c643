package catalog

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"gyrum.ai/engine/drift"
)

// role is the decoded manifest of a role.
type role struct {
	file        string
	name        string
	version     int64
	versionAt   *node // nil when there is none
	description string
	requires    []*node
	excludes    []*node
	resources   []declared
	// lost lists the items that could not be decoded as resources.
	lost []lost
	// sources lists the files that the role was read from.
	sources []string
	// partial is true if the role is in CUE and its resources are unknown, because they depend on a host.
	partial bool
	owns    map[string]int // the index of the owning resource, by ownership key
	// files holds the paths of the files that the role declares as present. firstPackage is the index of the first
	// package that it declares as present.
	files        map[string]bool
	hasPackage   bool
	firstPackage int
}

// declared is one resource of a role.
type declared struct {
	drift.Resource
	typ  *typeDef
	node *node
	// index is the resource's place in the manifest's list.
	index int
	// owns lists the keys of what only one resource of a host may own: a path, a package, a unit, or the id of a
	// command.
	owns []string
	// path is the cleaned path of a file, directory or env.
	path string
	// unitFile is the cleaned value of unit_file.
	unitFile string
	present  bool
	// wrong lists the fields that have a finding, as paths below the resource. A resource with a wrong field is kept
	// only so that other resources can be checked against it.
	wrong []string
}

// right reports whether a field, such as mode or restart_on[0], has no finding. A missing field counts as right.
func (d *declared) right(field string) bool { return right(d.wrong, field) }

func right(wrong []string, field string) bool {
	return !slices.ContainsFunc(wrong, func(at string) bool {
		rest, of := strings.CutPrefix(at, "."+field)
		return of && (rest == "" || rest[0] == '.' || rest[0] == '[')
	})
}

// lost is an item that could not be decoded as a resource. Once it is corrected, it may be what another resource names
// in unit_file or restart_on. name is its path, name or id.
type lost struct {
	typ  *typeDef // empty when the type is unknown
	name string
}

// lose records an item that could not be decoded as a resource.
func (ro *role) lose(n *node) {
	typ := definitions.find(n.str("type"))
	for _, key := range []string{"path", "name", "id"} {
		if name := n.str(key); name != "" {
			ro.lost = append(ro.lost, lost{typ, cleanID(name)})
		}
	}
	if typ.Name == "" || typ.OwnsA(drift.Package) {
		ro.lost = append(ro.lost, lost{typ, ""})
	}
}

// mayBe reports whether an item that could not be decoded may be the resource that another one needs. is selects the
// type. An empty name stands for any package.
func (ro *role) mayBe(is func(*typeDef) bool, name string) bool {
	return slices.ContainsFunc(ro.lost, func(l lost) bool { return (l.typ.Name == "" || is(l.typ)) && l.name == name })
}

// at returns the path of a field of the resource, such as resources[3].mode.
func (d *declared) at(field string) string {
	return strings.TrimSuffix("resources["+strconv.Itoa(d.index)+"]."+field, ".")
}

// readRole reads the manifest of a role.
func (c *Catalog) readRole(name string) (*role, []Finding) {
	if c.inCUE[name] {
		m := c.partial()[name]
		return m.role, m.findings
	}
	n, r := c.dir.parse(c.roleFile(name))
	if n == nil {
		return nil, r.findings
	}
	return c.loader.decodeRole(name, n, r)
}

// decodeRole checks and decodes a role manifest, whatever it was written in.
func (l *loader) decodeRole(name string, n *node, r *report) (*role, []Finding) {
	ck := &checker{report: r}
	ck.structure(n, definitions.Role, "")
	stem(r, n, "role", name)
	ro := &role{file: r.file, sources: []string{r.file}, name: name, description: n.str("description"), requires: n.strings("requires"), excludes: n.strings("mutually_exclusive"), owns: map[string]int{}, files: map[string]bool{}}
	if v := n.get("version"); v != nil && v.kind == kindInt {
		ro.versionAt = v
		ro.version, _ = strconv.ParseInt(v.text, 0, 64)
	}
	unique(r, "requires", ro.requires)
	unique(r, "mutually_exclusive", ro.excludes)
	list := n.get("resources")
	if list == nil || list.kind != kindList {
		return ro, r.findings
	}
	d := &decoder{checker: ck, catalog: l, role: ro, sources: sync.OnceValue(func() *sources { return l.dir.openSources(name) })}
	ro.resources = make([]declared, 0, len(list.items))
	ahead := d.ahead(list.items)
	overrides := d.overrides(list.items)
	for i, item := range list.items {
		if overrides.has(item) {
			continue
		}
		for items := []*node{item}; len(items) > 0; items = items[1:] {
			var res declared
			ok := ahead != nil && items[0] == item
			if ok {
				res = ahead[i]
			} else {
				res, ok = d.resource(items[0], i)
			}
			if !ok {
				ro.lose(items[0])
				continue
			}
			ro.add(res, r)
			items = append(items, overrides.amend(d.within(&res))...)
		}
	}
	architectures(ro, r)
	for _, q := range quarrels([]*role{ro}) {
		r.at(q.b.node, "R7", q.b.at(""), q.text, fmt.Sprintf("line %d declares %s; keep one, or narrow match", q.a.node.line, q.a.ID))
	}
	return ro, r.findings
}

// share is how many resources are decoded in one go.
const share = 100

// ahead decodes the items of a long list with all processors. It returns nil if one of them has a finding. They are decoded in their
// order then, as the limit of findings needs it.
func (d *decoder) ahead(items []*node) []declared {
	if len(items) <= share {
		return nil
	}
	all := make([]declared, len(items))
	var found atomic.Bool
	parallel((len(items)+share-1)/share, func(part int) {
		own := *d
		own.checker = &checker{report: &report{file: d.file}}
		for i := part * share; i < min(len(items), (part+1)*share) && !found.Load(); i++ {
			var ok bool
			if all[i], ok = own.resource(items[i], i); !ok || len(own.findings) > 0 {
				found.Store(true)
			}
		}
	})
	if found.Load() {
		return nil
	}
	return all
}

// add appends a resource to the role. It reports a resource that owns what an earlier one owns (R7).
func (ro *role) add(res declared, r *report) {
	at := len(ro.resources)
	ro.resources = append(ro.resources, res)
	switch {
	case !res.present:
	case res.typ.declaresContent():
		ro.files[res.path] = true
	case res.typ.OwnsA(drift.Package) && !ro.hasPackage:
		ro.hasPackage, ro.firstPackage = true, res.index
	}
	for _, key := range res.owns {
		first, twice := ro.owns[key]
		if !twice {
			ro.owns[key] = at
			continue
		}
		other := &ro.resources[first]
		r.at(res.node, "R7", res.at(""), key+" is declared twice", fmt.Sprintf("line %d declares %s; keep one", other.node.line, other.ID))
		break
	}
}

// packages holds the first package of each name. A name with an architecture has its own entry.
type packages map[string]*declared

// other records a package. It returns the package of the same name that conflicts with it (R7): one of the two names an
// architecture and the other does not.
func (p packages) other(d *declared) (name string, same *declared) {
	if !d.typ.OwnsA(drift.Package) {
		return "", nil
	}
	name, _, specific := strings.Cut(strings.TrimPrefix(d.ID, d.Type+":"), ":")
	mine, others := name, name+":"
	if specific {
		mine, others = others, mine
	}
	if p[mine] == nil {
		p[mine] = d
	}
	return name, p[others]
}

// architectures checks R7 for the packages of one role.
func architectures(ro *role, r *report) {
	seen := packages{}
	for i := range ro.resources {
		d := &ro.resources[i]
		if name, o := seen.other(d); o != nil {
			r.resource = d.ID
			r.at(d.node, "R7", d.at(""), "package "+name+" is declared with and without an architecture", fmt.Sprintf("line %d declares %s; keep one", o.node.line, o.ID))
			r.resource = ""
		}
	}
}

// loader decodes the roles of one catalog.
type loader struct {
	dir      *directory
	reserved []string            // directories in which no resource may name a path
	own      map[string]*typeDef // the custom types
	declined map[string]string   // why a custom type cannot be used
}
