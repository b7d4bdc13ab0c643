package checkout

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"path"

	"gyrum.ai/internal/system/fsys"
)

// maxPointer is the size of the largest Git LFS pointer.
const maxPointer = 1024

// workFile is something other than a directory at a tracked path.
type workFile struct {
	dir  fsys.ReadDir
	name string
	info fsys.Info
	// entry is what its bytes amount to. It has no id if they were not read.
	entry
}

func identify(dir fsys.ReadDir, name string, info fsys.Info) (workFile, error) {
	w := workFile{dir, name, info, entry{mode: fileMode(info.Mode)}}
	if info.Kind == fsys.KindSymlink {
		target, err := dir.Readlink(path.Base(name))
		w.entry = entry{modeSymlink, object{"blob", []byte(target)}.id()}
		return w, err
	}
	if info.Kind != fsys.KindFile || info.Size > maxBlob {
		return w, nil
	}
	f, err := dir.Open(path.Base(name))
	if err != nil {
		return w, err
	}
	defer f.Close()
	w.id, err = blobID(f)
	return w, err
}

// matches reports whether a file is that of a commit, apart from the mode and the lines that other resources declare. It may have the
// committed bytes, the line endings that the commit's attributes ask for, or the content that its Git LFS pointer names.
func (c *comparison) matches(w workFile, t *tree) bool {
	e, claim := t.entries[w.name], c.Claims[w.name]
	if e == w.entry {
		return true
	}
	if w.info.Kind != fsys.KindFile || e.mode != fileMode(e.mode) || e.mode != w.mode && !claim.Mode {
		return false
	}
	a := t.attributesOf(w.name)
	switch {
	case e.id == w.id:
		return true
	case a["filter"] == "lfs":
		return c.isLargeFile(w, e)
	case a["eol"] != "crlf" && len(claim.Edits) == 0:
		return false
	}
	blob, err := c.r.object(e.id, maxBlob)
	if err != nil {
		return false
	}
	converted := a.withLineEndings(blob.data)
	return object{"blob", converted}.id() == w.id || c.equalWhenEdited(w, converted) || c.equalWhenEdited(w, blob.data)
}

// isPointer reports whether a file is a Git LFS pointer in place of the content that it names.
func (c *comparison) isPointer(w workFile) bool {
	const start = "version https://git-lfs."
	mayBe := w.info.Kind == fsys.KindFile && w.info.Size <= maxPointer
	if !mayBe || c.want.attributesOf(w.name)["filter"] != "lfs" {
		return false
	}

	blob, err := c.r.object(w.id, maxPointer)
	return err == nil && bytes.HasPrefix(blob.data, []byte(start))
}

// isLargeFile reports whether a file has the content that a Git LFS pointer names.
func (c *comparison) isLargeFile(w workFile, e entry) bool {
	pointer, err := c.r.object(e.id, maxPointer)
	if err != nil || !bytes.Contains(pointer.data, fmt.Appendf(nil, "\nsize %d\n", w.info.Size)) {
		return false
	}
	f, err := w.dir.Open(path.Base(w.name))
	if err != nil {
		return false
	}
	defer f.Close()
	hash := sha256.New()
	_, err = io.Copy(hash, io.LimitReader(f, w.info.Size+1))
	return err == nil && bytes.Contains(pointer.data, fmt.Appendf(nil, "\noid sha256:%x\n", hash.Sum(nil)))
}

// equalWhenEdited reports whether a file differs from a text only in the lines that other resources manage.
func (c *comparison) equalWhenEdited(w workFile, committed []byte) bool {
	edits := c.Claims[w.name].Edits
	if len(edits) == 0 {
		return false
	}
	text, textErr := readFile(w.dir, path.Base(w.name), maxMetadata)
	committed = bytes.Clone(committed)
	var blobErr error
	for i := 0; i < len(edits) && textErr == nil && blobErr == nil; i++ {
		text, textErr = edits[i](text)
		committed, blobErr = edits[i](committed)
	}
	return textErr == nil && blobErr == nil && bytes.Equal(text, committed)
}

// cause explains a modification that git status may not show. It returns "" for any other.
func (c *comparison) cause(w workFile) string {
	e := c.have.entries[w.name]
	if w.info.Kind != fsys.KindFile || e.mode != w.mode {
		return ""
	}
	if attribute := c.have.attributesOf(w.name).unapplied(); attribute != "" {
		return " (or converted by " + attribute + ")"
	}
	if text, err := readFile(w.dir, path.Base(w.name), maxMetadata); err == nil && (object{"blob", withoutCRLF(text)}).id() == e.id {
		return " (only its line endings)"
	}
	return ""
}
