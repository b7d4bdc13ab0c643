//go:build linux

package main

import (
	"os"
	"runtime/debug"
	"time"

	"gyrum.ai/app/ui/exit"
)

// crash is a program that crashes in the way that its argument names, with gyrum's settings.
func crash() {
	exit.CrashBySignal()
	defer exit.ReportCrash()
	switch os.Args[1] {
	case "main":
		var none []int
		_ = none[len(os.Args)]
	case "goroutine":
		go panic("elsewhere")
		time.Sleep(time.Minute)
	case "stack":
		debug.SetMaxStack(1 << 20)
		var deeper func(int) int
		deeper = func(n int) int { return deeper(n+1) + 1 }
		deeper(0)
	}
}
