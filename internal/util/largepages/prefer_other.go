//go:build !linux

package plugin

func preferLargePages([]byte) {}
