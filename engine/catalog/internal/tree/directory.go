// Package tree reads the files of a catalog without following links that lead out of it.
package tree

import (
	"bytes"
	"cmp"
	"crypto/sha1"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"

	"gyrum.ai/internal/manifest/document"
)

// The names of the folders and files of a catalog.
const (
	HostsDir       = "hosts"
	RolesDir       = "host-roles"
	FilesDir       = "files"
	CatalogFile    = "catalog.yaml"
	ShortExtension = ".yml"
	Extension      = ".yaml"
	CueExtension   = ".cue"
)

// Directory is the directory of a catalog.
type Directory struct {
	Root  *os.Root
	Blobs sync.Map // by file, the objectIDs of the bytes that were read
	// sources has the result of OpenSources, by role.
	sources sync.Map
	// Placeholders has, by source, the name in its first placeholder of a secret.
	Placeholders sync.Map
	// MentionsValues has the sources that may have a placeholder or an action of gyrum as its keys.
	MentionsValues sync.Map
	// replaced has the contents of Replace, by FileID.
	replaced map[string][]byte
}

// Parse reads a YAML file. The result is nil if the file cannot be used.
func (d *Directory) Parse(name string) (*document.File, *document.Report) {
	raw, r := d.Read(name)
	if len(r.Findings) > 0 {
		return nil, r
	}
	return document.Read(r, raw), r
}

// Read returns the bytes of a file. When the file cannot be read, the report holds a finding with the reason.
func (d *Directory) Read(name string) ([]byte, *document.Report) {
	r := &document.Report{File: name}
	raw, err := ReadRegular(d.Root, name, document.MaxFile)
	if err != nil {
		d.unreadable(r, err)
		return nil, r
	}
	if pending, isPending := d.pending(name); isPending {
		raw = pending
	}
	d.Blobs.Store(name, ObjectIDs(raw))
	return raw, r
}

// Replace makes Read and Sources.Content return other contents for some files, and for the links
// to them. Call it before the first read.
func (d *Directory) Replace(files map[string][]byte) {
	d.replaced = map[string][]byte{}
	for name, content := range files {
		d.replaced[d.FileID(name)] = content
	}
}

// pending returns the content that Replace has set for a file.
func (d *Directory) pending(name string) (content []byte, isPending bool) {
	if len(d.replaced) == 0 {
		return nil, false
	}
	content, isPending = d.replaced[d.FileID(name)]
	return content, isPending
}

// FileID returns a text that is the same for a file and for the links to it.
func (d *Directory) FileID(name string) string {
	info, err := d.Root.Stat(name)
	if err != nil {
		return name
	}
	stat := info.Sys().(*syscall.Stat_t)
	return fmt.Sprint(stat.Dev, " ", stat.Ino)
}

var errNotRegular = errors.New("it is not a regular file")

// ReadRegular reads a regular file. It reads at most one byte more than most, so that the caller can detect a file that
// is too large.
func ReadRegular(root *os.Root, name string, most int64) ([]byte, error) {
	f, size, err := openRegular(root, name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var raw bytes.Buffer
	raw.Grow(int(min(size, most)) + bytes.MinRead)
	_, err = raw.ReadFrom(io.LimitReader(f, most+1))
	return raw.Bytes(), err
}

func openRegular(root *os.Root, name string) (f *os.File, size int64, err error) {
	// O_NONBLOCK: opening a named pipe must not wait for a writer.
	if f, err = root.OpenFile(filepath.FromSlash(name), os.O_RDONLY|syscall.O_NONBLOCK, 0); err != nil {
		return nil, 0, err
	}
	info, err := f.Stat()
	if err != nil || !info.Mode().IsRegular() {
		f.Close()
		return nil, 0, cmp.Or(err, errNotRegular)
	}
	return f, info.Size(), nil
}

// unreadable reports why a file could not be read and what to do about it.
func (d *Directory) unreadable(r *document.Report, err error) {
	var mode fs.FileMode
	if info, err := d.Root.Lstat(filepath.FromSlash(r.File)); err == nil {
		mode = info.Mode()
	}
	say := func(message, hint string) { r.Add(0, 0, document.RuleRead, "", message, hint) }
	link := mode&fs.ModeSymlink != 0
	switch {
	case errors.Is(err, fs.ErrPermission):
		say("this user may not read the file (permission denied)", mayNotRead)
	case link && errors.Is(err, fs.ErrNotExist):
		say("the link is dangling", "put the file in place of the link, or delete the link")
	case link && errors.Is(err, syscall.ELOOP):
		say("the link points to itself", "put the file in place of the link, or delete the link")
	case link && strings.Contains(err.Error(), "escapes"): // os.Root has no error value for it
		say("the link points outside the catalog", "put the file itself here, or link to one inside the catalog")
	case link && (errors.Is(err, errNotRegular) || errors.Is(err, syscall.ENXIO)):
		say("the link points to something that is not a regular file", "put the file in place of the link, or delete the link")
	case mode.IsDir():
		say("this is a directory, not a file", "a manifest is one file; rename the directory, or delete it")
	case mode&fs.ModeNamedPipe != 0:
		say("this is a named pipe, not a regular file", "put the file in its place, or delete it")
	case mode&(fs.ModeSocket|fs.ModeDevice) != 0:
		say("this is a socket or a device, not a regular file", "put the file in its place, or delete it")
	default:
		say("the file cannot be read: "+Bare(err).Error(), "read it by hand; the disk or the file system may be damaged")
	}
}

// Bare removes the operation and the path from an error, because findings name the file themselves.
func Bare(err error) error {
	if pe, ok := errors.AsType[*fs.PathError](err); ok {
		return pe.Err
	}
	return err
}

// ObjectIDs returns the ids that git gives to a file with this content, by SHA-1 and by SHA-256.
func ObjectIDs(raw []byte) []string {
	ids, _ := copyBlob(io.Discard, bytes.NewReader(raw), int64(len(raw))) // neither side can fail
	return ids
}

// FileIDs returns the ObjectIDs of a regular file, or nil if it cannot be read.
func FileIDs(root *os.Root, name string) []string {
	f, size, err := openRegular(root, name)
	if err != nil {
		return nil
	}
	defer f.Close()
	ids, _ := copyBlob(io.Discard, f, size)
	return ids
}

// copyBlob copies size bytes and returns their ObjectIDs.
func copyBlob(w io.Writer, r io.Reader, size int64) ([]string, error) {
	short, long := sha1.New(), sha256.New()
	fmt.Fprintf(io.MultiWriter(short, long), "blob %d\x00", size)
	if _, err := io.CopyN(io.MultiWriter(w, short, long), r, size); err != nil {
		return nil, err
	}
	return []string{hex.EncodeToString(short.Sum(nil)), hex.EncodeToString(long.Sum(nil))}, nil
}
