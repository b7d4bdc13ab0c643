//go:build !linux

package sdbus

import "time"

func BootTime() (time.Time, bool) { return time.Time{}, false }
