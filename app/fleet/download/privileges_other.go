//go:build !linux

package download

// dropPrivileges does nothing: gyrum runs as root only on Linux.
func dropPrivileges(string) error { return nil }
