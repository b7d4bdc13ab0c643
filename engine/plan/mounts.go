package plan

import (
	"cmp"
	"slices"

	"gyrum.ai/internal/backend/mount"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/history"
	"gyrum.ai/internal/util/subpath"
)

// place returns the path at which the step changes something, or "".
func (s *Step) place() string {
	return cmp.Or(s.realPath, s.footprint.path, s.footprint.mount, s.footprint.creates)
}

// unmounts reports whether the step is about to take a file system away.
func (s *Step) unmounts() bool {
	return s.Decision != nil && (s.Decision.Verb == drift.Remove || s.Decision.Verb == drift.Stop) || !s.footprint.present
}

// mayFill reports whether the step is a package or a command that is declared after a mount which is missing. Nothing shows where it
// will write. One that is declared before the mount stays there, because it may create the file system or install its tools.
func (s *Step) mayFill(m *Step) bool {
	return s.footprint.wide && s.footprint.present && s.position > m.position && !m.unmounts() && m.mountState().Bare
}

// bindsFileOf reports whether the step mounts a file that another one writes. A mount that came first would keep the earlier version.
func (s *Step) bindsFileOf(writer *Step) bool {
	kind, _ := writer.Resource.Owned()
	source := writer.footprint.path
	return kind == drift.File && source != "" && source == s.Resource.Text("device") && !s.unmounts() && !subpath.Within(source, s.footprint.mount)
}

// aroundMounts moves the steps at or below a mount point behind the step that mounts it, and a step that unmounts behind those below it.
func aroundMounts(steps []*Step) []*Step {
	mounts := slices.DeleteFunc(slices.Clone(steps), func(s *Step) bool { return s.footprint.mount == "" || !s.reported() })
	if len(mounts) == 0 {
		return steps
	}
	// An undo restores fstab whole if another type edits it. That copy must not have the entries of this run.
	first := mounts[0].position
	rest := slices.Clone(steps[first:])
	for _, edits := range []bool{true, false} {
		for _, s := range rest {
			if edits == (s.footprint.path == mount.Fstab) {
				steps[first], first = s, first+1
			}
		}
	}
	waitsFor := map[*Step][]*Step{}
	for _, m := range mounts {
		for _, s := range steps {
			at := m.footprint.mount
			switch {
			case s.mayFill(m):
				waitsFor[s], s.mounts = append(waitsFor[s], m), append(s.mounts, m)
			case m.bindsFileOf(s):
				waitsFor[m] = append(waitsFor[m], s)
			case s == m, at == "/", !subpath.Within(s.place(), at) && !s.worksIn(at): // the root file system is always there
			case !m.unmounts():
				waitsFor[s], s.mounts = append(waitsFor[s], m), append(s.mounts, m)
			case s.place() == at:
				waitsFor[s] = append(waitsFor[s], m)
			default:
				waitsFor[m] = append(waitsFor[m], s)
			}
		}
	}
	ordered, placed := make([]*Step, 0, len(steps)), map[*Step]bool{}
	ready := func(s *Step) bool { return !slices.ContainsFunc(waitsFor[s], func(o *Step) bool { return !placed[o] }) }
	var waiting []*Step
	for _, s := range steps {
		if !ready(s) {
			waiting = append(waiting, s)
			continue
		}
		placed[s], ordered = true, append(ordered, s)
		for i := slices.IndexFunc(waiting, ready); i >= 0; i = slices.IndexFunc(waiting, ready) {
			placed[waiting[i]], ordered = true, append(ordered, waiting[i])
			waiting = slices.Delete(waiting, i, i+1)
		}
	}
	ordered = append(ordered, waiting...) // bind mounts can lie inside each other
	for i, s := range ordered {
		s.position = i
	}
	return ordered
}

// mountedBy returns the last earlier step that mounts a file system around this one, or would if it could. It may bring any path there.
func (s *Step) mountedBy() *Step {
	for _, m := range slices.Backward(s.mounts) {
		if m.position < s.position && subpath.Within(s.place(), m.footprint.mount) && (m.Acts() || m.fails()) {
			return m
		}
	}
	return nil
}

// disturbMount reports whether the steps may have changed what a plan saw of a mount point, or of a resource around one.
func (c *Changes) disturbMount(s *Step) bool {
	if s.footprint.mount != "" && (len(c.touched) > 0 || len(c.mounts) > 0 || c.units) {
		return true // its source, its parent directory or its contents may have changed, and units pull in mounts
	}
	return slices.ContainsFunc(c.mounts, func(at string) bool { return subpath.Within(s.place(), at) || subpath.Within(at, s.place()) })
}

// withoutUnmounted leaves out the paths on the file systems that an undo or a cleanup has unmounted. They were about the files on those,
// and now name whatever the mounts had hidden.
func (o *Options) withoutUnmounted(resources []drift.Resource) []drift.Resource {
	for _, m := range o.Executed {
		if !history.IsTemporaryRole(m.Resource.Role) || !m.mountState().Unmounts() {
			continue
		}
		real := o.otherNames(nil).real
		resources = slices.DeleteFunc(slices.Clone(resources), func(r drift.Resource) bool {
			return subpath.Below(cmp.Or(real[r.ID], footprintOf(r, o.Type(r.Type)).path), m.footprint.mount)
		})
	}
	return resources
}

// OnNewMount reports whether one of the steps mounts a file system around this one. Their plan could not see the files there.
func (s *Step) OnNewMount(steps []*Step) bool {
	return slices.ContainsFunc(steps, func(m *Step) bool {
		return m.Acts() && m.footprint.mount != "/" && subpath.Within(s.place(), m.footprint.mount)
	})
}
