package plan

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/sshdconfig"
	"gyrum.ai/internal/util/subpath"
)

// otherNames is what the symlinks of the host say about the paths of resources, by their ids.
type otherNames struct {
	// same has the messages about resources that own one path by different names. Whatever one of them writes, the other would take for
	// drift.
	same map[string]string
	// real has the paths without symlinks, where these are others.
	real map[string]string
}

// otherNames resolves the paths of all of the host's resources, also of those that the selection
// leaves out. It omits the paths that change their kind, which lead to other places before and
// after the plan.
func (o *Options) otherNames(displacements []displacement) otherNames {
	if o.Resolve == nil {
		return otherNames{}
	}
	type owner struct {
		drift.Resource
		footprint
		written string // the path as the manifest has it, and empty if it has none
	}
	names := otherNames{map[string]string{}, map[string]string{}}
	folders := map[string]string{} // the folder as written, to the folder that it really is
	owners := map[string][]owner{}
	for _, r := range o.Target.Resources {
		f := footprintOf(r, o.Type(r.Type))
		written := f.path
		if f.path == "" && o.PartOf != nil && (f.present || o.isKeyOfDeclaredContent(&r)) {
			f.path, f.shared = cleanPath(o.PartOf(&r)), true
		}
		changesKind := slices.ContainsFunc(displacements, func(d displacement) bool {
			return subpath.Within(f.path, d.path)
		})
		if f.path == "" || f.path == "/" || changesKind {
			continue
		}
		real := path.Join(o.realFolder(path.Dir(f.path), folders), path.Base(f.path))
		if p := cleanPath(real); p != f.path {
			names.real[r.ID] = p
		}
		if r.ImpliedBy == nil { // an implied directory accepts whatever another resource makes of it
			owners[real] = append(owners[real], owner{r, f, written})
		}
	}
	for real, all := range owners {
		if !slices.ContainsFunc(all, func(r owner) bool { return !r.shared }) {
			continue
		}
		for i, r := range all {
			for k := 1; k < len(all); k++ {
				other, hint := all[(i+k)%len(all)], "declare it once"
				if r.shared && (other.shared || leavesContent(other.Resource, other.footprint)) || other.shared && leavesContent(r.Resource, r.footprint) {
					if r.shared && other.shared || r.written == other.written || r.written == "" || other.written == "" {
						continue // each owns another part of the file, or its mode and owner
					}
					hint = "write the same path in both" // an apply keeps changes of one path apart
				}
				if r.Traits().Checks(drift.ConflictSSHKey) || other.Traits().Checks(drift.ConflictSSHKey) {
					hint = "add or delete the key's line in the content of that file, and declare no ssh_key"
				}
				names.same[r.ID] = fmt.Sprintf("R7: on this host it is the same path as %s of role %s, namely %s: %s", other.ID, other.Role, real, hint)
				break
			}
		}
	}
	return names
}

// isKeyOfDeclaredContent reports whether a resource is an SSH key that the declared content of its file has too.
func (o *Options) isKeyOfDeclaredContent(r *drift.Resource) bool {
	key, file := sshdconfig.KeyBlob(r.Text("key")), cleanPath(o.PartOf(r))
	return key != "" && slices.ContainsFunc(o.Target.Resources, func(other drift.Resource) bool {
		if other.Content == nil || cleanPath(other.Text("path")) != file || other.Enables("once") {
			return false
		}
		content, _ := other.Content.Open() // the file's own item reports the error
		return slices.ContainsFunc(strings.Split(string(content), "\n"), func(line string) bool {
			return !strings.HasPrefix(strings.TrimSpace(line), "#") && sshdconfig.KeyBlob(line) == key
		})
	})
}

// realFolder returns a folder without symlinks. known has the results so far.
func (o *Options) realFolder(dir string, known map[string]string) string {
	real, ok := known[dir]
	if ok || dir == "/" {
		return cmp.Or(real, dir)
	}
	resolved, err := o.Resolve(path.Join(dir, "x"))
	switch real = path.Dir(resolved); {
	case err != nil:
		real = dir // the resource's own plugin reports what is wrong with it
	case real == dir:
		real = path.Join(o.realFolder(path.Dir(dir), known), path.Base(dir)) // it can be missing, below a symlink
	}
	known[dir] = real
	return real
}

// leavesContent reports whether a resource manages only mode and owner of a file, or writes its content only once.
func leavesContent(r drift.Resource, f footprint) bool {
	_, secret := r.Secrets["content"]
	render := r.Traits().Render
	onlyAccess := render == drift.RenderNone && !f.shared || render == drift.RenderContent && r.Content == nil && !secret
	return f.kind == drift.File && f.present && (onlyAccess || r.Enables("once"))
}
