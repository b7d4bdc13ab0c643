package text

import (
	"cmp"
	"fmt"
	"strings"
	"text/tabwriter"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/internal/util/words"
)

// RolloutList returns a table with one line for each rollout.
func (s Style) RolloutList(all []view.Rollout, now time.Time) string {
	if len(all) == 0 {
		return "No rollouts.\n"
	}
	rows := [][]string{{"ID", "STATE", "STARTED", "DURATION", "CHANGED", "WHY"}}
	for _, r := range all {
		state := string(r.Record.State)
		if r.Failure() != nil {
			state += ", with failures"
		} else if len(r.LeftOut) > 0 {
			state += ", with omissions"
		}
		rows = append(rows, []string{r.ID, state, localTime(r.Started), elapsed(r.Duration(now)), fmt.Sprintf("%d of %d", r.Changed(), len(r.Progress)), r.Title()})
	}
	return AlignedRows(rows)
}

// Rollout returns one rollout with its changes and the result of each host.
func (s Style) Rollout(r *view.Rollout, now time.Time) string {
	var b strings.Builder
	b.WriteString(strings.TrimPrefix(s.Rollouts([]view.Rollout{*r}, now), "\n") + "\n")
	b.WriteString(AlignedRows([][]string{{"Signed by", strings.Join(r.People, ", ")}, {"Started", localTime(r.Started)}, {"Finished", localTime(r.Finished)},
		{"Duration", elapsed(r.Duration(now))}, {"Soak", r.Text.Soak}}))
	var changes [][]string
	for _, what := range r.Text.What {
		changes = append(changes, []string{"", what.Text})
	}
	if r.Text.Patch != nil {
		for _, version := range r.Text.Patch.Versions {
			changes = append(changes, []string{"", version})
		}
	}
	if len(changes) > 0 {
		b.WriteString("\n" + s.Bold("Changes:") + "\n" + AlignedRows(changes))
	}
	rows := [][]string{{"HOST", "WAVE", "RESULT", "STARTED", "DURATION"}}
	for _, p := range r.Progress {
		rows = append(rows, []string{p.Host, fmt.Sprint(r.Text.Wave(p.Host) + 1), r.Outcome(p), localTime(p.Started), elapsed(p.Took())})
	}
	b.WriteString("\n" + AlignedRows(rows))
	for _, p := range r.Progress {
		if p.Result == approval.Failed && p.Log != "" {
			b.WriteString("\n" + FromHost(p.Host, p.Log))
		}
	}
	return b.String()
}

// HeldUp names the paused or frozen hosts that a running rollout waits for, or returns "".
func HeldUp(r *view.Rollout) string {
	var names []string
	why := ""
	for _, p := range r.Progress {
		if p.Result == approval.Pending && p.Why != "" && !r.Record.Ended() {
			names, why = append(names, p.Host), cmp.Or(why, p.Why)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return "waiting for " + SomeNames(names) + ": " + words.OneLine(why)
}

func localTime(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return t.Local().Format(time.DateTime + " MST")
}

func elapsed(d time.Duration) string {
	if d == 0 {
		return "-"
	}
	return Duration(d)
}

// AlignedRows returns a table. Cells cannot add lines or columns.
func AlignedRows(rows [][]string) string {
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 3, ' ', 0)
	for _, row := range rows {
		for i := range row {
			row[i] = Clean(words.OneLine(row[i]))
		}
		fmt.Fprintln(w, strings.Join(row, "\t"))
	}
	w.Flush()
	return b.String()
}
