package text

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/agent"
	"gyrum.ai/app/agent/schedule"
	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/engine/doctor"
	"gyrum.ai/engine/status"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/outcome"
	"gyrum.ai/internal/util/advice"
	"gyrum.ai/internal/util/words"
)

// Status is what gyrum status prints.
type Status struct {
	*status.Status
	// Catalog is the catalog's checkout at present.
	Catalog drift.Checkout `json:"catalog,omitzero"`
	// Applying describes the apply that runs at present. It is empty if none runs.
	Applying    string              `json:"applying,omitempty"`
	Interrupted []drift.Interrupted `json:"interrupted,omitempty"`
	Paused      *status.Pause       `json:"paused,omitempty"`
	Unconfirmed *undo.Pending       `json:"unconfirmed,omitempty"`
	Updates     *drift.Updates      `json:"updates,omitempty"`
	// CutRuns has the runs of Interrupted, and the last run if it was interrupted between
	// two actions.
	CutRuns []CutRun `json:"-"`
	// UnfinishedPatch reports that the last patch failed or was interrupted.
	UnfinishedPatch bool `json:"unfinished_patch,omitempty"`
	// FailedRollouts are the rollouts of gyrum ssh from which the host has not recovered.
	FailedRollouts ledger.Failures `json:"failed_rollouts,omitempty"`
	// Relapses has those of them whose undo would return to a known failure.
	Relapses ledger.Relapses `json:"-"`
	// Commit is that of the controller's checkout, or "".
	Commit string `json:"-"`
	// Reminder is that of ledger.Failures.
	Reminder string `json:"-"`
	// Schedule is nil unless the host checks itself for gyrum ssh.
	Schedule *schedule.State `json:"schedule,omitempty"`
	// FailedJobs has the jobs of declared timers whose last run has failed, or may have.
	FailedJobs []doctor.Finding `json:"failed_jobs,omitempty"`
	// Agent is what the agent remembers. It is nil if there never was one.
	Agent *agent.State `json:"-"`
}

// Outdated reports whether an undo, a cleanup or a killed run came after the last check.
func (st Status) Outdated() bool {
	isLater := func(run CutRun) bool { return st.Check.At.Before(run.Killed) }
	isAppliedLater := st.Apply != nil && st.Check.At.Before(st.Apply.At)
	return isAppliedLater || slices.ContainsFunc(st.CutRuns, isLater)
}

// MayLack reports whether the host may still differ in a resource that a rollout was to change.
func (st Status) MayLack(f ledger.Failure) bool {
	differs := slices.ContainsFunc(st.Differences, func(d status.Difference) bool { return f.Touches(d.Resource.ID) })
	return differs || st.Outdated()
}

// problems returns what doctor found in the last scheduled check.
func (st Status) problems() []schedule.Problem {
	if st.Schedule == nil {
		return nil
	}
	return st.Schedule.Problems
}

// currentProblems returns the findings of doctor, and counts the problems of the last check, which
// the differences and the remarks show.
func (st Status) currentProblems() (ofDoctor []schedule.Problem, ofCheck int) {
	for _, p := range st.problems() {
		if p.IsOfDoctor() {
			ofDoctor = append(ofDoctor, p)
		}
	}
	return ofDoctor, len(st.Problems(EndingCommand))
}

// newFailedJobs returns the failed jobs that the last scheduled check has not found.
func (st Status) newFailedJobs() []doctor.Finding {
	return slices.DeleteFunc(slices.Clone(st.FailedJobs), func(f doctor.Finding) bool {
		return slices.ContainsFunc(st.problems(), func(p schedule.Problem) bool {
			return p.Kind == f.Kind && p.Subject == f.Subject
		})
	})
}

