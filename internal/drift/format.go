package drift

import "gyrum.ai/internal/record/state"

// ErrNewer is wrapped by the error for stored data whose format is newer than this version of gyrum. Such data is not damaged, so a
// caller must neither replace nor remove it.
var ErrNewer = state.ErrNewer

// CheckVersion returns an error that wraps ErrNewer if the version of a format is above the newest known one.
func CheckVersion(found, known int) error { return state.CheckVersion(found, known) }

// CheckFormat is CheckVersion for a JSON document that has its version in a top-level member. A document without that member has
// version 1. Call it before decoding, because a newer format may have any shape. It leaves invalid JSON to the decoder.
func CheckFormat(raw []byte, member string, known int) error {
	return state.CheckFormat(raw, member, known)
}
