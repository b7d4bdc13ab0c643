//go:build !linux

package chroot

import "errors"

// Isolate returns an error, because images are built on Linux.
func Isolate() error { return errors.ErrUnsupported }