// Status returns the status of a host as text.
func (s Style) Status(st Status, now time.Time) string {
	var b strings.Builder
	host, warnings := s.Bold(Clean(st.Host)), 0
	for _, d := range st.Differences {
		if d.Severity == drift.SeverityWarn {
			warnings++
		}
	}
	ignored := ""
	if n := len(st.Ignored); n > 0 {
		ignored = fmt.Sprintf(", %d ignored", n)
	}
	problems, ofCheck := st.currentProblems()
	jobs := st.newFailedJobs()
	total := len(problems) + ofCheck + len(jobs)
	but, and := "", ""
	if total > 0 {
		count := s.paint(red, words.Count(total, "problem"))
		but, and = ", but has "+count, ", and has "+count
	}
	switch n := len(st.Differences) - warnings; {
	case st.Check.ID == "":
		b.WriteString("No check of this host has succeeded yet.\n")
	case st.Outdated():
		fmt.Fprintf(&b, "%s needs a new check. ", host)
	case n > 0:
		fmt.Fprintf(&b, "%s differs in %s%s%s. ", host, words.Count(n, "place"), ignored, and)
	case len(st.FailedRollouts) > 0:
		fmt.Fprintf(&b, "%s has no drift, but %s. ", host, s.paint(red, "has not recovered from a rollout"))
	case st.Schedule.Problem() != "":
		fmt.Fprintf(&b, "%s had no drift, but %s. ", host, s.paint(red, st.Schedule.Problem()))
	case ofCheck+len(jobs) > 0:
		fmt.Fprintf(&b, "%s has no drift%s. ", host, but)
	case slices.ContainsFunc(st.Differences, func(d status.Difference) bool { return d.Reason.Code == outcome.MountPending }):
		fmt.Fprintf(&b, "%s has no drift, but %s. ", host, s.paint(yellow, "a mount is pending until the next boot"))
	default:
		fmt.Fprintf(&b, "%s is %s: %s%s%s. ", host, s.paint(green, "in sync"), words.Count(st.Resources, "resource"), ignored, but)
	}
	if st.Check.ID != "" && st.Outdated() {
		fmt.Fprintf(&b, "It was changed after the last one, which ran %s.\n", ago(now, st.Check.At))
	} else if st.Check.ID != "" {
		fmt.Fprintf(&b, "Checked %s.\n", ago(now, st.Check.At))
	}
	if len(st.Differences) > 0 && !st.Outdated() {
		b.WriteString("\n")
		s.differences(&b, st.Differences, now)
	}
	b.WriteString("\n")
	for _, p := range problems {
		age := "first found " + ago(now, p.Since)
		if p.Unconfirmed {
			age += "; the last check could not tell whether it has ended"
		}
		b.WriteString(s.Finding(p.What, []string{age}, p.Next))
	}
	for _, f := range jobs {
		b.WriteString(s.Finding(f.What, nil, f.Next))
	}
	for _, line := range st.remarks(s, now) {
		s.paragraph(&b, line)
	}
	s.updates(&b, st.Updates, now)
	return b.String()
}

func (s Style) differences(b *strings.Builder, all []status.Difference, now time.Time) {
	items := make([]drift.Item, len(all))
	for i, d := range all {
		items[i] = drift.Item{Resource: d.Resource, Severity: d.Severity, Blocked: d.Blocked, Reason: d.Reason, Action: drift.Action{Verb: d.Verb}}
		if d.Reason.Code != "missing" {
			items[i].Observed = []byte("{}")
		}
	}
	c := layout(items)
	for i, d := range all {
		s.item(b, itemGlyph(items[i]), d.Resource, c, "", []drift.Change{{What: describe(d) + ", " + ago(now, d.Since)}})
		if d.Reason.Problem {
			s.warnings(b, d.Resource, []drift.Reason{d.Reason})
		}
		s.warnings(b, d.Resource, d.Warnings)
		if n := len(d.Returned); n > 1 {
			s.words(b, yellow, "", fmt.Sprintf("it changed back %d times in the last 30 days; something else may manage it too", n))
		}
	}
}

// describe returns in a few words why a resource differs.
func describe(d status.Difference) string {
	switch {
	case d.Blocked != "":
		return d.Blocked
	case d.Reason.Problem:
		return "has a problem"
	case d.Severity != drift.SeverityDrift:
		return d.Reason.Text
	case d.Cause == status.Catalog:
		return "the manifest changed"
	case d.Cause == status.Host && (d.Verb == drift.Write || d.Verb == drift.Chmod || d.Verb == drift.Chown):
		return "changed on the host"
	}
	return strings.Replace(d.Reason.Text, "this plan changes", "the next apply changes", 1)
}

