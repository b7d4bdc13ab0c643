// Package drift holds the records that all other packages exchange: the drift item, which a check produces and an
// apply executes, and the report that carries the items. It knows neither hosts nor plugins.
package drift

import (
	"encoding/json"
	"time"
)

// Severity is how an item affects the exit code.
type Severity string

// The severities of an item.
const (
	// SeverityDrift is a difference that the action removes.
	SeverityDrift Severity = "drift"
	// SeverityWarn is something to know that is not a difference.
	SeverityWarn Severity = "warn"
	// SeverityError is a resource that could not be observed, or whose action will not be executed.
	SeverityError Severity = "error"
)

// Item is one drifted resource with the one action that closes the gap. Its JSON form conforms to
// schemas/drift-item.vN.json, in the version that SchemaFor returns.
type Item struct {
	Host         string          `json:"host"`
	Role         string          `json:"role"`
	Resource     ResourceRef     `json:"resource"`
	Declared     json.RawMessage `json:"declared"`
	Observed     json.RawMessage `json:"observed"` // null when absent on the host or not observable
	Action       Action          `json:"action_to_apply"`
	Severity     Severity        `json:"severity"`
	Idempotent   bool            `json:"idempotent"`
	DiscoveredAt time.Time       `json:"discovered_at"`
	Reason       Reason          `json:"reason"`
	// Changes lists for a reader what the action does, in the words of the resource's type. It enters no hash. It is empty where
	// nothing would be done, and in what older versions recorded.
	Changes []Change `json:"changes,omitempty"`
	// BecauseOf lists the resources whose changes make this action necessary, such as the files that a service reads. It enters no hash.
	BecauseOf []string `json:"because_of,omitempty"`
	// Origin is where the difference comes from: "new", "catalog", "host", "both", "dropped" or "unknown". It enters no hash. It is empty for an
	// item that follows from others or is no difference, on a host without records, and in the reports of older versions.
	Origin string `json:"origin,omitempty"`
	// Pruned is that of the resource.
	Pruned string `json:"pruned,omitempty"`
	// Blocked is the reason why the action will not be executed; empty if it will.
	Blocked string `json:"blocked,omitempty"`
	// Note is for the reader only and enters no hash.
	Note string `json:"note,omitempty"`
	// Warnings lists what is wrong with the resource besides Reason. They enter no hash and change no exit code. A code may be empty.
	Warnings []Reason `json:"warnings,omitempty"`
	// Result is set once an apply has processed the item.
	Result *Result `json:"result,omitempty"`
	// HeldBack names the item because of which an apply would not begin this one. Only the text output uses it; Note
	// says the same in words.
	HeldBack string `json:"-"`
	// Expected is the part of Note that says which earlier items bring what this one needs. The text output shows it with -v.
	Expected string `json:"-"`
	// Bound has the digests of the parts of the catalog that the action uses and Declared only names, such as encrypted secrets. It
	// enters the change digest.
	Bound map[string]string `json:"-"`
	// ChangedInputs has the ids of the resource's declared and implied inputs that the plan changes,
	// also if its action is due anyway. The journal keeps them beside the items.
	ChangedInputs []string `json:"-"`
	// Successors has the ids of the new units, projects and commands that may replace a
	// service which
	// this item stops.
	Successors []string `json:"-"`
	// Pass is the pass of the apply, counted from 1; zero in a check.
	Pass int `json:"pass,omitempty"`
}

// ResourceRef names a resource.
type ResourceRef struct {
	Type string `json:"type"`
	ID   string `json:"id"`
}

// Verb is what an action does; the set is closed.
type Verb string

// The verbs of the drift item schema.
const (
	Install Verb = "install"
	Upgrade Verb = "upgrade"
	Remove  Verb = "remove"
	Write   Verb = "write"
	Chmod   Verb = "chmod"
	Chown   Verb = "chown"
	Start   Verb = "start"
	Stop    Verb = "stop"
	Enable  Verb = "enable"
	Disable Verb = "disable"
	Run     Verb = "run"
	Noop    Verb = "noop"
)

// Verbs lists every verb, in the order of the schema.
func Verbs() []Verb {
	return []Verb{Install, Upgrade, Remove, Write, Chmod, Chown, Start, Stop, Enable, Disable, Run, Noop}
}

