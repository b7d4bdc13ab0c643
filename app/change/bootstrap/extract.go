package bootstrap

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"gyrum.ai/internal/backend/archive"
	"gyrum.ai/internal/system/fsys"
)

// extract unpacks an archive into an empty, private directory.
func extract(ctx context.Context, file, dir string) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	a, err := archive.Open(ctx, io.NewSectionReader(f, 0, info.Size()), 0)
	if err != nil {
		return err
	}
	var files []archive.Entry
	for _, e := range a.Entries {
		switch e.Kind {
		case fsys.KindDirectory:
			err = os.Mkdir(filepath.Join(dir, e.Name), fs.FileMode(e.Mode|0o700))
		case fsys.KindSymlink:
			err = os.Symlink(e.Content, filepath.Join(dir, e.Name))
		default:
			files = append(files, e)
		}
		if err != nil {
			return err
		}
	}
	return a.Extract(ctx, files, func(same []archive.Entry, content io.Reader) error { return writeCopies(dir, same, content) })
}

// writeCopies writes one content to each of the entries.
func writeCopies(dir string, same []archive.Entry, content io.Reader) error {
	if len(same) == 0 {
		_, err := io.Copy(io.Discard, content)
		return err
	}
	f, err := os.OpenFile(filepath.Join(dir, same[0].Name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, fs.FileMode(same[0].Mode))
	if err != nil {
		return err
	}
	return errors.Join(writeCopies(dir, same[1:], io.TeeReader(content, f)), f.Close())
}
