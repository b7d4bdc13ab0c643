package mount

import (
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/format/mounttab"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/util/subpath"
)

// mounted is a line of mountinfo, see proc_pid_mountinfo(5).
type mounted struct {
	id, parent string
	// number is the device's MAJOR:MINOR, and root the directory of the file system that is mounted.
	number, root   string
	path           string
	fstype, source string
	// flags belong to the mount, and super to the file system.
	flags, super string
	// tags describe the propagation.
	tags []string
}

type table []mounted

func parseTable(text string) (table, error) {
	mounts, err := mounttab.ParseInfo(text)
	if err != nil {
		return nil, fault.New(fault.Invalid, "%w", err)
	}
	var t table
	for _, m := range mounts {
		t = append(t, mounted{
			id: fmt.Sprint(m.ID), parent: fmt.Sprint(m.Parent), number: m.Number, root: m.Root, path: m.Path, flags: m.Options, tags: m.Tags,
			fstype: m.Type, source: m.Source, super: m.SuperOptions,
		})
	}
	return t, nil
}

// holding returns the mount in which a path lies, or nil. A mount that a later one hides does not count.
func (t table) holding(p string) (at *mounted) {
	for range t { // a malformed table may have a cycle
		var next *mounted
		for i := range t {
			m := &t[i]
			child := m != at && (at == nil || m.parent == at.id)
			if child && subpath.Within(p, m.path) && (next == nil || len(m.path) < len(next.path)) {
				next = m
			}
		}
		if next == nil {
			break
		}
		at = next
	}
	return at
}

// at returns the visible mount at a path, or nil.
func (t table) at(p string) *mounted {
	if m := t.holding(p); m != nil && m.path == p {
		return m
	}
	return nil
}

// options returns the options in effect. A mount is read-only also if its file system is.
func (m *mounted) options() options {
	o := parseOptions(m.flags + "," + m.super)
	o.flags["ro"] = strings.HasPrefix(m.flags, "ro") || m.frozen()
	if o.atime == "" {
		o.atime = "strictatime"
	}
	return o
}

// frozen reports whether the file system is read-only although this mount is not, as after an I/O error.
func (m *mounted) frozen() bool {
	return !strings.HasPrefix(m.flags, "ro") && (strings.HasPrefix(m.super, "ro") || slices.Contains(split(m.super), "emergency_ro"))
}

// propagates reports whether the mount has a propagation type. The slave of a private mount is private.
func (m *mounted) propagates(kind string) bool {
	has := func(tag string) bool {
		return slices.ContainsFunc(m.tags, func(t string) bool { return strings.HasPrefix(t, tag) })
	}
	switch kind = strings.TrimPrefix(kind, "r"); kind {
	case "private":
		return len(m.tags) == 0
	case "slave":
		return has("master") || len(m.tags) == 0
	}
	return has(kind)
}
