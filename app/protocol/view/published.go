package view

// Published is the whole answer to a release.
type Published struct {
	Released
	// Unrecorded has the members of the hub for which a release for all hosts has neither a host
	// record nor a pool.
	Unrecorded []string `json:"unrecorded,omitempty"`
	// AfterRestore is set for the first such release since the hub was restored from a backup.
	AfterRestore bool `json:"after_restore,omitempty"`
}
