// Package testbinary recognizes a test binary without importing the package testing, which would
// then be part of every program.
package testbinary

import "flag"

// IsRunning reports whether go test has built this program. A test binary registers its flags after
// its packages are initialized and before TestMain, so do not call this from an initializer.
func IsRunning() bool { return flag.Lookup("test.run") != nil }
