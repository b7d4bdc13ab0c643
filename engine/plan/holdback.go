package plan

import (
	"cmp"
	"path"
	"slices"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/internal/backend/mount"
	"gyrum.ai/internal/format/unitfile"
)

// Failures are steps that did not bring about what they declare. They hold back the steps that could have needed it, and no
// others. The zero value is empty.
type Failures struct {
	// byName has the cause by everything that another resource can name: an id, a path, an account, the file of a unit.
	byName map[string]string
	// byRole has the cause by the role of a package or a command that failed, since that may have brought anything.
	byRole map[string]string
	// first is the first cause. The failure of what is pruned last does not count, so that it keeps no key alive.
	first string
	// ended is the cause of a failed replacement, which holds back all but changes of logins.
	ended string
}

// Add enters a step. cause is the id of the resource that failed: the step's own, or the one that held it back.
func (f *Failures) Add(s *Step, cause string) {
	if f.byName == nil {
		f.byName, f.byRole = map[string]string{}, map[string]string{}
	}
	first := func(m map[string]string, key string) { m[key] = cmp.Or(m[key], cause) }
	first(f.byName, s.Resource.ID)
	if !s.Resource.PrunedLast {
		f.first = cmp.Or(f.first, cause)
	}
	if s.endsApply {
		f.ended = cmp.Or(f.ended, cause)
	}
	for _, p := range []string{s.footprint.path, s.footprint.creates} {
		if p != "" && s.footprint.present { // what stays although it should go stands in nobody's way
			first(f.byName, p)
		}
	}
	if s.footprint.mount != "" && (s.mountState().Bare || s.Observation.Unobservable != nil) {
		first(f.byName, mount.Contents(&s.Resource))
	}
	for _, account := range s.footprint.accounts {
		first(f.byName, account)
	}
	if d, ok := unitfile.DefinitionAt(s.footprint.path); ok {
		first(f.byName, definitionKey(d))
	}
	if s.footprint.wide && s.footprint.present { // a package that stays although it should go would not have brought anything
		for _, role := range s.Resource.Roles() {
			first(f.byRole, role)
		}
	}
}

func definitionKey(d unitfile.Definition) string {
	if d.DropIn {
		return "drop-in " + d.Name
	}
	return "definition " + d.Name
}

// HoldBack returns the id of the failed resource that holds a step back, and an empty string if there is none. What lies below
// the path of a failed resource waits for it, and so does what names it. After a package or a command, the rest of its role
// waits, and the roles that require it. What is being replaced stays if its successor failed or will be held back.
// What is pruned last stays after any failure, unless it is a revocation. So does an absent key or
// sudo rule that the last administrator needs.
func (f *Failures) HoldBack(s *Step, target *Target) string {
	if f.first != "" && s.isStillNeeded != nil && s.isStillNeeded() {
		return f.first
	}
	if s.revokes {
		return ""
	}

	cause := f.lacking(s, target)
	if f.ended != "" && !baseline.GovernsLogins(&s.Resource) {
		cause = cmp.Or(cause, f.ended)
	}
	if s.Resource.PrunedLast {
		cause = cmp.Or(cause, f.first)
	}
	for _, successor := range s.replacedBy {
		cause = cmp.Or(cause, f.byName[successor.Resource.ID], f.lacking(successor, target))
	}
	return cause
}

// lacking returns the cause of a failure that the step itself may have needed, or "".
func (f *Failures) lacking(s *Step, target *Target) string {
	if len(f.byName) == 0 {
		return ""
	}
	for _, name := range s.needed() {
		if cause := f.byName[name]; cause != "" {
			return cause
		}
	}
	if len(f.byRole) == 0 {
		return ""
	}
	for _, role := range append([]string{s.Resource.Role}, target.Required(s.Resource.Role)...) {
		if cause := f.byRole[role]; cause != "" {
			return cause
		}
	}
	return ""
}

// needed lists what the step may need, by the names of Failures.
func (s *Step) needed() []string {
	f := s.footprint
	var names []string
	for _, in := range s.Observation.Inputs {
		names = append(names, in)
		if p := cleanPath(in); p != "" {
			names = append(names, p)
		}
	}
	for _, p := range append([]string{f.path, f.creates}, f.uses...) {
		for dir := path.Dir(p); p != "" && dir != "/"; dir = path.Dir(dir) {
			names = append(names, dir)
		}
	}
	names = append(names, f.uses...)
	names = append(names, f.belongsTo...)
	if f.unit != "" {
		for _, d := range unitfile.Definitions(f.unit) {
			names = append(names, definitionKey(d))
		}
	}
	for _, other := range s.Follows {
		names = append(names, other.Resource.ID)
	}
	return names
}

// Relying returns a function that reports whether a step may need one of the earlier steps.
func Relying(earlier []*Step, target *Target) func(*Step) bool {
	q := &queue{target: target, roles: map[string][]string{}}
	f := &Failures{}
	for _, s := range earlier {
		f.Add(s, s.Resource.ID)
	}
	return func(s *Step) bool {
		isNeeded := s.footprint.inDaemon || f.HoldBack(s, target) != "" // a daemon may not listen at once
		return isNeeded || slices.ContainsFunc(earlier, func(e *Step) bool { return q.reliesOn(s, e) })
	}
}

// markHeldBack notes on every action that an apply would hold back, so that it is known before anything runs.
func markHeldBack(steps []*Step, target *Target) {
	markInOrder(steps, target)
	if slices.ContainsFunc(steps, func(s *Step) bool { return len(s.replacedBy) > 0 }) {
		markInOrder(steps, target) // a successor can come later than what it replaces
	}
}

func markInOrder(steps []*Step, target *Target) {
	failures := &Failures{}
	for _, s := range steps {
		if !s.Acts() {
			if s.fails() {
				failures.Add(s, s.Resource.ID)
			}
			continue
		}
		by := cmp.Or(s.heldBackBy, failures.HoldBack(s, target))
		for _, successor := range s.replacedBy {
			if by = cmp.Or(by, successor.heldBackBy); by == "" && successor.fails() {
				by = successor.Resource.ID
			}
		}
		if by != "" {
			s.heldBackBy = by
			s.remark("an apply would hold this back: " + by + " cannot be applied")
			failures.Add(s, by)
		}
	}
}
