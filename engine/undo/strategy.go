package undo

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/owntype"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/history"
	"gyrum.ai/internal/history/reversal"
	"gyrum.ai/internal/util/canonical"
)

var errUnknownChange = errors.New("gyrum does not know what it changes")

// stateMember has the observed field without which the earlier state of a thing is unknown.
var stateMember = map[drift.ThingKind]string{drift.Package: "installed", drift.Unit: "active"}

// thingOf returns what an undo or a cleanup takes back of an item: the thing that its resource owns, or else the resource itself.
func (f *facts) thingOf(it drift.Item, types []drift.Type, cleanup bool) *thing {
	t := &thing{on: f, Changed: host.Changed{Name: it.Resource.ID, Observed: it.Observed}, id: it.Resource.ID, strategy: drift.Restore}
	i := slices.IndexFunc(types, func(t drift.Type) bool { return t.Name == it.Resource.Type })
	if i < 0 {
		return t
	}
	traits := types[i].Completed().Traits
	t.Declared, t.traits, t.strategy = it.Declared, &traits, traits.Undo
	if cleanup && !history.IsTemporaryRole(it.Role) {
		t.pruned = it.Pruned != ""
		t.declaredAs, t.declaredID = baseline.KeyOf(t.builtIn()), cmp.Or(it.Pruned, t.id)
		if t.pruned && t.declaredAs == t.id {
			t.declaredAs = it.Pruned
		}
	}
	t.unmounted = t.losesFileSystem(it.Action)
	if cleanup {
		t.strategy = traits.Cleanup
	} else if traits.Redeclares() {
		t.strategy = drift.Redeclare
	}
	kind, name := t.resource().Owned()
	if was := canonical.Members(it.Observed); t.strategy == drift.Restore && t.isCustom() && was != nil && stateMember[kind] != "" && was.Get(stateMember[kind]) == nil {
		t.strategy = drift.Never
	}
	if name != "" && (t.strategy == drift.Restore || cleanup && t.strategy == drift.Never) {
		t.Kind, t.Name = kind, name
	}
	return t
}

// stateBefore returns the state of a custom type's resource before the run. By the time of its own
// action, a restart may have reset it. A resource that the first plan lacks was as declared.
func stateBefore(log *journal.Log, it drift.Item) json.RawMessage {
	isInFirstPlan := func(other drift.Item) bool { return other.Resource.ID == it.Resource.ID && other.Pass <= 1 }
	wasAsDeclared := !slices.ContainsFunc(log.Items, isInFirstPlan)
	before := log.Before(it.Resource.ID)
	switch {
	case wasAsDeclared && canonical.Members(it.Declared).Text("state") == "absent":
		return nil
	case wasAsDeclared:
		return it.Declared
	case before == nil, slices.Contains([]string{"missing", "stopped"}, canonical.Members(before).Text("program")):
		return it.Observed // the plan could not ask
	}
	return before
}

// resource returns the resource as the journal recorded it.
func (t *thing) resource() *drift.Resource {
	return &drift.Resource{Type: t.typeName(), Declared: t.Declared, CustomTraits: t.traits}
}

func (t *thing) typeName() string {
	if t.typ == "" {
		t.typ = canonical.Members(t.Declared).Text("type")
	}
	return t.typ
}

func (t *thing) isCustom() bool { return strings.HasPrefix(t.id, catalog.OwnPrefix) }

// takeBack returns the resource that reverts the thing. The error says why there is none.
func (t *thing) takeBack(cleanup bool) (*reversal.Restored, error) {
	switch {
	case t.losesLogin:
		return &reversal.Restored{Declared: t.withoutLogin()}, nil
	case t.losesDefault:
		return &reversal.Restored{Declared: t.withoutDefault()}, nil
	case t.strategy == drift.Redeclare:
		return t.redeclare(cleanup)
	case t.strategy == drift.Never && !t.traits.Wide:
		return nil, errors.New("its type does not support undo")
	case t.Kind == "":
		return nil, errUnknownChange
	}

	r, err := t.Undo()
	removesLink := err == nil && r.Declared["state"] == "absent" && t.resource().LinkTarget() != ""
	if removesLink && t.changesKind {
		r.Declared["type"] = "symlink" // a regular file at its path has the id of a file
	}
	return r, err
}

