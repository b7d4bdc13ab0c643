package catalog

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/internal/systemdpath"
)

// roleLinks checks what one role declares about other roles, independent of any host: requires, mutually_exclusive, the
// closed list of roles, and unit_file. of has the manifests of a host's roles; it is nil if there is no host.
func (c *Catalog) roleLinks(ro *role, rec *catalogRecord, of map[string]*role) []Finding {
	r := &report{file: ro.file}
	for i, n := range ro.requires {
		at := fmt.Sprintf("requires[%d]", i)
		if c.known(r, n, "R4", at) && ro.name == BaseRole {
			r.at(n, "R4", at, "the base role requires nothing; every host carries it first", "delete requires")
		}
	}
	for i, n := range ro.excludes {
		at := fmt.Sprintf("mutually_exclusive[%d]", i)
		switch {
		case !c.known(r, n, "R5", at):
		case n.text == ro.name:
			r.at(n, "R5", at, "a role cannot exclude itself", "delete it")
		case n.text == BaseRole || ro.name == BaseRole:
			r.at(n, "R5", at, "the base role is on every host and cannot be excluded", "delete it")
		case slices.ContainsFunc(ro.requires, func(q *node) bool { return q.text == n.text }):
			r.at(n, "R5", at, n.text+" is required and excluded", "delete one of the two")
		}
	}
	if rec.closed && !rec.listed[ro.name] {
		r.add(1, 1, "R2", "", "the role "+ro.name+" is not in the closed list of "+catalogFile, "add "+ro.name+" to roles there, or delete the manifest")
	}
	for i := range ro.resources {
		if d := &ro.resources[i]; d.unitFile != "" {
			r.resource = d.ID
			c.unitFile(r, ro, d, of)
		}
	}
	return r.findings
}

// unitFile checks R8. A unit_file must be declared as a file by this role or by a role that it requires. Or it must be
// a packaged unit with a package resource before it.
func (c *Catalog) unitFile(r *report, ro *role, d *declared, of map[string]*role) {
	packaged := systemdpath.Packaged(d.unitFile)
	// An item that could not be decoded has its own finding. It may be the declaration that is missing here.
	lost := func(ro *role) bool {
		return ro.mayBe((*typeDef).declaresContent, d.unitFile) || packaged && ro.mayBe(func(t *typeDef) bool { return t.OwnsA(drift.Package) }, "")
	}
	if ro.files[d.unitFile] || packaged && ro.hasPackage && ro.firstPackage < d.index || lost(ro) {
		return
	}
	for _, n := range ro.requires {
		if !has(c.roles, n.text) {
			continue
		}
		other := of[n.text]
		if other == nil && (of == nil || !c.inCUE[n.text]) {
			other, _ = c.role(n.text)
		}
		if other == nil || other.partial || other.files[d.unitFile] || packaged && other.hasPackage || lost(other) {
			return // an unreadable manifest has its own finding
		}
	}
	n := d.node.get("unit_file")
	if packaged {
		r.at(n, "R8", d.at("unit_file"), "no package comes before this unit that could bring "+d.unitFile, "declare the package before the unit, here or in a role that this one requires")
		return
	}
	r.at(n, "R8", d.at("unit_file"), d.unitFile+" is declared by no file resource of this role or of one it requires", "declare a file with this path, or name a unit in /lib/systemd/system that a package brings")
}

// catalogLinks checks that the roles in catalog.yaml have manifests.
func (c *Catalog) catalogLinks(rec *catalogRecord) []Finding {
	r := &report{file: catalogFile}
	for i, n := range rec.roles {
		c.known(r, n, "R2", fmt.Sprintf("roles[%d]", i))
	}
	for i, n := range rec.defaults {
		c.known(r, n, "R1", fmt.Sprintf("defaults[%d]", i))
	}
	for i, n := range rec.enforce {
		c.known(r, n, "R1", fmt.Sprintf("enforce[%d]", i))
	}
	return r.findings
}

// hostLinks checks the roles of one host together: R4, R5, R7 across roles, and R9.
func (c *Catalog) hostLinks(h *host, uses []use, roles map[string]*role, r *report) {
	carried := map[string]bool{}
	for _, u := range uses {
		carried[u.name] = true
	}
	var readable []*role
	named := map[*role]*node{}
	for _, u := range uses {
		ro := roles[u.name]
		if ro == nil {
			continue
		}
		for _, n := range ro.requires {
			if !carried[n.text] && has(c.roles, n.text) {
				message, hint := "the role %s (%s) requires %s, which this host does not carry", "add "+n.text+" to roles"
				if slices.ContainsFunc(h.deactivate, func(off *node) bool { return off.text == n.text }) {
					message, hint = "the role %s (%s) requires %s, which this host deactivates", "take "+n.text+" out of deactivate, or deactivate "+u.name+" too"
				}
				r.at(u.at, "R4", "", fmt.Sprintf(message, u.name, u.from, n.text), hint)
			}
		}
		for _, n := range ro.excludes {
			if carried[n.text] && n.text != u.name {
				r.at(u.at, "R5", "", fmt.Sprintf("the roles %s and %s exclude each other (%s:%d)", u.name, n.text, ro.file, n.line), "take one of them off this host")
			}
		}
		readable, named[ro] = append(readable, ro), u.at
	}
	checkConflicts(readable, named, r)
	if len(readable) == len(uses) { // the resources of an unreadable manifest are unknown; it has its own finding
		checkInputs(h.name, readable, r)
	}
}

