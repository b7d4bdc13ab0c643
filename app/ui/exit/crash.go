package exit

import (
	"fmt"
	"os"
	"runtime/debug"

	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/advice"
)

// CrashBySignal keeps a crash from looking like a result. Go ends a program that crashes with exit code 2, which would mean
// that the host differs. With this setting the program ends by SIGABRT instead, and a shell sees 134.
func CrashBySignal() {
	debug.SetTraceback("crash")
	forbidCoreDumps()
}

// ReportCrash is deferred in main. It turns a panic into an error message and exit code 1.
func ReportCrash() {
	if why := recover(); why != nil {
		fmt.Fprintf(os.Stderr, "%s\ngyrum: internal error: %s\nPlease report this bug with the lines above and the output of gyrum version. "+
			"If this was an apply, run it again: %s lists what was done.\n",
			debug.Stack(), text.Clean(fmt.Sprint(why)), advice.Command("show", "last"))
		os.Exit(drift.ExitError)
	}
}
