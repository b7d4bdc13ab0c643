package role

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/lint"
)

// ErrExists is the error for a manifest that is there already.
var ErrExists = errors.New("the manifest exists")

// CheckNew returns ErrExists if a catalog has a manifest or a directory for a role.
func CheckNew(root *os.Root, name string) error {
	dir := path.Join("host-roles", name)
	for _, taken := range []string{catalog.Locate(root.FS(), dir+".yaml"), dir + ".cue", dir} {
		if _, err := root.Lstat(taken); err == nil {
			return fmt.Errorf("%s: %w", taken, ErrExists)
		}
	}
	return nil
}

// Write writes a role that has passed CheckNew into a catalog.
func (r *Role) Write(root *os.Root) error {
	if err := r.WriteFiles(root); err != nil {
		return err
	}
	return write(root, catalog.Locate(root.FS(), path.Join("host-roles", r.Name+".yaml")), r.YAML())
}

// WriteFiles writes the role's files folder.
func (r *Role) WriteFiles(root *os.Root) error {
	for _, file := range slices.Sorted(maps.Keys(r.Files)) {
		if err := write(root, path.Join("host-roles", r.Name, "files", file), r.Files[file]); err != nil {
			return err
		}
	}
	return nil
}

func write(root *os.Root, name string, raw []byte) error {
	if err := root.MkdirAll(path.Dir(name), 0o755); err != nil {
		return err
	}
	return root.WriteFile(name, raw, 0o644)
}

// Rewrite replaces a file of the catalog, which keeps its mode.
func Rewrite(root *os.Root, name string, raw []byte) error {
	info, err := root.Stat(name)
	if err != nil {
		return err
	}
	return lint.Replace(root, filepath.FromSlash(name), raw, info.Mode().Perm())
}

// AddRoles adds roles to the record of a host, and to the closed list of roles if the catalog has one. A host without a record gets one.
// Without a host, it changes only the list.
func AddRoles(root *os.Root, host string, roles []string) error {
	name, settings := catalog.Locate(root.FS(), "hosts/"+host+".yaml"), catalog.Locate(root.FS(), "catalog.yaml")
	if host == "" {
		name = settings
	} else if _, err := root.Lstat(name); errors.Is(err, fs.ErrNotExist) {
		if err := write(root, name, []byte("name: "+host+"\nroles: []\n")); err != nil {
			return err
		}
	}
	for _, name := range []string{name, settings} {
		raw, err := root.ReadFile(name)
		if errors.Is(err, fs.ErrNotExist) {
			continue // a catalog needs no catalog.yaml
		}
		if err != nil {
			return err
		}
		add := lint.AssignRoles
		if name == settings {
			add = lint.AddRoles // without the field, a catalog allows every role
		}
		changed, listed := add(raw, roles)
		if !listed {
			return fmt.Errorf("the roles of %s are written in a way that cannot be changed here; add these by hand: %q", name, roles)
		}
		if !bytes.Equal(changed, raw) {
			if err := Rewrite(root, name, changed); err != nil {
				return err
			}
		}
	}
	return nil
}
