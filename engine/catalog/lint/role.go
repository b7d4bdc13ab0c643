package lint

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path"
	"reflect"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/internal/inert"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/util/lazy"
)

// declared is a resource with the fields that the rules need.
type declared struct {
	*drift.Resource
	traits     drift.Traits
	Path       string
	Name       string
	Content    any
	Mode       string
	State      string
	Enabled    bool
	UnitFile   string   `json:"unit_file"`
	RestartOn  []string `json:"restart_on"`
	ReloadOn   []string `json:"reload_on"`
	RunOn      []string `json:"run_on"`
	Validate   any
	Cwd        string
	Idempotent *bool
	Reason     string
}

// decode decodes a declared record. The manifest reader has already checked the kinds of its values.
func decode(r *drift.Resource) *declared {
	d := &declared{}
	if err := json.Unmarshal(r.Declared, d); err != nil {
		d = &declared{} // the type uses one of these names for another kind of value
	}
	d.Resource, d.traits = r, catalog.Traits(r.Type)
	for field, value := range map[string]any{"idempotent": &d.Idempotent, "validate": &d.Validate, "mode": &d.Mode,
		"unit_file": &d.UnitFile, "restart_on": &d.RestartOn, "reload_on": &d.ReloadOn, "run_on": &d.RunOn} {
		if !r.Traits().Reads(field) {
			reflect.ValueOf(value).Elem().SetZero()
		}
	}
	return d
}

func (d *declared) present() bool { return d.State != "absent" }

// executable reports whether the declared mode has an execute bit.
func (d *declared) executable() bool { return strings.ContainsAny(d.Mode, "1357") }

// resources checks each resource of a role, and the order of the resources.
func (l *linter) resources(r *catalog.RoleRecord) []*declared {
	all := make([]*declared, len(r.Resources))
	for i := range r.Resources {
		all[i] = decode(&r.Resources[i])
	}
	dirs := map[string]int{} // the first position in the list of each directory that should exist
	for i, d := range slices.Backward(all) {
		if d.traits.OwnsA(drift.Directory) && d.present() && declares.ImpliedKind(&r.Resources[i]) != declares.ImpliedParent { // most of those exist, such as /etc
			dirs[path.Clean(d.Path)] = i
		}
	}
	for i, d := range all {
		l.spelling(d)
		l.reason(d)
		l.placeholders(d)
		l.literalSecret(d)
		l.missingSecrets(d)
		l.order(r, all, dirs, i)
	}
	l.unlisted(all)
	return all
}

// above returns the index of the first directory that is p itself or a parent of p. It considers only directories that
// are listed after the given index, and returns -1 if there is none.
func above(p string, dirs map[string]int, after int) int {
	first := -1
	for p = path.Clean(p); ; p = path.Dir(p) {
		if i, isDeclared := dirs[p]; isDeclared && i > after && (first < 0 || i < first) {
			first = i
		}
		if p == path.Dir(p) {
			return first
		}
	}
}

// slug matches a name that follows the spelling rule.
var slug = lazy.Regexp(`^[a-z0-9]+(-[a-z0-9]+)*$`)

// spelling checks the names that the author of a manifest chooses.
func (l *linter) spelling(d *declared) {
	if _, name, _ := strings.Cut(d.ID, ":"); catalog.FreeID(d.Type) && !slug().MatchString(name) && l.isWritten(d) {
		l.warn(d.Pos, RuleSpelling, d.ID+": the name of a "+d.Type+" is lower-case letters and digits with hyphens between", "write "+d.Type+":"+kebab(name))
	}
}

// isWritten reports whether the author of a role has written the id of a resource. An id that is made of values has their spelling.
func (l *linter) isWritten(d *declared) bool {
	if !l.catalog.TakesValues(d.Role) {
		return true
	}
	source, _ := l.catalog.ReadFile(d.Pos.File) // the catalog has read it
	return bytes.Contains(catalog.UTF8(source), []byte(d.ID))
}

// kebab writes a name in lower case with hyphens.
func kebab(name string) string {
	return strings.Join(strings.FieldsFunc(strings.ToLower(name), func(r rune) bool { return strings.ContainsRune("._-", r) }), "-")
}

// reason reports resources that run at every apply without a declared reason.
func (l *linter) reason(d *declared) {
	if d.Idempotent != nil && !*d.Idempotent && d.Reason == "" {
		l.warn(d.Pos, RuleReason, d.ID+" runs at every apply, and there is no reason", "write reason: and why it has to be so; reports show it. Or give the command creates: and leave out idempotent: false")
	}
}

