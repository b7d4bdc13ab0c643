package catalog

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/engine/drift"
)

// manifest is a role in CUE, evaluated for one host. The role is nil when it cannot be used.
type manifest struct {
	role     *role
	findings []Finding
}

// source returns a role in CUE with its files. They are read once.
func (c *Catalog) source(name string) (*source, []Finding) {
	return c.sources.get(name, func(name string) (*source, []Finding) { return readSource(c.dir, name) })
}

// withoutHost evaluates all roles in CUE as far as they do not depend on a host.
func (c *Catalog) withoutHost() map[string]*manifest {
	names := slices.Sorted(maps.Keys(c.inCUE))
	out := map[string]*manifest{}
	var tasks []evaluate.Task
	for _, name := range names {
		s, found := c.source(name)
		if s == nil {
			out[name] = &manifest{findings: found}
			continue
		}
		tasks = append(tasks, evaluate.Task{Source: s.Source, Partial: true})
	}
	for i, result := range c.evaluate([]evaluate.Host{{Name: c.absolute(rolesDir), Tasks: tasks}})[0] {
		name := tasks[i].Source.Role
		out[name] = c.manifest(name, nil, result)
	}
	return out
}

func (c *Catalog) absolute(name string) string {
	if abs, err := filepath.Abs(c.path); err == nil {
		return filepath.Join(abs, name)
	}
	return filepath.Join(c.path, name)
}

// evaluate asks the evaluator, if there is one.
func (c *Catalog) evaluate(hosts []evaluate.Host) [][]evaluate.Result {
	if c.evaluator != nil {
		return c.evaluator.Evaluate(hosts)
	}
	out := make([][]evaluate.Result, len(hosts))
	for i, h := range hosts {
		for _, t := range h.Tasks {
			out[i] = append(out[i], evaluate.Result{Problems: []evaluate.Problem{{Kind: RuleRole, Message: "this program cannot read roles in CUE",
				Place: evaluate.Place{File: c.roleFile(t.Source.Role), Line: 1, Column: 1}}}})
		}
	}
	return out
}

// evaluated evaluates the roles in CUE that some hosts carry. uses has the roles of each host. Each of the returned functions decodes
// the manifests of one host, by role: decoded, they take ten times the memory.
func (c *Catalog) evaluated(hosts []*host, uses [][]use, rec *catalogRecord) []func() map[string]*manifest {
	out := make([]func() map[string]*manifest, len(hosts))
	ask := make([]evaluate.Host, len(hosts))
	places := make([][]*valuesOf, len(hosts))
	failed := make([]map[string]*manifest, len(hosts))
	for i, h := range hosts {
		failed[i] = map[string]*manifest{}
		for _, u := range uses[i] { // none if the record cannot be used
			if !c.inCUE[u.name] {
				continue
			}
			s, found := c.source(u.name)
			values := c.settings(h, rec, u.name)
			values.conflicts(h.name, h.file, "values."+u.name, &found)
			if s == nil || HasErrors(found) {
				failed[i][u.name] = &manifest{findings: found}
				continue
			}
			t := evaluate.Task{Source: s.Source}
			if len(values.fields) > 0 {
				t.Values = values.merged().json()
			}
			if s.host {
				t.Host = hostObject(h)
			}
			ask[i].Name, ask[i].Tasks = c.absolute(h.file), append(ask[i].Tasks, t)
			of := &valuesOf{host: h, use: u, settings: values, notations: values.notations("values." + u.name)}
			places[i] = append(places[i], of)
			for _, n := range of.notations {
				t.Values = values.merged().quoting(n.node).json()
				ask[i].Tasks = append(ask[i].Tasks, t)
			}
		}
	}
	results := c.evaluate(ask)
	for i := range hosts {
		out[i] = func() map[string]*manifest {
			all := maps.Clone(failed[i])
			rest := results[i]
			for _, of := range places[i] {
				m := c.manifest(of.use.name, of, rest[0])
				for j, n := range of.notations {
					if !of.settings.secret(of.use.name) { // a finding would quote it
						m.findings = append(m.findings, n.check(rest[0], rest[1+j])...)
					}
				}
				all[of.use.name], rest = m, rest[1+len(of.notations):]
			}
			return all
		}
	}
	return out
}

