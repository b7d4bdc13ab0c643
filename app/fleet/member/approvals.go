package member

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/pipe"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/record/verdict"
)

const (
	// forget is how long a host remembers an approval. None is valid for longer.
	forget = approval.Longest + 24*time.Hour
	// begins is how long systemd may take to start an apply.
	begins = time.Minute
	// afterApply is when the host looks again if an apply keeps it from a plan, and soon if an error does.
	afterApply = 5 * time.Second
	soon       = 30 * time.Second
)

// use is what a host remembers of an approval.
type use struct {
	message.Answer
	// Baseline is the host's health before the apply. Releases up to 0.3.0 stored Before and Restarts instead.
	Baseline *verdict.Snapshot `json:"baseline,omitempty"`
	Before   []string          `json:"before,omitempty"`
	Restarts map[string]int    `json:"restarts,omitempty"`
	// Drift, if known, is that of all resources before the apply. Partial is set if the apply leaves some out.
	Drift   *verdict.Snapshot `json:"drift,omitempty"`
	Partial bool              `json:"partial,omitempty"`
	// Resources are those that the apply changes, and Catalog is the digest of its catalog.
	Resources []string      `json:"resources,omitempty"`
	Catalog   string        `json:"catalog,omitempty"`
	Soak      time.Duration `json:"soak,omitempty"`
	// Until is the latest end of the rollout. Ended is set once the hub has said that it is over.
	Until time.Time `json:"until,omitzero"`
	Ended bool      `json:"ended,omitempty"`
	// Undoes is the rollout that this one undoes.
	Undoes string `json:"undoes,omitempty"`
	// UndoOn is that of the approval, for BeginApply.
	UndoOn string `json:"undo_on,omitempty"`
	// OnFailure is set if the approval lets the host undo a failed apply, or that has undone itself.
	OnFailure *restoration `json:"on_failure,omitempty"`
	// Previous is an earlier run under the same approval.
	Previous string `json:"previous,omitempty"`
	// Patch is set if the approval is for a patch.
	Patch *patching `json:"patch,omitempty"`
}

// used returns the approvals that this host has used or refused.
func (m *Member) used() (used []use, err error) {
	_, err = state.UsedApprovals.Read(state.OS, string(m.folder), &used)
	return used, err
}

// update changes the remembered approvals. They are on the disk when it returns.
func (m *Member) update(change func([]use) []use) error {
	m.usedMu.Lock()
	defer m.usedMu.Unlock()
	used, err := m.used()
	if err != nil {
		return err
	}
	defer signal(m.judged)
	return state.UsedApprovals.Write(state.OS, string(m.folder), change(used))
}

// note remembers what the host did with an approval.
func (m *Member) note(a use) error {
	return m.update(func(used []use) []use {
		return append(slices.DeleteFunc(used, func(other use) bool { return other.ID == a.ID || a.At.Sub(other.At) > forget }), a)
	})
}

// begun returns what the host remembers when it starts to apply an approved plan.
func begun(v *approval.Valid, planned *drift.Report, before verdict.Snapshot) use {
	u := use{Answer: message.Answer{ID: v.ID, Result: string(approval.Began), At: time.Now().UTC()}, Baseline: &before,
		Catalog: planned.Catalog.Digest, Soak: v.SoakTime(), Until: v.NotAfter.Add(v.SoakTime() + approval.Overdue), Undoes: v.Undo}
	u.Started = u.At
	u.UndoOn = v.UndoOn
	for _, it := range planned.Items {
		if it.Severity == drift.SeverityDrift {
			u.Resources = append(u.Resources, it.Resource.ID)
		}
	}
	return u
}

// read returns a record of approvals from the hub.
func (m *Member) read(ctx context.Context, link Link, key string, v any) error {
	raw, err := link.Request(ctx, pipe.Message{Subject: message.ApprovalSubject, Body: message.ApprovalQuery(key)})
	if err != nil {
		return err
	}
	var answer struct {
		Message struct {
			Data []byte `json:"data"`
		} `json:"message"`
		Error *struct {
			Code        int    `json:"code"`
			Description string `json:"description"`
		} `json:"error"`
	}
	if err := json.Unmarshal(raw, &answer); err != nil {
		return err
	}
	if answer.Error != nil && answer.Error.Code != 404 { // 404 means that there is no such record
		return errors.New("approvals cannot be read: " + answer.Error.Description)
	}
	if len(answer.Message.Data) == 0 {
		return nil
	}
	return json.Unmarshal(answer.Message.Data, v)
}

// decide looks at all approvals that can still be used, and begins an apply if one allows the host's plan. again is the time until the next
// decision that needs no news from the hub. It is 0 if there is none.
func (m *Member) decide(ctx context.Context, link Link) (again time.Duration) {
	var open []string
	if err := m.read(ctx, link, message.OpenApprovals, &open); err != nil {
		m.report(err)
		return readAgain // a connection that stays brings no news
	}
	later := func(d time.Duration) {
		if d > 0 && (again == 0 || d < again) {
			again = d
		}
	}
	if err := errors.Join(m.permitRestores(ctx, link), m.noteEnded(ctx, link)); err != nil {
		m.Log("approvals: " + err.Error())
		later(readAgain)
	}
	for _, id := range open {
		wait, err := m.consider(ctx, link, id)
		if err != nil {
			m.Log(fmt.Sprintf("approval %s: %v", id, err))
			wait = soon
		}
		later(wait)
	}
	return again
}

