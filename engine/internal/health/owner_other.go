//go:build !linux

package health

func listeners() []listener { return nil }

func checkOwner([]listener, []string) error { return nil }
