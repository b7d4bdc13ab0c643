package fleet

import (
	"cmp"
	"fmt"
	"time"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/leftover"
	"gyrum.ai/internal/record/outcome"
	"gyrum.ai/internal/util/compat"
	"gyrum.ai/internal/util/words"
)

// Host is what the hub knows of one host.
type Host struct {
	Name         string
	Registration *Registration // nil if the host has not joined
	// Release is the newest release that has the host. It is nil if the catalog does not have it. The others are what it says about the host.
	Release  *release.Text
	Digest   string
	Roles    []string
	Labels   map[string]string
	settings string
	// needs is the oldest version of gyrum that can use the release.
	needs string
	// handout identifies what the host was given as a member of a pool.
	handout string
	// Found is from the newest report. It is nil if there is none.
	Found *Found
	// Seen is when the host was last heard of.
	Seen time.Time
	// checked is when the host last found what Found says.
	checked time.Time
	// announced is the number of the host's newest report, and cannotCheck why it makes no new one. Both are from its last heartbeat.
	announced   int64
	cannotCheck string
	twins       twins
	// awaited is since when the announced report has been missing, and overdue is set once that is too long.
	awaited time.Time
	overdue bool
	// asked is when the hub last asked the host for a check.
	asked time.Time
	// interval is the time between two heartbeats that the host knows.
	interval time.Duration
	declared declared
	differs  []difference
}

// Found is what the hub remembers of a report. The report itself is in the store.
type Found struct {
	// Sequence is the place of the report in the store.
	Sequence  uint64
	Number    int64
	At        time.Time
	Gyrum, OS string
	// Checked is false before the first check. The others are from it.
	Checked          bool
	Code             int
	Digest, Revision string
	// Failed is when a check could not compare the host, and Problem says why. It is also set if the host cannot follow the hub.
	Failed          time.Time
	Problem, Paused string
	Approvals       []message.Answer
	// Apply is the last apply, and Ignored are the resources that the host leaves alone. Apply is nil if there was none.
	Apply   *status.Run
	Ignored []drift.Ignored
	// Failure is why an apply or a rollout failed, until the host recovers. Obstacle is why a resource cannot be checked or applied.
	Failure, Obstacle string
	// Ciphertexts identifies the encrypted secrets that the host has.
	Ciphertexts map[string]string
	// Health is one of the values of view.Host.Health, and Finding the first problem.
	Health, Finding string
	// OnlyWarns is set if only the problems of its check degrade the host. They hold back no promotion.
	OnlyWarns bool
	// Warning has the problems of its check in one text, and Access counts those of dropped access.
	Warning string
	Access  int
	Updates *drift.Updates
	Dropped int
}

func foundIn(r *message.Report, sequence uint64) *Found {
	f := &Found{Sequence: sequence, Number: r.Number, At: r.At, Gyrum: short(r.Gyrum), OS: short(r.Machine.OS), Problem: short(r.Problem), Paused: short(r.Paused), Approvals: r.Approvals}
	f.Failure, f.Obstacle, f.Ciphertexts = shortCause(failureIn(r)), short(obstacleIn(r)), r.Ciphertexts
	f.Health, f.Finding = healthIn(r)
	f.Warning = warningIn(r)
	if f.Health == view.Healthy && f.Warning != "" {
		f.Health = view.Degraded
		f.Finding = f.Warning
		f.OnlyWarns = true
	}
	f.Updates, f.Dropped = updatesIn(r), max(r.Dropped, 0)
	if s := r.Status; s != nil {
		f.Apply, f.Ignored = s.Apply, s.Ignored
		f.Access = leftover.CountProblems(s.DroppedAccess)
	}
	if s := r.Status; s != nil && s.Check != nil {
		f.Checked, f.Code, f.Digest, f.Revision = true, s.Check.ExitCode, s.Check.Catalog.Digest, s.Check.Catalog.Revision
		if s.Failure != nil {
			f.Failed, f.Problem = s.Failure.At, short(s.Failure.Error)
		}
	}
	return f
}

// findings returns the first finding of the host, and the problems of its check behind it.
func (f *Found) findings() string {
	if f.OnlyWarns || f.Finding == "" || f.Warning == "" {
		return f.Finding
	}
	return f.Finding + "; also, " + f.Warning
}

// silent reports whether a host that has reported before is not heard any more. After a start, the hub waits for the first heartbeats.
func (h *Host) silent(now time.Time, f *Fleet) bool {
	seen := h.Seen
	if h.Registration != nil {
		seen = later(seen, h.Registration.JoinedAt)
	}
	since, absent := f.absent.since[h.Name]
	return (h.Found != nil || h.Registration != nil) &&
		(absent && seen.Before(since) && now.After(since) || now.Sub(later(seen, f.started)) > missed*max(h.interval, f.Interval))
}

// shown returns a state as people see it: a host with a problem differs. Decisions read the state
// without that.
func (h *Host) shown(state filter.State) filter.State {
	hasNoDrift := state == filter.InSync || state == filter.Paused
	if hasNoDrift && h.Found.Warning != "" {
		return filter.Drift
	}
	return state
}

