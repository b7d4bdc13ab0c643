//go:build !linux

package largepages

// Prefer does nothing on this system.
func Prefer([]byte) {}
