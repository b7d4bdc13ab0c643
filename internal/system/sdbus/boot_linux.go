package sdbus

import (
	"time"

	"golang.org/x/sys/unix"
)

// BootTime returns the time from which the start times of processes count. /proc/uptime differs from it in an LXC container.
func BootTime() (time.Time, bool) {
	var sinceBoot unix.Timespec
	err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &sinceBoot)
	return time.Now().Add(-time.Duration(sinceBoot.Nano())), err == nil
}
