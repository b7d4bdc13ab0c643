package files

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"sync"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fsys"
)

// MaxContent is the size up to which gyrum compares a file, unless its resource declares a larger content. Users can make files that
// have no end, so every read has a limit.
const MaxContent = 8 << 20

// ErrTooLarge is the cause of an error about a file that is larger than the limit. Such a file is not read, or not to its
// end if it has more in it than it says.
var ErrTooLarge = errors.New("larger than the limit")

// Sum returns the lower-case hexadecimal SHA-256 digest of a regular file. If the file is larger
// than limit bytes, the error wraps ErrTooLarge.
func (t Tree) Sum(p string, limit int64) (string, error) {
	hash := sha256.New()
	if _, _, err := t.copyTo(p, hash, limit, false); err != nil {
		return "", err
	}
	return hex.EncodeToString(hash.Sum(nil)), nil
}

// CopyUnchecked copies the content of a regular file of at most MaxContent bytes. It does not check who owns the
// directories on the way, so use it only for questions that lead to no change.
func (t Tree) CopyUnchecked(p string, w io.Writer) error {
	return t.CopyUncheckedUpTo(p, w, MaxContent)
}

// CopyUncheckedUpTo is CopyUnchecked with another limit.
func (t Tree) CopyUncheckedUpTo(p string, w io.Writer, limit int64) error {
	_, _, err := t.copyTo(p, w, limit, true)
	return err
}

// Copy copies a regular file of at most limit bytes. private is as in ReadWithAccess. If the error wraps ErrTooLarge, the size is valid.
func (t Tree) Copy(p string, w io.Writer, limit int64) (size int64, private bool, err error) {
	return t.copyTo(p, w, limit, false)
}

// Read returns the content of a regular file. If the file is larger than limit bytes, the error wraps ErrTooLarge.
func (t Tree) Read(p string, limit int64) ([]byte, error) {
	content, _, err := t.ReadWithAccess(p, limit)
	return content, err
}

// buffers are reused between copies, so that a check of many files does not allocate one for each.
var buffers = sync.Pool{New: func() any {
	b := make([]byte, 128<<10)
	return &b
}}

// copyTo copies the content of a regular file. private reports whether some user of the host may not read it.
func (t Tree) copyTo(p string, w io.Writer, limit int64, unchecked bool) (size int64, private bool, err error) {
	at, err := t.parentOf(p, unchecked)
	if err != nil {
		return 0, true, err
	}
	defer at.close()
	if at.base == "" {
		return 0, true, fault.New(fault.Invalid, "/ is a directory, not a file")
	}
	f, err := at.dir.Open(at.base)
	if err != nil {
		return 0, true, fault.Of(fmt.Errorf("%s: %w", printable(p), err))
	}
	defer f.Close()
	size, info, err := copyLimited(w, f, limit)
	if err != nil && !errors.Is(err, ErrTooLarge) {
		return 0, true, fault.Of(fmt.Errorf("%s: %w", printable(p), err))
	}
	private = at.closed || !everyoneMay(info, fsys.MayRead, f.ACL)
	if err != nil {
		return max(size, info.Size), private, &fault.Error{Code: fault.Invalid, Cause: err,
			Text: fmt.Sprintf("%s: larger than %d bytes", printable(p), limit)}
	}
	return size, private, nil
}

// copyLimited copies a file, unless it is larger than the limit, and describes it as it was after the last read. It does not trust the
// size that the file system reports: files in /proc have the size 0, and a file can grow while it is read.
func copyLimited(w io.Writer, f fsys.OpenFile, limit int64) (size int64, info fsys.Info, err error) {
	if info = f.Opened(); info.Size > limit {
		return info.Size, info, ErrTooLarge
	}
	buffer := buffers.Get().(*[]byte)
	defer buffers.Put(buffer)
	for ended := false; ; {
		n, err := f.Read((*buffer)[:min(int64(len(*buffer)), limit+1-size)])
		if ended = errors.Is(err, io.EOF); err != nil && !ended {
			return size, info, err
		}
		if size += int64(n); size > limit {
			break
		}
		if _, err := w.Write((*buffer)[:n]); err != nil {
			return size, info, err
		}
		if size > int64(n) && n == len(*buffer) {
			continue // in the middle of a large file
		}
		if info, err = f.Stat(); err != nil || ended || info.Size == size {
			return size, info, err
		}
	}
	if info, err = f.Stat(); err == nil {
		err = ErrTooLarge
	}
	return size, info, err
}
