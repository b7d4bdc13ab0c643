package undo

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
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
}

func (f *facts) newSuccessors(resources []drift.Resource) *successors {
	s := &successors{on: f, resources: slices.DeleteFunc(slices.Clone(resources), func(r drift.Resource) bool { return r.Text("state") == "absent" })}
	s.paths, s.units = sync.OnceValue(s.findPaths), sync.OnceValue(s.findUnits)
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
	for i := range s.resources {
		if r := &s.resources[i]; s.on.overlapInFile(old, r) || isSameRule(old, r) || t.isKeyIn(r) {
			return r.ID
		}
	}
	return ""
}

// isKeyIn reports whether the thing is an SSH key that a line or a block declares in its file.
func (t *thing) isKeyIn(r *drift.Resource) bool {
	file := t.keyFile()
	return file != "" && r.Traits().Shared && t.on.realPath(r.Text("path")) == t.on.realPath(file) &&
		slices.Contains(blobsIn(r.Text("line")+r.Text("block")), sshdconfig.KeyBlob(t.resource().Text("key")))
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

// overlapInFile reports whether two lines, blocks or settings may be the same text of one file.
func (f *facts) overlapInFile(old, r *drift.Resource) bool {
	if !old.Traits().Shared || !r.Traits().Shared || f.realPath(old.Text("path")) != f.realPath(r.Text("path")) {
		return false
	}
	oldText, text := old.Text("line")+old.Text("block"), r.Text("line")+r.Text("block")
	oldIsSetting, isSetting := old.Traits().Render == drift.RenderEntry, r.Traits().Render == drift.RenderEntry
	switch {
	case oldIsSetting && isSetting: // a key of JSON can contain others
		a, b := settingName(old), settingName(r)
		return strings.HasPrefix(a, b) || strings.HasPrefix(b, a)
	case oldIsSetting:
		return strings.Contains(foldKey(text), foldKey(old.Text("key")))
	case isSetting:
		return strings.Contains(foldKey(oldText), foldKey(r.Text("key")))
	case old.Text("block") != "":
		return r.Text("line") != "" && containsLines([]byte(oldText), text)
	}
	replaces, err := regexp.MatchString(r.Text("match"), oldText)
	return r.Text("match") != "" && (replaces || err != nil) || containsLines([]byte(text), oldText)
}

// settingName returns the sections and the key of a setting, each followed by a line feed.
func settingName(r *drift.Resource) string {
	sections, isList := fieldsOf(r.Declared)["section"].([]any)
	if !isList && r.Text("section") != "" {
		sections = []any{r.Text("section")}
	}
	var name strings.Builder
	for _, part := range append(sections, r.Text("key")) {
		fmt.Fprintln(&name, part)
	}
	return foldKey(name.String())
}

// foldKey removes the differences of spelling that some programs ignore in keys.
func foldKey(key string) string {
	return strings.NewReplacer("-", "", "_", "", " ", "").Replace(strings.ToLower(key))
}

// isSameRule reports whether two firewall rules differ only in their names.
func isSameRule(old, r *drift.Resource) bool {
	if history.KindOf(old) != history.FirewallRule || r.Type != old.Type {
		return false
	}
	a, b := fieldsOf(old.Declared), fieldsOf(r.Declared)
	text := func(value any) string { return fmt.Sprint(cmp.Or[any](value, "any")) }
	return !slices.ContainsFunc([]string{"action", "direction", "port", "proto", "from", "to", "interface", "policy"}, func(field string) bool {
		return text(a[field]) != text(b[field])
	})
}
