// Package pending has the words for a mount that only the next boot brings about.
package pending

const (
	// Reason is the code of the warning that a check reports for such a mount.
	Reason = "mount-pending"
	// State describes a host that has no other difference.
	State = "pending until the next boot"
)
