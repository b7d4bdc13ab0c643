package catalog

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/engine/drift"
)

// The layers that set a value, from the weakest to the strongest.
const (
	LayerRole  = "role"
	LayerGroup = "group"
	LayerHost  = "host"
)

// setting is a value for a role, or a mapping of such values, with the layer and the file that set it.
type setting struct {
	node   *node
	layer  string
	file   string
	fields []member // of a mapping, in the order in which they were set
	// over has the values that this one replaced, the latest first.
	over []*setting
	// rivals has the values of other groups that differ. They are a conflict unless the host sets the value.
	rivals []*setting
}

type member struct {
	name string
	of   *setting
}

func (s *setting) get(name string) *setting {
	for _, f := range s.fields {
		if f.name == name {
			return f.of
		}
	}
	return nil
}

// at returns the setting at a path, or the one that contains the place where it would be. found tells which.
func (s *setting) at(path []string) (in *setting, found bool) {
	for _, name := range path {
		next := s.get(name)
		if next == nil {
			return s, false
		}
		s = next
	}
	return s, true
}

// merge puts a node of a layer into a mapping of settings. Mappings are merged; lists and single values replace each other.
func (s *setting) merge(name string, n *node, layer, file string) {
	old := s.get(name)
	if old != nil && old.node.kind == kindMap && n.kind == kindMap {
		for _, f := range n.fields {
			old.merge(f.name, f.value, layer, file)
		}
		return
	}
	next := &setting{node: n, layer: layer, file: file}
	for _, f := range n.fields {
		next.merge(f.name, f.value, layer, file)
	}
	if old == nil {
		s.fields = append(s.fields, member{name, next})
		return
	}
	if old.layer == layer { // two groups
		if !bytes.Equal(old.merged().json(), next.merged().json()) {
			old.rivals = append(old.rivals, next)
		}
		return
	}
	next.over = slices.Concat([]*setting{old}, old.rivals, old.over)
	i := slices.IndexFunc(s.fields, func(f member) bool { return f.of == old })
	s.fields[i].of = next
}

// merged returns the value of a setting.
func (s *setting) merged() *node {
	if s.node != nil && s.node.kind != kindMap {
		return s.node
	}
	n := &node{kind: kindMap}
	for _, f := range s.fields {
		n.add(f.name, f.of.merged())
	}
	return n
}

// position returns where a setting is set.
func (s *setting) position() drift.Position {
	return drift.Position{File: s.file, Line: s.node.line, Column: s.node.column}
}

// group is a group of hosts in catalog.yaml.
type group struct {
	where  []field
	path   string // of where, for findings
	at     *node  // where, in the file
	values *node
}

func (g *group) has(h *host) bool {
	for _, want := range g.where {
		if label := h.record.get("labels").get(want.name); label == nil || label.text != want.value.text {
			return false
		}
	}
	return len(g.where) > 0
}

// settings returns the values that the groups and the record of a host set for a role.
func (c *Catalog) settings(h *host, rec *catalogRecord, role string) *setting {
	all := &setting{}
	for i := range rec.groups {
		if g := &rec.groups[i]; g.has(h) {
			if n := g.values.get(role); n != nil && n.kind == kindMap {
				all.merge(role, n, LayerGroup, catalogFile)
			}
		}
	}
	if n := h.record.get("values").get(role); n != nil && n.kind == kindMap {
		all.merge(role, n, LayerHost, h.file)
	}
	return cmp.Or(all.get(role), all)
}

// conflicts reports the values that two groups set differently.
func (s *setting) conflicts(host, file, at string, out *[]Finding) {
	if len(s.rivals) > 0 {
		a, b := s.position(), s.rivals[0].position()
		*out = append(*out, Finding{Pos: a, Rule: RuleValue, Severity: SeverityError, Path: at,
			Message: fmt.Sprintf("%s: the group in line %d sets another value", at, b.Line),
			Hint:    fmt.Sprintf("host %s has both groups: set the value in %s, or in one group only", host, file)})
	}
	for _, f := range s.fields {
		f.of.conflicts(host, file, join(at, f.name), out)
	}
}

// valueSecrets refuses values that look like secrets (R11). at is the path of the value, and name its last element.
func valueSecrets(r *report, n *node, at, name string) {
	switch {
	case n.kind == kindMap && len(n.fields) == 1 && n.get("secret_ref") != nil:
		(&checker{report: r}).value(n, &definitions.anyField("content").value, at)
	case n.kind == kindMap:
		for _, f := range n.fields {
			valueSecrets(r, f.value, join(at, f.name), f.name)
		}
	case n.kind == kindList:
		for _, item := range n.items {
			valueSecrets(r, item, at, name)
		}
	case secretValue(name, n.text):
		r.at(n, "R11", at, "a literal secret", `write {secret_ref: "provider:name"}, and let the role pass that on`)
	}
}

// secret reports whether a setting or one in it looks like a secret.
func (s *setting) secret(name string) bool {
	if s.node != nil && s.node.kind != kindMap {
		r := &report{}
		valueSecrets(r, s.node, name, name)
		return len(r.findings) > 0
	}
	return slices.ContainsFunc(s.fields, func(f member) bool { return f.of.secret(f.name) })
}

// secretValue reports whether a value looks like a secret, by its name or its shape.
func secretValue(name, text string) bool {
	if secretShaped(text) {
		return true
	}
	of, known := secretNames.Load(name)
	if !known { // thousands of hosts have the same names
		of = IsLiteralSecret(name, strings.Repeat("x", 40))
		secretNames.Store(name, of)
	}
	return of.(bool) && IsLiteralSecret(name, text)
}

// secretNames remembers for the names of values whether some of their values would be secrets.
var secretNames sync.Map

// unusedValues warns about values for roles that a host does not carry.
func (c *Catalog) unusedValues(h *host, uses []use, r *report) {
	for _, f := range h.record.get("values").members() {
		if c.inCUE[f.name] && !slices.ContainsFunc(uses, func(u use) bool { return u.name == f.name }) {
			r.warn(&node{line: f.line, column: f.column}, RuleValue, join("values", f.name), "the host does not have the role "+f.name, "add "+f.name+" to roles, or delete its values")
		}
	}
}
