package main

import (
	"regexp"
	"strings"
)

// role is what the optimizer knows about a function of Go's runtime.
type role int

const (
	ordinary role = iota
	// disabled functions run only with a tracer, a profiler, GODEBUG, cgo or threads. A plugin has none of these. A call traps.
	disabled
	// omitted functions have no result, and only test the runtime, record or print its state, or serve shared libraries. Calls are removed.
	omitted
	// prints is omitted in the runtime's own diagnostics, and kept for the message of a panic.
	prints
	neverReturns
	panicsOnNil
	// mayMoveStack can return on another stack without unwinding.
	mayMoveStack
	// resumesAnywhere is called by functions that the runtime enters at other places than return addresses.
	resumesAnywhere
)

// inRuntime matches the names, which are spelled as in the name section: (*T).f is __T_.f.
func inRuntime(names string) *regexp.Regexp {
	return regexp.MustCompile(`^runtime\.(` + strings.Join(strings.Fields(names), "|") + `)$`)
}

// A name that another version of Go lacks costs only speed.
var roles = [...]*regexp.Regexp{
	disabled: inRuntime(`traceAcquireEnabled traceRelease traceLocker\..* traceAdvance.* traceWriter\..* traceThreadDestroy.* traceReader.*
		traceCPU.* __trace(Map|RegionAlloc|StringTable|StackTable|TypeTable)_\..* __profBuf_\..*
		schedtrace.* checkFinalizersAndCleanups.* dumpScanStats printScavTrace fmtNSAsMS itoaDiv
		runCheckmark.* setCheckmark startCheckmarks endCheckmarks gcMarkRootCheck.* findGoroutineLeaks findMaybeRunnableGoroutines
		allGsSnapshotSortedForGC setSyncObjectsUntraceable gcRestoreSyncObjects
		saveblockevent tryRecordGoroutineProfile doRecordGoroutineProfile.* __synctestBubble_\..* __mspan_\.setUserArenaChunkToFault.*
		expandCgoFrames printOneCgoTraceback newm newm1 mexit oneNewExtraM`),
	omitted: inRuntime(`testAtomic64 moduledataverify1 traceback1 goroutineheader traceback tracebacktrap tracebackothers tracebacksomeothers tracebackHexdump
		hexdumpWords gcDumpObject dumpgstatus mProf_Malloc typelinksinit recordForPanic print(float|complex)\d+ printanycustomtype`),
	prints:          inRuntime(`print(lock|unlock|sp|nl|bool|int|uint|hex|string|pointer|uintptr|slice)`),
	neverReturns:    inRuntime(`throw fatal gopanic goPanic\w+ panic(Bounds|divide|shift|wrap|mem|memAddr|dottype[EI]|makeslice\w+|unsafe\w+) morestack morestack_noctxt morestackc`),
	panicsOnNil:     inRuntime(`sigpanic`),
	mayMoveStack:    inRuntime(`systemstack`),
	resumesAnywhere: inRuntime(`deferreturn goexit1`),
}

// reportsFailures matches the functions that print why a module has failed.
var reportsFailures = inRuntime(`print.* throw.* fatal.*`)

// exportedMethod matches the functions that may be found through a type's method table, in which they have no plain address.
var exportedMethod = regexp.MustCompile(`\..*\.[A-Z]\w*$`)

func roleByName(name string) role {
	for r, names := range roles {
		if names != nil && names.MatchString(name) {
			return role(r)
		}
	}
	return ordinary
}

// removable reports whether a function is dead if nothing calls it or holds its address.
func removable(name string) bool {
	return (strings.HasPrefix(name, "runtime.") || strings.HasPrefix(name, "internal_")) && !exportedMethod.MatchString(name)
}