// allows reports whether the comments directly above a resource have the line "# lint:allow RULE".
func (l *linter) allows(d *declared, rule string) bool {
	source, _ := l.catalog.ReadFile(d.Pos.File) // the catalog has read it
	return inert.Allows(catalog.UTF8(source), d.Pos.Line, rule)
}

// format matches the place for a file's name in the validate of an Ansible task.
var format = lazy.Regexp(`(^|[\s\['"=])%s($|[\s\]'"])`)

// placeholders reports the place for a path that Ansible would fill in.
func (l *linter) placeholders(d *declared) {
	if d.Validate != nil && format().MatchString(fmt.Sprint(d.Validate)) {
		l.warn(d.Pos, RuleFilled, d.ID+": gyrum does not fill in %s in validate", "write the path of the file; the command finds the new file there")
	}
}

// environment matches the files that a unit's text names in EnvironmentFile=, see systemd.exec(5).
var environment = lazy.Regexp(`(?m)^[ \t]*EnvironmentFile[ \t]*=[ \t]*-?(/\S+)`)

// order reports a resource that is listed before another resource that it needs.
func (l *linter) order(r *catalog.RoleRecord, all []*declared, dirs map[string]int, i int) {
	d := all[i]
	say := func(later *declared, reason string) {
		l.warn(d.Pos, RuleOrder, fmt.Sprintf("%s comes before %s (line %d), %s", d.ID, later.ID, later.Pos.Line, reason), "list "+d.ID+" after it")
	}
	switch {
	case d.traits.OwnsA(drift.Unit):
		why := l.unitNeeds(r, all, i)
		for _, later := range all[i+1:] {
			if reason := why(later); reason != "" {
				say(later, reason)
				return
			}
		}
	case d.traits.OwnsA(drift.File) || d.traits.OwnsA(drift.Directory):
		if d.present() && path.Clean(d.Path) != "/" { // absent resources are removed in an order of their own
			if at := above(path.Dir(path.Clean(d.Path)), dirs, i); at >= 0 {
				say(all[at], "its parent directory")
			}
		}
	case d.Cwd != "":
		if at := above(d.Cwd, dirs, i); at >= 0 {
			say(all[at], "its working directory")
		}
	}
}

// environmentFiles returns the files that a unit's definition in its role names in EnvironmentFile=.
func environmentFiles(d *declared, all []*declared) []string {
	var files []string
	for _, o := range all {
		if text, ok := o.Content.(string); ok && o.Path != "" && (unitfile.Defines(o.Path, d.Name) || o.Path == d.UnitFile) {
			for _, m := range environment().FindAllStringSubmatch(text, -1) {
				files = append(files, path.Clean(m[1]))
			}
		}
	}
	return files
}

// unitNeeds returns a function that explains why a unit should come after another resource of the same role. The
// function returns "" if there is no reason.
func (l *linter) unitNeeds(r *catalog.RoleRecord, all []*declared, i int) func(*declared) string {
	d := all[i]
	files := environmentFiles(d, all)
	stem := strings.TrimSuffix(d.Name, path.Ext(d.Name))
	brought := slices.ContainsFunc(all[:i], func(o *declared) bool { return o.brings(d.Name) }) || l.requiredBrings(r, d.Name)
	return func(later *declared) string {
		if !later.present() {
			return ""
		}
		switch p := path.Clean(later.Path); {
		case named(d.inputs(), later.ID):
			return "which is one of its inputs"
		case later.Path != "" && d.UnitFile == p:
			return "which is its unit_file"
		case later.defines(d.Name):
			return "which systemd reads for the unit"
		case later.Path != "" && slices.Contains(files, p):
			return "which its EnvironmentFile= names"
		case later.traits.OwnsA(drift.Package) && (d.State == "started" || d.Enabled):
			name, _, _ := strings.Cut(later.Name, ":")
			if name == stem {
				return "which installs it; what is not installed cannot start"
			}
			if !brought {
				return "and nothing before it installs the unit"
			}
		}
		return ""
	}
}

// defines reports whether a resource is a file that systemd reads for a unit.
func (d *declared) defines(unit string) bool {
	return d.traits.OwnsA(drift.File) && unitfile.Defines(d.Path, unit)
}

// brings reports whether a resource may install a unit. The unit's own file does, and an action that can change
// anything may do so too.
func (d *declared) brings(unit string) bool {
	return d.present() && (d.traits.Wide || d.defines(unit))
}

// requiredBrings reports whether a role that is always applied before this one may install a unit.
func (l *linter) requiredBrings(r *catalog.RoleRecord, unit string) bool {
	return slices.ContainsFunc(l.before(r), func(other *catalog.RoleRecord) bool {
		return slices.ContainsFunc(other.Resources, func(o drift.Resource) bool { return decode(&o).brings(unit) })
	})
}
