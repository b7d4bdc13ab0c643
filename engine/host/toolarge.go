package host

import (
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
)

// tooLargeForCustom returns the error for a file that was not read, and nil for a built-in type. Those act on the flag in the reply. A
// custom plugin may not know the flag, and would take the rest of the reply for that of an empty file. res is nil if no resource has the
// file in its field path, which only a custom plugin can ask about.
func tooLargeForCustom(res *drift.Resource, p string, limit int64) error {
	if res != nil && res.CustomTraits == nil {
		return nil
	}
	return fault.New(fault.Invalid, "%s is larger than %d MiB, so gyrum does not read it; make it smaller, or change it with a command", p, limit>>20)
}

// tooLargeToCompare is tooLargeForCustom for a whole file, which can be removed without being read.
func tooLargeToCompare(res *drift.Resource, p string, limit int64) error {
	if res != nil && res.Text("state") == absent {
		return nil
	}
	return tooLargeForCustom(res, p, limit)
}
