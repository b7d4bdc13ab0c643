// Package poll lets a test wait for a condition that it cannot subscribe to.
package poll

import "time"

// Limit is how long a test waits for something that has to happen. It only ends a test that hangs, so it allows for a very busy machine.
const Limit = 5 * time.Minute

// The pause between two attempts is a tenth of the time waited so far, within these bounds.
const minPause, maxPause = 10 * time.Millisecond, 500 * time.Millisecond

// Until calls done until it returns true, and reports whether that happened within Limit:
//
//	if !poll.Until(func() bool { return state() == "active" }) {
//		t.Fatalf("the unit is %s", state())
//	}
//
// done runs in the caller's goroutine, so it may fail the test.
func Until(done func() bool) bool {
	for start := time.Now(); ; {
		waited := time.Since(start)
		if done() {
			return true
		}
		if waited >= Limit {
			return false
		}
		time.Sleep(min(max(waited/10, minPause), maxPause))
	}
}
