package fleet

import "time"

// twinsNote is why the reports of a host cannot be trusted while it has a twin.
const twinsNote = "two machines send its heartbeats, for example because its disk was copied; stop the agent on the copy, and let the right one join again"

// twins notices that two machines use the credentials of one host. The hub locks them only at their next renewal, and until then the
// reports of one would hide those of the other.
//
// Each machine repeats the time of its own last check, so their heartbeats alternate between two times. A single machine may return to an
// earlier time after a restart, but then checks again.
type twins struct {
	current, other time.Time
	returns        int
	noticed        time.Time
}

// heard takes the time of the last check from a heartbeat, and reports whether the heartbeats have alternated within a period.
func (t *twins) heard(checked, now time.Time, period time.Duration) bool {
	if !checked.Equal(t.current) {
		if t.returns++; !checked.Equal(t.other) {
			t.returns = 0
		} else if t.returns >= 2 {
			t.noticed = now
		}
		t.current, t.other = checked, t.current
	}
	return now.Sub(t.noticed) < period
}
