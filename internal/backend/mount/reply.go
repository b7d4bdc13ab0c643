package mount

// Reply is the state of a mount point.
type Reply struct {
	// Saved is set if /etc/fstab has an entry for the path.
	Saved bool `json:"saved"`
	// Device is that of the entry, or else that of the mount. The same goes for Fstype.
	Device  string `json:"device,omitempty"`
	Fstype  string `json:"fstype,omitempty"`
	Options string `json:"options,omitempty"`
	Pass    int    `json:"pass"`
	// Mounted is set if a file system is mounted at the path.
	Mounted bool `json:"mounted"`
	// Running has the options in effect, unless they are those of the entry.
	Running string `json:"running,omitempty"`
	// BootDiffers is set if an apply changes the entry, from Entry to Wanted. Either can be empty.
	BootDiffers bool   `json:"boot_differs"`
	Entry       string `json:"entry,omitempty"`
	Wanted      string `json:"wanted,omitempty"`
	// Action is what an apply does in the kernel: mount, remount, replace, unmount or nothing.
	Action string `json:"action,omitempty"`
	// Lacks lists the options that are not in effect.
	Lacks string `json:"lacks,omitempty"`
	// Hides is set if the mount would hide existing files, and Discards if the unmount loses files in memory.
	Hides    bool `json:"hides,omitempty"`
	Discards bool `json:"discards,omitempty"`
	// Directory is create or remove if an apply does that with the mount point.
	Directory string `json:"directory,omitempty"`
	// MissingParent is the mount point's parent directory, and MissingSource the device, image or directory to mount, if it does not exist.
	MissingParent string `json:"missing_parent,omitempty"`
	MissingSource string `json:"missing_source,omitempty"`
	// Binds is set for a bind mount.
	Binds bool `json:"binds,omitempty"`
	// Obstacle says why an apply must not go ahead.
	Obstacle string `json:"obstacle,omitempty"`
	// Warning says what gyrum cannot confirm.
	Warning string `json:"warning,omitempty"`
	// WarningCode is the reason code of Warning, unless that is the usual one of the type.
	WarningCode string `json:"warning_code,omitempty"`
	// Pending describes what only the next boot changes in the kernel.
	Pending string `json:"pending,omitempty"`
	// Unproven lists new options for which an apply unmounts and mounts, unless the kernel confirms them after a remount.
	Unproven string `json:"unproven,omitempty"`
	// AlsoChanges lists the other mounts of the file system, if a remount changes options that they share.
	AlsoChanges string `json:"also_changes,omitempty"`
	// MissingUnit is a unit on which the new entry depends, and which does not exist.
	MissingUnit string `json:"missing_unit,omitempty"`
	// Bare is set if the declared file system is not at the path, so that a write there would reach another one.
	Bare bool `json:"bare,omitempty"`
	// SelfContained is set if the mount needs no server and no unit.
	SelfContained bool `json:"self_contained,omitempty"`
}

// BringsFileSystem reports whether the action puts a file system at the path.
func (r Reply) BringsFileSystem() bool { return r.Action == actMount || r.Action == actReplace }

// Unmounts reports whether the action leaves the path without its file system.
func (r Reply) Unmounts() bool { return r.Action == actUnmount }

// The values of Reply.Action.
const actMount, actRemount, actReplace, actUnmount = "mount", "remount", "replace", "unmount"
