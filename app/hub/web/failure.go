package web

import (
	"slices"
	"strings"

	"gyrum.ai/app/hub/fleet"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
)

// lineMark is what a host puts between the lines of a failed action's error, because the cause of a failure is one line.
const lineMark = " // "

// headline returns the first line of a failure's cause.
func headline(why string) string {
	first, _, _ := strings.Cut(why, lineMark)
	return first
}

// linesNotIn returns the lines of a failure's cause after its headline, without those that a log has.
func linesNotIn(why, log string) []string {
	logged := strings.Join(strings.Fields(log), " ") // the host has done the same to the cause
	lines := strings.Split(why, lineMark)[1:]
	return slices.DeleteFunc(lines, func(line string) bool { return strings.Contains(logged, line) })
}

// details returns the text to show below the headline of a failure: the rest of its cause and its log, with no line twice.
func details(why, log string) string {
	return strings.TrimSpace(strings.Join(linesNotIn(why, log), "\n") + "\n" + log)
}

// NoteDetails returns the lines of the host's note that the page shows neither in its headline nor in the log.
func (p *hostPage) NoteDetails() string {
	return strings.Join(linesNotIn(p.Host.Note, p.Log), "\n")
}

// LeftByRollout reports whether the host has a change because a rollout has failed on it.
func (p *hostPage) LeftByRollout(c *view.Change) bool { return p.leftByRollout[c.Resource.ID] }

// leftBy returns the rollout whose failure has caused a change that was not part of it, or nil.
func leftBy(rollouts []*rolloutPart, c *view.Change) *rolloutPart {
	for _, ro := range rollouts {
		if ro.LeftBehind(*c) {
			return ro
		}
	}
	return nil
}

// leftOnHost returns the ids of the resources that differ on a host because a rollout has failed there.
func (s *Server) leftOnHost(who *view.Session, host view.Host, report *message.Report) map[string]bool {
	if host.State != filter.Error {
		return nil
	}
	v := &view.Fleet{Hosts: []view.Host{host}, Changes: fleet.ChangesOf(report)}
	rollouts := s.currentRollouts(v, who)
	left := map[string]bool{}
	for i := range v.Changes {
		c := &v.Changes[i]
		c.Hosts = []string{host.Name}
		left[c.Resource.ID] = leftBy(rollouts, c) != nil
	}
	return left
}
