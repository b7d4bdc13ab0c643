package member

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
)

// reportedHealth examines the host for a report. It returns nil if the member cannot do that.
func (m *Member) reportedHealth() *message.Health {
	if m.Snapshot == nil {
		return nil
	}
	var found []string
	s := m.Snapshot(context.Background())
	for _, f := range slices.Concat(s.Findings, s.Down) {
		found = append(found, f.Text)
	}
	health := &message.Health{Findings: found[:min(len(found), message.MaxFindings)]}
	if last := m.diagnosed.Load(); last != nil && slices.Equal(last.Findings, health.Findings) { // new log lines alone cause no report
		return last
	}
	health.Log = tail(m.failureLog(context.Background(), strings.Join(health.Findings, "\n")))
	m.diagnosed.Store(health)
	return health
}

// tail returns as much of the end of a log as a hub keeps.
func tail(log string) string { return strings.ToValidUTF8(log[max(0, len(log)-4096):], "") }

// actionOutput returns the error of a run's failed action if it has several lines, such as the output of apt.
func (m *Member) actionOutput(run string) string {
	if run == "" {
		return ""
	}
	log, err := journal.Read(m.System, m.StateDir, run)
	if err != nil {
		return "" // the cause of the failure is reported without it
	}
	for _, it := range log.Items {
		if it.Result != nil && it.Result.Status == drift.Failed && strings.Contains(it.Result.Error, "\n") {
			return tail(it.Result.Error)
		}
	}
	return ""
}

// applies returns the runs up to the last apply, the newest first. It reads the journal once for each apply.
func (m *Member) applies(last string) []message.Apply {
	if len(m.history) > 0 && m.history[0].ID == last {
		return m.history
	}
	var all []message.Apply
	err := journal.Backward(m.System, m.StateDir, "", func(s journal.Summary, log *journal.Log) bool {
		if log != nil && s.RunID <= last {
			s.Kind = undo.KindOf(s)
			all = append(all, message.Apply{ID: s.RunID, Kind: s.Kind, Started: s.StartedAt, Finished: s.FinishedAt, Executed: s.Executed, ExitCode: s.ExitCode,
				By: cmp.Or(s.Confirmed.People, s.Confirmed.SudoUser, s.Confirmed.User), Approval: s.Confirmed.Approval})
		}
		return len(all) < message.MaxApplies
	})
	if err != nil {
		m.Log("the apply history cannot be reported: " + err.Error())
	}
	m.history = all
	return all
}

// failureLog returns the last journal lines of the first unit that the cause of a failure names, or "".
func (m *Member) failureLog(ctx context.Context, why string) string {
	unit := regexp.MustCompile(`[\w@.\\-]+\.(service|socket|mount|timer|path)\b`).FindString(why)
	if unit == "" || m.UnitLog == nil {
		return ""
	}
	return strings.Join(m.UnitLog(ctx, unit), "\n")
}
