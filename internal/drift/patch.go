package drift

import "time"

// PatchRole is the role of the items that a patch adds to a plan: its packages and its reboot.
const PatchRole = "gyrum-patch"

// RebootID is the resource id of the reboot in the plan of a patch.
const RebootID = "command:gyrum-reboot"

// NoVersion is the version of a package that a patch removes. Only packages of old kernels get it.
const NoVersion = "none"

// Update is a newer version of a package.
type Update struct {
	// Name has an architecture only if that is foreign.
	Name string `json:"name"`
	// From is empty for a new dependency, and To is "none" for a removal.
	From     string `json:"from,omitempty"`
	To       string `json:"to"`
	Security bool   `json:"security,omitempty"`
	// HeldBack is the reason why a patch does not install it.
	HeldBack string `json:"held_back,omitempty"`
}

// Updates is a host's patch level according to its package lists. None of it is drift.
type Updates struct {
	// Pending counts all updates, including held ones, and Security the security updates among them. Both are nil if Unknown has a reason.
	Pending  *int     `json:"pending,omitempty"`
	Security *int     `json:"security,omitempty"`
	Unknown  string   `json:"unknown,omitempty"`
	Packages []Update `json:"packages,omitempty"`
	// Notes has the reasons why the host may need updates that are not counted.
	Notes []string `json:"notes,omitempty"`
	// ListsAt is when the security lists were last known to be current; zero if there are no package lists.
	ListsAt time.Time `json:"lists_at,omitzero"`
	// RebootDue is the reason why the host needs a reboot; empty if it needs none.
	RebootDue string `json:"reboot_due,omitempty"`
	BootID    string `json:"boot_id,omitempty"`
}

// Patch is what the report of a patch has besides its items.
type Patch struct {
	// Versions has NAME=VERSION for each package of the plan, sorted.
	Versions []string `json:"versions"`
	HeldBack []Update `json:"held_back,omitempty"`
	// Notes has the reasons why the host may need more than the patch does.
	Notes []string `json:"notes,omitempty"`
	// Drifted has the ids of the resources that differed before the patch, which it leaves to an apply.
	Drifted []string `json:"drifted,omitempty"`
	// Failing has the ids of unhealthy services, of those that an unfinished patch left down, and of half-installed declared packages.
	Failing []string `json:"failing,omitempty"`
	// Unmanaged lists the units and processes that may run old code and that the patch does not restart.
	Unmanaged []string `json:"unmanaged,omitempty"`
	// Unhealthy describes the health probes that failed after the patch.
	Unhealthy []string `json:"unhealthy,omitempty"`
	RebootDue string   `json:"reboot_due,omitempty"`
	// Rebooting reports that the reboot is scheduled. BootID identifies the boot before it.
	Rebooting bool   `json:"rebooting,omitempty"`
	BootID    string `json:"boot_id,omitempty"`
	// Images is set for a patch of container images. Such a patch looks at no package, and sets only Notes besides.
	Images *Images `json:"images,omitempty"`
}
