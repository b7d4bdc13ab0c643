//go:build !linux

package confine

import (
	"errors"
	"fmt"
	"os"
	"runtime"
)

// Reading confines nothing outside Linux. The error in the status reports that.
func Reading(_ Extra, folders ...string) Status {
	err := fmt.Errorf("%s has no Landlock: %w", runtime.GOOS, errors.ErrUnsupported)
	return Status{NoLandlock: err, NoDrop: err, Writable: folders, Temp: os.TempDir()}
}

// Narrow does nothing.
func (*Status) Narrow(Extra) {}

// ReadsFirewall reports false.
func ReadsFirewall() bool { return false }
