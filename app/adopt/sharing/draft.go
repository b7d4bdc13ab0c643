package sharing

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

	"gyrum.ai/app/discover/role"
	"gyrum.ai/engine"
	"gyrum.ai/internal/record/manualedit"
)

// changes has new contents by path in the catalog. A file that is to be deleted has nil.
type changes map[string][]byte

// draft is a temporary copy of the catalog, in which merges are tried.
type draft struct {
	host Host
	dir  string
	// now is what the copy declares, with the accepted merges.
	now *rendering
	// originals has the first content of each changed file.
	originals changes
}

func (h Host) open(dir string) (*engine.Catalog, error) {
	c, err := engine.OpenCatalog(dir, h.Modules)
	if err == nil {
		c.LeavePatternsToHosts()
	}
	return c, err
}

// copied has what the rendering of a catalog reads, apart from secrets in other places.
var copied = []string{
	"catalog.yaml", "catalog.yml", "gyrum.lock", "pins.lock", "hosts", "host-roles", "plugins", "secrets",
}

func newDraft(h Host) (*draft, error) {
	original, err := h.render(h.Catalog)
	if err != nil {
		return nil, err
	}
	defer original.close()

	dir, err := os.MkdirTemp("", "gyrum-share-")
	if err != nil {
		return nil, err
	}
	d := &draft{host: h, dir: dir, originals: changes{}}

	for _, name := range slices.Concat(copied, original.secretFiles()) {
		err = errors.Join(err, d.copy(name))
	}
	if err == nil {
		d.now, err = h.render(dir)
	}
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	return d, nil
}

// copy copies a file or a directory of the catalog, unless it is missing or was copied before.
func (d *draft) copy(name string) error {
	from, to := filepath.Join(d.host.Catalog, name), filepath.Join(d.dir, name)
	info, missing := os.Stat(from)
	if _, err := os.Lstat(to); missing != nil || err == nil {
		return nil
	}
	if info.IsDir() {
		return os.CopyFS(to, os.DirFS(from))
	}

	content, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return store(d.dir, changes{name: content})
}

func (d *draft) close() {
	d.now.close()
	_ = os.RemoveAll(d.dir) // it is temporary
}

// read returns a file of the draft, or nil if there is none.
func (d *draft) read(name string) []byte {
	content, _ := fs.ReadFile(d.now.catalog.Files(), name) // the proof notices a file that is needed
	return content
}

// try makes some changes, and takes them back unless they pass a proof.
func (d *draft) try(next changes, prove func(after *rendering) error) error {
	before := changes{}
	for name := range next {
		before[name] = d.read(name)
	}

	err := store(d.dir, next)
	var after *rendering
	if err == nil {
		after, err = d.host.render(d.dir)
	}
	if err == nil {
		if err = prove(after); err != nil {
			after.close()
		}
	}
	if err != nil {
		return errors.Join(err, store(d.dir, before))
	}

	d.now.close()
	d.now = after
	maps.Copy(before, d.originals)
	d.originals = before
	return nil
}

func (d *draft) changedFiles() (files []manualedit.File) {
	for _, name := range slices.Sorted(maps.Keys(d.originals)) {
		before, after := d.originals[name], d.read(name)
		if !isSame(before, after) {
			files = append(files, manualedit.File{Name: name, Before: before, After: after})
		}
	}
	return files
}

// isSame is bytes.Equal, except that a missing file differs from an empty one.
func isSame(a, b []byte) bool { return bytes.Equal(a, b) && (a == nil) == (b == nil) }

// Write changes all files of the catalog, or none of them.
func (o *Offer) Write() error {
	before, after := changes{}, changes{}
	for _, file := range o.files {
		now, _ := os.ReadFile(filepath.Join(o.host.Catalog, file.Name)) // a new file is missing
		if !isSame(now, file.Before) {
			return fmt.Errorf("%s has changed meanwhile; run the command again", file.Name)
		}
		before[file.Name], after[file.Name] = file.Before, file.After
	}

	if err := store(o.host.Catalog, after); err != nil {
		return errors.Join(err, store(o.host.Catalog, before))
	}
	return nil
}

// store makes changes in a directory. It deletes last, so that an interruption loses nothing.
func store(dir string, files changes) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()

	for name, content := range files {
		if content != nil {
			err = errors.Join(err, replace(root, name, content))
		}
	}
	if err != nil {
		return err
	}

	for name, content := range files {
		if content == nil {
			err = errors.Join(err, remove(root, name))
		}
	}
	return err
}

func replace(root *os.Root, name string, content []byte) error {
	info, err := root.Lstat(name)
	switch {
	case err != nil:
		return errors.Join(root.MkdirAll(path.Dir(name), 0o755), root.WriteFile(name, content, 0o644))
	case !info.Mode().IsRegular():
		return fmt.Errorf("%s is a link, which gyrum does not replace", name)
	}
	return role.Rewrite(root, name, content)
}

// remove deletes a file if it exists, and the directories that become empty.
func remove(root *os.Root, name string) error {
	if err := root.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	dir := path.Dir(name)
	for dir != "." && root.Remove(dir) == nil {
		dir = path.Dir(dir)
	}
	return nil
}
