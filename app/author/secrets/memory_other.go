//go:build !linux

package secrets

func isWritableMemory(string) bool { return false }
