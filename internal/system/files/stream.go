package files

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fsys"
)

// ReplaceFrom is like Replace, for a content that is too large for memory. If write fails, the path stays as it is. The new file gets
// no attributes of the old one.
func (t WriteTree) ReplaceFrom(p string, o Owner, write func(io.Writer) error) error {
	return t.withTemp(p, func(r *writableParent, temp string, f fsys.File) error {
		if err := write(f); err != nil {
			return err
		}
		label, err := t.labelFor(r.location, fsys.KindFile, nil)
		if err != nil {
			return err
		}
		if err := errors.Join(setLabel(f, label), f.Chown(o.UID, o.GID)); err != nil {
			return err
		}
		if err := errors.Join(f.Chmod(o.Mode), f.Sync()); err != nil {
			return err
		}
		return errors.Join(r.dir.Rename(temp, r.base), r.dir.Sync())
	})
}

// ReplaceByCopy replaces a file by a copy with another mode or owner, provided that the copy has the hexadecimal SHA-256 digest. With an
// empty digest it copies any content, but only of a file that no other user can have put there, and not into a file with set-id bits.
func (t WriteTree) ReplaceByCopy(p string, o Owner, digest string, limit int64) error {
	if digest == "" {
		return t.ReplaceStream(p, o, func(w io.Writer) error { return t.copyUnverified(p, o, w, limit) })
	}
	return t.ReplaceFrom(p, o, func(w io.Writer) error {
		hash := sha256.New()
		_, _, err := t.copyTo(p, io.MultiWriter(w, hash), limit, false)
		if err == nil && hex.EncodeToString(hash.Sum(nil)) != digest {
			return fault.New(fault.Busy, "it has changed since the plan was made: apply again")
		}
		return err
	})
}

// Spool has write fill a temporary file beside a path, passes the content to read, and removes the file. No other user can change the
// content, even in a directory that the user owns.
func (t WriteTree) Spool(p string, write func(io.Writer) error, read func(*io.SectionReader) error) error {
	return t.withTemp(p, func(r *writableParent, temp string, f fsys.File) error {
		if err := write(f); err != nil {
			return err
		}
		in, err := r.dir.Open(temp)
		if err != nil {
			return err
		}
		defer in.Close()
		if written, ok := f.(fsys.OpenFile); ok && !written.Opened().Same(in.Opened()) {
			return fault.New(fault.UnsafePath, "another user replaced the temporary file: apply again")
		}
		content, ok := in.(io.ReaderAt)
		if !ok {
			all, err := io.ReadAll(in)
			if err != nil {
				return err
			}
			content = bytes.NewReader(all)
		}
		if err := read(io.NewSectionReader(content, 0, in.Opened().Size)); err != nil {
			return err
		}
		return r.dir.Unlink(temp)
	})
}

// withTemp calls use with a private temporary file beside a path, and removes the file after an error.
func (t WriteTree) withTemp(p string, use func(r *writableParent, temp string, f fsys.File) error) error {
	r, err := t.openParent(p)
	if err != nil {
		return err
	}
	defer r.close()
	t.removeStaleTemps(r)
	temp := t.TempName()
	f, err := r.dir.Create(temp, 0o600)
	if err != nil {
		return explain(p, err)
	}
	if err = f.SetAttributes(nil); err == nil { // drops the directory's default ACL
		err = use(r, temp, f)
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return explain(p, removeTemp(r.dir, temp, err))
	}
	return nil
}

// TempName returns a new name for a temporary file of this run.
func (t WriteTree) TempName() string { return tempPrefix + t.Run + "-" + random() + tempSuffix }

// IsTemp reports whether a name has the form that TempName returns.
func IsTemp(name string) bool { return WriteTree{}.isStaleTemp(name) }

// OpenDir opens the directory at a path, never through a symlink in the last step. The caller decides whether to trust its contents,
// and passes it and each directory that it opens below it to Fence.CheckDir.
func (t Tree) OpenDir(p string) (fsys.ReadDir, error) {
	at, err := t.parentOf(p, false)
	if err != nil {
		return nil, err
	}
	defer at.close()
	dir, err := at.dir.OpenDir(at.base)
	return dir, explain(p, err)
}

// OpenWritable is like OpenDir, but returns a directory that can be changed.
func (t WriteTree) OpenWritable(p string) (fsys.Dir, error) {
	r, err := t.openParent(p)
	if err != nil {
		return nil, err
	}
	defer r.close()
	dir, err := r.dir.OpenWritable(r.base)
	return dir, explain(p, err)
}

// CheckDir returns an error if the directory that was opened at a path is one of gyrum's own.
func (f *Fence) CheckDir(p string, info fsys.Info) error {
	if own := f.nameOf(info); own != "" {
		return f.check(p, "", own)
	}
	return nil
}
