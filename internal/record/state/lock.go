package state

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// How says which lock to take. Different versions of gyrum exclude each other only as long as they use flock(2) on the same paths.
type How int

const (
	Exclusive How = syscall.LOCK_EX
	Shared    How = syscall.LOCK_SH
	// NoWait is added to either.
	NoWait How = syscall.LOCK_NB
)

// ErrLocked is wrapped by the error of a lock with NoWait that somebody else holds.
var ErrLocked error = syscall.EWOULDBLOCK

// LockFile locks an open file or directory until every copy of its descriptor is closed.
func LockFile(f *os.File, how How) error {
	for {
		err := syscall.Flock(int(f.Fd()), int(how))
		if err == nil {
			return nil
		}
		if !errors.Is(err, syscall.EINTR) {
			return &fs.PathError{Op: "lock", Path: f.Name(), Err: err}
		}
	}
}

// Unlock releases a lock and closes its file. Close alone leaves the lock with a child that is between fork and exec.
func Unlock(f *os.File) error { return errors.Join(LockFile(f, syscall.LOCK_UN), f.Close()) }

// Lock opens and locks a file or directory that exists.
func Lock(path string, how How) (*os.File, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	if err := LockFile(f, how); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// LockDir keeps other processes from updating the files of a state directory until release is called. It does nothing if the directory
// cannot be locked, as for one in a model of a host. Reading or writing reports what is wrong with a real one.
func LockDir(dir string) (release func() error) {
	f, err := Lock(dir, Exclusive)
	if err != nil {
		return func() error { return nil }
	}
	return f.Close
}
