package lint

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/util/lazy"
)

// resources checks each resource of a role, and the order of the resources.
func (l *linter) resources(r *role) {
	all := r.all
	dirs := map[string]int{} // the first position in the list of each directory that should exist
	for i, d := range slices.Backward(all) {
		if d.traits.OwnsA(drift.Directory) && d.present() && declares.ImpliedKind(d.Resource) != declares.ImpliedParent { // most of those exist, such as /etc
			dirs[path.Clean(d.Path)] = i
		}
	}
	for i, d := range all {
		l.spelling(d)
		l.reason(d)
		l.placeholders(d)
		l.literalSecret(d)
		l.missingSecrets(d)
		l.order(r, dirs, i)
	}
	l.unlisted(all)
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

// format matches the place for a file's name in the validate of an Ansible task.
var format = lazy.Regexp(`(^|[\s\['"=])%s($|[\s\]'"])`)

// placeholders reports the place for a path that Ansible would fill in.
func (l *linter) placeholders(d *declared) {
	if d.Validate != nil && format().MatchString(fmt.Sprint(d.Validate)) {
		l.warn(d.Pos, RuleFilled, d.ID+": gyrum does not fill in %s in validate", "write the path of the file; the command finds the new file there")
	}
}

// order reports a resource that is listed before another resource that it needs.
func (l *linter) order(r *role, dirs map[string]int, i int) {
	all, d := r.all, r.all[i]
	say := func(later *declared, reason string) {
		l.warn(d.Pos, RuleOrder, fmt.Sprintf("%s comes before %s (line %d), %s", d.ID, later.ID, later.Pos.Line, reason), "list "+d.ID+" after it")
	}
	switch {
	case d.traits.OwnsA(drift.Unit):
		why := l.unitNeeds(r, i)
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

// unitNeeds returns a function that explains why a unit should come after another resource of the same role. The
// function returns "" if there is no reason.
func (l *linter) unitNeeds(r *role, i int) func(*declared) string {
	d := r.all[i]
	stem := strings.TrimSuffix(d.Name, path.Ext(d.Name))
	isBrought := sync.OnceValue(func() bool {
		bringsIt := func(o *declared) bool { return o.brings(d) }
		return slices.ContainsFunc(r.all[:i], bringsIt) ||
			slices.ContainsFunc(l.before(r), func(other *role) bool { return slices.ContainsFunc(other.all, bringsIt) })
	})
	return func(later *declared) string {
		if !later.present() {
			return ""
		}
		switch p := later.cleanPath; {
		case d.inputs.names(later.ID):
			return "which is one of its inputs"
		case later.Path != "" && d.UnitFile == p:
			return "which is its unit_file"
		case later.defines(d):
			return "which systemd reads for the unit"
		case later.Path != "" && slices.Contains(d.environmentFiles, p):
			return "which its EnvironmentFile= names"
		case later.traits.OwnsA(drift.Package) && (d.State == "started" || d.Enabled):
			name, _, _ := strings.Cut(later.Name, ":")
			if name == stem {
				return "which installs it; what is not installed cannot start"
			}
			if !isBrought() {
				return "and nothing before it installs the unit"
			}
		}
		return ""
	}
}

// defines reports whether a resource is a file that systemd reads for a unit.
func (d *declared) defines(unit *declared) bool {
	return d.definition != nil && d.traits.OwnsA(drift.File) && slices.Contains(unit.definitions(), *d.definition)
}

// brings reports whether a resource may install a unit. The unit's own file does, and an action that can change
// anything may do so too.
func (d *declared) brings(unit *declared) bool {
	return d.present() && (d.traits.Wide || d.defines(unit))
}
