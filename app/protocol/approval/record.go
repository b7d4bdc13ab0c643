package approval

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/rollout/filter"
)

// State is how far a rollout is.
type State string

// The states of a rollout.
const (
	// Waiting is an approval that more people have to sign.
	Waiting State = "waiting"
	// Running is a rollout on which hosts may begin.
	Running State = "running"
	// Stopped is a rollout that somebody has stopped, or that had too many failures. No further host begins.
	Stopped State = "stopped"
	// Done is a rollout whose hosts have changed and passed their soak. No further host begins.
	Done State = "done"
)

// Record is an approval with the state of its rollout, as the hub keeps it. Each host reads it right before it begins. The hub replaces it
// only if nobody else has replaced it in the meantime.
type Record struct {
	Signed []Signed `json:"signed"`
	State  State    `json:"state"`
	// Wave is the last wave that may begin.
	Wave int `json:"wave"`
	// Admitted has the hosts that may patch now. It only narrows what Wave allows.
	Admitted []string `json:"admitted,omitempty"`
	// Since is when the state or the wave last changed.
	Since time.Time `json:"since"`
	// Note says who has stopped the rollout, or why it has stopped.
	Note string `json:"note,omitempty"`
	// StoppedBy is the person who has stopped the rollout. It is empty if the hub has.
	StoppedBy string `json:"stopped_by,omitempty"`
	// People are those who have signed, by the names they had at the time. Hosts do not rely on it.
	People []string `json:"people,omitempty"`
	// Results identifies the results that the hub stored when the rollout ended.
	Results string `json:"results,omitempty"`
}

// Site is what a host knows when it decides about an approval.
type Site struct {
	// Host has the name, the roles and the labels from the signed catalog.
	Host filter.Host
	// Change is the change digest of the host's plan, or NothingToDo. It is empty if there is no plan yet.
	Change string
	// Used reports whether the host has begun to apply an approval before.
	Used func(id string) bool
	// Signers are those of the host's own configuration, and People how many of them have to sign.
	Signers signature.Signers
	People  int
	Now     time.Time
	// Frozen is until when the catalog forbids changes, or somebody has paused them. It is zero if nobody has.
	Frozen time.Time
}

// NothingToDo stands for a plan that changes nothing.
const NothingToDo = "nothing"

// Decision is what a host does with an approval.
type Decision struct {
	// Go is set if the host applies its plan now. NeedsPlan is set if it would, depending on the plan.
	Go, NeedsPlan bool
	// Again is when the host should decide again, if that can help without news from the hub.
	Again time.Time
	// Why says why the host does not apply its plan.
	Why string
	// Refused is set if a person has to know, because the hub or an approver meant this host and it does not follow. It is final, unless Again is set.
	Refused bool
	// Stopped is set if the rollout has ended. The host then never begins, whatever a hub says later.
	Stopped bool
}

// soon is when a host looks again at something that a person may have mended.
const soon = 10 * time.Minute

