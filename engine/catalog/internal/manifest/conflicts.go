package manifest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// CheckConflicts checks R7 across the roles of one host. named has the place where the host's record names each role.
func CheckConflicts(roles []*Role, named map[*Role]*document.Node, r *document.Report) {
	owners, packages := map[string]*Declared{}, packages{}
	eachResource(roles, func(ro *Role, d *Declared) {
		for _, key := range d.Owns {
			if o := owners[key]; o == nil {
				owners[key] = d
			} else if o.Role != d.Role {
				if !o.same(d) {
					r.At(named[ro], "R7", "", fmt.Sprintf("%s is declared by %s (%s:%d) and by %s (%s:%d)%s", key, o.Role, o.Pos.File, o.Node.Line, ro.Name, ro.File, d.Node.Line, o.difference(d)),
						"make the declarations equal, or keep only one; "+
							"if one role replaces the other, take that off the host")
				} else if Completes(&d.Resource, &o.Resource) {
					owners[key] = d
				}
				break
			}
		}
		if name, o := packages.other(d); o != nil && o.Role != d.Role { // architectures reports it within a role
			r.At(named[ro], "R7", "", fmt.Sprintf("package %s is declared with and without an architecture, by %s and %s", name, o.Role, d.Role), "declare it once")
		}
	})
	if len(roles) > 1 {
		for _, q := range quarrels(roles) {
			r.At(named[q.b.role], "R7", "", fmt.Sprintf("%s (%s:%d and %s:%d)", q.text, q.a.role.File, q.a.Node.Line, q.b.role.File, q.b.Node.Line),
				"declare them in one role, or narrow match")
		}
	}
	accountLinks(roles, r)
	ambiguousKeeps(roles, r)
	symlinkLoops(roles, r)
	removedFolders(roles, r)
	impossibleHomes(roles, r)
	contradictedModes(roles, r)
}

// report adds a finding about a field of the resource to the report of another file.
func (d *Declared) report(r *document.Report, n *document.Node, rule, field, message, hint string) {
	in := &document.Report{File: d.Pos.File, Resource: d.ID}
	in.At(n, rule, d.At(field), message, hint)
	r.Findings = append(r.Findings, in.Findings...)
}

// eachResource calls f with every resource of some roles.
func eachResource(roles []*Role, f func(*Role, *Declared)) {
	for _, ro := range roles {
		for i := range ro.Resources {
			f(ro, &ro.Resources[i])
		}
	}
}

// same reports whether two roles declare the same resource. It compares the records with their defaults filled in. A resource
// with a mistake counts as the same, because its own finding says what is wrong.
func (d *Declared) same(other *Declared) bool {
	agrees := bytes.Equal(d.Declared, other.Declared) || Completes(&d.Resource, &other.Resource) || Completes(&other.Resource, &d.Resource)
	return d.ID == other.ID && (len(d.Wrong) > 0 || len(other.Wrong) > 0 || agrees)
}

// installationField matters only while a package is installed. A role that leaves it out accepts the choice of another.
const installationField = "recommends"

// Completes reports whether a resource differs from another one only by a field for its installation, which the other leaves out.
func Completes(res, other *drift.Resource) bool {
	var fields, others map[string]json.RawMessage
	if !res.Traits().OwnsA(drift.Package) || json.Unmarshal(res.Declared, &fields) != nil || json.Unmarshal(other.Declared, &others) != nil {
		return false
	}
	if fields[installationField] == nil {
		return false
	}
	delete(fields, installationField)
	return maps.EqualFunc(fields, others, func(a, b json.RawMessage) bool { return bytes.Equal(a, b) })
}

// maxShown is the maximum length of a value that a message shows.
const maxShown = 60

// difference returns the fields in which two declarations of one resource differ, as the end of a message. It shows their
// values, unless a value is long or could be a secret.
func (d *Declared) difference(other *Declared) string {
	if d.ID != other.ID {
		return ""
	}
	var a, b map[string]json.RawMessage
	if json.Unmarshal(d.Declared, &a) != nil || json.Unmarshal(other.Declared, &b) != nil {
		return ""
	}
	all := maps.Clone(a)
	maps.Copy(all, b)
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if bytes.Equal(a[name], b[name]) {
			continue
		}
		part := name
		if f := d.Schema.Def.Field(name); f != nil && !f.Secret() && len(a[name])+len(b[name]) <= maxShown {
			part += " is " + cmp.Or(string(a[name]), "not given") + " and " + cmp.Or(string(b[name]), "not given")
		} else {
			part += " differs"
		}
		parts = append(parts, part)
	}
	return ": " + strings.Join(parts, ", ")
}

// accountFields are the fields that name users and groups, in the types with the check "accounts".
var accountFields = []struct {
	field string
	kind  drift.ThingKind
}{{"owner", drift.User}, {"user", drift.User}, {"group", drift.AccountGroup}, {"groups", drift.AccountGroup}}

