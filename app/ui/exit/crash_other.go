//go:build !linux

package exit

// forbidCoreDumps does nothing: gyrum reads secrets on Linux only.
func forbidCoreDumps() {}