// Action is the change that removes the difference. Verb is the most important change, Params lists everything that
// will be done.
type Action struct {
	Verb   Verb            `json:"verb"`
	Params json.RawMessage `json:"params,omitempty"`
}

// Change is one thing that an action changes, in short texts: mode, from 0600, to 0644. A program that shows an item
// can show its changes without knowing the type.
type Change struct {
	// What names the thing that changes, or what happens to it. It is empty if From and To explain themselves.
	What string `json:"what,omitempty"`
	From string `json:"from,omitempty"`
	To   string `json:"to,omitempty"`
}

// Reason explains why there is an item. Codes are stable words such as content-differs; Text is for people.
type Reason struct {
	Code string `json:"code"`
	Text string `json:"text"`
	// Problem is set for a warning whose code has ClassProblem. Other warnings are notes. Only the
	// plan sets it, so whoever finds something chooses no more than the code.
	Problem bool `json:"problem,omitempty"`
	// Predicted is set for a warning about what an action will leave, which is not a problem yet.
	Predicted bool `json:"-"`
	// AboutHost is set for a warning that no resource concerns, so that any item may carry it.
	AboutHost bool `json:"about_host,omitempty"`
}

// Predictions marks warnings as being about what an action will leave, and returns them.
func Predictions(warnings []Reason) []Reason {
	for i := range warnings {
		warnings[i].Predicted = true
	}
	return warnings
}

// Status is the result of an item in an apply, in one word.
type Status string

// The statuses of a result.
const (
	Applied Status = "applied"
	Failed  Status = "failed"
	Blocked Status = "blocked"
	Skipped Status = "skipped"
)

// Result is what an apply did with an item.
type Result struct {
	Status     Status `json:"status"`
	Error      string `json:"error,omitempty"`
	DurationMS int64  `json:"duration_ms"`
	// Note is something to know about an action that succeeded, such as that its file could not be validated.
	Note string `json:"note,omitempty"`
	// Output is what a command printed, bounded: exit status, head and tail of both streams.
	Output json.RawMessage `json:"output,omitempty"`
}

// Observation is what a plugin's observe returns for one resource.
type Observation struct {
	// Observed is the comparable record, null when the resource is absent.
	Observed json.RawMessage `json:"observed"`
	// Facts is what diff needs besides the record. It is in no report and in no hash.
	Facts json.RawMessage `json:"facts,omitempty"`
	// Inputs are the paths and ids that a running unit was started from; engine-facing.
	Inputs []string `json:"inputs,omitempty"`
	// PackageMayStart is set if a package installed earlier in a plan may start the resource, or bring one that is declared absent.
	PackageMayStart bool `json:"package_may_start,omitempty"`
	// Unobservable is set if the state could not be observed. Observed is null then.
	Unobservable *Reason `json:"unobservable,omitempty"`
}

// Changing is what diff gets to know about the rest of the plan.
type Changing struct {
	// Inputs are those of the resource's inputs that other items of the plan will change.
	Inputs []string `json:"inputs,omitempty"`
	// Package names the package items that are executed earlier in the plan.
	Package []string `json:"package,omitempty"`
}

// Decision is what a plugin's diff returns for one resource that is not in sync.
type Decision struct {
	Verb     Verb            `json:"verb"`
	Params   json.RawMessage `json:"params,omitempty"`
	Changes  []Change        `json:"changes,omitempty"`
	Reason   Reason          `json:"reason"`
	Severity Severity        `json:"severity"`
	// Idempotent is false for a command that is declared so; absent means true.
	Idempotent *bool  `json:"idempotent,omitempty"`
	Blocked    string `json:"blocked,omitempty"`
	Note       string `json:"note,omitempty"`
	// Needs lists what the action requires and the host lacks. The engine resolves each need: either an earlier item
	// of the plan provides it, or the item is blocked.
	Needs []Need `json:"needs,omitempty"`
}

// Need is one thing that an action requires and the host lacks.
type Need struct {
	// Kind is path (a parent directory), file, user, group, unit or package.
	Kind string `json:"kind"`
	// Name is the path, the account, the unit or the package.
	Name string `json:"name"`
	// Text is the blocked text when nothing in the plan brings it.
	Text string `json:"text"`
}
