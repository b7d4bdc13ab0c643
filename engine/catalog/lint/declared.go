package lint

import (
	"bytes"
	"encoding/json"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/lazy"
)

// role is a role with its decoded resources.
type role struct {
	*catalog.RoleRecord
	all []*declared
}

// declared is a resource with the fields that the rules need.
type declared struct {
	*drift.Resource
	traits     *drift.Traits
	Path       string
	Name       string
	Mode       string
	State      string
	Enabled    bool
	UnitFile   string
	Validate   any
	Cwd        string
	Idempotent *bool
	Reason     string

	cleanPath string
	// inputs has restart_on and reload_on.
	inputs, runOn inputList
	// definition is set if systemd reads the path for some units.
	definition *unitfile.Definition
	// definedBy caches the result of definitions.
	definedBy []unitfile.Definition
	// environmentFiles are those that the unit's definition in its role names in EnvironmentFile=.
	environmentFiles []string
}

// newRole decodes the resources that a role has in general, or on one host.
func newRole(record *catalog.RoleRecord, resources []*drift.Resource) *role {
	r := &role{RoleRecord: record, all: make([]*declared, len(resources))}
	var naming []*declared // the files that may name environment files
	for i, res := range resources {
		r.all[i] = decode(res)
		if r.all[i].Path != "" && bytes.Contains(res.Declared, []byte("EnvironmentFile")) {
			naming = append(naming, r.all[i])
		}
	}

	for _, file := range naming {
		named := environment().FindAllStringSubmatch(file.Text("content"), -1)
		for _, d := range r.all {
			if !d.traits.OwnsA(drift.Unit) && len(d.inputs.ids) == 0 {
				continue
			}
			definesUnit := file.definition != nil && slices.Contains(d.definitions(), *file.definition)
			if file.Path == d.UnitFile || definesUnit {
				for _, m := range named {
					d.environmentFiles = append(d.environmentFiles, path.Clean(m[1]))
				}
			}
		}
	}
	return r
}

// environment matches the files that a unit's text names in EnvironmentFile=, see systemd.exec(5).
var environment = lazy.Regexp(`(?m)^[ \t]*EnvironmentFile[ \t]*=[ \t]*-?(/\S+)`)

// decode decodes a declared record. The manifest reader has already checked the kinds of its values.
func decode(r *drift.Resource) *declared {
	f := fields{members: canonical.Members(r.Declared), traits: r.Traits()}
	inputs := append(f.interpreted[[]string]("restart_on"), f.interpreted[[]string]("reload_on")...)
	d := &declared{
		Path:       f.value[string]("path"),
		Name:       f.value[string]("name"),
		State:      f.value[string]("state"),
		Enabled:    f.value[bool]("enabled"),
		Cwd:        f.value[string]("cwd"),
		Reason:     f.value[string]("reason"),
		Mode:       f.interpreted[string]("mode"),
		UnitFile:   f.interpreted[string]("unit_file"),
		Validate:   f.interpreted[any]("validate"),
		Idempotent: f.interpreted[*bool]("idempotent"),
		inputs:     newInputList(inputs),
		runOn:      newInputList(f.interpreted[[]string]("run_on")),
	}
	if f.hasOtherKind {
		*d = declared{}
	}

	d.Resource, d.traits, d.cleanPath = r, catalog.Traits(r.Type), path.Clean(d.Path)
	if definition, defines := unitfile.DefinitionAt(d.Path); defines {
		d.definition = new(definition)
	}
	return d
}

// fields are the members of a declared record.
type fields struct {
	members canonical.Object
	traits  *drift.Traits
	// hasOtherKind is set once a field has had another kind of value than in the built-in types.
	hasOtherKind bool
}

// value returns the value of a field, or the zero value if it is missing.
func (f *fields) value[T any](name string) (zero T) {
	raw := f.members.Get(name)
	if raw == nil {
		return zero
	}

	var value T
	if text, isText := any(&value).(*string); isText && raw[0] == '"' {
		*text = canonical.TextOf(raw)
	} else if json.Unmarshal(raw, &value) != nil {
		f.hasOtherKind = true
	}
	return value
}

// interpreted is like value for a field to which a custom type can give a meaning of its own.
func (f *fields) interpreted[T any](name string) (zero T) {
	if value := f.value[T](name); f.traits.Reads(name) {
		return value
	}
	return zero
}

// definitions returns everything that can define a unit with the resource's name.
func (d *declared) definitions() []unitfile.Definition {
	if d.definedBy == nil {
		d.definedBy = unitfile.Definitions(d.Name)
	}
	return d.definedBy
}

func (d *declared) present() bool { return d.State != "absent" }

// executable reports whether the declared mode has an execute bit.
func (d *declared) executable() bool { return strings.ContainsAny(d.Mode, "1357") }
