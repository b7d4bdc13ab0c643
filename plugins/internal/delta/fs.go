package delta

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"slices"
	"strings"
)

// A packed directory has the file Base, and a compressed delta named NAME + Suffix for each packed file.
const (
	Base   = "modules.base"
	Suffix = ".delta"
)

var errHollow = errors.New("gyrum ssh has uploaded this program without that module; run the command through gyrum ssh, which adds it")

// FS shows a packed directory without subdirectories as it was before packing. Its other files are unchanged.
type FS struct {
	// Packed must have files that implement io.ReaderAt.
	Packed fs.FS
}

// ReadFile implements fs.ReadFileFS.
func (f FS) ReadFile(name string) ([]byte, error) {
	delta, err := fs.ReadFile(f.Packed, name+Suffix)
	if err != nil {
		return fs.ReadFile(f.Packed, name)
	}
	isHollow := len(delta) > 0 && len(bytes.TrimLeft(delta, "\x00")) == 0
	if isHollow {
		return nil, &fs.PathError{Op: "read", Path: name, Err: errHollow}
	}
	base, err := f.Packed.Open(Base)
	if err != nil {
		return nil, err
	}
	defer base.Close()
	content, err := Unpack(base.(io.ReaderAt), delta)
	if err != nil {
		return nil, &fs.PathError{Op: "read", Path: name, Err: err}
	}
	return content, nil
}

// Open implements fs.FS.
func (f FS) Open(name string) (fs.File, error) {
	if name == "." {
		return f.openRoot()
	}
	packed, err := fs.Stat(f.Packed, name+Suffix)
	if err != nil {
		return f.Packed.Open(name)
	}
	content, err := f.ReadFile(name)
	if err != nil {
		return nil, err
	}
	return file{bytes.NewReader(content), info{packed, int64(len(content))}}, nil
}

func (f FS) openRoot() (fs.File, error) {
	entries, err := fs.ReadDir(f.Packed, ".")
	if err != nil {
		return nil, err
	}
	entries = slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return e.Name() == Base })
	for i, e := range entries {
		entries[i] = entry{e, f}
	}
	dir, err := f.Packed.Open(".")
	if err != nil {
		return nil, err
	}
	return &root{dir, entries}, nil
}

type file struct {
	*bytes.Reader
	info info
}

func (f file) Stat() (fs.FileInfo, error) { return f.info, nil }
func (file) Close() error                 { return nil }

type info struct {
	fs.FileInfo
	size int64
}

func (i info) Name() string { return strings.TrimSuffix(i.FileInfo.Name(), Suffix) }
func (i info) Size() int64  { return i.size }

type entry struct {
	fs.DirEntry
	in FS
}

func (e entry) Name() string               { return strings.TrimSuffix(e.DirEntry.Name(), Suffix) }
func (e entry) Info() (fs.FileInfo, error) { return fs.Stat(e.in, e.Name()) }

type root struct {
	fs.File
	unread []fs.DirEntry
}

func (r *root) ReadDir(n int) ([]fs.DirEntry, error) {
	if n > 0 && len(r.unread) == 0 {
		return nil, io.EOF
	}
	if n <= 0 || n > len(r.unread) {
		n = len(r.unread)
	}
	entries := r.unread[:n:n]
	r.unread = r.unread[n:]
	return entries, nil
}
