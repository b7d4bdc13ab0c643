//go:build !linux

package tree_test

// withoutRoot calls f. Only Linux can remove the rights of root from a single thread.
func withoutRoot(f func()) { f() }
