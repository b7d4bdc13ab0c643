package declares

import (
	"bytes"
	"path"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// This file adds the directories that the fields parents and create_home ask for to a host's
// resources. They are resources of their own, so plans, the journal, undo and cleanup name each of
// them. Unlike declared directories, they only have to exist.

// The kinds of implied directories, as the member "implied" of their declared records has them.
const (
	ImpliedParent = "parent"
	ImpliedHome   = "home"
)

const directory = string(drift.Directory)

// ImpliedKind returns ImpliedParent or ImpliedHome, and "" for a resource that a manifest lists. It
// also works on a resource from the journal.
func ImpliedKind(r *drift.Resource) string {
	if r.Type != directory {
		return ""
	}
	return r.Text("implied")
}

// enables reports whether a present resource of a built-in type sets a boolean field.
func enables(r *drift.Resource, field string) bool {
	return r.CustomTraits == nil && bytes.Contains(r.Declared, []byte(field)) &&
		string(canonical.Members(r.Declared).Get(field)) == "true" && r.Text("state") != "absent"
}

// HomeOf returns the declared home of a user with create_home, and "" for any other resource.
func HomeOf(r *drift.Resource) string {
	if !enables(r, "create_home") || r.Text("home") == "" {
		return ""
	}
	return path.Clean(r.Text("home"))
}

// HasOpenHome reports whether a resource is a user with create_home whose home only the host knows.
func HasOpenHome(r drift.Resource) bool { return enables(&r, "create_home") && r.Text("home") == "" }

// CompleteImplied adds the open homes to a result of InsertImplied. onHost returns the home of a
// user, or "" if it is unknown.
func CompleteImplied(resources []drift.Resource, onHost func(user string) string) []drift.Resource {
	if !slices.ContainsFunc(resources, HasOpenHome) {
		return resources
	}

	listed := slices.DeleteFunc(slices.Clone(resources), func(r drift.Resource) bool { return r.ImpliedBy != nil })
	return insert(listed, func(r *drift.Resource) string {
		if !HasOpenHome(*r) {
			return HomeOf(r)
		}
		if home := onHost(r.Text("name")); path.IsAbs(home) {
			return path.Clean(home)
		}
		return ""
	})
}

// InsertImplied returns the resources with their implied directories: parents before the first
// resource that needs them, and a home after its user. A path that the host declares is left to
// that resource, and so are the directories above it.
func InsertImplied(resources []drift.Resource) []drift.Resource {
	if !slices.ContainsFunc(resources, func(r drift.Resource) bool { return enables(&r, "parents") || HomeOf(&r) != "" }) {
		return resources
	}
	return insert(resources, HomeOf)
}

func insert(resources []drift.Resource, homeOf func(*drift.Resource) string) []drift.Resource {
	l := list{declared: map[string]bool{"/": true}, homes: map[string]bool{}, index: map[string]int{}}
	for i := range resources {
		if kind, name := resources[i].Owned(); kind.IsPath() {
			l.declared[path.Clean(name)] = true
		} else if home := homeOf(&resources[i]); home != "" {
			l.homes[home] = true
		}
	}
	for i := range resources {
		r := &resources[i]
		if enables(r, "parents") {
			l.addParents(r.Text("path"), r)
		}
		l.all = append(l.all, *r)
		if home := homeOf(r); home != "" && !l.declared[home] {
			l.addParents(home, r)
			l.add(home, r, map[string]string{"implied": ImpliedHome, "owner": r.Text("name")})
		}
	}
	return l.all
}

// list is the result of InsertImplied so far.
type list struct {
	all             []drift.Resource
	declared, homes map[string]bool
	index           map[string]int // of the implied directories in all, by path
}

func (l *list) addParents(of string, by *drift.Resource) {
	if dir := path.Dir(of); !l.declared[dir] && !l.homes[dir] {
		l.addParents(dir, by)
		l.add(dir, by, map[string]string{"implied": ImpliedParent})
	}
}

func (l *list) add(dir string, by *drift.Resource, record map[string]string) {
	if _, known := l.index[dir]; !known {
		id := directory + ":" + dir
		record["type"], record["id"], record["path"], record["state"] = directory, id, dir, "present"
		declared, _ := canonical.Marshal(record) // the strings come from canonical JSON
		l.index[dir] = len(l.all)
		l.all = append(l.all, drift.Resource{Role: by.Role, Type: directory, ID: id, Declared: declared, View: declared, Pos: by.Pos})
	}
	r := &l.all[l.index[dir]]
	r.ImpliedBy = append(r.ImpliedBy, by)
	for _, role := range by.Roles() {
		if role != r.Role && !slices.Contains(r.SharedWith, role) {
			r.SharedWith = append(r.SharedWith, role)
		}
	}
}
