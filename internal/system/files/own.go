package files

import (
	"errors"
	"io/fs"
	"os"
	"path"

	"gyrum.ai/internal/system/fsys"
)

// Own returns a tree for reading gyrum's own files, as the user that the program runs as.
func Own(system fsys.ReadFS) Tree { return Tree{FS: system, Self: uint32(os.Geteuid())} }

// WritableOwn is Own for changing them.
func WritableOwn(system fsys.FS) WriteTree { return NewWriteTree(system, uint32(os.Geteuid())) }

// maxOwnWrites limits the attempts to write one of gyrum's own files.
const maxOwnWrites = 20

// ReplaceOwn is Replace for one of gyrum's own files. It creates a missing directory as MakeOwn does.
func (t WriteTree) ReplaceOwn(p string, content []byte, mode uint32) error {
	hasDir, _, err := t.Exists(path.Dir(p))
	if err == nil && !hasDir {
		err = t.MakeOwn(path.Dir(p))
	}
	if err != nil {
		return err
	}

	// The agent and gyrum pause write without the lock of an apply, so another process can take the
	// temporary file for that of an interrupted run, and remove it.
	for range maxOwnWrites {
		err = t.Replace(p, content, Owner{Mode: mode, UID: t.Self, GID: uint32(os.Getegid())})
		if !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return err
}
