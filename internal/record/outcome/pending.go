package outcome

// This file has the words for a mount that only the next boot brings about.

const (
	// MountPending is the code of the warning that a check reports for such a mount.
	MountPending = "mount-pending"
	// PendingUntilBoot describes a host that has no other difference.
	PendingUntilBoot = "pending until the next boot"
)
