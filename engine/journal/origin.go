package journal

// Origin relates a run to other runs and to the history of its catalog.
type Origin struct {
	// Rollout is the ID that the runs of one gyrum ssh command share on all hosts.
	Rollout string `json:"rollout,omitempty"`
	// Catalog is the id of the catalog of an apply or a cleanup, if it has one.
	Catalog string `json:"catalog,omitempty"`
	// Undoes is the run that an undo reverts.
	Undoes string `json:"undoes,omitempty"`
	// Projects has the only Compose projects that this undo reverts, if that run has updated others
	// too.
	Projects []string `json:"projects,omitempty"`
	// Returns is the failed apply whose pruning a run takes back.
	Returns string `json:"returns,omitempty"`
	// Revoked has the ids of the keys and sudo rules that this undo leaves removed.
	Revoked []string `json:"revoked,omitempty"`
	// Incomplete is set if the undone run has changed something that no undo can restore.
	Incomplete bool `json:"incomplete,omitempty"`
	// Tree is the ID of the catalog's directory in the commit. Only release 0.5.0 records it.
	Tree string `json:"tree,omitempty"`
	// Superseded is that of catalog.Ancestry.
	Superseded []string `json:"superseded,omitempty"`
	// Committed is the date of the catalog's commit, in seconds since 1970.
	Committed int64 `json:"committed,omitempty"`
	// Clone is a digest that is the same for all runs from one checkout.
	Clone string `json:"clone,omitempty"`
}