// redeclare returns the same resource with its earlier state: absent if nothing was observed, and otherwise with the observed values.
func (t *thing) redeclare(cleanup bool) (*reversal.Restored, error) {
	declared, was := fieldsOf(t.Declared), fieldsOf(t.Observed)
	lost := t.dropIrreversible(declared, was)
	switch {
	case declared == nil:
		return nil, errUnknownChange
	case !cleanup && t.traits.Undo == drift.Alter && (was == nil || declared["state"] == "absent"):
		return nil, errors.New("it holds data, so an undo neither removes nor recreates it")
	case was == nil || cleanup && !t.wasAbsent():
		declared["state"] = "absent"
		if t.traits.Reads("secrets") {
			delete(declared, "secrets") // the temporary catalog has no encrypted files
		}
		if _, list := declared["value"].([]any); t.traits.Reads("dialect") && (!list || declared["format"] != "ini") {
			delete(declared, "value") // it would limit the removal; of a key that repeats, the values of others stay
		}
		return &reversal.Restored{Declared: declared}, nil
	case declared["state"] == "absent":
		declared["state"] = "present"
	case len(t.traits.Restores) == 0:
		return nil, errors.New("it existed before, and its type restores no fields")
	}
	if name, ok := was["name"].(string); ok && slices.Contains(t.traits.Restores, "name") && t.id == fmt.Sprint(declared["type"], ":", declared["name"]) {
		declared["id"] = fmt.Sprint(declared["type"], ":", name)
	}
	for _, field := range t.traits.Restores {
		if declared[field] = was[field]; was[field] == nil {
			delete(declared, field)
		}
	}
	return &reversal.Restored{Declared: declared, Lost: lost}, nil
}

// dropIrreversible removes the fields that must not be declared again, and returns what an undo cannot bring back.
func (t *thing) dropIrreversible(declared, was map[string]any) (lost string) {
	if t.traits.Reads("password") {
		var parts []string
		if delete(declared, "password"); was["password"] != nil && was["password"] != "match" {
			parts = append(parts, "the old password")
		}
		logins, _ := was["other_logins"].([]any)
		for _, method := range logins {
			parts = append(parts, fmt.Sprint("the login ", method))
		}
		if was["members"] != nil {
			parts = append(parts, "its members")
		}
		if was["configured"] != nil {
			parts = append(parts, "its settings from ALTER ROLE SET")
		}
		lost = strings.Join(parts, ", ")
	}
	if t.traits.Render == drift.RenderGit { // force was meant for the local changes of that time
		if delete(declared, "force"); was["local"] != nil || was["unusable"] != nil {
			lost = "the discarded local changes"
		}
		if declared["group"] == nil { // the group of the directory says nothing about that of its files
			delete(was, "group")
		}
	}
	return lost
}

// wasAbsent reports whether the observation declares the thing absent. Unlike null, it can carry other values to restore.
func (t *thing) wasAbsent() bool {
	return t.traits != nil && slices.Contains(t.traits.Restores, "state") && canonical.Members(t.Observed).Text("state") == "absent"
}

// fieldsOf decodes a record, or returns nil if it is not an object. Integers stay integers: YAML writes a large float with an exponent.
func fieldsOf(record json.RawMessage) (fields map[string]any) {
	dec := json.NewDecoder(bytes.NewReader(record))
	dec.UseNumber()
	_ = dec.Decode(&fields)
	withIntegers(fields)
	return fields
}

func withIntegers(v any) any {
	switch v := v.(type) {
	case json.Number:
		if n, err := v.Int64(); err == nil {
			return n
		}
	case []any:
		for i := range v {
			v[i] = withIntegers(v[i])
		}
	case map[string]any:
		for name := range v {
			v[name] = withIntegers(v[name])
		}
	}
	return v
}

// withRecorded adds the custom types of a run, which the catalog may not have any more.
func withRecorded(types []drift.Type, log *journal.Log) []drift.Type {
	types = slices.Clone(types)
	for name, traits := range cmp.Or(log.Start, &journal.Start{}).Types {
		types = append(types, drift.Type{Name: name, Traits: traits})
	}
	return types
}

// CopyTypes copies those custom types of the runs from a catalog to dir whose own plugin takes
// their changes back. Call it before WriteUndo or WriteCleanup. These report the resources of
// missing types as impossible.
func CopyTypes(dir, from string, logs ...*journal.Log) error {
	c, err := owntype.Open(from)
	if err != nil {
		return nil // everything else is undone without a catalog
	}
	defer c.Close()
	names := slices.DeleteFunc(c.Removing(), func(name string) bool {
		return !slices.ContainsFunc(logs, func(log *journal.Log) bool {
			return slices.ContainsFunc(log.Items, func(it drift.Item) bool { return it.Resource.Type == name })
		})
	})
	files, err := c.Files(names)
	for name, content := range files {
		err = cmp.Or(err, write(filepath.Join(dir, name), content))
	}
	return err
}

// openCatalog opens the catalog that is being written, with its custom types.
func openCatalog(dir string) (*catalog.Catalog, error) {
	c, err := catalog.Open(dir)
	if err != nil {
		return nil, err
	}
	types, err := owntype.Adopt(c)
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	types.Close()
	return c, nil
}

// dropDerived removes the fields that a resource's type derives from others, since those may have changed.
func dropDerived(c *catalog.Catalog, declared map[string]any) error {
	derived, known := c.DerivedFields(fmt.Sprint(declared["type"]))
	if !known {
		return errors.New("its plugin is missing; pass a catalog that has the type with --catalog")
	}
	for _, field := range derived {
		delete(declared, field)
	}
	return nil
}
