package main

import (
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"gyrum.ai/engine/catalog/evaluate"
)

// watch ends this process when one role takes too much processor time. CUE cannot be interrupted. The returned function begins the time of
// the next role.
func watch() (next func()) {
	var begin atomic.Int64
	begin.Store(int64(used()))
	go func() {
		for range time.Tick(50 * time.Millisecond) {
			if used()-time.Duration(begin.Load()) > evaluate.Patience {
				os.Exit(evaluate.ExitTime)
			}
		}
	}()
	return func() { begin.Store(int64(used())) }
}

// used returns the processor time of this process without that of the kernel. The kernel works for a process that fills its memory, which has
// a limit of its own.
func used() time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		return 0
	}
	return time.Duration(u.Utime.Nano())
}
