package keys

import "gyrum.ai/internal/drift"

// CheckFormat returns an error if the content of a keys file comes from a hub with a newer store format.
func CheckFormat(raw []byte) error { return drift.CheckFormat(raw, "format", format) }
