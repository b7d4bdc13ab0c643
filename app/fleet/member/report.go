package member

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/pipe"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/engine"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/plugin/tape"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/util/atomicfile"
	"gyrum.ai/internal/util/canonical"
)

const (
	tapeFile = "newest.tape"
	// maxTape is the largest tape that a hub takes, in bytes.
	maxTape = 4 << 20
	// retape is how long after a partial check has found a change the host records a new tape.
	retape = 5 * time.Second
	// renewReport is when a host reports although nothing has changed. A hub with little space drops the oldest reports.
	renewReport = 24 * time.Hour
)

// last is what is remembered of the newest report.
type last struct {
	// Series is another one if the machine is made anew, because the numbers begin again then. Number is that of the newest report.
	Series string `json:"series"`
	Number int64  `json:"number"`
	// Digest is that of what the report says, without its times. Checked is when the host was last found so.
	Digest  string    `json:"digest"`
	Checked time.Time `json:"checked"`
	// Sent is when the newest report was made.
	Sent time.Time `json:"sent"`
	// Apply is the run id of the last apply that was reported.
	Apply string `json:"apply"`
	// ApplyError says why it failed.
	ApplyError string `json:"apply_error,omitempty"`
	// Problem is what keeps the host from following the hub.
	Problem string `json:"problem,omitempty"`
	// Paused is set if nothing could be applied.
	Paused bool `json:"paused,omitempty"`
}

// Checked reports what a check has found. items has all that differs on the host, and recorded is the tape of a check of everything. The agent
// calls it after each check that may have found something new, and after each check of everything. e is the engine that
// has made these checks, so it knows the states of the resources.
func (m *Member) Checked(ctx context.Context, e *engine.Engine, items []drift.Item, recorded *tape.Tape) {
	answers, err := m.answers(ctx, e.Target().Catalog.Digest, items, recorded)
	if err == nil {
		err = m.compose(ctx, e, items, answers)
	}
	if err == nil && recorded != nil {
		err = m.keep(recorded)
	}
	if err != nil {
		err = fmt.Errorf("a report could not be stored: %w", err)
		m.Log("the hub: " + err.Error())
	}
	m.CannotCheck(err)
	if recorded == nil && m.retaping.CompareAndSwap(false, true) {
		time.AfterFunc(retape, func() {
			m.retaping.Store(false)
			m.please("the hub needs a tape of the new state")
		})
	}
}

// CannotCheck tells the hub why a check gave no report, so that it does not show the last one as current. A nil error withdraws that.
func (m *Member) CannotCheck(err error) {
	text := ""
	if err != nil {
		text = err.Error()
	}
	m.happened(func(n *news) {
		n.beat = n.beat || m.cannotCheck != text
		m.cannotCheck = text
	})
}

// keep stores a tape until the hub has it. Only the newest one matters.
func (m *Member) keep(t *tape.Tape) error {
	var out bytes.Buffer
	if err := t.Write(&out); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.news.reported = true
	signal(m.wake)
	return atomicfile.Write(filepath.Join(string(m.folder), tapeFile), out.Bytes(), atomicfile.Options{})
}

