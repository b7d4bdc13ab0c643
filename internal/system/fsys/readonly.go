package fsys

import "io"

// ReadOnly returns a file system without any method that writes. A type assertion cannot reach one either, so a check
// that is given this value cannot change the host.
func ReadOnly(fs ReadFS) ReadFS { return readOnly{fs} }

type readOnly struct{ fs ReadFS }

func (r readOnly) Root() (ReadDir, error) { return asReadOnly(r.fs.Root()) }

// readOnlyDir passes the reading methods on.
type readOnlyDir struct{ ReadDir }

func asReadOnly(d ReadDir, err error) (ReadDir, error) {
	if err != nil {
		return nil, err
	}
	return readOnlyDir{d}, nil
}

func (r readOnlyDir) OpenDir(name string) (ReadDir, error) {
	return asReadOnly(r.ReadDir.OpenDir(name))
}
func (r readOnlyDir) Open(name string) (OpenFile, error) {
	f, err := r.ReadDir.Open(name)
	if err != nil {
		return nil, err
	}
	if at, ok := f.(io.ReaderAt); ok {
		return struct {
			OpenFile
			io.ReaderAt
		}{f, at}, nil
	}
	return struct{ OpenFile }{f}, nil
}
