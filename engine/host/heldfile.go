package host

import (
	"path"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// heldFile is an old file under a second, temporary name. Unlike a copy, it keeps its ACL and its
// other links, and needs neither space nor the right to set its owner.
type heldFile struct {
	dir        fsys.Dir
	temp, name string
}

// linker is a directory that can make hard links.
type linker interface{ Link(from, to string) error }

// hold returns nil if the file at a path cannot get a second name.
func (w *Writer) hold(p string) *heldFile {
	dir, err := w.tree.OpenWritable(w.r.realPath(path.Dir(p)))
	if err != nil {
		return nil
	}

	held := &heldFile{dir: dir, temp: w.tree.TempName(), name: path.Base(p)}
	links, canLink := dir.(linker)
	if !canLink || links.Link(held.name, held.temp) != nil {
		_ = dir.Close() // nothing was written
		return nil
	}
	return held
}

// restoring returns a change that reverts another one by giving the file its name again.
func (h *heldFile) restoring(c *change) *change {
	rename := func(files.WriteTree) error {
		err := h.dir.Rename(h.temp, h.name)
		if err != nil {
			return err
		}
		return h.dir.Sync()
	}

	return &change{
		Effect: Effect{Resource: c.Resource, Name: "file_replace", Target: c.Target, After: c.Before},
		batch:  drift.BatchFiles,
		file:   &fileChange{when: inTurn, content: true, restores: true, write: on(rename)},
	}
}

// release removes the second name. If that fails, a later apply removes it as a stale file.
func (h *heldFile) release() {
	_ = h.dir.Unlink(h.temp)
	_ = h.dir.Close()
}
