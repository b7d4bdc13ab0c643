package starter

import (
	"os"
	"reflect"
	"slices"

	"gopkg.in/yaml.v3"
)

// Rival is a role of a catalog's own that cannot be on one host with a role of the library.
type Rival struct {
	Role string
	// Resource is the id of a unit or a file that the two declare differently.
	Resource string
}

// Rivals returns those of some roles in a catalog that conflict with the role. It compares the manifests as they are written, so it needs
// no values, and misses the conflicts that only values produce. Validation reports those, as it does a manifest that cannot be read.
func (r Role) Rivals(root *os.Root, others []string) (rivals []Rival) {
	rec, _ := readRecord(root, libraryRecord) // AddRoles has read it
	at := slices.IndexFunc(r.files, func(f File) bool { return f.Path == r.manifest() })
	own := unitsAndFiles(r.files[at].Data)
	for _, name := range others {
		raw, err := root.ReadFile(rolesDir + "/" + name + ".yaml")
		if err != nil || len(rec.digestsOf(name)) > 0 {
			continue
		}
		for _, theirs := range unitsAndFiles(raw) {
			conflicts := func(ours entry) bool { return ours.id() == theirs.id() && !reflect.DeepEqual(ours, theirs) }
			if slices.ContainsFunc(own, conflicts) {
				rivals = append(rivals, Rival{Role: name, Resource: theirs.id()})
				break
			}
		}
	}
	return rivals
}

// entry is a manifest, a group of resources or a resource.
type entry struct {
	Type, Name, Path string
	Resources        []entry
	Others           map[string]any `yaml:",inline"`
}

func (e entry) id() string { return e.Type + ":" + e.Name + e.Path }

func unitsAndFiles(manifest []byte) []entry {
	var role entry
	_ = yaml.Unmarshal(manifest, &role) // it fills in what it can
	return role.unitsAndFiles()
}

func (e entry) unitsAndFiles() (all []entry) {
	if slices.Contains([]string{"systemd_unit", "file", "symlink"}, e.Type) {
		return []entry{e}
	}
	for _, inner := range e.Resources {
		all = append(all, inner.unitsAndFiles()...)
	}
	return all
}
