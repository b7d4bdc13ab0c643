package undo

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"sync"

	"gyrum.ai/internal/backend/postgres"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/sshdconfig"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/history"
)

// successors finds the declared resources that have taken a dropped thing over under another id, so that its removal would undo their work.
type successors struct {
	on        *facts
	resources []drift.Resource
	// paths has the paths that the resources have or make, and all directories above them. units has the units by their own names.
	paths, units func() map[string]string
	finder       func() *unitfile.Finder
	// parts has the lines, blocks and settings by the real path of their file.
	parts func() map[string][]*filePart
}

func (f *facts) newSuccessors(resources []drift.Resource) *successors {
	s := &successors{on: f, resources: slices.DeleteFunc(slices.Clone(resources), func(r drift.Resource) bool { return r.Text("state") == "absent" })}
	s.paths, s.units = sync.OnceValue(s.findPaths), sync.OnceValue(s.findUnits)
	s.parts = sync.OnceValue(s.findParts)
	s.finder = sync.OnceValue(f.unitFinder)
	return s
}

// of returns the id of the successor of a thing, or "". s may be nil.
func (s *successors) of(t *thing) string {
	switch {
	case s == nil:
		return ""
	case t.Kind.IsPath():
		return cmp.Or(s.paths()[t.key()], s.paths()[path.Clean(t.Name)])
	case t.Kind == drift.Unit:
		return s.units()[s.finder().Find(t.Name).Name]
	case t.Kind != "":
		return ""
	}

	old := t.builtIn()
	if old.Traits().Shared {
		was := s.on.filePartOf(old)
		return s.firstPartOf(was.file, was.overlaps)
	}
	if file := t.keyFile(); file != "" {
		blob := sshdconfig.KeyBlob(old.Text("key"))
		hasKey := func(p *filePart) bool { return slices.Contains(blobsIn(p.text), blob) }
		return s.firstPartOf(s.on.realPath(file), hasKey)
	}

	for i := range s.resources {
		if r := &s.resources[i]; isSameRule(old, r) {
			return r.ID
		}
	}
	return ""
}

// firstPartOf returns the id of the first declared part of a file that matches, or "".
func (s *successors) firstPartOf(file string, matches func(*filePart) bool) string {
	parts := s.parts()[file]
	if i := slices.IndexFunc(parts, matches); i >= 0 {
		return parts[i].id
	}
	return ""
}

func (s *successors) findParts() map[string][]*filePart {
	parts := map[string][]*filePart{}
	for i := range s.resources {
		if r := &s.resources[i]; r.Traits().Shared {
			p := s.on.filePartOf(r)
			parts[p.file] = append(parts[p.file], p)
		}
	}
	return parts
}

// takeover returns how the catalog goes on declaring a dropped thing in another form, or "".
func (c *Cleanup) takeover(t *thing, declared func(drift.ThingKind, string) bool) string {
	r := t.builtIn()
	heir, _ := heirOf(r, c.resources)
	if id := cmp.Or(heir, c.successors.of(t)); id != "" {
		return id + " still needs it"
	}

	files := []string{t.keyFile(), t.made(drift.File)}
	if r.Traits().Shared {
		files = append(files, r.Text("path"))
	}
	for _, file := range files {
		if file != "" && declared("", "the content of "+c.on.realPath(file)) {
			return "a manifest declares the whole file " + file
		}
	}

	switch {
	case t.Kind == drift.File && declared("", t.Name):
		return "a manifest declares a key in it"
	case t.isAdopted && t.Kind == "" && !r.Traits().Shared && isStillDeclared(r, declared),
		t.isAdopted && c.on.isDeclaredKey(r, declared):
		return "another resource declares the same"
	}
	return ""
}

func (s *successors) findPaths() map[string]string {
	paths := map[string]string{}
	for _, r := range s.resources {
		named := []string{r.Text("path"), r.Text("home")}
		for _, made := range r.Traits().Makes {
			named = append(named, r.Text(made.Field))
		}
		for _, name := range slices.DeleteFunc(named, func(name string) bool { return !path.IsAbs(name) }) {
			for p := path.Clean(name); p != "/" && paths[p] == ""; p = path.Dir(p) {
				paths[p] = r.ID
			}
		}
	}
	for _, p := range slices.Sorted(maps.Keys(paths)) {
		for real := s.on.realPath(p); real != "/" && paths[real] == ""; real = path.Dir(real) {
			paths[real] = paths[p]
		}
	}
	return paths
}

func (s *successors) findUnits() map[string]string {
	units := map[string]string{}
	for _, r := range s.resources {
		if kind, name := r.Owned(); kind == drift.Unit {
			units[s.finder().Find(name).Name] = r.ID
		}
	}
	return units
}

// heirOf is postgres.Heir for a resource of any type.
func heirOf(old *drift.Resource, resources []drift.Resource) (id string, isWhole bool) {
	if !slices.ContainsFunc(old.Traits().Makes, func(m drift.Thing) bool { return m.Kind == drift.LiveDatabaseGrant }) {
		return "", false
	}
	return postgres.Heir(old, resources)
}

// isSameRule reports whether two firewall rules differ only in their names.
func isSameRule(old, r *drift.Resource) bool {
	if r.Type != old.Type || history.KindOf(old) != history.FirewallRule {
		return false
	}
	a, b := fieldsOf(old.Declared), fieldsOf(r.Declared)
	text := func(value any) string { return fmt.Sprint(cmp.Or[any](value, "any")) }
	return !slices.ContainsFunc([]string{"action", "direction", "port", "proto", "from", "to", "interface", "policy"}, func(field string) bool {
		return text(a[field]) != text(b[field])
	})
}
