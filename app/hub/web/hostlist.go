package web

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
)

// hostsPage lists hosts.
type hostsPage struct {
	page
	Fleet      *view.Fleet // all that the words select
	Hosts      []view.Host // those on this page
	States     []stateLink
	Error      string
	Back, More string
	// Part says which hosts the page has, if it does not have all.
	Part string
	// Resource are words for hosts that have a resource with the searched name. They are empty if hosts were found.
	Resource string
}

type stateLink struct {
	State filter.State
	Name  string
	URL   string
	Here  bool
}

func (s *Server) hostsPage(r *http.Request, _ *view.Session) (content, any, error) {
	p := &hostsPage{page: page{Title: "Hosts"}}
	f, err := filterOf(r)
	if err != nil {
		if strings.HasSuffix(r.URL.Path, ".json") || strings.HasSuffix(r.URL.Path, ".csv") {
			return nil, nil, err
		}
		p.Error = err.Error() // and nothing else, because a wrong filter must not look like a right one
		p.Sentence, p.Fleet = "Invalid filter.", &view.Fleet{}
		return p, nil, nil
	}
	v := s.Fleet.View(f, time.Now())
	p.Fleet = v
	p.Hosts, p.Back, p.More = part(r, v.Hosts)
	if v.Total > 0 {
		p.States = s.states(f.String(), v)
	}
	if len(p.Hosts) < len(v.Hosts) {
		p.Part = fmt.Sprintf("%d of %d on this page", len(p.Hosts), len(v.Hosts))
	}
	switch {
	case v.Total == 0:
		p.Sentence = "No host has joined yet."
	case len(v.Hosts) == 0:
		if p.Sentence = "No host matches."; !strings.ContainsAny(f.String(), ": ") {
			p.Resource = "*:*" + f.String() + "*"
		}
	case f.String() != "":
		p.Sentence = do(len(v.Hosts), "host matches", "hosts match") + "."
	default:
		p.Sentence = sentence(v)
	}
	return p, v, nil
}

// states returns links that narrow a search to the hosts with one state. They take the place of a state that it has. found is what it finds.
func (s *Server) states(q string, found *view.Fleet) []stateLink {
	others := slices.DeleteFunc(strings.Fields(q), func(word string) bool { return strings.HasPrefix(strings.TrimPrefix(word, "-"), "state:") })
	rest := strings.Join(others, " ")
	all := found
	if rest != q {
		f, err := filter.Parse(rest)
		if err != nil {
			return nil
		}
		all = s.Fleet.View(f, time.Now())
	}
	address := func(q string) string { return "/infra/hosts?" + url.Values{"q": {q}}.Encode() }
	links := []stateLink{{Name: "All " + strconv.Itoa(len(all.Hosts)), URL: address(rest), Here: rest == q}}
	for _, state := range filter.States() {
		if n := all.Count(state); n > 0 {
			word := "state:" + string(state)
			links = append(links, stateLink{state, state.Count(n), address(strings.TrimSpace(rest + " " + word)), slices.Contains(strings.Fields(q), word)})
		}
	}
	return links
}

// Rows returns all selected hosts as a table.
func (p *hostsPage) Rows() [][]string {
	rows := [][]string{{"host", "state", "since", "seen", "differs", "blocked", "roles", "revision", "gyrum", "os", "note", "sync", "health",
		"updates", "security updates", "package lists", "reboot due"}}
	for _, h := range p.Fleet.Hosts {
		rows = append(rows, append([]string{h.Name, string(h.State), stamp(h.Since), stamp(h.Seen), strconv.Itoa(h.Differs), strconv.Itoa(h.Blocked),
			strings.Join(h.Roles, " "), h.Revision, h.Gyrum, h.OS, h.Note, string(h.Sync), h.Health}, updateCells(h.Updates)...))
	}
	if p.Fleet.Search != nil {
		rows[0] = append(rows[0], "resources", "resources reported")
		for i, h := range p.Fleet.Hosts {
			rows[i+1] = append(rows[i+1], declaredCells(h.Declared)...)
		}
	}
	return rows
}

// declaredCells returns the resources that a search has found on a host, and the time of their report.
func declaredCells(d *view.Declared) []string {
	if d == nil {
		return []string{"", ""}
	}

	var parts []string
	for _, r := range d.Resources {
		parts = append(parts, r.ID+": "+r.Found())
	}
	if d.More > 0 {
		parts = append(parts, fmt.Sprintf("and %d more", d.More))
	}
	if d.Unknown != "" {
		parts = append(parts, "unknown: "+d.Unknown)
	} else if d.LastKnown {
		parts = append(parts, "last known")
	}
	return []string{strings.Join(parts, "; "), stamp(d.At)}
}
