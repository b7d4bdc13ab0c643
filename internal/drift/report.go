package drift

import "time"

// Report is the result of one run.
type Report struct {
	Schema     string    `json:"schema"`
	RunID      string    `json:"run_id"` // a ULID, another one for each report
	Follows    string    `json:"follows,omitempty"`
	Host       string    `json:"host"`
	StartedAt  time.Time `json:"started_at"`
	FinishedAt time.Time `json:"finished_at"`
	DryRun     bool      `json:"dry_run"`
	Catalog    Catalog   `json:"catalog"`
	// PlanHash is "sha256:" and hexadecimal digits. It is empty if the state folder could not be read; NoPlanHash is the reason.
	PlanHash   string `json:"plan_hash,omitempty"`
	NoPlanHash string `json:"no_plan_hash,omitempty"`
	// ChangeDigest identifies what an apply would do, whatever the host is called. It is empty if that is nothing.
	ChangeDigest string   `json:"change_digest,omitempty"`
	Plugins      []Plugin `json:"plugins"`
	Items        []Item   `json:"items"`
	Stats        Stats    `json:"stats"`
	// Ignored lists the resources that were left alone.
	Ignored []Ignored `json:"ignored,omitempty"`
	// Deferred lists what an image leaves to its first boot.
	Deferred []Deferred `json:"deferred,omitempty"`
	// Interrupted lists actions of an earlier run whose intent has no outcome.
	Interrupted []Interrupted `json:"interrupted,omitempty"`
	// Upgraded is set if the apply replaced the program that executed it.
	Upgraded *ProgramUpgrade `json:"upgraded,omitempty"`
	// Patch is set in the reports of a patch.
	Patch *Patch `json:"patch,omitempty"`
	// Verdict is set in the last report of an apply that root has run.
	Verdict *Verdict `json:"verdict,omitempty"`
	// Passed names the tests and validators that the changes have passed, in the last report of an apply. Only the text output uses it.
	Passed []string `json:"-"`
}

// ProgramUpgrade names the version of gyrum that finished an apply, and the one that the host has since then.
type ProgramUpgrade struct {
	FinishedBy string `json:"finished_by"`
	Installed  string `json:"installed"`
}

// Catalog identifies the catalog that a report compares the host with.
type Catalog struct {
	// Digest is over the parsed content that this host uses and its source bytes.
	Digest string `json:"digest"`
	Checkout
}

// Checkout is the git checkout of a catalog. It is empty outside git.
type Checkout struct {
	// Revision is the git commit of the checkout, with "+dirty" when it has changes; empty outside git.
	Revision string `json:"revision,omitempty"`
	// BehindUpstream counts the commits that the upstream branch has and the checkout lacks, as of the last git
	// fetch; nil if unknown.
	BehindUpstream *int `json:"behind_upstream,omitempty"`
	// FetchedAt is when that git fetch was; zero if unknown.
	FetchedAt time.Time `json:"fetched_at,omitzero"`
	// NoRemote is true if the repository has no remote that it could fall behind.
	NoRemote bool `json:"no_remote,omitempty"`
}

// Plugin names a module that a run used.
type Plugin struct {
	Type string `json:"type"`
	// Digest is "sha256:" and the digest of the observe module.
	Digest string `json:"digest"`
}

// Interrupted is an action that an earlier run began and whose outcome is not recorded.
type Interrupted struct {
	RunID    string `json:"run_id"`
	Resource string `json:"resource"`
	Verb     Verb   `json:"verb"`
}

// Ignored is a resource that gyrum leaves alone, although a manifest declares it.
type Ignored struct {
	Resource string `json:"resource"`
	Reason   string `json:"reason"`
	// Until is the last day on which it is ignored. It is empty if that holds for one run.
	Until string `json:"until,omitempty"`
}

// Deferred is a resource, or a part of one, that was neither checked nor changed in an image.
type Deferred struct {
	Resource string `json:"resource"`
	// Fields is empty if the whole resource is deferred.
	Fields []string `json:"fields,omitempty"`
	Reason string   `json:"reason"`
}

// Stats counts items and resources.
type Stats struct {
	BySeverity       map[string]int `json:"by_severity"`
	ByVerb           map[string]int `json:"by_verb"`
	ByResourceType   map[string]int `json:"by_resource_type"`
	ResourcesChecked int            `json:"resources_checked"`
	InSync           int            `json:"in_sync"`
}

// Count fills the stats from the items and sets the lowest schema that allows them. checked is the number of
// resources that were observed. A resource with an item in several passes counts as one that was not in sync.
func (r *Report) Count(checked int) {
	s := Stats{BySeverity: map[string]int{}, ByVerb: map[string]int{}, ByResourceType: map[string]int{}, ResourcesChecked: checked}
	distinct := map[string]bool{}
	for _, it := range r.Items {
		distinct[it.Resource.ID] = true
		s.BySeverity[string(it.Severity)]++
		s.ByVerb[string(it.Action.Verb)]++
		s.ByResourceType[it.Resource.Type]++
	}
	s.InSync = max(0, checked-len(distinct))
	r.Stats, r.Schema = s, SchemaFor(r.Items)
}
