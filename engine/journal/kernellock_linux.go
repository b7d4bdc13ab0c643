package journal

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"gyrum.ai/internal/system/own"
)

// KernelLock is the Locker of a real host: an open file description lock (fcntl(2), F_OFD_SETLK). The kernel releases
// it with the last descriptor, however the process ends. Unlike flock(2) it can be queried without being taken, so a
// check never stops an apply from beginning.
type KernelLock struct{}

// Lock implements Locker. The file stays when the lock is released: if it were removed, two owners could lock two
// files of the same name. Some people remove lock files all the same, so a second, hidden file is locked too.
func (KernelLock) Lock(path string, owner Owner) (func() error, error) {
	dir, err := own.Gyrum().Resolve(own.Kernel, filepath.Dir(path))
	if err != nil {
		return nil, fmt.Errorf("lock: %w", err)
	}
	f, err := lockFile(filepath.Join(dir, filepath.Base(path)))
	if err != nil && f != nil {
		defer f.Close()
		return nil, lockedBy(path, f)
	}
	if err != nil {
		return nil, err
	}
	hidden, err := lockFile(filepath.Join(dir, hiddenLock))
	if err != nil {
		f.Close()
		if hidden != nil {
			hidden.Close()
			return nil, &LockedError{Path: path, Removed: true}
		}
		return nil, err
	}
	line, err := json.Marshal(owner)
	if err == nil {
		err = f.Truncate(0)
	}
	if err == nil {
		_, err = f.WriteAt(append(line, '\n'), 0)
	}
	if err != nil {
		f.Close()
		hidden.Close()
		return nil, fmt.Errorf("lock %s: %w", path, err)
	}
	return func() error {
		// Otherwise this record would name the wrong owner until the next one has written its own.
		return errors.Join(f.Truncate(0), f.Close(), hidden.Close())
	}, nil
}

// hiddenLock is the second file that an apply locks.
const hiddenLock = ".running"

// lockFile locks a file, and creates it if it is missing. If another process has the lock, lockFile returns the open file
// together with the error.
func lockFile(path string) (*os.File, error) {
	f, err := openLock(path, os.O_RDWR|os.O_CREATE)
	if errors.Is(err, errNotPrivate) {
		if err = os.Remove(path); err == nil {
			f, err = openLock(path, os.O_RDWR|os.O_CREATE|os.O_EXCL)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("lock: %w", err)
	}
	whole := unix.Flock_t{Type: unix.F_WRLCK, Whence: io.SeekStart}
	switch err := unix.FcntlFlock(f.Fd(), unix.F_OFD_SETLK, &whole); {
	case errors.Is(err, unix.EAGAIN), errors.Is(err, unix.EACCES):
		return f, err
	case err != nil:
		f.Close()
		return nil, fmt.Errorf("lock %s: %w", path, err)
	}
	return f, nil
}

// errNotPrivate means that another user could hold the lock of a file: whoever can open a file can lock it.
var errNotPrivate = errors.New("other users could lock it")

// openLock opens a lock file that other users cannot open.
func openLock(path string, flags int) (*os.File, error) {
	f, err := os.OpenFile(path, flags|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0o600)
	if errors.Is(err, unix.ELOOP) || errors.Is(err, unix.ENXIO) { // a symlink, a socket
		return nil, errNotPrivate
	}
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err == nil && (!info.Mode().IsRegular() || info.Mode()&0o077 != 0 || own.Gyrum().CheckFile(path, own.Info(info)) != nil) {
		err = errNotPrivate
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// Peek implements Peeker.
func (KernelLock) Peek(path string) error {
	if _, err := own.Gyrum().Resolve(own.Kernel, filepath.Dir(path)); err != nil {
		return fmt.Errorf("lock: %w", err)
	}
	f, err := openLock(path, os.O_RDONLY)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, errNotPrivate) {
		return nil // an apply would make a new one
	}
	if err != nil {
		return fmt.Errorf("lock: %w", err)
	}
	defer f.Close()
	whole := unix.Flock_t{Type: unix.F_WRLCK, Whence: io.SeekStart}
	if err := unix.FcntlFlock(f.Fd(), unix.F_OFD_GETLK, &whole); err != nil {
		return fmt.Errorf("lock %s: %w", path, err)
	}
	if whole.Type == unix.F_UNLCK {
		return nil
	}
	return lockedBy(path, f)
}

// ownerTimeout is how long Lock and Peek wait for an owner that has the lock but has not written its record yet.
const ownerTimeout = 500 * time.Millisecond

// lockedBy returns a LockedError with the owner that the file names. The record is only information: the kernel's
// lock decides.
func lockedBy(path string, f *os.File) error {
	held := &LockedError{Path: path}
	for end := time.Now().Add(ownerTimeout); ; time.Sleep(ownerTimeout / 50) {
		raw, err := io.ReadAll(io.NewSectionReader(f, 0, 4096))
		if err == nil && json.Unmarshal(raw, &held.Owner) == nil && held.Owner.PID != 0 {
			return held
		}
		if held.Owner = (Owner{}); time.Now().After(end) {
			return held
		}
	}
}
