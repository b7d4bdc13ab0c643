package watched

import (
	"cmp"
	"encoding/json"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/subpath"
)

// declarations relates the files of a recording to a host's resources.
type declarations struct {
	resources []drift.Resource
	resolved  map[string]string
	// files has the resources that write a file or a part of it, and trees those that bring a whole directory, by resolved path.
	files, trees map[string][]*drift.Resource
}

// pathOf returns the path that a resource manages, edits or creates, or "".
func pathOf(r *drift.Resource) string {
	if r.Text("state") == "absent" {
		return ""
	}
	_, owned := r.Owned()
	for _, name := range []string{owned, r.Text("path"), r.Text("creates")} {
		if path.IsAbs(name) {
			return path.Clean(name)
		}
	}
	return ""
}

// Paths returns the paths that a recording must resolve for these resources.
func Paths(resources []drift.Resource) (paths []string) {
	for i := range resources {
		if name := pathOf(&resources[i]); name != "" {
			paths = append(paths, name)
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

func newDeclarations(resources []drift.Resource, resolved map[string]string) *declarations {
	d := &declarations{resources: resources, resolved: resolved, files: map[string][]*drift.Resource{}, trees: map[string][]*drift.Resource{}}
	for i := range resources {
		r := &resources[i]
		name := d.target(r)
		switch {
		case name == "", r.LinkTarget() != "", r.Type == "mount":
		case r.Type == "git", r.Enables("unpack"):
			d.trees[name] = append(d.trees[name], r)
		case !r.Traits().OwnsA(drift.Directory):
			d.files[name] = append(d.files[name], r)
		}
	}
	return d
}

// target returns where the path of a resource leads, or "" if it has none.
func (d *declarations) target(r *drift.Resource) string {
	name := pathOf(r)
	return cmp.Or(d.resolved[name], name)
}

// providers returns the resources that write a file.
func (d *declarations) providers(file string) []*drift.Resource {
	found := d.files[file]
	for dir := path.Dir(file); len(found) == 0 && len(dir) > 1; dir = path.Dir(dir) {
		found = d.trees[dir]
	}
	return found
}

// provides reports whether applying the resources brings a file into being.
func (d *declarations) provides(file string) bool {
	if len(d.providers(file)) > 0 {
		return true
	}
	return slices.ContainsFunc(d.resources, func(r drift.Resource) bool {
		switch r.Type { // these keep their state in files that they do not name
		case "ufw_rule":
			return subpath.Within(file, "/etc/ufw")
		case "nftables_table":
			return subpath.Within(file, "/etc/gyrum-nftables")
		}
		return isCommand(&r) && subpath.Within(file, createdTree(r.Text("creates")))
	})
}

func isCommand(r *drift.Resource) bool { return r.Text("creates") != "" }

// createdTree returns the directory that a command presumably fills. One that creates /opt/app/venv/bin/python makes all of
// /opt/app/venv, but one that creates /etc/done has not made /etc.
func createdTree(creates string) string {
	dir := strings.TrimSuffix(path.Dir(creates), "/bin")
	if strings.Count(dir, "/") < 3 {
		return creates
	}
	return dir
}

// unit returns the resource that declares the first of some units, or nil.
func (d *declarations) unit(names ...string) *drift.Resource {
	for _, name := range names {
		for i := range d.resources {
			if kind, owned := d.resources[i].Owned(); kind == drift.Unit && owned == name {
				return &d.resources[i]
			}
		}
	}
	return nil
}

// list returns the ids in a field such as restart_on. The catalog has replaced its patterns.
func list(r *drift.Resource, field string) (ids []string) {
	_ = json.Unmarshal(r.Field(field), &ids) // the resource may lack the field
	return ids
}

// reaches reports whether a change of a resource restarts or reloads a unit. It may do so through a symlink that is an input, or
// through a command that runs on the change.
func (d *declarations) reaches(changed *drift.Resource, unit *drift.Resource) bool {
	inputs := slices.Concat(list(unit, "restart_on"), list(unit, "reload_on"))
	if slices.Contains(inputs, changed.ID) {
		return true
	}
	name := strings.TrimSuffix(unit.Text("name"), ".service")
	for i := range d.resources {
		other := &d.resources[i]
		isInput := slices.Contains(inputs, other.ID)
		linksToIt := other.LinkTarget() != "" && d.target(other) == d.target(changed)
		runsOnIt := slices.Contains(list(other, "run_on"), changed.ID)
		namesUnit := strings.Contains(string(other.Field("run")), name)
		if isInput && linksToIt || runsOnIt && (isInput || namesUnit) {
			return true
		}
	}
	return false
}
