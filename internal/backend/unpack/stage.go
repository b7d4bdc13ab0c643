package unpack

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"time"

	"gyrum.ai/internal/backend/archive"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

func (in *installation) stageLinks() error {
	for _, e := range in.links {
		temp := in.tree.TempName()
		in.staged[e.Name] = temp
		err := in.change(e.Name, func(parent fsys.Dir, _ string) error {
			if err := parent.Symlink(e.Content, temp); err != nil {
				return err
			}
			return parent.ChownLink(temp, in.owner.UID, in.owner.GID)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// stageFiles writes one content to a temporary file for each of the entries.
func (in *installation) stageFiles(same []archive.Entry, content io.Reader) (err error) {
	temps, writers := make([]fsys.File, len(same)), make([]io.Writer, len(same))
	for i, e := range same {
		in.staged[e.Name] = in.tree.TempName()
		err = in.change(e.Name, func(parent fsys.Dir, _ string) (err error) {
			temps[i], err = parent.Create(in.staged[e.Name], 0o600)
			return err
		})
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, temps[i].Close()) }()
		if writers[i] = temps[i]; in.Claims[e.Name].Edits != nil && e.Size <= files.MaxContent {
			writers[i] = &bytes.Buffer{}
		}
	}
	if _, err := io.Copy(io.MultiWriter(writers...), content); err != nil {
		return err
	}
	for i, e := range same {
		if text, edited := writers[i].(*bytes.Buffer); edited {
			e.ModTime, err = time.Now(), in.writeEdited(temps[i], e, text.Bytes())
		}
		if err := errors.Join(err, in.finishFile(temps[i], e)); err != nil {
			return err
		}
	}
	return nil
}

// writeEdited writes a file with those of its managed lines that are in sync. The plan has no action for them, so a service would
// otherwise start without them. The other lines have their own actions. If the archive's version of the file is the same as before,
// the present text stays.
func (in *installation) writeEdited(w io.Writer, e archive.Entry, text []byte) error {
	var present bytes.Buffer
	info, err := in.lstat(e.Name)
	if err == nil && info.Kind == fsys.KindFile {
		info, err = in.copyFile(&present, e.Name, files.MaxContent)
	}
	if err != nil {
		return err
	}
	// A user must not get a copy of somebody else's file by moving it here.
	safe := info.UID == in.owner.UID && info.Mode == e.Mode || info.Mode&0o004 != 0
	if in.list.origin != incomplete && in.list.entries[e.Name].Content == e.Content && info.Kind == fsys.KindFile && info.Size <= files.MaxContent && safe {
		text = present.Bytes()
	}
	for _, edit := range in.Claims[e.Name].Edits {
		if after, err := edit(bytes.Clone(present.Bytes())); err != nil || !bytes.Equal(after, present.Bytes()) {
			continue
		}
		if text, err = edit(text); err != nil {
			return fmt.Errorf("a declared line does not fit the archive's version of this file: %w", err)
		}
	}
	_, err = w.Write(text)
	return err
}

// finishFile sets the owners, the mode and the time of a staged file.
func (in *installation) finishFile(f fsys.File, e archive.Entry) error {
	o, err := in.accessOf(e)
	if err != nil {
		return err
	}
	if err := errors.Join(f.SetAttributes(nil), f.Chown(o.UID, o.GID)); err != nil {
		return err
	}
	if timed, ok := f.(interface{ SetModTime(time.Time) error }); ok { // make and Python's bytecode cache compare these times
		if err := timed.SetModTime(e.ModTime); err != nil {
			return err
		}
	}
	return f.Chmod(o.Mode)
}

// accessOf returns the mode and owners for a file. Those that another resource declares carry over from the present file.
func (in *installation) accessOf(e archive.Entry) (files.Owner, error) {
	o, claim := in.archiveAccess(e), ClaimAt(in.Claims, e.Name)
	info, err := in.lstat(e.Name)
	if err != nil || info.Kind != fsys.KindFile {
		o = in.initialAccess(e)
		o.Mode &^= 0o6000 // only the resource's own action sets these
		return o, err
	}
	if claim.Owner {
		o.UID = info.UID
	}
	if claim.Group {
		o.GID = info.GID
	}
	if claim.Mode {
		o.Mode = info.Mode
		if o.UID != info.UID || o.GID != info.GID || in.movable(e.Name, info) {
			o.Mode &^= 0o6000 // these bits were set for another file or another owner
		}
	}
	return o, nil
}
