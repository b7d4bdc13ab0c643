package schedule

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/state"
)

// Outcome is what one scheduled check has found.
type Outcome struct {
	Host string
	At   time.Time
	// Failed is set if the check could not compare the host. Differences is then unknown.
	Failed      bool
	Differences []status.Difference
	Problems    []Problem
	Paused      bool
}

// alert is a difference or a problem that lasts, or whose end has not been delivered.
type alert struct {
	Key   string    `json:"key"`
	Text  string    `json:"text"`
	Since time.Time `json:"since"`
	// Delivered is set once a summary with the alert has been delivered.
	Delivered bool `json:"delivered,omitempty"`
	IsOver    bool `json:"ended,omitempty"`
}

const driftKey = "drift "

// alerts returns what an outcome shows to be wrong. The texts have names, and nothing that a program or a file has supplied.
func (o Outcome) alerts() []alert {
	var all []alert
	if o.Failed {
		all = append(all, alert{Key: "check", Text: "the scheduled check has failed", Since: o.At})
	}
	for _, p := range o.Problems {
		text, _, _ := strings.Cut(p.What, ": ") // an error's text follows
		all = append(all, alert{Key: p.key(), Text: text, Since: p.Since})
	}
	for _, d := range o.Differences {
		a := alert{Key: driftKey + d.Resource.ID, Text: d.Resource.ID + " differs from the catalog", Since: d.Since}
		if d.Severity == drift.SeverityError {
			a.Text = d.Resource.ID + " has an error"
		}
		if d.Severity != drift.SeverityWarn {
			all = append(all, a)
		}
	}
	return all
}

// maxUndelivered limits the ended alerts that wait for a delivery.
const maxUndelivered = 100

// follow returns the alerts after a check.
func follow(earlier []alert, o Outcome) []alert {
	all := o.alerts()
	places := map[string]int{}
	for i, a := range all {
		places[a.Key] = i
	}
	ended := 0
	for _, a := range earlier {
		i, lasts := places[a.Key]
		isUnknown := o.Failed && strings.HasPrefix(a.Key, driftKey)
		switch {
		case lasts:
			all[i].Since, all[i].Delivered = a.Since, a.Delivered
		case isUnknown:
			all = append(all, a)
		case a.Delivered || ended < maxUndelivered:
			a.IsOver = true
			ended++
			all = append(all, a)
		}
	}
	return all
}

// Delivery is how the alerts of a host are going.
type Delivery struct {
	Program string `json:"program"`
	// LastSent is when a summary was last delivered.
	LastSent time.Time `json:"last_sent,omitzero"`
	// Failure is why the last summary or heartbeat was not delivered, or "". None has been since FailingSince.
	Failure      string    `json:"failure,omitempty"`
	FailingSince time.Time `json:"failing_since,omitzero"`
}

type alertsFile struct {
	Format int `json:"format"`
	Delivery
	Alerts []alert `json:"alerts"`
}

// readAlerts returns what is stored for a program. Another program has not got the earlier summaries, so it begins anew.
func (h Host) readAlerts(program string) (alertsFile, error) {
	var stored alertsFile
	_, err := state.ScheduledAlerts.Read(state.OS, h.StateDir, &stored)
	if err != nil || stored.Program != program {
		stored = alertsFile{Delivery: Delivery{Program: program}}
	}
	stored.Format = state.ScheduledAlerts.Format
	return stored, err
}

// isDue reports whether a check has to send a summary.
func (f alertsFile) isDue(now time.Time, i Interval) bool {
	if slices.ContainsFunc(f.Alerts, func(a alert) bool { return a.IsOver || !a.Delivered }) {
		return true
	}
	// The check of the next day may be a little earlier, or an hour with daylight saving time.
	day := 24*time.Hour - min(i.length()/2, 2*time.Hour)
	return len(f.Alerts) > 0 && now.Sub(f.LastSent).Abs() >= day
}

// Alert sends the summary that an outcome calls for, if any, and then the heartbeat. It records a failed delivery for the status and
// the next check. The error is only that of the record.
func (h Host) Alert(ctx context.Context, o Outcome) error {
	programs := h.InstalledPrograms()
	if programs.Notify == "" {
		return removeIfPresent(state.ScheduledAlerts.Path(h.StateDir))
	}
	stored, err := h.readAlerts(programs.Notify)
	if errors.Is(err, state.ErrDamaged) { // what lasts is sent again
		err = nil
	}
	stored.Alerts = follow(stored.Alerts, o)
	var undelivered error
	if stored.isDue(o.At, h.Installed()) {
		undelivered = deliver(ctx, programs.Notify, summary(o, stored.Alerts))
		if undelivered == nil {
			stored.markDelivered(o.At)
		}
	}
	// The heartbeat promises that the host would report its problems.
	if programs.Heartbeat != "" && undelivered == nil && !o.Failed {
		undelivered = deliver(ctx, programs.Heartbeat, "")
	}
	stored.noteFailure(undelivered, o.At)
	return errors.Join(err, state.ScheduledAlerts.Write(state.OS, h.StateDir, stored))
}

func (f *alertsFile) markDelivered(now time.Time) {
	f.LastSent = now
	f.Alerts = slices.DeleteFunc(f.Alerts, func(a alert) bool { return a.IsOver })
	for i := range f.Alerts {
		f.Alerts[i].Delivered = true
	}
}

// noteFailure records the result of a check's deliveries.
func (d *Delivery) noteFailure(undelivered error, now time.Time) {
	if undelivered == nil {
		d.Failure, d.FailingSince = "", time.Time{}
		return
	}
	if d.Failure == "" {
		d.FailingSince = now
	}
	d.Failure = undelivered.Error()
}
