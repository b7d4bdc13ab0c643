package discover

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

// Write writes a role into a catalog. It returns ErrExists, and writes nothing, if the role has a manifest.
func Write(root *os.Root, r *Role) (err error) {
	name := catalog.Locate(root.FS(), path.Join("host-roles", r.Name+".yaml"))
	for _, taken := range []string{name, path.Join("host-roles", r.Name+".cue"), path.Join("host-roles", r.Name)} {
		if _, err := root.Lstat(taken); err == nil {
			return fmt.Errorf("%s: %w", taken, ErrExists)
		}
	}
	r.escapePlaceholders()
	if err := r.writeFiles(root); err != nil {
		return err
	}
	return write(root, name, r.YAML())
}

func (r *Role) writeFiles(root *os.Root) error {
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

// rewrite replaces a file of the catalog, which keeps its mode.
func rewrite(root *os.Root, name string, raw []byte) error {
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
			if err := rewrite(root, name, changed); err != nil {
				return err
			}
		}
	}
	return nil
}

// StoreSecrets writes the secrets of a role to where its manifest refers to. Only root can read them. A file with another content is
// not overwritten.
func StoreSecrets(h Host, r *Role) error {
	for _, name := range slices.Sorted(maps.Keys(r.Secrets)) {
		at := h.path(name)
		if err := os.MkdirAll(filepath.Dir(at), 0o700); err != nil {
			return err
		}
		f, err := os.OpenFile(at, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o400)
		if errors.Is(err, fs.ErrExist) {
			if known, err := os.ReadFile(at); err != nil || !bytes.Equal(known, r.Secrets[name]) {
				return fmt.Errorf("%s exists and has another value; move it away, or delete it if nothing uses it", name)
			}
			continue
		}
		if err != nil {
			return err
		}
		_, err = f.Write(r.Secrets[name])
		if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
			return errors.Join(err, os.Remove(at))
		}
	}
	return nil
}
