package discover

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"

	"gyrum.ai/app/discover/role"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// Extend adds the resources of a role to its manifest in the catalog, each before those that depend on it. Everything that the manifest has stays as
// it is, except its version and the lists of files that its services read. A role without a manifest gets one.
func Extend(root *os.Root, r *Role) error {
	name := catalog.Locate(root.FS(), path.Join("host-roles", r.Name+".yaml"))
	raw, err := root.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) && len(r.revealed)+len(r.replacesLines) > 0 {
		return errors.New("adopt cannot edit the role that declares the file; if other hosts use it, name it with --role")
	}
	if errors.Is(err, fs.ErrNotExist) {
		return Write(root, r)
	}
	if err != nil {
		return err
	}
	r.escapePlaceholders()
	changed, err := document.Update(raw, r.extend)
	if err != nil { // the inputs of a unit may be shared through an anchor, and Unwatched reports those that it lacks
		withoutInputs := &Role{Resources: r.Resources, revealed: r.revealed, replacesLines: r.replacesLines}
		changed, err = document.Update(raw, withoutInputs.extend)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	for file := range r.Files {
		if _, err := root.Lstat(path.Join("host-roles", r.Name, "files", file)); err == nil {
			return fmt.Errorf("%s has a file %s already; choose another role with --role", r.Name, file)
		}
	}
	if err := r.Manifest().WriteFiles(root); err != nil {
		return err
	}
	return role.Rewrite(root, name, changed)
}

// extend gives a manifest the role's resources, inputs and sources, and the next version.
func (r *Role) extend(manifest *document.Node) error {
	resources := manifest.Get("resources")
	if resources == nil || resources.Kind != schema.List && resources.Kind != schema.Null {
		return errors.New("its resources are not written as a list; run gyrum lint --fix")
	}
	for _, path := range r.replacesLines {
		if err := removeLines(resources, path); err != nil {
			return err
		}
	}
	declared, next := slices.Clone(resources.Items), 0
	for added, x := range r.Resources {
		item, err := document.Template(x.YAML())
		if err != nil {
			return err
		}
		next = max(next, position(declared, x))
		resources.Insert(next+added, item.Items...)
	}
	for _, in := range r.inputs {
		in.addTo(manifest) // Unwatched reports those that cannot be added
	}
	for _, v := range r.revealed {
		if err := v.replaceSecret(manifest); err != nil {
			return err
		}
	}

	version := manifest.Get("version")
	if version == nil {
		return nil
	}
	number, err := strconv.Atoi(version.Text)
	if err != nil {
		return fmt.Errorf("its version %q is not a number", version.Text)
	}
	version.Text = strconv.Itoa(number + 1)
	return nil
}

// position returns the index of the item before which a resource belongs: the first of a later kind after all that it may need.
func position(items []*document.Node, x Resource) int {
	at := len(items)
	for i, item := range slices.Backward(items) {
		typ := item.Str("type") // an item without a type is a group, which may have anything
		isFile := func(rank int) bool {
			return rank >= slices.Index(kinds, "file") && rank < slices.Index(kinds, "command")
		}
		switch other := rank(typ, item.Str("path"), item.Str("policy") != ""); {
		case typ == "" || typ == "command":
			return at
		case other > x.rank():
			at = i
		case !isFile(other) || !isFile(x.rank()):
			return at
		}
	}
	return at
}