// consider decides about one approval.
func (m *Member) consider(ctx context.Context, link Link, id string) (again time.Duration, err error) {
	used, err := m.used()
	isUsed := func(id string) bool {
		return slices.ContainsFunc(used, func(u use) bool { return u.ID == id && !u.Passing })
	}
	if err != nil || isUsed(id) {
		return 0, err
	}
	site, err := m.site()
	if err != nil {
		return 0, err
	}
	site.Used = isUsed
	record, err := m.record(ctx, link, id)
	if err != nil || record == nil {
		return 0, err
	}
	// Without a plan, it turns out whether a plan matters.
	first := approval.Decide(record, site)
	if !first.NeedsPlan {
		return m.settle(id, first)
	}
	if m.busy(used) {
		return afterApply, nil
	}
	valid, err := approval.Verify(record.Signed, site.Signers, site.People)
	if err != nil {
		return 0, err
	}
	job, err := m.job(ctx, valid, used)
	if err != nil && (valid.Undo != "" || valid.Patch != nil && !errors.Is(err, journal.ErrLocked)) { // no check would show why the host does not begin
		return m.settle(id, approval.Decision{Why: err.Error(), Refused: true, Again: site.Now.Add(soon)})
	}
	if err != nil {
		return 0, err
	}
	site.Change = job.change
	before, err := m.health(ctx)
	if err != nil {
		return 0, err
	}
	// The rollout may have been stopped in the meantime. From here on, nobody can stop this host.
	if record, err = m.record(ctx, link, id); err != nil || record == nil {
		return 0, err
	}
	site.Now = time.Now()
	decision := approval.Decide(record, site)
	if !decision.Go {
		return m.settle(id, decision)
	}
	if m.Pool != "" {
		if err := state.PoolProgress.Write(state.OS, string(m.folder), poolProgress{ID: id, Since: valid.Since}); err != nil {
			return 0, err
		}
	}
	u := begun(valid, job.planned, before.With(job.known))
	u.Patch, u.Drift, u.Partial = job.patch, job.drift, len(valid.Only)+len(valid.Skip) > 0
	if valid.UndoOnFailure {
		u.OnFailure = &restoration{People: valid.People, Files: m.installedFiles()}
	}
	if err := m.note(u); err != nil {
		return 0, err
	}
	return 0, job.start()
}

// site returns what the host knows of itself now.
func (m *Member) site() (approval.Site, error) {
	site, err := m.Self()
	if err != nil {
		return site, err
	}
	if err := m.trust(&site); err != nil { // they may have changed a moment ago
		return site, err
	}
	paused, err := status.ReadPause(m.System, m.StateDir, time.Now())
	if err != nil {
		return site, err
	}
	if paused != nil && paused.Until.After(site.Frozen) {
		site.Frozen = paused.Until
	}
	if site.Now = time.Now(); m.Pool != "" {
		site.Host.Name, site.Host.Pool = m.Host, m.Pool
	}
	return site, nil
}

// job is what the host would do for an approval.
type job struct {
	change  string // the change digest
	planned *drift.Report
	// known has health findings that may return without counting as a failure.
	known []verdict.Finding
	drift *verdict.Snapshot
	patch *patching
	start func() error
}

func (m *Member) job(ctx context.Context, valid *approval.Valid, used []use) (*job, error) {
	if valid.Undo != "" {
		return m.undoJob(ctx, valid, used)
	}
	if valid.Patch != nil {
		return m.patchJob(ctx, valid)
	}
	selection := plan.Selection{Only: valid.Only, Skip: valid.Skip}
	report, err := m.Plan(ctx, selection)
	if err != nil {
		return nil, err
	}
	if report.PlanHash == "" {
		return nil, errors.New(report.NoPlanHash)
	}
	whole := report
	if len(valid.Only)+len(valid.Skip) > 0 {
		if whole, err = m.Plan(ctx, plan.Selection{}); err != nil {
			return nil, err
		}
	}
	before := &verdict.Snapshot{Findings: drift.Findings(whole.Items)}
	return &job{change: cmp.Or(report.ChangeDigest, approval.NothingToDo), planned: report, drift: before, start: func() error {
		m.Log(fmt.Sprintf("applying %s, which %v approved: %s", report.PlanHash, valid.People, valid.Why))
		return m.Apply(ctx, report.PlanHash, selection, valid.ID, valid.People)
	}}, nil
}

// record returns an approval with the state of its rollout. It is nil if there is none. The name under which the hub has it must be the one that
// was signed, because the host remembers that.
func (m *Member) record(ctx context.Context, link Link, id string) (*approval.Record, error) {
	record := &approval.Record{}
	if err := m.read(ctx, link, id, record); err != nil || len(record.Signed) == 0 {
		return nil, err
	}
	signed, err := approval.Read(record.Signed)
	if err != nil {
		return nil, err
	}
	if signed.ID != id {
		return nil, fmt.Errorf("the hub offers the approval %s under this name", signed.ID)
	}
	return record, nil
}

// settle remembers a decision that people have to see or that is final, and returns when to decide again.
func (m *Member) settle(id string, d approval.Decision) (again time.Duration, err error) {
	result := approval.Refused
	if d.Stopped {
		result = approval.Held
	}
	if d.Refused || d.Stopped {
		used, err := m.used()
		if err != nil {
			return 0, err
		}
		if !slices.ContainsFunc(used, func(u use) bool { return u.ID == id && u.Result == string(result) && u.Passing }) {
			if err := m.note(use{Answer: message.Answer{ID: id, Result: string(result), At: time.Now().UTC(), Why: d.Why, Passing: !d.Again.IsZero()}}); err != nil {
				return 0, err
			}
			m.Log(fmt.Sprintf("approval %s: %s", id, d.Why))
			m.please("an approval's result must be reported")
		}
	}
	if d.Again.IsZero() {
		return 0, nil
	}
	return min(max(time.Second, time.Until(d.Again)), lastRetry), nil // somebody may end a pause early
}
