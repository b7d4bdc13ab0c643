//go:build linux && !cgo

package confine

// checkThreadList returns nil, because without cgo the Go runtime knows all threads.
func checkThreadList() error { return nil }