// checkConflicts checks R7 across the roles of one host. named has the place where the host's record names each role.
func checkConflicts(roles []*role, named map[*role]*node, r *report) {
	owners, packages := map[string]*declared{}, packages{}
	eachResource(roles, func(ro *role, d *declared) {
		for _, key := range d.owns {
			if o := owners[key]; o == nil {
				owners[key] = d
			} else if o.Role != d.Role {
				if !o.same(d) {
					r.at(named[ro], "R7", "", fmt.Sprintf("%s is declared by %s (%s:%d) and by %s (%s:%d)%s", key, o.Role, o.Pos.File, o.node.line, ro.name, ro.file, d.node.line, o.difference(d)),
						"declare it in one role, and let the other require that")
				}
				break
			}
		}
		if name, o := packages.other(d); o != nil && o.Role != d.Role { // architectures reports it within a role
			r.at(named[ro], "R7", "", fmt.Sprintf("package %s is declared with and without an architecture, by %s and %s", name, o.Role, d.Role), "declare it once")
		}
	})
	if len(roles) > 1 {
		for _, q := range quarrels(roles) {
			r.at(named[q.b.role], "R7", "", fmt.Sprintf("%s (%s:%d and %s:%d)", q.text, q.a.role.file, q.a.node.line, q.b.role.file, q.b.node.line),
				"declare them in one role, or narrow match")
		}
	}
	accountLinks(roles, r)
	symlinkLoops(roles, r)
	removedFolders(roles, r)
}

// checkInputs checks R9: restart_on, reload_on and run_on name resources of the host.
func checkInputs(host string, roles []*role, r *report) {
	ids := map[string]bool{}
	eachResource(roles, func(_ *role, d *declared) { ids[d.ID] = true })
	eachResource(roles, func(_ *role, d *declared) {
		for _, field := range inputFields {
			for j, n := range d.node.list(field) {
				id, item := cleanID(n.text), fmt.Sprintf("%s[%d]", field, j)
				typ, name, _ := strings.Cut(id, ":")
				lost := func(ro *role) bool { return ro.mayBe(func(t *typeDef) bool { return t.Name == typ }, name) }
				if !ids[id] && !IsPattern(id) && d.right(item) && !slices.ContainsFunc(roles, lost) {
					d.report(r, n, "R9", item, fmt.Sprintf("%s is no resource of the host %s", clip(n.text), host),
						cmp.Or(didYouMean(id, restartable(ids)), "name a "+restartOn()+" of a role that the host carries"))
				}
			}
		}
	})
}

// report adds a finding about a field of the resource to the report of another file.
func (d *declared) report(r *report, n *node, rule, field, message, hint string) {
	in := &report{file: d.Pos.File, resource: d.ID}
	in.at(n, rule, d.at(field), message, hint)
	r.findings = append(r.findings, in.findings...)
}

// eachResource calls f with every resource of some roles.
func eachResource(roles []*role, f func(*role, *declared)) {
	for _, ro := range roles {
		for i := range ro.resources {
			f(ro, &ro.resources[i])
		}
	}
}

// removedFolders finds what a host is to have in a directory that another resource removes with everything in it.
func removedFolders(roles []*role, r *report) {
	removed := map[string]*declared{}
	eachResource(roles, func(_ *role, d *declared) {
		if force := d.node.get("force"); force != nil && force.text == "true" && d.path != "" && !d.present && d.typ.OwnsA(drift.Directory) {
			removed[d.path] = d
		}
	})
	if len(removed) == 0 {
		return
	}
	eachResource(roles, func(_ *role, d *declared) {
		for dir := d.path; d.present && len(dir) > 1; {
			dir = path.Dir(dir)
			if by := removed[dir]; by != nil {
				d.report(r, d.node.get("path"), "R7", "path", fmt.Sprintf("the directory %s is removed with everything in it (%s:%d)", dir, by.Pos.File, by.node.line),
					"declare the directory present, or this resource absent too")
				return
			}
		}
	})
}

// symlinkLoops finds symlinks that lead to each other, and so nowhere.
func symlinkLoops(roles []*role, r *report) {
	targets := map[string]string{} // of the links, by path
	eachResource(roles, func(_ *role, d *declared) {
		if target := d.node.str("target"); target != "" && d.path != "" && d.present && d.right("target") {
			if !path.IsAbs(target) {
				target = path.Join(path.Dir(d.path), target)
			}
			targets[d.path] = path.Clean(target)
		}
	})
	eachResource(roles, func(_ *role, d *declared) {
		if targets[d.path] != "" && isEndless(targets, d.path) {
			d.report(r, d.node.get("target"), RuleValue, "target", "the link leads to other links, and they lead in a circle", "let one of them lead to a file or a directory")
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

// restartable returns the ids that restart_on, reload_on and run_on may name, sorted.
func restartable(ids map[string]bool) []string {
	var out []string
	for id := range ids {
		if typ, _, _ := strings.Cut(id, ":"); slices.Contains(definitions.RestartOn, typ) {
			out = append(out, id)
		}
	}
	slices.Sort(out)
	return out
}

// restartOn returns the types that these fields may name, as text for a sentence.
func restartOn() string {
	last := len(definitions.RestartOn) - 1
	return strings.Join(definitions.RestartOn[:last], ", ") + " or " + definitions.RestartOn[last]
}
