//go:build !linux

package fsys

import (
	"errors"
	"fmt"
	"runtime"
)

// System returns a file system that cannot be opened: only Linux has the system calls that this package needs.
func System(string) FS { return nowhere{} }

type nowhere struct{}

func (nowhere) Root() (ReadDir, error) { return nil, errNotLinux }

func (nowhere) WritableRoot() (Dir, error) { return nil, errNotLinux }

var errNotLinux = fmt.Errorf("gyrum manages Linux hosts, and this is %s: %w", runtime.GOOS, errors.ErrUnsupported)
