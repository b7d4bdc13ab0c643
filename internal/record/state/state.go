// Package state declares the small files in which gyrum remembers things, and reads, writes and locks them.
//
//	found, err := state.DueLoads.Read(tree, stateDir, &loads)
//
// A file in a newer format is never decoded, replaced or removed. The package that uses a file has the type of its content.
package state

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"
)

// maxSize is the largest file that is read.
const maxSize = 64 << 20

// ErrDamaged is wrapped by the error for a file that cannot be decoded.
var ErrDamaged = errors.New("damaged")

// Place is a kind of directory. The methods of File take the path of such a directory.
type Place int

const (
	// StateDir is a host's state directory.
	StateDir Place = iota
	// RunsDir is the directory of the journal.
	RunsDir
	// FleetDir is the directory of a hub's member.
	FleetDir
	// ScheduledProgramDir has the program of the scheduled check.
	ScheduledProgramDir
	// CacheDir has only what can be computed again.
	CacheDir
)

// File is the declaration of a file.
type File struct {
	In Place
	// Name is relative to that directory. A name with an asterisk stands for many files, of which For selects one.
	Name string
	// Format is the newest known version, or zero for a text without one. Member is the JSON member with the version, if that is
	// not "format". A document without the member has version 1.
	Format int
	Member string
	// Mode is 0600 if it is zero.
	Mode uint32
	// CheckedBeforeApply makes a newer format refuse an apply before its first change, and not halfway through.
	CheckedBeforeApply bool
	// MustBeIntact does the same for damage. It is for a file that an apply cannot simply replace.
	MustBeIntact bool
	// Remedy says what to do if the file is damaged.
	Remedy string
}

// Reader is a file system with state files. The engine passes a files.Tree, which refuses paths that another user could redirect.
type Reader interface {
	// Read returns the content of a regular file of at most limit bytes.
	Read(path string, limit int64) ([]byte, error)
	Exists(path string) (exists bool, kind string, err error)
}

// Writer is a file system in which state files can be changed.
type Writer interface {
	Reader
	// ReplaceOwn durably replaces a file by one of the program's user. It creates missing directories with mode 0700.
	ReplaceOwn(path string, content []byte, mode uint32) error
	// Remove durably removes a file, if there is one.
	Remove(path string) error
}

// For returns the file that has key in place of the asterisk.
func (f File) For(key string) File {
	f.Name = strings.Replace(f.Name, "*", key, 1)
	return f
}

// Of returns the file of the cache that belongs to a state directory.
func (f File) Of(stateDir string) File {
	sum := sha256.Sum256([]byte(stateDir))
	return f.For(hex.EncodeToString(sum[len(sum)-8:]))
}

// Path returns the path of the file.
func (f File) Path(dir string) string { return path.Join(dir, f.Name) }

// Exists reports whether the file can be seen to exist.
func (f File) Exists(from Reader, dir string) bool {
	exists, _, err := from.Exists(f.Path(dir))
	return exists && err == nil
}

// CheckFormat returns an error that wraps ErrNewer if a content of the file is in a newer format.
func (f File) CheckFormat(raw []byte) error {
	if f.Format == 0 {
		return nil
	}
	return CheckFormat(raw, cmp.Or(f.Member, "format"), f.Format)
}

// ReadRaw returns the content of the file. The error wraps fs.ErrNotExist if there is none.
func (f File) ReadRaw(from Reader, dir string) ([]byte, error) {
	at := f.Path(dir)
	raw, err := from.Read(at, maxSize)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if err != nil {
		exists, _, unknown := from.Exists(at) // before the first apply, the directory is missing too
		if unknown == nil && !exists {
			return nil, fmt.Errorf("%s: %w", at, fs.ErrNotExist)
		}
		return nil, err
	}
	if err := f.CheckFormat(raw); err != nil {
		return nil, fmt.Errorf("%s: %w", at, err)
	}
	return raw, nil
}

// Read decodes the file, and reports whether it exists. If it does not, into stays as it is.
func (f File) Read(from Reader, dir string, into any) (found bool, err error) {
	raw, err := f.ReadRaw(from, dir)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	err = f.Decode(dir, raw, into)
	return err == nil, err
}

// Decode decodes a result of ReadRaw. The document null leaves into as it is, also a map.
func (f File) Decode(dir string, raw []byte, into any) error {
	if string(bytes.TrimSpace(raw)) == "null" {
		return nil
	}
	err := json.Unmarshal(raw, into)
	switch {
	case err == nil:
		return nil
	case f.Remedy == "":
		return fmt.Errorf("%s is %w: %w", f.Path(dir), ErrDamaged, err)
	}
	return fmt.Errorf("%s is %w; %s: %w", f.Path(dir), ErrDamaged, f.Remedy, err)
}

// Check returns an error only if the file has a newer format. A missing or damaged file may be replaced.
func (f File) Check(from Reader, dir string) error {
	raw, err := from.Read(f.Path(dir), maxSize)
	if err != nil {
		return nil
	}
	if err := f.CheckFormat(raw); err != nil {
		return fmt.Errorf("%s: %w", f.Path(dir), err)
	}
	return nil
}

// Write replaces the file with a value as JSON. After a crash, the path has either the old file or the new one.
func (f File) Write(to Writer, dir string, value any) error {
	return f.WriteWith(to, dir, value, json.Marshal)
}

// WriteWith is Write with another encoder.
func (f File) WriteWith(to Writer, dir string, value any, marshal func(any) ([]byte, error)) error {
	raw, err := marshal(value)
	if err != nil {
		return err
	}
	return f.WriteRaw(to, dir, raw)
}

// WriteRaw is Write for a content that is encoded already.
func (f File) WriteRaw(to Writer, dir string, raw []byte) error {
	if err := f.Check(to, dir); err != nil {
		return err
	}
	return to.ReplaceOwn(f.Path(dir), raw, cmp.Or(f.Mode, 0o600))
}

// Remove removes the file, if there is one.
func (f File) Remove(from Writer, dir string) error {
	if err := f.Check(from, dir); err != nil {
		return err
	}
	return from.Remove(f.Path(dir))
}
