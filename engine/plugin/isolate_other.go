//go:build !linux

package plugin

import "os"

// ownProgram returns the path of this program.
var ownProgram = func() (string, error) { return os.Executable() }

// isolate does nothing on this system, because the functions that it uses exist only on Linux.
func isolate() error { return nil }
