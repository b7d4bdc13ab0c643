package starter

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
)

// libraryRecord has the digests of the library's files as they were copied into a catalog. A file with another digest was edited.
const libraryRecord = "role-library.json"

// Role is a role of the library.
type Role struct {
	Name        string `json:"name"`
	Version     int    `json:"version"`
	Description string `json:"description"`
	// Values is the manifest's section of that name, with its comments.
	Values string `json:"values"`
	// Constraints is the manifest's section of that name. It is empty if the role has none.
	Constraints string `json:"constraints,omitempty"`
	files       []File
	// earlier has the role's files in earlier releases.
	earlier []File
}

// Library returns the roles that gyrum ships, sorted by name.
func Library() []Role {
	files := embeddedFiles("library")
	earlier := embeddedFiles("earlier")
	var roles []Role
	for _, f := range files {
		if path.Dir(f.Path) != rolesDir {
			continue
		}
		name := roleOf(f.Path)
		own := slices.DeleteFunc(slices.Clone(files), func(f File) bool { return roleOf(f.Path) != name })
		role := Role{
			Name:        name,
			Version:     roleVersion(f.Data),
			Description: section(f.Data, "description"),
			Values:      section(f.Data, "values"),
			Constraints: section(f.Data, "constraints"),
			earlier:     earlierFiles(earlier, name),
			files:       own,
		}

		for _, borrowed := range borrowedFiles(files, name) {
			role.earlier = append(role.earlier, earlierFiles(earlier, roleOf(borrowed.Path))...)
			borrowed.Path = path.Join(rolesDir, name, "files", path.Base(borrowed.Path))
			role.files = append(role.files, borrowed)
		}
		roles = append(roles, role)
	}
	return roles
}

// borrowedScripts has the files that each role for dumps takes from the roles of the databases. The
// library thus has one copy of each.
var borrowedScripts = map[string][]string{
	"container_dumps":  {"mariadb-dump-all", "mariadb-load", "postgresql-backup", "postgresql-load"},
	"mariadb_dumps":    {"mariadb-dump-all", "mariadb-load"},
	"postgresql_dumps": {"postgresql-backup", "postgresql-load"},
}

// borrowedFiles returns the borrowedScripts of a role, with their paths in the roles that lend them.
func borrowedFiles(all []File, role string) []File {
	var borrowed []File
	for _, f := range all {
		if slices.Contains(borrowedScripts[role], path.Base(f.Path)) {
			borrowed = append(borrowed, f)
		}
	}
	return borrowed
}

// roleOf returns the role that a path in a catalog belongs to, or "".
func roleOf(name string) string {
	below, is := strings.CutPrefix(name, rolesDir+"/")
	if !is {
		return ""
	}
	role, _, _ := strings.Cut(below, "/")
	return strings.TrimSuffix(role, ".yaml")
}

// section returns the text of a top-level key in a manifest of the library, with the indented lines below it.
func section(manifest []byte, key string) string {
	_, rest, _ := strings.Cut(string(manifest), "\n"+key+":")
	text := ""
	for line := range strings.Lines(rest) {
		if text != "" && line[0] != ' ' {
			break
		}
		text += line
	}
	return strings.Trim(strings.TrimPrefix(text, " "), "\n")
}

func roleVersion(manifest []byte) int {
	version, _ := strconv.Atoi(section(manifest, "version")) // 0 without a manifest
	return version
}

func (r Role) manifest() string { return rolesDir + "/" + r.Name + ".yaml" }

// digestsOf returns the recorded digests of a role's files. They are empty unless the role was copied from the library.
func (r record) digestsOf(role string) map[string]string {
	own := maps.Clone(r.Files)
	maps.DeleteFunc(own, func(name, _ string) bool { return roleOf(name) != role })
	return own
}

// remember records that the catalog's copy of a role is based on this version.
func (r *record) remember(root *os.Root, role Role) error {
	files := digests(role.files)
	for name, sum := range r.Files {
		if roleOf(name) != role.Name {
			files[name] = sum
		}
	}
	r.Files = files
	return writeRecord(root, r.file(libraryRecord))
}

// AddRoles copies roles into a catalog, and returns the files that it wrote. An earlier copy stays as it is. If the catalog has another
// role or file of the same name, AddRoles writes nothing and the error wraps ErrTaken.
func AddRoles(root *os.Root, roles []Role) (written []string, err error) {
	rec, err := readRecord(root, libraryRecord)
	if err != nil {
		return nil, err
	}
	present, err := manifests(root, rolesDir)
	if err != nil {
		return nil, err
	}
	var added []Role
	var files []File
	for _, role := range roles {
		if slices.Contains(present, role.Name) {
			if len(rec.digestsOf(role.Name)) > 0 {
				continue
			}
			if _, err := root.Lstat(role.manifest()); errors.Is(err, fs.ErrNotExist) {
				return nil, fmt.Errorf("%w: another manifest of the role %s", ErrTaken, role.Name)
			}
		}
		added, files = append(added, role), append(files, role.files...)
	}
	result := &Result{Written: []string{}}
	if err := result.create(root, files); err != nil {
		return result.Written, err
	}
	for _, role := range added {
		if err := rec.remember(root, role); err != nil {
			return result.Written, err
		}
	}
	return result.Written, nil
}
