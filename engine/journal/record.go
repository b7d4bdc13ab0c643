package journal

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/canonical"
)

// The kinds of record, in the order in which a run has them.
const (
	// KindStart opens a run.
	KindStart = "start"
	// KindPlan lists the items of one pass.
	KindPlan = "plan"
	// KindIntent announces an action. It is on disk before the action changes anything.
	KindIntent = "intent"
	// KindEffect is one change of the host. There is one record before the change and one after it.
	KindEffect = "effect"
	// KindOutcome is the result of an item, whether it was executed or not.
	KindOutcome = "outcome"
	// KindReport is the last observation.
	KindReport = "report"
	// KindEnd closes a run.
	KindEnd = "end"
)

// Version is the version of the record format below. Since 2 there is a head file beside the runs.
const Version = 2

// Record is one line of a run's journal: canonical JSON (RFC 8785). Only the field that Kind names is set.
type Record struct {
	Kind string    `json:"kind"`
	Run  string    `json:"run"`
	Seq  int       `json:"seq"` // counts a run's records from 0
	Time time.Time `json:"time"`
	// Prev is the digest of the line before, without its newline. For the first record of a run that is the last line
	// of the run before, or the anchor's digest. It is empty in a host's first record.
	Prev string `json:"prev"`
	// Synced is how many of the run's records were durable when this one was written. With it, Verify can tell
	// records that a power cut may have lost from records that were removed.
	Synced int `json:"synced"`

	Start   *Start        `json:"start,omitempty"`
	Plan    *Plan         `json:"plan,omitempty"`
	Intent  *Intent       `json:"intent,omitempty"`
	Effect  *Effect       `json:"effect,omitempty"`
	Outcome *Outcome      `json:"outcome,omitempty"`
	Report  *drift.Report `json:"report,omitempty"`
	End     *End          `json:"end,omitempty"`
}

// Start describes a run at its beginning.
type Start struct {
	Version int    `json:"version"`
	Host    string `json:"host"`
	// Machine is the id of the machine that the host is.
	Machine string `json:"machine,omitempty"`
	// Number is how many earlier applies of this host executed an action.
	Number    int           `json:"number"`
	PlanHash  string        `json:"plan_hash"`
	Catalog   drift.Catalog `json:"catalog"`
	Only      []string      `json:"only,omitempty"`
	Skip      []string      `json:"skip,omitempty"`
	Confirmed Confirmer     `json:"confirmed"`
	PID       int           `json:"pid"`
	// Origin is empty in the runs of release 0.4.0 and earlier ones.
	Origin Origin `json:"origin,omitzero"`
	// Checked is how many resources the run observes.
	Checked int `json:"resources_checked"`
	// Interrupted are the actions of earlier runs without a recorded outcome. This run reports them.
	Interrupted []drift.Interrupted `json:"interrupted,omitempty"`
	// Carried are those of them whose resources this run does not observe, so that the next run must report them
	// again.
	Carried []drift.Interrupted `json:"carried,omitempty"`
	// Types has the traits of the custom types, so that undo and cleanup know them without the catalog.
	Types map[string]drift.Traits `json:"types,omitempty"`
}

// Plan lists the items of one pass.
type Plan struct {
	Pass int `json:"pass"`
	// PlanHash is the plan that the effect belongs to. Plugin is the digest of the module that requested the effect;
	// empty if the engine makes it on its own account.
	PlanHash string `json:"plan_hash"`
	// First is the index of the first item in the run, as a reference RUN#ITEM counts.
	First int          `json:"first"`
	Items []drift.Item `json:"items"`
	// Inputs has drift.Item.ChangedInputs, by the id of the resource. Releases before 0.10.0 lack it.
	Inputs map[string][]string `json:"inputs,omitempty"`
}

