package own

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/atomicfile"
)

// Output returns the path at which WriteFile may write the file that somebody named. It follows a symlink only if a trusted user
// made it.
func (t Trust) Output(name string) (string, error) {
	name, err := filepath.Abs(name)
	if err != nil {
		return "", err
	}
	dir, err := t.Folder(filepath.Dir(name))
	if err != nil {
		return "", err
	}
	real := filepath.Join(dir, filepath.Base(name))
	info, err := Kernel.Lstat(real)
	if err == nil && info.Kind == fsys.KindSymlink && t.trusts(info.UID) {
		if real, err = t.Resolve(Kernel, real); err != nil {
			return "", err
		}
		info, err = Kernel.Lstat(real)
	}
	if err == nil && info.Kind != fsys.KindFile && (t.trusts(info.UID) || info.Kind == fsys.KindDirectory) {
		return "", fmt.Errorf("%s is not a regular file", name)
	}
	return real, nil
}

// WriteFile writes a new file with mode 0600 and gives it the name. What had the name before, such as a link or a file of another
// user, is replaced and never written to. The folder must come from Folder, or the path from Output. WriteFile does not sync:
// after a power cut the file may be damaged.
func WriteFile(name string, content []byte) error {
	return atomicfile.Write(name, content, atomicfile.Options{Cache: true})
}

// OpenFile opens a regular file for reading, if only trusted users can have written it or chosen what the path leads to.
func (t Trust) OpenFile(name string) (*os.File, error) {
	real, err := filepath.Abs(name)
	if err == nil {
		real, err = t.Resolve(Kernel, real)
	}
	if err != nil {
		return nil, err
	}
	f, err := os.OpenFile(real, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0) // a named pipe would block
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: errors.Unwrap(err)}
	}
	info, err := f.Stat()
	if err == nil {
		err = t.CheckFile(name, Info(info))
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// CheckFile rejects what is no regular file, and a file that users who are not trusted could have written.
func (t Trust) CheckFile(name string, info fsys.Info) error {
	switch {
	case info.Kind != fsys.KindFile:
		return fmt.Errorf("%s is not a regular file", name)
	case !t.trusts(info.UID):
		return fmt.Errorf("%s belongs to uid %d, who could change it: make a copy of your own", name, info.UID)
	}
	return t.CheckMode(name, info)
}