// Decide returns what a host does with an approval.
func Decide(r *Record, s Site) Decision {
	v, err := Verify(r.Signed, s.Signers, s.People)
	switch {
	case errors.Is(err, ErrMoreSignatures):
		return Decision{Why: err.Error()}
	case err != nil: // perhaps the host gets the signers later
		return Decision{Why: err.Error(), Refused: true, Again: s.Now.Add(soon)}
	case !v.Concerns(&s.Host) || !v.names(s.Host.Name):
		return Decision{Why: "it is for other hosts"}
	case s.Used(v.ID):
		return Decision{Why: "this host has used it"}
	case s.Now.After(v.NotAfter):
		return Decision{Why: "it has ended"}
	case s.Now.Add(tolerance).Before(v.Since):
		return Decision{Why: fmt.Sprintf("it was signed at %s, which is in the future: one of the clocks is wrong", v.Since.Format(time.RFC3339)), Refused: true, Again: s.Now.Add(tolerance)}
	case r.State == Stopped:
		return Decision{Why: "the rollout was stopped", Stopped: true}
	case r.State == Done:
		return Decision{Why: "the rollout is done", Stopped: true}
	case r.State != Running:
		return Decision{Why: "the rollout is " + string(r.State)}
	}
	if s.Now.Before(s.Frozen) {
		return Decision{Why: "nothing may change on this host now", Again: s.Frozen}
	}
	wave := v.Wave(s.Host.Name)
	if begins := v.Begins(wave); wave > r.Wave || s.Now.Before(begins) {
		if !begins.After(s.Now) { // the hub says when the others have changed
			begins = s.Now.Add(soon)
		}
		return Decision{Why: "other hosts change first", Again: begins}
	}
	switch {
	case v.Patch != nil && !slices.Contains(r.Admitted, s.Host.Name):
		return Decision{Why: "other hosts are being patched", Again: s.Now.Add(time.Minute)}
	case s.Change == "":
		return Decision{NeedsPlan: true}
	case s.Change == NothingToDo:
		return Decision{Why: "there is nothing to do", Again: s.Now.Add(soon)}
	case !v.Covers(s.Host.Name, s.Change):
		return Decision{Why: "this host would make different changes than approved", Refused: true}
	}
	return Decision{Go: true}
}

// Result is what became of an approval on a host.
type Result string

// The results, as hosts report them.
const (
	// Pending is a host that has not begun.
	Pending Result = "pending"
	// Began is a host that applies its plan.
	Began Result = "began"
	// Good is a host that is as declared and healthy after its apply.
	Good Result = "good"
	// Failed is a host whose apply failed, or that drifted, became unhealthy or fell silent during the rollout.
	Failed Result = "failed"
	// Refused is a host that would change in another way than approved.
	Refused Result = "refused"
	// Gone is a host that has not begun and does not report.
	Gone Result = "gone"
	// Held is a host that has heard that the rollout was stopped. It never begins.
	Held Result = "held"
	// Skipped is a host that did not need the change when its turn came.
	Skipped Result = "skipped"
)

// Final reports whether a result stays as it is once the rollout has ended.
func (r Result) Final() bool { return r != Pending && r != Began && r != Gone }

// Progress is what became of an approval on one host, and since when.
type Progress struct {
	Host   string    `json:"host"`
	Result Result    `json:"result"`
	Since  time.Time `json:"since"`
	// Started is when the host began to apply, if it reports that.
	Started time.Time `json:"started,omitzero"`
	// Why explains a failure, a refusal, or the pause that a pending host waits for. After a good patch, it says whether the host rebooted and what is left to do.
	Why string `json:"why,omitempty"`
	// Log has the last journal lines of the unit that caused a failure.
	Log string `json:"log,omitempty"`
	// Changed is set if the apply executed an action, even if the host then failed.
	Changed bool `json:"changed,omitempty"`
	// Unverified is set for a good host until the hub has a check and a health result from after its soak, and while it is silent.
	Unverified bool `json:"unverified,omitempty"`
	// Down is set for a host that has fallen silent since it was admitted to a patch.
	Down bool `json:"down,omitempty"`
}

// Took returns the time from the start of the host's apply to its end or its failure, or 0 if that is unknown.
func (p Progress) Took() time.Duration {
	if p.Started.IsZero() {
		return 0
	}
	return max(0, p.Since.Sub(p.Started))
}

// Ended reports whether the rollout is done or stopped. Both are final.
func (r Record) Ended() bool { return r.State == Done || r.State == Stopped }

// Stop returns the record of a rollout on which no further host begins. One that has ended stays as it is.
func (r Record) Stop(by string, now time.Time) Record {
	if r.Ended() {
		return r
	}
	r.State, r.Note, r.Since = Stopped, "stopped by "+by, now.UTC().Truncate(time.Second)
	r.StoppedBy = by
	return r
}
