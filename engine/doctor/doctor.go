// Package doctor finds out whether what is deployed on this machine works. That is another question than whether it is as
// declared: a host can be in sync while its service crashes. It only reads.
//
//	findings := doctor.Examine(ctx, doctor.Machine{StateDir: dir, Units: units})
package doctor

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"gyrum.ai/engine/host/process"
)

// Machine is what is known about the machine before it is examined.
type Machine struct {
	StateDir string
	// Units are the managed units, Files the paths of managed files.
	Units, Files []string
	// Secrets returns what is wrong with the references to secrets, by reference.
	Secrets func(ctx context.Context) map[string]error
	// Hide replaces secrets in a text. It may be nil.
	Hide func(string) string
	Now  time.Time
}

// Finding is something that does not work.
type Finding struct {
	// What says in one sentence what is wrong.
	What string `json:"what"`
	// Details are more lines about it, such as the last messages of a unit.
	Details []string `json:"details,omitempty"`
	// Next is the command that helps next.
	Next string `json:"next"`
}

// FailsProbe follows the name of an unhealthy unit in Finding.What.
const FailsProbe = " fails its health probe"

// Unsynchronized is the Finding.What of a clock without NTP. It is missing whenever systemd-timedated does not answer, so its appearance
// does not show that a change has caused it.
const Unsynchronized = "the clock is not synchronized, so it may be wrong"

// toolTime is how long a command of an examination may take.
const toolTime = 10 * time.Second

// Examine returns what does not work, in a fixed order.
func Examine(ctx context.Context, m Machine) []Finding {
	examinations := []func(context.Context, Machine) []Finding{units, listening, secrets, certificates, disks, stateFolder, packages, sources, clock}
	found := make([][]Finding, len(examinations))
	var wait sync.WaitGroup
	for i, examine := range examinations {
		wait.Go(func() { found[i] = examine(ctx, m) })
	}
	wait.Wait()
	return append([]Finding{}, slices.Concat(found...)...)
}

// output returns what a command printed, and "" if it could not run.
func output(ctx context.Context, argv ...string) string { return process.Ask(ctx, toolTime, argv...) }

func lines(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == '\n' })
}
