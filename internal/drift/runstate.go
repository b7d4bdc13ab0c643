package drift

import "encoding/json"

// This file reads from the item of a unit or a Compose project whether that service works.

// IsFailing reports whether a reason code is that of a service which has tried to work, and failed.
func IsFailing(reason string) bool {
	return reason == "failed-state" || reason == "crash-loop" || reason == "unhealthy"
}

// IsDown is like IsFailing, and also counts a service that merely does not run.
func IsDown(reason string) bool { return IsFailing(reason) || reason == "not-running" }

// IsRunning reports whether an observed record is that of an active unit, or of a project that is
// up.
func IsRunning(observed json.RawMessage) bool {
	var record struct {
		Active bool
		State  string
	}
	_ = json.Unmarshal(observed, &record) // a record of another form is not that of a service
	return record.Active || record.State == "up"
}

// IsToStart reports whether a service with this declared state is to run, and does not.
func IsToStart(state string, observed json.RawMessage) bool {
	return (state == "started" || state == "up") && !IsRunning(observed)
}
