//go:build !linux

package health

import "context"

// Listing returns no sockets on this system.
func Listing() (string, error) { return "", nil }

func (Prober) listeners(context.Context) []listener { return nil }

func checkOwner([]listener, []string) error { return nil }
