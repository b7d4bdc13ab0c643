package ansiblerun

import (
	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/util/subpath"
)

// ownedTrees returns the file tasks with recurse that one recursive directory can stand for, by that directory.
func (d *deriver) ownedTrees() map[string]*step {
	trees := map[string]*step{}
	for _, s := range d.Steps {
		if s.is("file") && s.yes("recurse") && s.arg("mode") == "" && s.arg("owner", "group") != "" &&
			len(s.Named) > 0 && !s.Failed && s.refusal() == "" && d.ownsTree(s, s.Named[0]) {
			trees[s.Named[0]] = s
		}
	}
	return trees
}

// ownsTree reports whether a step alone decides who owns the undeclared entries below root.
func (d *deriver) ownsTree(s *step, root string) bool {
	top, owner, group := d.State.Files[root], s.arg("owner") != "", s.arg("group") != ""
	if top.Kind != hostscan.Directory || d.byID["git:"+root] != nil || !owner && top.UID != 0 || !group && top.GID != 0 { // keep gives a new directory to root
		return false
	}
	precedesTask := d.paths[root].last != s || d.isMadeWithUser(root)
	for path, h := range d.paths {
		e := d.State.Files[path]
		if path == root || !subpath.Within(path, root) || e.Kind == hostscan.Absent {
			continue
		}
		declared := len(h.managers) > 1 || len(h.managers) == 1 && h.managers[0] != s
		late := h.generator != nil && precedesTask // the directory may be applied before the entry exists
		if d.byID["git:"+path] != nil || !declared && (late || owner && e.UID != top.UID || group && e.GID != top.GID) {
			return false
		}
	}
	return true
}

func (it *item) setRecursive(s *step) {
	for _, field := range []string{"owner", "group"} {
		if s.arg(field) == "" {
			it.Set(field, "keep")
		} else if it.Text(field) == "" {
			it.Set(field, "root")
		}
	}
	it.Set("recursive", true)
}
