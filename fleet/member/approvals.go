package member

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/pause"
	"gyrum.ai/engine/plan"
	"gyrum.ai/fleet/approval"
	"gyrum.ai/fleet/message"
	"gyrum.ai/fleet/pipe"
)

const (
	usedFile = "approvals.json"
	// forget is how long a host remembers an approval. None is valid for longer.
	forget = approval.Longest + 24*time.Hour
	// begins is how long systemd may take to start an apply.
	begins = time.Minute
	// soon is when the host looks again if an apply keeps it from a plan.
	soon = 30 * time.Second
)

// use is what a host remembers of an approval.
type use struct {
	message.Answer
	// Before has what did not work on the host before the apply.
	Before []string `json:"before,omitempty"`
}

// used returns the approvals that this host has used or refused.
func (m *Member) used() (used []use, err error) {
	_, err = m.folder.read(usedFile, &used)
	return used, err
}

// note remembers what the host did with an approval. It is on the disk when note returns.
func (m *Member) note(a use) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	used, err := m.used()
	if err != nil {
		return err
	}
	used = slices.DeleteFunc(used, func(other use) bool { return other.ID == a.ID || a.At.Sub(other.At) > forget })
	return m.folder.write(usedFile, append(used, a))
}

// answers returns what became of the approvals. The journal knows how their applies have ended.
func (m *Member) answers() ([]message.Answer, error) {
	used, err := m.used()
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(used, func(u use) bool { return u.Result == string(approval.Began) }) {
		if err := m.finish(used); err != nil {
			return nil, err
		}
	}
	answers := make([]message.Answer, len(used))
	for i, u := range used {
		answers[i] = u.Answer
	}
	return answers, nil
}

// finish looks how the applies have ended that the host has begun.
func (m *Member) finish(used []use) error {
	runs, err := journal.List(m.System, m.StateDir)
	if err != nil {
		return err
	}
	for i := range used {
		u := &used[i]
		if u.Result != string(approval.Began) {
			continue
		}
		at := slices.IndexFunc(runs, func(r journal.Summary) bool { return r.Confirmed.Approval == u.ID })
		why := ""
		switch {
		case at < 0 && time.Since(u.At) < begins:
			continue
		case at < 0:
			why = "the apply did not begin; the log of the host says why"
		case runs[at].ExitCode == nil && m.Applying():
			continue
		case runs[at].ExitCode == nil:
			why = "the apply was interrupted"
		default:
			why = m.failure(&runs[at], u.Before)
		}
		if at >= 0 {
			u.Run = runs[at].RunID
		}
		if u.Result, u.Why, u.At = string(approval.Good), why, time.Now().UTC(); why != "" {
			u.Result = string(approval.Failed)
		}
	}
	return m.folder.write(usedFile, used)
}

// failure returns what an apply did not reach, or what does not work since then. It is empty if all is well. Things that were blocked before are no
// part of an approval.
func (m *Member) failure(run *journal.Summary, before []string) string {
	if *run.ExitCode != drift.ExitOK {
		log, err := journal.Read(m.System, m.StateDir, run.RunID)
		if err != nil {
			return err.Error()
		}
		blocked := false
		for _, it := range log.Items {
			if it.Result == nil || it.Result.Status == drift.Failed || it.Result.Status == drift.Skipped {
				return it.Resource.ID + " is not as declared after the apply"
			}
			blocked = blocked || it.Result.Status == drift.Blocked
		}
		if !blocked {
			return "the host is not as declared after the apply"
		}
	}
	for _, what := range m.examine() {
		if !slices.Contains(before, what) {
			return "since the apply: " + what
		}
	}
	return ""
}

// examine returns what does not work on the host, apart from what is declared.
func (m *Member) examine() []string {
	if m.Examine == nil {
		return nil
	}
	return m.Examine()
}

// read returns a record of approvals from the hub.
func (m *Member) read(ctx context.Context, link Link, key string, v any) error {
	raw, err := link.Request(ctx, pipe.Message{Subject: message.ApprovalSubject, Body: message.ApprovalQuery(key)})
	if err != nil {
		return err
	}
	var answer struct {
		Message struct {
			Data string `json:"data"`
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
	data, err := base64.StdEncoding.DecodeString(answer.Message.Data)
	if err != nil || len(data) == 0 {
		return err
	}
	return json.Unmarshal(data, v)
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
	m.mu.Lock()
	used, err := m.used()
	m.mu.Unlock()
	isUsed := func(id string) bool {
		return slices.ContainsFunc(used, func(u use) bool { return u.ID == id && !u.Passing })
	}
	if err != nil || isUsed(id) {
		return 0, err
	}
	site, err := m.Self()
	if err != nil {
		return 0, err
	}
	if site.Signers, err = ReadSigners(m.SignersFile); err != nil { // they may have changed a moment ago
		return 0, err
	}
	paused, err := pause.Read(m.System, m.StateDir, time.Now())
	if err != nil {
		return 0, err
	}
	if paused != nil {
		site.Frozen = later(site.Frozen, paused.Until)
	}
	site.Used, site.Now = isUsed, time.Now()
	record, err := m.record(ctx, link, id)
	if err != nil || record == nil {
		return 0, err
	}
	// Without a plan, it turns out whether a plan matters.
	first := approval.Decide(record, site)
	if !first.NeedsPlan {
		return m.settle(id, first)
	}
	if m.Applying() {
		return soon, nil
	}
	valid, err := approval.Verify(record.Signed, site.Signers, site.People)
	if err != nil {
		return 0, err
	}
	selection := plan.Selection{Only: valid.Only, Skip: valid.Skip}
	report, err := m.Plan(ctx, selection)
	if err != nil {
		return 0, err
	}
	if report.PlanHash == "" {
		return 0, errors.New(report.NoPlanHash)
	}
	site.Change = cmp.Or(report.ChangeDigest, approval.NothingToDo)
	before := m.examine()
	// The rollout may have been stopped in the meantime. From here on, nobody can stop this host.
	if record, err = m.record(ctx, link, id); err != nil || record == nil {
		return 0, err
	}
	site.Now = time.Now()
	decision := approval.Decide(record, site)
	if !decision.Go {
		return m.settle(id, decision)
	}
	if err := m.note(use{message.Answer{ID: id, Result: string(approval.Began), At: time.Now().UTC()}, before}); err != nil {
		return 0, err
	}
	m.Log(fmt.Sprintf("applying %s, which %v approved: %s", report.PlanHash, valid.People, valid.Why))
	return 0, m.Apply(ctx, report.PlanHash, selection, id, valid.People)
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

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// settle remembers a decision that people have to see or that is final, and returns when to decide again.
func (m *Member) settle(id string, d approval.Decision) (again time.Duration, err error) {
	result := approval.Refused
	if d.Stopped {
		result = approval.Held
	}
	if d.Refused || d.Stopped {
		m.mu.Lock()
		used, err := m.used()
		m.mu.Unlock()
		if err != nil {
			return 0, err
		}
		if !slices.ContainsFunc(used, func(u use) bool { return u.ID == id && u.Result == string(result) && u.Passing }) {
			if err := m.note(use{Answer: message.Answer{ID: id, Result: string(result), At: time.Now().UTC(), Why: d.Why, Passing: !d.Again.IsZero()}}); err != nil {
				return 0, err
			}
			m.Log(fmt.Sprintf("approval %s: %s", id, d.Why))
			m.please("somebody should know what became of an approval")
		}
	}
	if d.Again.IsZero() {
		return 0, nil
	}
	return min(max(time.Second, time.Until(d.Again)), lastRetry), nil // somebody may end a pause early
}
