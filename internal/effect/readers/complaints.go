package readers

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/runnable"
	"gyrum.ai/internal/effect/unitlog"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/record/state"
)

// This file keeps what programs have had against the changes of applies, and decides whether that still holds.

// reasonComplaint is the code of the warnings, apart from those about obstacles.
const reasonComplaint = "complaint"

// origin is how gyrum has learned of a complaint.
type origin string

const (
	fromInspection origin = "inspection"
	fromTest       origin = "test"
	fromJournal    origin = "journal"
	// fromFailedTest is a test that failed with the old files too, and fromNewWarning one that passed with a new warning.
	fromFailedTest origin = "failed-test"
	fromNewWarning origin = "new-warning"
	// fromSearch is an obstacle that package runnable has found.
	fromSearch origin = "search"
	// fromDenial is a file that AppArmor has kept from a service.
	fromDenial origin = "denial"
	// fromNobody is a question that could not be asked. The next apply forgets it.
	fromNobody origin = "unanswered"
)

// complaint is a program's objection to a file, or something that a unit lacks.
type complaint struct {
	From origin `json:"from"`
	// Path is the file, or the need of an obstacle. Resource is the id of the resource that is most likely to blame.
	Path     string `json:"path"`
	Resource string `json:"resource,omitempty"`
	Unit     string `json:"unit,omitempty"`
	Text     string `json:"text"`
	// Service is the name of the service whose test must be repeated.
	Service string `json:"service,omitempty"`

	// State identifies the file as it was then. Line is the keyed digest of the line in question, if others may edit the rest.
	State string `json:"state,omitempty"`
	Line  string `json:"line,omitempty"`
	// At is when the unit logged it, in nanoseconds since the epoch. Message is the keyed digest of the message's identity.
	At      int64  `json:"at,omitempty"`
	Message string `json:"message,omitempty"`
}

// complaints is the content of a file that exists only while there are some, so a check of a healthy host asks no program.
type complaints struct {
	Format int         `json:"format"`
	All    []complaint `json:"complaints"`
}

func (s *Survey) readComplaints() ([]complaint, error) {
	var stored complaints
	_, err := state.Complaints.Read(s.host.Tree(), s.stateDir, &stored)
	return stored.All, err
}

func (a *Apply) writeComplaints(all []complaint) error {
	if len(all) == 0 {
		return state.Complaints.Remove(a.writer.StateFiles(), a.survey.stateDir)
	}
	return state.Complaints.Write(a.writer.StateFiles(), a.survey.stateDir, complaints{Format: state.Complaints.Format, All: all})
}

// Complaints returns the warnings about what programs have against a resource's file, and about units that lack something. An apply that
// gives the file another content asks again.
func (s *Survey) Complaints(ctx context.Context, res *drift.Resource, willChange bool) []drift.Reason {
	if willChange && declares.FilePath(res) != "" {
		return nil
	}
	return s.complaintWarnings(ctx)[res.ID]
}

// complaintWarnings returns the warnings for the recorded complaints that still hold, by the id of the resource that shows them.
func (s *Survey) complaintWarnings(ctx context.Context) map[string][]drift.Reason {
	s.complaining.Lock()
	defer s.complaining.Unlock()
	if s.complaints != nil {
		return s.complaints
	}
	s.complaints = map[string][]drift.Reason{}
	s.warnOfUnvalidated()
	recorded, err := s.readComplaints()
	if err != nil && fault.Of(err).Code != fault.PermissionDenied {
		recorded = []complaint{{From: fromNobody, Text: "gyrum cannot tell whether programs have complained about their files: " + err.Error()}}
	}
	denials, err := s.denials(ctx)
	if err != nil {
		text := "gyrum cannot tell whether AppArmor denies services their files: " + err.Error()
		denials = append(denials, complaint{From: fromNobody, Text: text})
	}
	for _, c := range withUncovered(s.standing(ctx, recorded), denials) {
		reporter, isRelated := s.reporterOf(ctx, dueLoad{Path: c.Path, Resource: c.Resource, Unit: c.Unit})
		warning := drift.Reason{Code: reasonComplaint, Text: c.Text}
		switch c.From {
		case fromDenial:
			warning.Code = drift.FileDenied
		case fromSearch:
			warning.Code = drift.CannotRun
		}
		if removed := s.absentNeed(c); removed != nil {
			s.complaints[absenceKey(removed)] = append(s.complaints[absenceKey(removed)], warning)
			continue
		}
		if !isRelated {
			warning = aboutTheHost(warning)
		}
		if reporter != nil {
			s.complaints[reporter.ID] = append(s.complaints[reporter.ID], warning)
		}
	}
	return s.complaints
}

