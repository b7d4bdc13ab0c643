package web

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"gyrum.ai/app/hub/fleet"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/words"
)

// changePage shows one change, and how to approve it.
type changePage struct {
	page
	Change  view.Change
	Commits []commit
	// Interrupts lists what stops for it, although it may be in use.
	Interrupts []string
	Offered    fleet.Offered
	// Causes are the changes that make this one necessary, and with which it is approved.
	Causes             []view.Change
	Rollouts           []*rolloutPart
	Declared, Observed string
	// From is the host whose report the page shows, and At is when the report was made. Both are empty if the page shows the change on all
	// hosts that have it.
	From string
	At   time.Time
	// Presence says whether From still has the change. Without From, it is unknown or empty.
	Presence view.Presence
	// Unknown has the hosts that had the change in their last report, which is no longer current.
	Unknown []string
	// LeftBy is the ID of the rollout whose failure has caused the change, if any.
	LeftBy string
}

// ShownUnknown returns the first of the hosts whose state is unknown.
func (p *changePage) ShownUnknown() []string { return p.Unknown[:min(len(p.Unknown), shownHosts)] }

// changePage shows a change on all hosts that have it.
func (s *Server) changePage(r *http.Request, who *view.Session) (content, any, error) {
	id, now := last(r, "change"), time.Now()
	v := s.Fleet.View(filter.Filter{}, now)
	pending, lastKnown := withKey(v, id), s.Fleet.LastKnown(id, now)
	if c := cmp.Or(pending, lastKnown); c != nil {
		h, _, _ := s.Fleet.Host(c.Hosts[0], now)
		report, err := s.reportOf(r.Context(), &h)
		p := describe(v, *c, report)
		p.Commits = s.commitsOf(r.Context(), c.Hosts)
		if lastKnown != nil {
			p.Unknown = lastKnown.Hosts
		}
		if pending == nil {
			p.Presence = view.Unknown
		}
		s.addRollouts(p, who, v, pending)
		return p, view.PendingChange{Change: *c, Unknown: p.Unknown}, err
	}

	for _, ro := range s.Fleet.Rollouts() {
		if slices.ContainsFunc(ro.What, func(w approval.What) bool { return w.Key == id }) {
			return nil, nil, moved("/infra/rollouts/" + ro.ID)
		}
	}
	return nil, nil, refuse(http.StatusNotFound, "no host reports this change")
}

// withKey returns the change of a view that has a key, or nil.
func withKey(v *view.Fleet, key string) *view.Change {
	if i := slices.IndexFunc(v.Changes, func(c view.Change) bool { return c.Key == key }); i >= 0 {
		return &v.Changes[i]
	}
	return nil
}

// itemPage shows an item of a report. Its address is for tickets, and works as long as the hub has the report.
func (s *Server) itemPage(r *http.Request, who *view.Session) (content, any, error) {
	sequence, err := strconv.ParseUint(r.PathValue("report"), 10, 64)
	index, wrong := strconv.Atoi(last(r, "item"))
	if err != nil || wrong != nil {
		return nil, nil, refuse(http.StatusNotFound, "there is no such item")
	}
	stored, err := s.Store.Message(r.Context(), message.Reports, sequence)
	if err != nil {
		return nil, nil, refuse(http.StatusNotFound, "the hub does not have this report any more")
	}
	report, err := fleet.Unpack(stored.Body)
	if err != nil {
		return nil, nil, refuse(http.StatusNotFound, "there is no such report")
	}
	report.Host = message.HostOf(strings.TrimPrefix(stored.Subject, message.ReportPrefix))
	items := fleet.ChangesOf(report)
	if index < 0 || index >= len(items) {
		return nil, nil, refuse(http.StatusNotFound, "the report has no item %d", index)
	}
	c := items[index]

	h, row, _ := s.Fleet.Host(report.Host, time.Now())
	newest, err := s.reportOf(r.Context(), &h)
	if err != nil {
		return nil, nil, err
	}
	presence := fleet.PresenceOf(&c, row, newest)

	v := s.Fleet.View(filter.Filter{}, time.Now())
	pending := withKey(v, c.Key)
	if pending != nil { // the same item elsewhere
		if c.Hosts = pending.Hosts; !slices.Contains(c.Hosts, report.Host) {
			c.Hosts = append([]string{report.Host}, c.Hosts...)
		}
	}
	p := describe(v, c, report)
	p.From, p.At, p.Presence = report.Host, report.At, presence
	if presence == view.Persists {
		p.Commits = s.commitsOf(r.Context(), []string{report.Host})
	} else {
		pending = nil // there is nothing to approve here
	}
	s.addRollouts(p, who, v, pending)
	return p, view.Item{Change: c, Presence: presence}, nil
}

// describe returns the page of a change. v has what differs now.
func describe(v *view.Fleet, c view.Change, report *message.Report) *changePage {
	p := &changePage{page: page{Title: name(c.Resource)}, Change: c}
	where := words.Count(len(c.Hosts), "host")
	if len(c.Hosts) == 1 {
		where = c.Hosts[0]
	}
	p.Sentence = fmt.Sprintf("On %s: %s %s", where, verbs[c.Verb], name(c.Resource))
	if c.Severity == drift.SeverityWarn && c.Digest == "" {
		p.Sentence = fmt.Sprintf("On %s: %s has a warning", where, name(c.Resource))
	} else if c.Digest == "" {
		p.Sentence = fmt.Sprintf("On %s: %s needs attention", where, name(c.Resource))
	}
	if c.Interrupts {
		p.Interrupts = append(p.Interrupts, name(c.Resource))
	}
	for _, then := range v.Followers(&c) { // a service has to load what changes
		if p.Sentence += ", then " + follow(&then); then.Interrupts {
			p.Interrupts = append(p.Interrupts, name(then.Resource))
		}
	}
	if report != nil {
		for _, it := range report.Items {
			if it.Resource == c.Resource {
				p.Declared, p.Observed = indented(it.Declared), indented(it.Observed)
			}
		}
	}
	return p
}

// addRollouts adds the rollouts of a change to its page, and how to approve it. pending is the
// change in v, or nil if the page must offer no approval.
func (s *Server) addRollouts(p *changePage, who *view.Session, v *view.Fleet, pending *view.Change) {
	if p.Change.Digest == "" {
		return
	}

	if pending != nil {
		if ro := leftBy(s.currentRollouts(v, who), pending); ro != nil {
			p.LeftBy, p.Rollouts = ro.ID, []*rolloutPart{ro}
			return // the rollout's part says how to undo it; starting a broken service again repairs nothing
		}
		p.Offered, p.Causes = s.Fleet.ApprovalOf(v, pending, time.Now()), v.Causes(pending)
	}
	for _, ro := range s.Fleet.Rollouts() {
		if slices.ContainsFunc(ro.What, func(w approval.What) bool { return w.Digest == p.Change.Digest }) {
			p.Rollouts = append(p.Rollouts, s.rollout(ro, who))
		}
	}
}

// follow returns what happens to a service that has to load a change.
func follow(c *view.Change) string {
	if c.Interrupts {
		return "restart " + name(c.Resource)
	}
	if c.Verb == drift.Start {
		return "reload " + name(c.Resource)
	}
	return verbs[c.Verb] + " " + name(c.Resource)
}

func indented(raw json.RawMessage) string {
	var out bytes.Buffer
	if len(raw) == 0 || json.Indent(&out, raw, "", "  ") != nil {
		return "nothing"
	}
	return out.String()
}