// accountLinks checks R7 for accounts: what a host is to have belongs to no user or group that another resource removes, and no user is in a
// group that another resource takes the user out of.
func accountLinks(roles []*Role, r *document.Report) {
	removed := map[string]*Declared{}
	eachResource(roles, func(_ *Role, d *Declared) {
		if user, group := d.Node.Str("user"), d.Node.Str("group"); !d.present && d.Traits().Checks(drift.ConflictMembership) && user != "" && group != "" {
			removed[membership(user, group)] = d
		}
		if !d.present && (d.Schema.OwnsA(drift.User) || d.Schema.OwnsA(drift.AccountGroup)) {
			removed[string(d.Schema.Owns.Kind)+" "+d.Node.Str(d.Schema.Owns.Field)] = d
		}
	})
	if len(removed) == 0 {
		return
	}
	eachResource(roles, func(_ *Role, d *Declared) {
		if !d.Traits().Checks(drift.ConflictAccounts) {
			return // its user can be one of a database
		}
		for _, f := range accountFields {
			v := d.Node.Get(f.field)
			if v == nil || !d.present {
				continue
			}
			for _, n := range append([]*document.Node{v}, v.Items...) {
				what := []string{string(f.kind) + " " + n.Text}
				if d.Schema.OwnsA(drift.User) && f.kind == drift.AccountGroup {
					what = append(what, membership(d.Node.Str("name"), n.Text))
				}
				for _, what := range what {
					if by := removed[what]; by != nil && n.Kind == schema.String {
						d.report(r, n, "R7", f.field, fmt.Sprintf("the %s is declared absent (%s:%d)", what, by.Pos.File, by.Node.Line),
							"name another "+string(f.kind)+", or declare this resource absent too")
					}
				}
			}
		}
	})
}

func membership(user, group string) string { return "membership " + user + "#" + group }

// removedFolders finds what a host is to have in a directory that another resource removes with everything in it.
func removedFolders(roles []*Role, r *document.Report) {
	removed := map[string]*Declared{}
	eachResource(roles, func(_ *Role, d *Declared) {
		if force := d.interpreted("force"); force != nil && force.Text == "true" && d.Path != "" && !d.present && d.Schema.OwnsA(drift.Directory) {
			removed[d.Path] = d
		}
	})
	if len(removed) == 0 {
		return
	}
	eachResource(roles, func(_ *Role, d *Declared) {
		for dir := d.Path; d.present && len(dir) > 1; {
			dir = path.Dir(dir)
			if by := removed[dir]; by != nil {
				d.report(r, d.Node.Get("path"), "R7", "path", fmt.Sprintf("the directory %s is removed recursively (%s:%d)", dir, by.Pos.File, by.Node.Line),
					"declare the directory present, or this resource absent too")
				return
			}
		}
	})
}

// impossibleHomes finds the users with create_home whose home, or a parent of it, is declared absent or as a regular file.
func impossibleHomes(roles []*Role, r *document.Report) {
	eachResource(roles, func(_ *Role, user *Declared) {
		home := declares.HomeOf(&user.Resource)
		if home == "" {
			return
		}
		for _, ro := range roles {
			for dir := home; dir != "/"; dir = path.Dir(dir) {
				i, declared := ro.owns["path "+dir]
				if !declared {
					continue
				}
				if by := &ro.Resources[i]; !by.present || by.Schema.OwnsA(drift.File) && by.LinkTarget() == "" {
					user.report(r, user.Node.Get("home"), "R7", "home", fmt.Sprintf("the home cannot be created, because of %s (%s:%d)", by.ID, by.Pos.File, by.Node.Line),
						"name another home, or leave create_home out")
				}
			}
		}
	})
}

// symlinkLoops finds symlinks that lead to each other, and so nowhere.
func symlinkLoops(roles []*Role, r *document.Report) {
	targets := map[string]string{} // of the links, by path
	eachResource(roles, func(_ *Role, d *Declared) {
		if target := d.Node.Str("target"); target != "" && d.Traits().Reads("target") && d.Path != "" && d.present && d.right("target") {
			if !path.IsAbs(target) {
				target = path.Join(path.Dir(d.Path), target)
			}
			targets[d.Path] = path.Clean(target)
		}
	})
	eachResource(roles, func(_ *Role, d *Declared) {
		if targets[d.Path] != "" && isEndless(targets, d.Path) {
			d.report(r, d.Node.Get("target"), document.RuleValue, "target", "the symlinks form a loop", "point one of them to a file or a directory")
		}
	})
}

// isEndless reports whether a path never ends if one follows the links.
func isEndless(targets map[string]string, p string) bool {
	for range 40 { // the kernel follows no more
		link := p
		for link != "/" && targets[link] == "" {
			link = path.Dir(link)
		}
		if link == "/" {
			return false
		}
		p = path.Join(targets[link], strings.TrimPrefix(p, link))
	}
	return true
}
