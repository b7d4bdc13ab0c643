package tool

import "testing"

// SetBootedDir replaces the directory that shows whether systemd runs, until the test ends.
func SetBootedDir(t *testing.T, dir string) {
	was := bootedDir
	bootedDir = dir
	t.Cleanup(func() { bootedDir = was })
}
