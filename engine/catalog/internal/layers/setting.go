// Package layers merges the values that groups and hosts set for a role.
package layers

import (
	"fmt"
	"iter"
	"slices"
	"strconv"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/manifest/validate"
)

// Setting is a value for a role, or a mapping of such values, with the layer and the file that set it.
type Setting struct {
	Node   *document.Node
	Layer  string
	File   string
	Key    document.Field // the name of the setting, where Node is
	Fields []member       // of a mapping, in the order in which they were set
	// Where has the labels of the group that sets it.
	Where Where
	// IsEmptied is set for a list from which Drop has removed the last entry.
	IsEmptied bool
	// Over has the values that this one replaced, the latest first.
	Over []*Setting
	// rivals has the values of other groups that differ. They are a conflict unless the host sets the value.
	rivals []*Setting
	// isDisputed is set if a group sets it to something else than a mapping. The host's mapping then
	// replaces it, whichever group wins.
	isDisputed bool
}

type member struct {
	name string
	of   *Setting
}

func (s *Setting) Get(name string) *Setting {
	for _, f := range s.Fields {
		if f.name == name {
			return f.of
		}
	}
	return nil
}

// Entries returns the settings in a mapping.
func (s *Setting) Entries() iter.Seq[*Setting] {
	return func(yield func(*Setting) bool) {
		for _, f := range s.Fields {
			if !yield(f.of) {
				return
			}
		}
	}
}

// Items returns the entries of a list as settings of the list's layer.
func (s *Setting) Items() []*Setting {
	if s.Node == nil {
		return nil
	}
	items := make([]*Setting, len(s.Node.Items))
	for i := range items {
		items[i] = s.item(i)
	}
	return items
}

func (s *Setting) item(i int) *Setting {
	list := &Setting{}
	list.Merge(strconv.Itoa(i), s.Node.Items[i], s.Layer, s.File)
	return list.Fields[0].of
}

// At returns the setting at a path, or the one that contains the place where it would be. found tells which.
func (s *Setting) At(path []string) (in *Setting, found bool) {
	for _, name := range path {
		next := s.Get(name)
		if next == nil {
			return s, false
		}
		s = next
	}
	return s, true
}

// Within is like At, but also follows the indexes of lists. name is the path as messages write it, such as .users[1].shell.
func (s *Setting) Within(path []string) (in *Setting, name string, found bool) {
	found = true
	for _, step := range path {
		var next *Setting
		if found && s.Node != nil && s.Node.Kind == schema.List {
			name += "[" + step + "]"
			if i, err := strconv.Atoi(step); err == nil && i >= 0 && i < len(s.Node.Items) {
				next = s.item(i)
			}
		} else {
			name += "." + schema.Printable(step)
			next = s.Get(step)
		}
		found = found && next != nil
		if found {
			s = next
		}
	}
	return s, name, found
}

// Merge puts a node of a layer into a mapping of settings. Mappings are merged; lists and single values replace each other.
func (s *Setting) Merge(name string, n *document.Node, layer, file string) {
	s.merge(document.Field{Name: name, Line: n.Line, Column: n.Column, Value: n}, layer, file)
}

func (s *Setting) merge(key document.Field, layer, file string) {
	name, n := key.Name, key.Value
	old := s.Get(name)
	takesEntries := old != nil && old.Node.Kind == schema.Map && !old.isDisputed
	if takesEntries && n.Kind == schema.Map {
		for _, f := range n.Fields {
			old.merge(f, layer, file)
		}
		return
	}
	next := &Setting{Node: n, Layer: layer, File: file, Key: key}
	for _, f := range n.Fields {
		next.merge(f, layer, file)
	}
	if old == nil {
		s.Fields = append(s.Fields, member{name, next})
		return
	}
	next.Over = slices.Concat([]*Setting{old}, old.rivals, old.Over)
	i := slices.IndexFunc(s.Fields, func(f member) bool { return f.of == old })
	s.Fields[i].of = next
}

// Merged returns the value of a setting.
func (s *Setting) Merged() *document.Node {
	if s.Node != nil && s.Node.Kind != schema.Map {
		return s.Node
	}
	n := &document.Node{Kind: schema.Map}
	for _, f := range s.Fields {
		n.Add(f.name, f.of.Merged())
	}
	return n
}

// Position returns where a setting is set.
func (s *Setting) Position() drift.Position {
	return drift.Position{File: s.File, Line: s.Node.Line, Column: s.Node.Column}
}

// Conflicts reports the values that two groups set differently, of which neither is narrower.
func (s *Setting) Conflicts(host, file, at string) (out []document.Finding) {
	if len(s.rivals) > 0 {
		a, b := s.Position(), s.rivals[0].Position()
		out = append(out, document.Finding{Pos: a, Rule: document.RuleValue, Severity: document.SeverityError, Path: at,
			Message: fmt.Sprintf("%s: the group in line %d sets another value", at, b.Line),
			Hint:    fmt.Sprintf("host %s has both groups: set the value in %s, or in one group only", host, file)})
	}
	for _, f := range s.Fields {
		out = append(out, f.of.Conflicts(host, file, schema.Join(at, f.name))...)
	}
	return out
}

// Secret reports whether a setting or one in it looks like a secret.
func (s *Setting) Secret(name string) bool {
	if s.Node != nil && s.Node.Kind != schema.Map {
		r := &document.Report{}
		validate.ValueSecrets(r, s.Node, name, name)
		return len(r.Findings) > 0
	}
	return slices.ContainsFunc(s.Fields, func(f member) bool { return f.of.Secret(f.name) })
}