// valuesOf has the values of one role on one host, with what set them.
type valuesOf struct {
	host     *host
	use      use
	settings *setting
	// notations each have a task, after that of the role.
	notations []notation
}

// manifest decodes the result of an evaluation. of is nil for a role without a host.
func (c *Catalog) manifest(name string, of *valuesOf, result evaluate.Result) *manifest {
	r := &report{file: c.roleFile(name)}
	secret := of != nil && of.settings.secret(name) // the line that sets it has a finding
	for _, p := range result.Problems {
		if !secret || len(p.Path) > 0 { // CUE quotes values in what it says about the role itself
			of.report(r, name, p)
		}
	}
	if len(result.Problems) > 0 {
		return &manifest{findings: r.findings}
	}
	n := fromJSON(result.Manifest)
	if n == nil {
		r.add(1, 1, RuleRole, "", "the manifest of the role cannot be read", "")
		return &manifest{findings: r.findings}
	}
	for name, at := range result.Fields {
		if f := n.get(name); f != nil && at.File == r.file {
			f.place(at.Line, at.Column)
		}
	}
	if list := n.get("resources"); list != nil {
		for i, item := range list.items {
			if i < len(result.Places) && result.Places[i].File == r.file {
				item.place(result.Places[i].Line, result.Places[i].Column)
			}
		}
	} else if result.Incomplete {
		n.add("resources", &node{kind: kindList, line: 1, column: 1})
	}
	ro, found := c.loader.decodeRole(name, n, r)
	ro.partial = result.Incomplete
	if s, _ := c.source(name); s != nil {
		ro.sources = s.files
	}
	if of != nil {
		if secret {
			found = slices.DeleteFunc(found, func(f Finding) bool { return f.Rule == "R11" })
		}
		for i := range found {
			found[i].Hint = strings.TrimPrefix(found[i].Hint+"; seen with the values of host "+of.host.name, "; ")
		}
	}
	return &manifest{ro, found}
}

// place gives a node and everything in it a position.
func (n *node) place(line, column int) {
	n.line, n.column = line, column
	for _, item := range n.items {
		item.place(line, column)
	}
	for i := range n.fields {
		n.fields[i].line, n.fields[i].column = line, column
		n.fields[i].value.place(line, column)
	}
}

// report adds a finding for a problem. A wrong value is reported where the host or a group sets it; the hint quotes the role.
func (of *valuesOf) report(r *report, role string, p evaluate.Problem) {
	says := fmt.Sprintf("%s:%d", p.File, p.Line)
	if p.Rule != "" {
		says += " wants " + p.Rule
	}
	if of == nil || len(p.Path) == 0 {
		message := cmp.Or(p.Message, strings.Join(p.Path, ".")+" does not fit")
		r.addIn(p.File, p.Line, p.Column, p.Kind, strings.Join(p.Path, "."), message, p.Hint)
		return
	}
	if p.Path[0] == "host" {
		of.missingFact(r, role, p)
		return
	}
	at := "values." + role
	in, found := of.settings.at(p.Path[1:])
	for i, name := range p.Path[1:] {
		if list, is := of.settings.at(p.Path[1 : i+1]); is && list.node != nil && list.node.kind == kindList {
			at += "[" + name + "]"
			if n, err := strconv.Atoi(name); err == nil && n < len(list.node.items) && i == len(p.Path)-2 {
				in, found = &setting{node: list.node.items[n], layer: list.layer, file: list.file}, true
			}
			continue
		}
		at = join(at, name)
	}
	pos := drift.Position{File: of.host.file, Line: of.use.at.line, Column: of.use.at.column}
	if own := of.host.record.get("values").get(role); !found && p.Kind == RuleMissing && len(p.Path) == 2 {
		if own != nil { // a group that sets other values has no part in it
			pos = drift.Position{File: of.host.file, Line: own.line, Column: own.column}
		}
	} else if in.node != nil {
		pos = in.position()
	}
	var message string
	hint := says
	switch {
	case p.Kind == RuleUnknown && len(p.Path) == 1:
		message, hint = "the role "+role+" takes no values", "declare them under values in "+p.File+", or delete them"
	case p.Kind == RuleUnknown:
		known := strings.Split(p.Hint, ", ")
		message = "the role " + role + " has no such value"
		if hint = didYouMean(p.Path[len(p.Path)-1], known); hint == "" && p.Hint != "" {
			hint = "the values here are " + p.Hint
		}
	case p.Kind == RuleMissing:
		message = "the value is missing"
	case found && p.Kind == RuleType && in.node.kind != kindFloat: // 80.5 is a number, and so is what the role wants
		message = "this is " + in.node.kind.article() + ", which the role does not take"
	case !found || in.node.kind == kindMap || in.node.kind == kindList || secretValue(p.Path[len(p.Path)-1], in.node.text):
		message = "this value is not allowed"
	default:
		message = clip(in.node.text) + " is not allowed"
	}
	r.addIn(pos.File, pos.Line, pos.Column, p.Kind, at, at+": "+message, hint)
}