// Intent announces the action of an item.
type Intent struct {
	Item     int          `json:"item"`
	Pass     int          `json:"pass"`
	Resource string       `json:"resource"`
	Role     string       `json:"role"`
	Action   drift.Action `json:"action"`
	// Changes lists for a reader what the action changes.
	Changes  []drift.Change `json:"changes,omitempty"`
	PlanHash string         `json:"plan_hash"`
	// Plugin is the digest of the module that executes the action.
	Plugin string `json:"plugin"`
	// Ciphertexts are those of the resource. Release 0.5.0 and earlier ones do not record them.
	Ciphertexts map[string]string `json:"ciphertexts,omitempty"`
	// Observed is what was observed just before the action.
	Observed json.RawMessage `json:"observed"`
}

// Effect is one change of the host that an action, or the end of a run, made.
type Effect struct {
	// Item is the item that the effect belongs to; -1 for work that an earlier run left, such as a daemon-reload.
	Item     int    `json:"item"`
	Phase    string `json:"phase"` // before or after
	Resource string `json:"resource"`
	// PlanHash is the plan that the effect belongs to, Plugin the digest of the module that asked for it; empty where the engine
	// does it of itself.
	PlanHash string `json:"plan_hash"`
	Plugin   string `json:"plugin,omitempty"`
	Name     string `json:"name"`
	Target   string `json:"target"`
	Before   string `json:"before,omitempty"`
	After    string `json:"after,omitempty"`
	// Was is what was at the target before the effect; only in the record before it.
	Was   host.Place `json:"was,omitzero"`
	Error string     `json:"error,omitempty"`
}

// Outcome is the result of an item.
type Outcome struct {
	Item     int          `json:"item"`
	Pass     int          `json:"pass"`
	Resource string       `json:"resource"`
	Result   drift.Result `json:"result"`
	// Left is set if the run did not touch the item. If an earlier run was interrupted at this item, the next run
	// must report that again.
	Left bool `json:"left,omitempty"`
}

// End closes a run.
type End struct {
	Executed    int    `json:"executed"`
	ExitCode    int    `json:"exit_code"`
	Interrupted bool   `json:"interrupted,omitempty"`
	Error       string `json:"error,omitempty"`
}

// appendTo appends the record's line without its newline.
func (r Record) appendTo(text []byte) ([]byte, error) {
	line, err := canonical.Append(text, r)
	if err != nil {
		return nil, fmt.Errorf("journal: %s record: %w", r.Kind, err)
	}
	return line, nil
}

// lines returns the complete lines of a run's file, without empty ones. torn reports whether bytes follow the last
// newline.
func lines(raw []byte) (complete [][]byte, torn bool) {
	all := bytes.Split(raw, []byte{'\n'})
	last := len(all) - 1
	return slices.DeleteFunc(all[:last], func(line []byte) bool { return len(line) == 0 }), len(all[last]) > 0
}

// maxItems is more than a run can have. A damaged number must not make a reader reserve memory for it.
const maxItems = 1 << 18

// decode reads one line. ok is false if the line is not a record.
func decode(line []byte) (rec Record, ok bool) {
	if json.Unmarshal(line, &rec) != nil {
		return rec, false
	}
	switch rec.Kind {
	case KindStart:
		ok = rec.Start != nil
	case KindPlan:
		ok = rec.Plan != nil && rec.Plan.First >= 0 && rec.Plan.First <= maxItems
	case KindIntent:
		ok = rec.Intent != nil
	case KindEffect:
		ok = rec.Effect != nil
	case KindOutcome:
		ok = rec.Outcome != nil
	case KindReport:
		ok = rec.Report != nil
	case KindEnd:
		ok = rec.End != nil
	}
	return rec, ok
}

// maxFile is the largest file that is read, in bytes. No run of a usual host comes near it, but a damaged file can have any size.
const maxFile = 512 << 20

// readAll returns the content of a file in a folder.
func readAll(at fsys.ReadDir, name string) ([]byte, error) {
	f, err := at.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if info.Size > maxFile {
		return nil, fmt.Errorf("it has %d MiB, and a record has at most %d: move the file away", info.Size>>20, maxFile>>20)
	}
	content := bytes.NewBuffer(make([]byte, 0, info.Size+bytes.MinRead)) // large enough for the whole file
	_, err = content.ReadFrom(io.LimitReader(f, maxFile))
	return content.Bytes(), err
}
