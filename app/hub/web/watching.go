package web

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/internal/util/compat"
)

// shownEvents is how many events the hub reads for a page.
const shownEvents = 1000

type eventsPage struct {
	page
	// Failed are applies that need a person.
	Failed     []view.Event
	Events     []view.Event
	all        []view.Event
	Back, More string
	Filter     eventFilter
	// Kinds are those that the filter offers. Limit is set if there are older events than the filter searches.
	Kinds []string
	Limit int
}

// eventFilter selects events. An empty field matches all.
type eventFilter struct{ Host, Kind, Text string }

func (f eventFilter) matches(e store.Event) bool {
	return (f.Host == "" || e.Host == f.Host || slices.Contains(e.Hosts, f.Host)) && (f.Kind == "" || e.Kind == f.Kind) &&
		strings.Contains(strings.ToLower(e.Text+"\n"+e.Who+"\n"+e.Approval), strings.ToLower(f.Text))
}

func (s *Server) eventsPage(r *http.Request, _ *view.Session) (content, any, error) {
	stored, err := s.Store.Recent(r.Context(), message.Events, shownEvents)
	if err != nil {
		return nil, nil, err
	}
	p := &eventsPage{page: page{Title: "Events", Sentence: "No events yet."}}
	p.Filter = eventFilter{strings.ToLower(strings.TrimSpace(r.FormValue("host"))), r.FormValue("kind"), strings.TrimSpace(r.FormValue("text"))}
	all, kinds := []view.Event{}, map[string]bool{p.Filter.Kind: true}
	keep := func(e store.Event) bool {
		if kinds[e.Kind] = true; !p.Filter.matches(e) {
			return false
		}
		all = append(all, e.Event)
		return true
	}
	for _, m := range stored {
		var e store.Event
		if json.Unmarshal(m.Body, &e) == nil {
			keep(e)
		}
	}
	for _, e := range s.Fleet.Applies() {
		if keep(store.Event{Event: e}) && e.Kind != view.Applied {
			p.Failed = append(p.Failed, e)
		}
	}
	delete(kinds, "")
	if p.Kinds = slices.Sorted(maps.Keys(kinds)); len(stored) == shownEvents {
		p.Limit = shownEvents
	}
	newest := func(a, b view.Event) int { return b.At.Compare(a.At) }
	slices.SortStableFunc(all, newest)
	slices.SortStableFunc(p.Failed, newest)
	p.Failed = p.Failed[:min(len(p.Failed), perPage)]
	for i := range all { // an invited host need not exist
		if _, _, known := s.Fleet.Host(all[i].Host, time.Now()); !known {
			all[i].Host = ""
		}
	}
	p.all = all
	p.Events, p.Back, p.More = part(r, all)
	switch {
	case p.Filter != eventFilter{}:
		p.Sentence = do(len(all), "event matches", "events match") + "."
	case len(p.Failed) > 0:
		p.Sentence = do(len(p.Failed), "apply needs", "applies need") + " attention."
	case len(all) > 0:
		p.Sentence = "Latest: " + all[0].Text + "."
	}
	return p, all, nil
}

// Rows returns all events as a table.
func (p *eventsPage) Rows() [][]string {
	rows := [][]string{{"at", "kind", "who", "host", "approval", "text"}}
	for _, e := range p.all {
		rows = append(rows, []string{stamp(e.At), e.Kind, e.Who, e.Host, e.Approval, e.Text})
	}
	return rows
}

type healthPage struct {
	page
	view.HubHealth
}

// Rows returns the checks as a table.
func (p *healthPage) Rows() [][]string {
	rows := [][]string{{"check", "good", "text"}}
	for _, c := range p.Checks {
		rows = append(rows, []string{c.Name, strconv.FormatBool(c.Good), c.Text})
	}
	return rows
}

func (s *Server) healthPage(r *http.Request, _ *view.Session) (content, any, error) {
	now := time.Now()
	h := view.HubHealth{Checks: append(s.Health(r.Context()), s.Warnings(r.Context())...), Versions: []view.Version{}, Ending: s.Fleet.Ending(now)}
	p := &healthPage{page: page{Title: "Health", Sentence: "The hub is healthy."}}
	for _, c := range h.Checks {
		if !c.Good {
			p.Sentence = "The hub needs attention: " + strings.TrimSuffix(c.Text, ".") + "."
			break
		}
	}
	counts := map[string]int{}
	for _, host := range s.Fleet.View(filter.Filter{}, now).Hosts {
		if host.Gyrum != "" {
			counts[host.Gyrum]++
		}
	}
	for name, n := range counts {
		h.Versions = append(h.Versions, view.Version{Gyrum: name, Hosts: n})
	}
	slices.SortFunc(h.Versions, byHostsAndAge)
	p.HubHealth = h
	return p, h, nil
}

// byHostsAndAge puts the version with more hosts first, or else the older one.
func byHostsAndAge(a, b view.Version) int {
	byAge := compat.Compare(compat.OfProgram(a.Gyrum), compat.OfProgram(b.Gyrum))
	return cmp.Or(b.Hosts-a.Hosts, byAge, strings.Compare(a.Gyrum, b.Gyrum))
}