// missingFact reports something that a role reads of its host and that the host's record does not have.
func (of *valuesOf) missingFact(r *report, role string, p evaluate.Problem) {
	n, hint := of.host.record, "write it into the record of the host"
	if known := factsBeside(p.Path[1:]); known != nil {
		hint = cmp.Or(didYouMean(p.Path[len(p.Path)-1], known), "there are "+strings.Join(known, ", "))
		r.addIn(p.File, p.Line, p.Column, RuleUnknown, "", strings.Join(p.Path, ".")+": no host has this field", hint)
		return
	}
	if len(p.Path) > 1 {
		n = cmp.Or(n.get(p.Path[1]), n)
		if p.Path[1] == "machine" {
			hint = "run gyrum adopt --machine on the host"
		}
	}
	what := strings.Join(p.Path[1:], ".")
	r.addIn(of.host.file, n.line, n.column, RuleMissing, what, fmt.Sprintf("%s: the role %s reads it (%s:%d)", what, role, p.File, p.Line), hint)
}

// factsBeside returns the fields that a role can read in place of one that no record can have. It returns nil if a record can have it.
func factsBeside(path []string) []string {
	within := &alt{Kind: "struct"}
	for _, name := range []string{"name", "labels", "machine"} {
		within.Fields = append(within.Fields, *definitions.Host.field(name))
	}
	for _, name := range path {
		if len(within.Fields) == 0 {
			return nil // labels have any name
		}
		f := within.field(name)
		if f == nil {
			return within.names()
		}
		within = f.Alts[0]
	}
	return nil
}

// addIn adds a finding about another file.
func (r *report) addIn(file string, line, column int, rule, path, message, hint string) {
	in := &report{file: file}
	in.add(line, column, rule, "", message, hint)
	in.findings[0].Path = path
	r.findings = append(r.findings, in.findings...)
}

// readGroups reads the groups of catalog.yaml.
func (c *Catalog) readGroups(r *report, n *node) []group {
	var out []group
	for i, item := range n.list("groups") {
		g := whereOf(item, "groups", i)
		if g.at != nil && g.at.kind == kindMap && len(g.where) == 0 {
			r.at(g.at, RuleValue, g.path, "a group without labels", "name a label that its hosts have; what holds for all hosts is a default of the role")
		}
		c.checkValues(r, g.values, fmt.Sprintf("groups[%d].values", i))
		out = append(out, g)
	}
	return out
}

// checkValues checks that values are for roles that take some, and that they contain no secrets.
func (c *Catalog) checkValues(r *report, n *node, at string) {
	for _, f := range n.members() {
		within := join(at, f.name)
		if f.value.kind != kindMap {
			continue // that has a finding of its own
		}
		if key := (&node{line: f.line, column: f.column, kind: kindString, text: f.name}); c.known(r, key, "R1", within) && !c.inCUE[f.name] {
			r.at(key, RuleValue, within, "the role "+f.name+" is written in YAML and takes no values", "run gyrum role to-cue "+f.name+", and declare values there")
		}
		valueSecrets(r, f.value, within, f.name)
	}
}