// remarks returns what else people must know before they apply.
func (st Status) remarks(s Style, now time.Time) []string {
	var lines []string
	if f := st.Failure; f != nil && st.Check.ID == "" {
		lines = append(lines, fmt.Sprintf("The last one failed %s: %s", ago(now, f.At), f.Error))
	} else if f != nil {
		lines = append(lines, fmt.Sprintf("The check %s failed, so all this is older: %s", ago(now, f.At), f.Error))
	}
	if st.Schedule != nil {
		lines = append(lines, st.scheduled(now))
	}
	if st.Schedule != nil && st.Schedule.Alerts != nil {
		lines = append(lines, delivery(st.Schedule.Alerts, now))
	}
	for _, f := range st.FailedRollouts {
		next := "Repair the host, or run " + advice.Command("undo", "--rollout", f.Rollout)
		if f.Unchanged {
			next = "It changed nothing; correct the cause, and apply again"
		} else if f.NothingToRestore || st.Relapses.Has(f.Rollout) {
			next = "Correct the cause, and apply again"
		}
		lines = append(lines, fmt.Sprintf("The %s. %s.", f, next))
	}
	if st.Reminder != "" && len(st.FailedRollouts) == 0 {
		lines = append(lines, strings.ToUpper(st.Reminder[:1])+st.Reminder[1:])
	}
	for _, access := range st.DroppedAccess {
		if !st.Outdated() {
			lines = append(lines, s.StillWorks(access, "", EndingCommand))
		}
	}
	if st.Outdated() && len(st.CutRuns) == 0 {
		lines = append(lines, "An undo or a cleanup has changed the host since that check. "+advice.Command("check", "--save")+" records what differs now.")
	}
	used := strings.TrimSuffix(st.Check.Catalog.Revision, dirty)
	isOtherCommit := st.Commit != "" && used != "" && used != st.Commit
	if isOtherCommit {
		lines = append(lines, fmt.Sprintf("The last check used commit %s, but your checkout has %s. %s shows what "+
			"differs from that.", short(used), short(st.Commit), advice.Command("check", "--save")))
	}
	if st.Applying != "" {
		lines = append(lines, "An apply runs now: "+st.Applying+".")
	}
	lines = append(lines, st.interruptions()...)
	if st.UnfinishedPatch {
		lines = append(lines, "The last patch did not finish, so services may still use replaced libraries. Run "+advice.Command("patch")+"; an apply does not restart them.")
	}
	if p := st.Paused; p != nil {
		lines = append(lines, fmt.Sprintf("%s paused applies until %s: %s", p.By, p.Until.Local().Format(time.DateTime+" MST"), p.Reason))
	}
	if u := st.Unconfirmed; u != nil {
		lines = append(lines, fmt.Sprintf("Apply %s will be undone, unless you run %s from a new login.", u.Run, advice.Command("confirm")))
	}
	if a := st.Agent; a != nil && a.Problem+a.Stopped != "" {
		lines = append(lines, "The agent needs attention; see "+advice.OnHost("gyrum agent status")+".")
	}
	last := "No apply is recorded."
	if st.Apply != nil {
		last = "Last apply " + ago(now, st.Apply.At) + "."
	}
	return append(lines, strings.TrimSpace(st.catalog(now)+" "+last))
}

// scheduled returns how the scheduled checks are going.
func (st Status) scheduled(now time.Time) string {
	s := st.Schedule
	last := "no scheduled check has run yet"
	if !s.LastRun.IsZero() {
		last = "the last scheduled check ran " + ago(now, s.LastRun)
	}
	isFailureShown := st.Failure != nil && st.Failure.Error == s.Failure
	switch {
	case s.Missing:
		return fmt.Sprintf("The host should check itself %s, but the timer is missing; %s. gyrum ssh apply installs it.", s.Interval, last)
	case s.Stopped:
		return fmt.Sprintf("The host should check itself %s, but the timer is stopped or cannot start its service; %s. See %s.", s.Interval, last,
			advice.OnHost("systemctl status "+schedule.Name+".timer "+schedule.Name+".service"))
	case s.Overdue:
		return fmt.Sprintf("The host should check itself %s, but the check is overdue; %s. See %s.", s.Interval, last,
			advice.OnHost("systemctl status "+schedule.Name+".timer "+schedule.Name+".service"))
	case s.Failure != "" && !isFailureShown:
		return fmt.Sprintf("The host checks itself %s; %s and failed: %s", s.Interval, last, s.Failure)
	}
	return fmt.Sprintf("The host checks itself %s; %s.", s.Interval, last)
}

