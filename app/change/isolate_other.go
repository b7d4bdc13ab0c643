//go:build !linux

package change

import "errors"

// IsolateChroot returns an error, because images are built on Linux.
func IsolateChroot() error { return errors.ErrUnsupported }