// state returns the state of a host. The order of the cases is that of filter.States.
func (h *Host) state(now time.Time, f *Fleet) filter.State {
	r := h.Found
	switch {
	case h.silent(now, f):
		return filter.Silent
	case h.lacksReport(f):
		return filter.New
	case r != nil && (r.Problem != "" || r.Failure != "" || h.cannotCheck != "" || r.Checked && r.Code == drift.ExitError):
		return filter.Error
	case r == nil || !r.Checked:
		return filter.New
	case r.Code == drift.ExitDrift:
		return filter.Drift
	case h.Release != nil && r.Digest != h.Digest:
		return filter.OldCatalog
	case r.Paused != "":
		return filter.Paused
	}
	return filter.InSync
}

// sync returns how the host compares with its catalog, whether or not it works. It is empty before the first check.
func (h *Host) sync() filter.State {
	switch r := h.Found; {
	case !r.Checked:
		return ""
	case r.Code == drift.ExitDrift:
		return filter.Drift
	case r.Code != drift.ExitOK:
		return filter.Error
	case h.Release != nil && r.Digest != h.Digest:
		return filter.OldCatalog
	}
	return filter.InSync
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

func (h *Host) row(now time.Time, f *Fleet) view.Host {
	row := view.Host{Name: h.Name, State: h.shown(h.state(now, f)), Seen: h.Seen, Roles: h.Roles, Labels: h.Labels}
	if row.Pool = h.Pool(); h.Release != nil {
		row.Stage, row.ReleasedAt, row.Settings = h.Release.Stage, h.Release.At, h.settings
	}
	if h.Registration != nil {
		row.Joined = h.Registration.JoinedAt
	}
	if row.Roles == nil {
		row.Roles = []string{}
	}
	if row.State == filter.Silent {
		row.Since = h.Seen
	}
	switch {
	case h.Registration == nil && h.Found == nil:
		row.Note = "it has not joined: gyrum ssh join " + h.Name + ", or gyrum fleet invite " + h.Name
	case h.Registration != nil && h.Registration.Locked != "":
		row.Note = h.Registration.Locked
	}
	row.Note = cmp.Or(row.Note, h.versionNote())
	r := h.Found
	if r == nil {
		return row
	}
	row.Paused, row.Gyrum, row.OS, row.Revision, row.Digest, row.Reported = r.Paused, r.Gyrum, r.OS, r.Revision, r.Digest, later(r.At, h.checked)
	row.Behind = h.Release != nil && r.Digest != h.Digest
	row.Outdated = compat.IsOutdated(r.Gyrum)
	row.CanUndo, row.CanPatch = !row.Outdated, !row.Outdated
	if row.State == filter.New && h.lacksReport(f) {
		row.Reported, row.Stale = r.At, "the hub is waiting for its current report"
		row.Note = cmp.Or(row.Note, h.cannotCheck, row.Stale)
		return row
	}
	if !r.Failed.IsZero() && row.Since.IsZero() {
		row.Since = r.Failed
	}
	for _, d := range h.differs {
		row.Pending = row.Pending || d.of.Reason.Code == outcome.MountPending
		if d.of.Severity == drift.SeverityWarn {
			continue
		}
		if row.Differs++; d.of.Digest == "" {
			row.Blocked++
		}
		if row.Since.IsZero() || row.State != filter.Silent && d.since.Before(row.Since) {
			row.Since = d.since
		}
	}
	if h.cannotCheck != "" {
		row.Stale = "cannot check the host: " + h.cannotCheck
	} else if !r.Failed.IsZero() {
		row.Stale = r.Problem
	}
	if !h.upToDate() { // the check that the heartbeat mentions has found something else
		row.Reported = r.At
	}
	if row.State != filter.Silent && row.Stale == "" {
		row.Sync, row.Health, row.Finding = h.shown(h.sync()), r.Health, r.findings()
		row.Updates, row.Dropped = r.Updates, r.Dropped
	}
	row.Note = cmp.Or(row.Note, r.Problem, row.Stale, r.Failure, r.Obstacle, r.Paused)
	if row.Note == "" && row.Pending {
		row.Note = "a mount is " + outcome.PendingUntilBoot
	}
	if row.Note == "" && row.Dropped > 0 && r.Access == 0 { // in a list, a note hides the finding
		row.Note = fmt.Sprintf("the catalog no longer has %s that gyrum managed; to review and remove, run gyrum ssh cleanup %s",
			words.Count(row.Dropped, "resource"), h.Name)
	}
	return row
}

// matches reports whether the host matches a filter that asks for no resource.
func (h *Host) matches(selection filter.Filter, row *view.Host, now time.Time) bool {
	return selection.IsEmpty() || selection.Match(h.about(row), now)
}

// about returns what filters can ask about a host, apart from its resources.
func (h *Host) about(row *view.Host) *filter.Host {
	about := &filter.Host{Name: h.Name, Roles: row.Roles, Labels: row.Labels, State: row.State, Seen: h.Seen, Catalog: row.Revision, Pool: row.Pool, Health: row.Health}
	about.Drifts = row.Drifts()
	return about
}

// addResources adds what the terms of filters ask for.
func (h *Host) addResources(about *filter.Host, row *view.Host) {
	about.Has = h.declared.has
	if h.declared.isListed() && isCurrent(row) {
		about.Resources = h.declared.all
	} else if h.declared.isListed() {
		about.Resources = h.declared.withoutStates
	}
	about.Differs = func(like func(string) bool) bool {
		for _, d := range h.differs {
			if like(d.of.Resource.ID) {
				return true
			}
		}
		return false
	}
}
