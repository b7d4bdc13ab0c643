package web

import (
	"bytes"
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

// changesPage is the first page.
type changesPage struct {
	page
	Fleet *view.Fleet
	// Waiting counts the changes that nobody has approved, and First is one of them.
	Waiting int
	First   *view.Change
	// Rollouts are those that need attention, and Errors the first hosts that do.
	Rollouts []*rolloutPart
	Errors   []view.Host
	// Degraded has the first of the DegradedCount hosts with health problems.
	Degraded      []view.Host
	DegradedCount int
	Commit        commit
	Groups        []changeGroup
	Silent        []view.Host
	More          int // how many silent hosts are not shown
	// Back and Next are the addresses of the changes before and after.
	Back, Next string
}

// changeGroup is a part of what differs.
type changeGroup struct {
	Title   string
	Changes []changeRow
}

type changeRow struct {
	*view.Change
	// Then has the services that load the change.
	Then []string
	// Rollout is the approval that brings the change to all its hosts.
	Rollout string
	// FailedIn is the rollout in which the change has failed.
	FailedIn string
	// leftBehind is set if the change was not part of that rollout, but a result of its failure.
	leftBehind bool
}

func (s *Server) changesPage(r *http.Request, who *view.Session) (content, any, error) {
	f, err := filterOf(r)
	if err != nil {
		return nil, nil, err
	}
	now := time.Now()
	v := s.Fleet.View(f, now)
	p := &changesPage{page: page{Title: "Overview", Sentence: sentence(v)}, Fleet: v}
	p.Rollouts = s.currentRollouts(v, who)
	if slices.ContainsFunc(p.Rollouts, (*rolloutPart).Failed) {
		p.Sentence = "A rollout has failed."
	}
	p.Commit = s.commit(r.Context(), v.Revision)
	named := failedHosts(p.Rollouts)
	for _, h := range v.Hosts {
		if h.Health == view.Degraded {
			p.DegradedCount++
		}
		switch { // each host is listed once
		case h.State == filter.Silent || h.State == filter.New:
			p.Silent = append(p.Silent, h)
		case h.State == filter.Error && named[h.Name] && strings.HasPrefix(h.Note, "rollout failed"):
		case h.State == filter.Error && len(p.Errors) < shownHosts:
			p.Errors = append(p.Errors, h)
		case h.Health == view.Degraded && len(p.Degraded) < perPage:
			p.Degraded = append(p.Degraded, h)
		}
	}
	p.More = max(0, len(p.Silent)-perPage)
	p.Silent = p.Silent[:len(p.Silent)-p.More]
	approved := s.approved(now)
	var rows []changeRow
	for i := range v.Changes {
		c := &v.Changes[i]
		if c.Severity == drift.SeverityWarn || v.Follows(c) {
			continue
		}
		row := changeRow{Change: c, Rollout: approved(c)}
		if i := slices.IndexFunc(p.Rollouts, func(ro *rolloutPart) bool { return ro.Includes(*c) }); i >= 0 && p.Rollouts[i].Failure() != nil {
			row.FailedIn = p.Rollouts[i].ID
		} else if ro := leftBy(p.Rollouts, c, v); ro != nil {
			row.FailedIn, row.leftBehind = ro.ID, true
		}
		if rows = append(rows, row); c.Digest != "" && row.Rollout == "" && row.FailedIn == "" {
			if p.Waiting++; p.First == nil {
				p.First = c
			}
		}
	}
	rows, p.Back, p.Next = part(r, rows)
	groups := []changeGroup{{Title: "Needs attention"}, {Title: "Left by a failed rollout"}, {Title: "Changed in the catalog"}, {Title: "Changed on the hosts"}}
	for _, c := range rows {
		for _, then := range v.Followers(c.Change) {
			c.Then = append(c.Then, follow(&then))
		}
		at := 2
		switch {
		case c.Digest == "":
			at = 0
		case c.leftBehind:
			at = 1
		case c.Cause == "host", drift.IsManualEdit(c.Origin):
			at = 3
		}
		groups[at].Changes = append(groups[at].Changes, c)
	}
	p.Groups = groups
	return p, v, nil
}

// failedHosts returns the hosts that some rollouts show by name as failed.
func failedHosts(rollouts []*rolloutPart) map[string]bool {
	named := map[string]bool{}
	for _, ro := range rollouts {
		for _, t := range ro.Troubles {
			for _, host := range t.Shown() {
				named[host] = named[host] || t.Failed
			}
		}
	}
	return named
}

// leftBehind reports whether a change is what the rollout's failure left on its hosts, such as the start of a service that crashed.
// A change from a later catalog may be the fix.
func (r *rolloutPart) leftBehind(c *view.Change, v *view.Fleet) bool {
	approved := slices.ContainsFunc(r.Text.What, func(w approval.What) bool { return strings.HasPrefix(w.Text, c.Resource.ID+": ") })
	if r.Failure() == nil || !approved && c.Since.Before(r.Started) {
		return false
	}
	return !slices.ContainsFunc(c.Hosts, func(host string) bool {
		return !slices.ContainsFunc(r.Troubles, func(t trouble) bool { return t.Failed && slices.Contains(t.Hosts, host) }) ||
			slices.ContainsFunc(v.Hosts, func(h view.Host) bool { return h.Name == host && h.ReleasedAt.After(r.Started) })
	})
}

// currentRollouts returns the rollouts that are open, and the stopped ones that have left a change pending or a host in trouble.
func (s *Server) currentRollouts(v *view.Fleet, who *view.Session) (current []*rolloutPart) {
	pending, troubled := map[string]bool{}, map[string]bool{}
	for _, c := range v.Changes {
		pending[c.Digest] = true
	}
	for _, h := range v.Hosts {
		if h.State == filter.Error || h.State == filter.Silent {
			troubled[h.Name] = true
		}
	}
	newestPatch := true
	for _, ro := range s.Fleet.Rollouts() { // only the newest rollout of a change or a host counts
		unresolved := false
		if ro.Patch != nil && newestPatch {
			newestPatch, unresolved = false, unpatched(v, s.Fleet.Progress(ro, time.Now()))
		}
		for _, what := range ro.What {
			unresolved = unresolved || pending[what.Digest]
			delete(pending, what.Digest)
		}
		if len(troubled) > 0 {
			for _, p := range s.Fleet.Progress(ro, time.Now()) {
				if failed := p.Result == approval.Failed; failed || p.Changed {
					unresolved = unresolved || failed && troubled[p.Host]
					delete(troubled, p.Host)
				}
			}
		}
		if !ro.Record.Ended() || ro.Record.State == approval.Stopped && unresolved {
			current = append(current, s.rollout(ro, who))
		}
	}
	return current
}

// Rows returns the changes as a table.
func (p *changesPage) Rows() [][]string {
	rows := [][]string{{"resource", "role", "what", "hosts", "since", "cause", "digest", "names"}}
	for i := range p.Fleet.Changes {
		c := &p.Fleet.Changes[i]
		rows = append(rows, []string{c.Resource.ID, c.Role, summary(c), strconv.Itoa(len(c.Hosts)), stamp(c.Since), string(c.Cause), c.Digest, strings.Join(c.Hosts, " ")})
	}
	return rows
}

// approved returns a function that returns the approval which brings a change to all its hosts. It is empty if there is none.
func (s *Server) approved(now time.Time) func(c *view.Change) string {
	type covered struct {
		id    string
		hosts map[string]bool
	}
	byChange := map[string][]covered{}
	for _, ro := range s.Fleet.Rollouts() {
		if ro.Record.State != approval.Running || now.After(ro.NotAfter) {
			continue
		}
		hosts := map[string]bool{}
		for _, p := range s.Fleet.Progress(ro, now) {
			hosts[p.Host] = !p.Result.Final()
		}
		for _, what := range ro.What {
			byChange[what.Digest] = append(byChange[what.Digest], covered{ro.ID, hosts})
		}
	}
	return func(c *view.Change) string {
		for _, some := range byChange[c.Digest] {
			if !slices.ContainsFunc(c.Hosts, func(host string) bool { return !some.hosts[host] }) {
				return some.id
			}
		}
		return ""
	}
}

// sentence returns the most important thing about a fleet.
func sentence(v *view.Fleet) string {
	s, degraded, awaitingBoot := v.States, 0, 0
	for i := range v.Hosts {
		if v.Hosts[i].Pending {
			awaitingBoot++
		}
		if v.Hosts[i].Health == view.Degraded {
			degraded++
		}
	}
	switch {
	case s[filter.Silent] > 0 && s[filter.Error] > 0:
		return fmt.Sprintf("%s not report, and %s.", do(s[filter.Silent], "host does", "hosts do"), do(s[filter.Error], "has an error", "have errors"))
	case s[filter.Silent] > 0:
		return do(s[filter.Silent], "host does", "hosts do") + " not report."
	case s[filter.Error] > 0:
		return do(s[filter.Error], "host has an error", "hosts have errors") + "."
	case degraded > 0:
		return do(degraded, "host is", "hosts are") + " degraded."
	case s[filter.Drift] > 0:
		return do(s[filter.Drift], "host differs", "hosts differ") + " from the catalog."
	case s[filter.OldCatalog] > 0:
		return do(s[filter.OldCatalog], "host has", "hosts have") + " not checked the newest catalog."
	case s[filter.New] == len(v.Hosts):
		return "No host has reported yet."
	case s[filter.New] > 0:
		return do(s[filter.New], "host has", "hosts have") + " not reported yet. All others are in sync."
	case awaitingBoot > 0:
		return do(awaitingBoot, "host has", "hosts have") + " a mount that is pending until the next boot."
	}
	return "All hosts are in sync."
}

func do(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}

// changePage shows one change, and how to approve it.
type changePage struct {
	page
	Change  view.Change
	Commits []commit
	// Interrupts lists what stops for it, although it may be in use.
	Interrupts []string
	// Command approves the change. It is empty if an approval brings it to all its hosts.
	Command            string
	Rollouts           []*rolloutPart
	Declared, Observed string
	// From is the host whose report the page shows, and At is when the report was made. Both are empty if the page shows the change on all
	// hosts that have it.
	From string
	At   time.Time
	// Still is set if the host still differs in this way.
	Still bool
	// LeftBy is the ID of the rollout whose failure has caused the change, if any.
	LeftBy string
}

// changePage shows a change on all hosts that have it.
func (s *Server) changePage(r *http.Request, who *view.Session) (content, any, error) {
	id := last(r, "change")
	v := s.Fleet.View(filter.Filter{}, time.Now())
	for _, c := range v.Changes {
		if c.Key == id {
			h, _, _ := s.Fleet.Host(c.Hosts[0], time.Now())
			report, err := s.reportOf(r.Context(), &h)
			p := s.describe(who, v, c, report)
			p.Commits = s.commitsOf(r.Context(), c.Hosts)
			return p, c, err
		}
	}
	for _, ro := range s.Fleet.Rollouts() {
		if slices.ContainsFunc(ro.What, func(w approval.What) bool { return w.Key == id }) {
			return nil, nil, moved("/infra/rollouts/" + ro.ID)
		}
	}
	return nil, nil, refuse(http.StatusNotFound, "this change is no longer pending: it was applied, or the drift has changed")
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
	v := s.Fleet.View(filter.Filter{}, time.Now())
	still := false
	for _, now := range v.Changes { // the same item elsewhere
		if now.Key == c.Key {
			still = slices.Contains(now.Hosts, report.Host)
			if c.Hosts = now.Hosts; !still {
				c.Hosts = append([]string{report.Host}, now.Hosts...)
			}
		}
	}
	p := s.describe(who, v, c, report)
	p.From, p.At, p.Still = report.Host, report.At, still
	if !still { // there is nothing to approve here
		p.Command = ""
	} else {
		p.Commits = s.commitsOf(r.Context(), []string{report.Host})
	}
	return p, c, nil
}

// describe returns the page of a change. v has what differs now.
func (s *Server) describe(who *view.Session, v *view.Fleet, c view.Change, report *message.Report) *changePage {
	p := &changePage{page: page{Title: name(c.Resource)}, Change: c}
	where := words.Count(len(c.Hosts), "host")
	if len(c.Hosts) == 1 {
		where = c.Hosts[0]
	}
	p.Sentence = fmt.Sprintf("On %s: %s %s", where, verbs[c.Verb], name(c.Resource))
	if c.Digest == "" {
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
	if c.Digest == "" {
		return p
	}
	if ro := leftBy(s.currentRollouts(v, who), &c, v); ro != nil {
		p.LeftBy, p.Rollouts = ro.ID, []*rolloutPart{ro}
		return p // the rollout's part says how to undo it; starting a broken service again repairs nothing
	}
	if s.approved(time.Now())(&c) == "" {
		p.Command = "gyrum fleet approve --change " + c.Key
	}
	for _, ro := range s.Fleet.Rollouts() {
		if slices.ContainsFunc(ro.What, func(w approval.What) bool { return w.Digest == c.Digest }) {
			p.Rollouts = append(p.Rollouts, s.rollout(ro, who))
		}
	}
	return p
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
