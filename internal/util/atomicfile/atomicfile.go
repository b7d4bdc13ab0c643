// Package atomicfile replaces files so that readers see either the old content or the new one. Whatever had the name, such as a
// symlink, is replaced and never written to.
package atomicfile

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// Options control how a file is written.
type Options struct {
	Root  *os.Root    // confines the name, unless it is nil
	Temp  string      // begins the temporary file's path, which is beside the file by default
	Mode  fs.FileMode // 0600 if it is zero
	Exact bool        // the umask does not apply
	Cache bool        // nothing is synced, so a power cut may damage the file
}

// Write replaces a file with content.
func Write(name string, content []byte, o Options) error {
	return Stream(name, o, func(w io.Writer) error { _, err := w.Write(content); return err })
}

// Stream replaces a file with what write writes. If write fails, the file stays as it was.
func Stream(name string, o Options, write func(io.Writer) error) error {
	open, rename, remove := os.OpenFile, os.Rename, os.Remove
	if o.Root != nil {
		open, rename, remove = o.Root.OpenFile, o.Root.Rename, o.Root.Remove
	}
	dir, base := filepath.Split(name) // not cleaned: ".." may follow a symlink
	temp := fmt.Sprintf("%s.%.50s.%.10s.tmp", cmp.Or(o.Temp, dir), base, rand.Text())
	f, err := open(temp, os.O_WRONLY|os.O_CREATE|os.O_EXCL, cmp.Or(o.Mode, 0o600))
	if err != nil {
		return err
	}
	if err = write(f); err == nil && o.Exact {
		err = f.Chmod(o.Mode)
	}
	if err == nil && !o.Cache {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = rename(temp, name)
	}
	if err != nil {
		return errors.Join(err, remove(temp))
	}
	if o.Cache {
		return nil
	}
	if f, err = open(dir+".", os.O_RDONLY, 0); err == nil {
		err = errors.Join(f.Sync(), f.Close())
	}
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		return nil // a write-only directory, or a file system that cannot sync one
	}
	return err
}
