// Command gyrum compares a host with its catalog and applies the difference.
//
//	gyrum check --catalog examples --host hello
//
// This package has the flags, prompts and printing. The packages in app and engine do the work.
package main

import (
	"context"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"sync"
	"syscall"

	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine/host/process"
	"gyrum.ai/internal/util/largepages"
)

// The first thread of the program only waits. The kernel gives signals to it, and would keep them from the program if this thread read from a file
// system whose server has gone.
func init() { runtime.LockOSThread() }

func main() {
	for _, c := range children {
		if c.bare != nil {
			c.bare()
		}
	}
	exit.CrashBySignal()
	defer exit.ReportCrash()
	collectLater(16) // most commands have ended by then
	callerEnv := os.Environ()
	process.IgnoreCaller()
	for _, c := range children {
		if c.plain != nil {
			c.plain()
		}
	}
	// If the reader of a pipe exits, SIGPIPE would kill an apply in the middle. With a handler, the write fails with EPIPE
	// instead. We do not ignore the signal, because the commands that an apply runs would inherit that.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	p := &program{in: os.Stdin, out: &output{f: os.Stdout}, err: &output{f: os.Stderr}, getenv: os.Getenv, caller: localCaller{}, callerEnv: callerEnv}
	ended := make(chan int)
	go func() {
		defer exit.ReportCrash()
		ended <- p.serveOrRun(interruptible(), os.Args[1:])
	}()
	os.Exit(<-ended)
}

// usualGCPercent is the setting of GOGC.
var usualGCPercent = sync.OnceValue(func() int { return debug.SetGCPercent(100) })

// collectLater puts the next garbage collection off until the heap has some megabytes.
func collectLater(megabytes int) {
	usual := usualGCPercent()
	debug.SetGCPercent(megabytes * 100 / 4) // at 100 %, Go begins at 4 MB

	runtime.SetFinalizer(new([16]byte), func(*[16]byte) { debug.SetGCPercent(usual) }) // the collection calls it
}

// collectLessOften lets the heap grow by a further 24 MB between garbage collections, until end is
// called. An apply makes much garbage and keeps little, and one of 100 files needs no collection
// after the first. The collector counts the ballast as live, but it is never written, so it takes
// no memory.
func collectLessOften() (end func()) {
	const ballastMB, heapMB = 24, 64
	collectLater(ballastMB + heapMB + 8) // GrowHeap makes the first collection
	ballast := make([]byte, ballastMB<<20)
	go largepages.GrowHeap(heapMB << 20)
	return func() { runtime.KeepAlive(ballast) }
}

// interruptible returns a context that is cancelled by SIGINT, SIGTERM and SIGHUP. SIGHUP has no effect if nohup(1) started the
// program, but the daemons that an apply starts hear it. Further signals have no effect.
func interruptible() context.Context {
	signals := []os.Signal{syscall.SIGINT, syscall.SIGTERM}
	if signal.Ignored(syscall.SIGHUP) {
		signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP)
	} else {
		signals = append(signals, syscall.SIGHUP)
	}
	ctx, _ := signal.NotifyContext(context.Background(), signals...) // the signals are caught until the process ends
	return ctx
}