// absentNeed returns the resource that declares absent what an obstacle lacks, or nil.
func (s *Survey) absentNeed(c complaint) *drift.Resource {
	if c.From != fromSearch {
		return nil
	}

	for _, res := range s.host.Resources() {
		_, name := res.Owned()
		isNeed := c.Path == name || c.Path == "user "+name || c.Path == "group "+name
		if isNeed && declares.Absent(res) && !res.Traits().Shared {
			return res
		}
	}
	return nil
}

func absenceKey(res *drift.Resource) string { return "the absence of " + res.ID }

// OfAbsence returns the problems of the services that lack an absent resource. They follow that
// resource's own warning, so Complaints omits them.
func (s *Survey) OfAbsence(ctx context.Context, res *drift.Resource) []drift.Reason {
	return s.complaintWarnings(ctx)[absenceKey(res)]
}

// standing returns the complaints whose causes are not known to be gone.
func (s *Survey) standing(ctx context.Context, recorded []complaint) (all []complaint) {
	var obstacles []runnable.Obstacle
	var units []string
	for _, c := range recorded {
		if c.From == fromSearch {
			units = append(units, c.Unit)
		}
	}
	if len(units) > 0 {
		obstacles = obstaclesOf(s.newSearch(), func(unit string) bool { return slices.Contains(units, unit) })
	}
	for _, c := range recorded {
		switch {
		case c.From == fromSearch:
			at := slices.IndexFunc(obstacles, c.isAbout)
			if at < 0 {
				continue
			}
			if obstacles[at].Text != "" {
				c.Text = obstacles[at].Text
			}
		case c.From == fromDenial:
			if s.isDenialOver(ctx, c) {
				continue
			}
		case c.isRepeated():
		case c.Path != "" && !s.isUnchanged(c):
			continue
		case c.From == fromJournal && s.isWithdrawn(ctx, c):
			continue
		}
		all = append(all, c)
	}
	return all
}

func (c complaint) isAbout(o runnable.Obstacle) bool {
	return c.From == fromSearch && c.Unit == o.Unit && c.Path == o.Need
}

// newSearch returns nil unless the host is a real system.
func (s *Survey) newSearch() *runnable.Search {
	if s.running == nil {
		return nil
	}
	return runnable.NewSearch(s.running, diskFiles{s.host})
}

// obstaclesOf returns the obstacles of some of the enabled services.
func obstaclesOf(search *runnable.Search, selects func(unit string) bool) (all []runnable.Obstacle) {
	if search == nil {
		return nil
	}
	for _, unit := range search.Enabled() {
		if selects(unit) {
			all = append(all, search.Obstacles(unit)...)
		}
	}
	return all
}

// stateFor returns what a complaint about a file depends on, or "" if that is unknown.
func (s *Survey) stateFor(c complaint) string {
	content := s.stateAt(c.Path)
	if content == "" {
		return content
	}
	found, _, err := s.host.Tree().Follow(c.Path)
	if err != nil {
		return ""
	}
	return fmt.Sprintf("%s %o %d", content, found.Mode, found.UID)
}

// isUnchanged reports whether a file may still have what a program complained about.
func (s *Survey) isUnchanged(c complaint) bool {
	now := s.stateFor(c)
	content, _, _ := strings.Cut(now, " ") // up to 0.9.0, the state of a complaint from the journal has no more
	if now == "" || now == c.State || content == c.State {
		return true
	}
	return c.Line != "" && slices.ContainsFunc(s.linesOf(c.Path), func(line string) bool { return s.keyedDigest(line) == c.Line })
}

func (s *Survey) linesOf(file string) []string {
	return strings.Split(string(diskFiles{s.host}.Read(file)), "\n")
}