// delivery returns how the alerts are going.
func delivery(d *schedule.Delivery, now time.Time) string {
	switch {
	case d.Failure != "":
		return fmt.Sprintf("A delivery first failed %s, and each check tries again: %s", ago(now, d.FailingSince), d.Failure)
	case d.LastSent.IsZero():
		return fmt.Sprintf("Alerts go to %s; none has been sent yet.", d.Program)
	}
	return fmt.Sprintf("Alerts go to %s; the last was sent %s.", d.Program, ago(now, d.LastSent))
}

// catalog returns how old the catalog's checkout is, and which one the last check used.
func (st Status) catalog(at time.Time) string {
	line := checkout(st.Catalog, at)
	if line == "" {
		if used := st.Check.Catalog.Revision; st.Catalog.Revision == "" || used == "" || used == st.Catalog.Revision {
			return ""
		}
		line = "the catalog is at " + short(st.Catalog.Revision)
	}
	line = strings.ToUpper(line[:1]) + line[1:] + "."
	now, changed := strings.CutSuffix(st.Catalog.Revision, dirty)
	switch used, others := strings.CutSuffix(st.Check.Catalog.Revision, dirty); {
	case used != "" && used != now:
		line += " The last check used " + short(used) + "."
	case others && !changed:
		line += " The last check used changes that are not there any more."
	}
	return line
}

// dirty follows a revision if the catalog has changes that are not committed.
const dirty = "+dirty"

func short(revision string) string { return revision[:min(7, len(revision))] }

// checkout returns in one sentence how old the checkout of a catalog is. It is empty outside git, and for a clean checkout
// without a remote.
func checkout(c drift.Checkout, now time.Time) string {
	revision, changed := strings.CutSuffix(c.Revision, dirty)
	if revision == "" {
		return ""
	}
	changes := ""
	if changed {
		changes = ", and has uncommitted changes"
	}
	heard := ""
	if !c.FetchedAt.IsZero() {
		heard = ", as of the last fetch " + ago(now, c.FetchedAt)
	}
	switch {
	case c.NoRemote && changed:
		return "catalog " + short(revision) + " has uncommitted changes"
	case c.NoRemote:
		return ""
	case c.BehindUpstream == nil && heard != "": // such as the catalog that a hub has delivered
		return "catalog " + short(revision) + " has no upstream that it could be compared with" + changes
	case c.BehindUpstream == nil:
		return "catalog " + short(revision) + " could not be compared with an upstream" + changes + "; git pull says why"
	case *c.BehindUpstream > 0:
		return fmt.Sprintf("the catalog's checkout is %s behind its upstream%s%s; git pull brings it up to date",
			words.Count(*c.BehindUpstream, "commit"), heard, changes)
	case heard == "":
		return "catalog " + short(revision) + " was not compared with its upstream since it was cloned" + changes + "; " + advice.OnHost("gyrum status --fetch") + " does that"
	}
	return "catalog " + short(revision) + " is up to date" + heard + changes
}

// ago returns how long ago a time was.
func ago(now, t time.Time) string {
	return words.Ago(now.Sub(t), 24*time.Hour)
}

// Finding returns something that does not work, with more lines about it and the command that helps next.
func (s Style) Finding(what string, details []string, next string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s %s\n", s.glyph(gError), Clean(what))
	for _, line := range details {
		s.words(&b, dim, "", line)
	}
	if !strings.HasPrefix(next, "gyrum ") {
		next = advice.OnHost(next)
	}
	fmt.Fprintf(&b, "  %s %s\n\n", s.paint(dim, "next:"), Clean(next))
	return b.String()
}