// sendTape sends the newest tape, if the hub does not have it.
func (m *Member) sendTape(ctx context.Context, link Link) error {
	file := filepath.Join(string(m.folder), tapeFile)
	body, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if len(body) < maxTape { // a plan without the host then does not know this one
		if err := m.store(ctx, link, pipe.Message{Subject: message.TapePrefix + message.Token(m.Host), Body: body}); err != nil {
			return err
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if now, err := os.ReadFile(file); err != nil || !bytes.Equal(now, body) {
		return err // a newer tape waits
	}
	return os.Remove(file)
}

func (m *Member) compose(ctx context.Context, e *engine.Engine, items []drift.Item, answers []message.Answer) (err error) {
	items = slices.Clone(items)
	for i := range items {
		if items[i], err = plan.Portable(items[i]); err != nil {
			return err
		}
	}
	known, err := status.Read(m.System, m.StateDir)
	if err != nil {
		return err
	}
	health, updates, dropped := m.reportedHealth(), m.updates(ctx), m.dropped(e)
	m.mu.Lock()
	defer m.mu.Unlock()
	next := m.last
	next.Number++
	r := message.Report{Host: m.Host, Number: next.Number, At: time.Now().UTC(), Gyrum: m.Version, Protocol: message.Protocol, Machine: m.Machine, Health: health, Status: known, Problem: m.last.Problem}
	if r.Changes, r.Change, err = plan.ChangeDigests(engine.Types(e.Plugins()), items); err != nil {
		return err
	}
	r.Items = items
	r.Diffs, r.Unshown = diffsOf(ctx, e, &r)
	if known != nil && known.Apply != nil && known.Apply.ID != m.last.Apply {
		next.Apply, next.ApplyError = known.Apply.ID, ""
		if log, err := journal.Read(m.System, m.StateDir, known.Apply.ID); err == nil {
			r.Applied, next.ApplyError = log.Items, applyFailure(log)
		}
	}
	if known != nil && known.Apply != nil {
		r.Applies = m.applies(known.Apply.ID)
	}
	if p, err := status.ReadPause(m.System, m.StateDir, time.Now()); err == nil && p != nil {
		r.Paused = "applies are paused: " + p.Reason
	}
	if frozen := e.HostPlan().Frozen(time.Now()); frozen != nil {
		r.Paused = "the catalog forbids changes until " + frozen.Until.Format(time.DateTime+" MST") + ": " + frozen.Reason
	}
	if next.Paused = r.Paused != ""; m.last.Paused && !next.Paused { // an approval may have waited for that
		m.news.read = true
		signal(m.wake)
	}
	r.Approvals, r.ApplyError, r.Ciphertexts = answers, next.ApplyError, map[string]string{}
	r.Updates, r.Dropped = updates, dropped
	for _, res := range e.Target().Resources {
		r.Declare(res.Role, res.ID, e.Observed.StateOf(res.ID))
		maps.Copy(r.Ciphertexts, res.Ciphertexts)
	}
	if next.Digest, err = content(r); err != nil {
		return err
	}
	next.Checked = r.At
	if next.Digest == m.last.Digest && r.At.Sub(m.last.Sent) < renewReport { // a heartbeat is enough
		next.Number = m.last.Number
		m.last = next
		m.news.beat = true
		signal(m.wake)
		return nil
	}
	next.Sent = r.At
	body, err := packWithinLimits(&r)
	if err != nil {
		return err
	}
	begun := next
	begun.Digest = ""                                                                 // if the agent ends here, the next check reports the same again
	if err := state.LastReport.Write(state.OS, string(m.folder), begun); err != nil { // first, so that no number is used twice
		return err
	}
	m.last = begun
	verdict := found(known, answers)
	if len(r.Items) < len(items) {
		verdict = string(filter.Error)
	}
	if err := m.spool.add(spooled{r.Number, verdict}, body); err != nil {
		return err
	}
	if err := state.LastReport.Write(state.OS, string(m.folder), next); err != nil {
		return err
	}
	m.last = next
	m.news.reported = true
	signal(m.wake)
	return nil
}

// dropped counts the resources that the catalog no longer declares.
func (m *Member) dropped(e *engine.Engine) int {
	if m.Dropped == nil {
		return 0
	}
	things, err := m.Dropped(e)
	if err != nil {
		m.Log("dropped resources are unknown: " + err.Error())
	}
	return len(things)
}

// reportAgain requests a check and has its report sent, even if it equals the last one.
func (m *Member) reportAgain() {
	m.mu.Lock()
	m.last.Digest = ""
	m.mu.Unlock()
	m.please("the hub lacks the last report")
}

// content returns a digest of what a report says, apart from when it was found.
func content(r message.Report) (string, error) {
	r.Number, r.At = 0, time.Time{}
	r.Items = slices.Clone(r.Items)
	for i := range r.Items {
		r.Items[i].DiscoveredAt = time.Time{}
	}
	if r.Status != nil {
		s := *r.Status
		if s.Check != nil {
			check := *s.Check
			check.ID, check.At = "", time.Time{}
			s.Check = &check
		}
		r.Status = &s
	}
	raw, err := canonical.Marshal(r)
	return canonical.Digest(raw), err
}

// found returns in a word what a check has found.
func found(known *status.Status, answers []message.Answer) string {
	if slices.ContainsFunc(answers, func(a message.Answer) bool { return a.Ongoing }) {
		return string(filter.Error)
	}
	if known == nil || known.Check == nil {
		return string(filter.New)
	}
	switch known.WithProblemsInCode().ExitCode() {
	case drift.ExitOK:
		return string(filter.InSync)
	case drift.ExitDrift:
		return string(filter.Drift)
	}
	return string(filter.Error)
}

// trouble remembers what keeps the host from following the hub, for the next report.
func (m *Member) trouble(text string) {
	m.mu.Lock()
	changed := m.last.Problem != text
	m.last.Problem = text
	m.mu.Unlock()
	if changed {
		m.please("the hub's release was accepted or rejected")
	}
}
