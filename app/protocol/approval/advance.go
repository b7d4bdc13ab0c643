package approval

import (
	"fmt"
	"slices"
	"time"

	"gyrum.ai/internal/util/words"
)

// Overdue is how long after its soak a host may take to send the check that verifies it.
const Overdue = 15 * time.Minute

// Advance returns the record as it should be now. hosts has all hosts that the approval concerns. changed is false if nothing is to be done.
//
// The next wave, and Done after the last one, need a verified result from every host whose wave has begun. Up to MaxFailures hosts may fail
// or refuse instead, but a failure in the first of several waves stops the rollout. A record that has ended never changes.
func (r Record) Advance(v *Valid, now time.Time, hosts []Progress) (next Record, changed bool) {
	if r.Ended() {
		return r, false
	}
	next = r
	next.Since = now.UTC().Truncate(time.Second)
	stop := func(format string, args ...any) (Record, bool) {
		next.State, next.Note = Stopped, fmt.Sprintf(format, args...)
		return next, true
	}
	count, soaking, last, canary := map[Result]int{}, false, r.Since, ""
	for _, h := range hosts {
		if v.Wave(h.Host) > r.Wave {
			continue
		}
		if h.Down && h.Result == Failed { // whatever MaxFailures allows
			return stop("%s did not return", h.Host)
		}
		if h.Result == Failed && len(v.Waves) > 0 && v.Wave(h.Host) == 0 {
			canary = h.Host
		}
		count[h.Result]++
		soaking = soaking || h.Result == Good && h.Unverified
		if h.Result == Good && h.Since.After(last) {
			last = h.Since
		}
	}
	lastWave, toBegin := r.Wave >= len(v.Waves), count[Pending]+count[Gone] > 0
	lost := count[Failed] + count[Refused] + count[Held]
	deadline := v.NotAfter
	if r.State == Running && lastWave && !toBegin { // NotAfter limits when hosts begin, not their soak
		deadline = deadline.Add(v.soak + Overdue)
	}
	switch {
	case count[Failed] > v.MaxFailures:
		return stop("%s failed (limit: %d)", words.Count(count[Failed], "host"), v.MaxFailures)
	case canary != "":
		return stop("%s failed in the first wave", canary)
	case now.After(deadline):
		return stop("the approval has expired")
	case r.State != Running || toBegin || count[Began] > 0:
		return r.admit(v, hosts)
	case lost > v.MaxFailures: // a refusal does no harm, so the rest of its wave was allowed to finish
		return stop("%s refused the change or failed (limit: %d)", words.Count(lost, "host"), v.MaxFailures)
	case soaking:
		return r, false
	case v.ForNoHost():
		next.State = Done
	case count[Good] == 0 || v.untested(r.Wave, hosts):
		return stop("no host has applied and verified the change; approve it again if hosts still need it")
	case lastWave:
		next.State = Done
	case now.Before(last.Add(v.soak)) || now.Before(v.Begins(r.Wave+1)):
		return r, false
	default:
		next.Wave++
	}
	return next, true
}

// untested reports whether later waves would apply a change whose hosts so far were all skipped, refused it or failed.
func (v *Valid) untested(wave int, hosts []Progress) bool {
	good := map[string]bool{}
	for _, h := range hosts {
		good[h.Host] = h.Result == Good
	}
	for _, names := range v.Targets {
		if !slices.ContainsFunc(names, func(name string) bool { return good[name] }) &&
			slices.ContainsFunc(names, func(name string) bool { return v.Wave(name) <= wave }) &&
			slices.ContainsFunc(names, func(name string) bool { return v.Wave(name) > wave }) {
			return true
		}
	}
	return false
}
