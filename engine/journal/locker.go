package journal

import (
	"errors"
	"fmt"
	"time"

	"gyrum.ai/internal/drift"
)

// LockName is the name of the locked file in the state folder.
const LockName = "lock"

// ErrLocked is wrapped by every error that means that another apply runs on this host.
var ErrLocked = errors.New("another apply runs on this host")

// Owner is the process that holds the lock.
type Owner struct {
	PID       int       `json:"pid"`
	StartedAt time.Time `json:"started_at"`
}

// LockedError is ErrLocked with the owner of the lock. Owner is zero if its record cannot be read.
type LockedError struct {
	Path  string
	Owner Owner
	// Removed is set if the lock file was removed while its owner runs, so that the owner is unknown.
	Removed bool
}

// Error returns a message that names the owner.
func (e *LockedError) Error() string {
	if e.Removed {
		return fmt.Sprintf("%s: its lock file %s was removed, but it still runs; try again when it has finished", ErrLocked, e.Path)
	}
	if e.Owner.PID == 0 {
		return fmt.Sprintf("%s: %s is locked by a process that has not written its id yet; try again when it has finished", ErrLocked,
			e.Path)
	}
	return fmt.Sprintf("%s: process %d, started %s, holds %s; try again when it has finished", ErrLocked, e.Owner.PID,
		e.Owner.StartedAt.UTC().Format(time.RFC3339), e.Path)
}

// Unwrap returns ErrLocked.
func (e *LockedError) Unwrap() error { return ErrLocked }

// ExitCode returns the exit code for this error.
func (e *LockedError) ExitCode() int { return drift.ExitLocked }

// Peeker queries a lock without taking it.
type Peeker interface {
	// Peek fails with a LockedError if another process holds the lock of the file. It creates nothing and takes no
	// lock. A file that does not exist is not locked.
	Peek(path string) error
}

// Locker is an exclusive lock that the kernel releases when its owner ends. The content of the locked file is only
// information.
type Locker interface {
	Peeker
	// Lock locks a file, and creates the file if it is missing; the folder must exist. If another process holds the
	// lock, Lock fails at once with a LockedError.
	Lock(path string, owner Owner) (release func() error, err error)
}