// keyedDigest returns "" if there is no key.
func (s *Survey) keyedDigest(text string) string {
	_, keyed, err := s.host.DigestsOf([]byte(text))
	if err != nil {
		return ""
	}
	return keyed
}

// isWithdrawn reports whether a unit has loaded its files again, and has not repeated a complaint.
func (s *Survey) isWithdrawn(ctx context.Context, c complaint) bool {
	if s.journal == nil || c.Unit == "" {
		return false
	}
	began, logged, err := unitlog.OfLoad(ctx, s.journal, c.Unit, time.Now())
	return err == nil && began.After(time.Unix(0, c.At)) && !s.repeats(logged, c)
}

func (s *Survey) repeats(logged []unitlog.Message, c complaint) bool {
	return slices.ContainsFunc(logged, func(m unitlog.Message) bool { return s.keyedDigest(identity(m.Text)) == c.Message })
}

// RecordComplaints asks programs, the journal and the file system about the changes of the apply so far.
func (a *Apply) RecordComplaints(ctx context.Context) error {
	s := a.survey
	recorded, err := s.readComplaints()
	if a.began.IsZero() && !slices.ContainsFunc(recorded, complaint.isRepeated) {
		return nil
	}
	s.Forget()
	if errors.Is(err, state.ErrNewer) {
		return nil // checks report that the file cannot be read
	}
	isDamaged := err != nil
	all := s.standing(ctx, recorded)
	if s.undoing { // its catalog lacks the inputs of units, so checks decide
		all = slices.Clone(recorded)
	}
	all = slices.DeleteFunc(all, func(c complaint) bool {
		_, isEdited := a.edited[c.Path]
		isOutdated := isEdited && c.From != fromSearch && c.From != fromDenial
		return c.From == fromNobody || c.From == fromInspection || c.isRepeated() || isOutdated
	})
	found := slices.Concat(a.inspect(ctx, recorded), a.heardFromTests(ctx), a.repeatTests(ctx, recorded),
		a.searchJournal(ctx, recorded), a.newObstacles(ctx))
	denials, _ := s.denials(ctx) // each check asks again, and reports an error
	all = withUncovered(all, slices.Concat(denials, found))
	if !isDamaged && slices.Equal(all, recorded) {
		return nil
	}
	return a.writeComplaints(all)
}

// withUncovered appends the found complaints that no earlier one covers.
func withUncovered(all, found []complaint) []complaint {
	for _, c := range found {
		if !slices.ContainsFunc(all, c.isCoveredBy) {
			all = append(all, c)
		}
	}
	return all
}

// isCoveredBy reports whether another complaint is the same one, or the more reliable source for the same file.
func (c complaint) isCoveredBy(other complaint) bool {
	if c.Path != other.Path {
		return false
	}
	if other.From == fromDenial {
		return c.From == fromJournal || c.From == fromDenial && c.Unit == other.Unit
	}
	if c.From == fromJournal && (other.From == fromInspection || other.From == fromTest || other.From == fromNewWarning) {
		return true
	}
	return c.From == other.From && c.Unit == other.Unit && (c.From == fromSearch || c.Text == other.Text || c.Message != "" && c.Message == other.Message)
}

// newObstacles returns the obstacles that services did not have when the apply began.
func (a *Apply) newObstacles(ctx context.Context) (all []complaint) {
	host := a.survey.host
	if a.mayHaveLoaded.Load() { // otherwise no unit has changed
		a.search = a.survey.newSearch()
	}
	for _, o := range obstaclesOf(a.search, func(string) bool { return true }) {
		c := complaint{From: fromSearch, Path: o.Need, Unit: o.Unit, Text: o.Text}
		if o.Text == "" || slices.ContainsFunc(a.obstaclesBefore, c.isAbout) {
			continue
		}
		for _, file := range slices.Sorted(maps.Keys(a.edited)) {
			if c.Resource == "" && a.survey.ServiceReads(ctx, o.Unit, file) {
				c.Resource = a.edited[file]
			}
		}
		for _, cause := range slices.Backward(o.Causes) {
			if res := host.Owner(cause); res != nil {
				c.Resource = res.ID
			}
		}
		all = append(all, c)
	}
	return all
}
