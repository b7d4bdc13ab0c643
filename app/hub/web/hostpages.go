package web

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"gyrum.ai/app/hub/fleet"
	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/internal/drift"
)

// hostsPage lists hosts.
type hostsPage struct {
	page
	Fleet      *view.Fleet // all that the words select
	Hosts      []view.Host // those on this page
	States     []stateLink
	Error      string
	Back, More string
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
	p.States = s.states(f.String(), v)
	switch {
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
		if n := all.States[state]; n > 0 {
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
	return rows
}

// hostPage shows one host.
type hostPage struct {
	page
	Host view.Host
	// Report is the number of the report that the page shows, and At when the host last found what it says.
	Report uint64
	At     time.Time
	// Known is set if the host still reports. Otherwise the page shows what was true once.
	Known       bool
	Roles       []roleItems
	Ignored     []drift.Ignored
	Timeline    timeline
	Findings    []string
	Packages    []drift.Update
	Commits     []commit
	Log, Kernel string
	Record      release.Record
	Applies     []message.Apply
	Rollouts    []view.HostRollout
	LastApply   time.Time
	ApplyFailed bool
	May         bool
	// RoleDescriptions has those of the whole catalog, by role name.
	RoleDescriptions map[string]string
	// AskKey and AskCode are set if the host asks to join, and somebody looks who can let it in.
	AskKey, AskCode string
	// leftByRollout has the ids of the resources that differ because a rollout has failed.
	leftByRollout map[string]bool
	// Before and After are the neighbours in the list that the reader came from.
	Before, After string
}

// shownRuns is how many applies and rollouts the page of a host has.
const shownRuns = 10

// Knows reports whether the hub still has the rollout of an apply.
func (p *hostPage) Knows(id string) bool {
	return slices.ContainsFunc(p.Rollouts, func(r view.HostRollout) bool { return r.ID == id })
}

// roleItems is a role of a host: what differs, and what does not.
type roleItems struct {
	Name  string
	Items []shownItem
	Same  []string
}

type shownItem struct {
	Index  int
	Change *view.Change
}

func (s *Server) hostPage(r *http.Request, who *view.Session) (content, any, error) {
	name := last(r, "host")
	h, row, ok := s.Fleet.Host(name, time.Now())
	if !ok {
		return nil, nil, refuse(http.StatusNotFound, "there is no host %s", name)
	}
	past, err := s.Store.History(r.Context(), message.Reports, message.ReportPrefix+message.Token(name), true)
	if err != nil {
		return nil, nil, err
	}
	report, err := s.reportOf(r.Context(), &h)
	if err != nil {
		return nil, nil, err
	}
	data := view.HostPage{Host: row, Report: report, History: []view.Past{}}
	for _, m := range past {
		data.History = append(data.History, view.Past{ID: m.Sequence, At: m.At, Found: m.Header.Get(message.FoundHeader)})
	}
	var records map[string]release.Record
	_ = s.Store.Peek(r.Context(), message.Files, recordsKey, &records) // a catalog need not have any
	data.Record, data.Rollouts = records[cmp.Or(row.Pool, name)], s.Fleet.RolloutsOf(name, shownRuns)
	p := &hostPage{page: page{Title: name}, Host: row, Record: data.Record, Rollouts: data.Rollouts, Timeline: timelineOf(data.History, row, time.Now()), Known: row.State != filter.Silent && row.State != filter.New}
	_ = s.Store.Peek(r.Context(), message.Files, rolesKey, &p.RoleDescriptions) // older publishers send none
	p.May = p.Known && who.May(view.Approver)
	p.Known = p.Known && row.Stale == ""
	p.Commits = s.commitsOf(r.Context(), []string{name})
	if report != nil {
		p.Report, p.At = h.Found.Sequence, row.Reported
		if st := report.Status; st != nil {
			if p.Ignored = st.Ignored; st.Apply != nil {
				p.LastApply, p.ApplyFailed = st.Apply.At, st.Apply.ExitCode != drift.ExitOK
			}
		}
		p.Roles, p.Kernel, p.Applies = byRole(report), report.Machine.Kernel, report.Applies[:min(len(report.Applies), shownRuns)]
		p.leftByRollout = s.leftOnHost(who, row, report)
		if report.Updates != nil {
			p.Packages = report.Updates.Packages
		}
		if report.Health != nil && row.Health == view.Degraded {
			p.Findings = slices.Concat(report.Health.Findings, fleet.Problems(report))
			p.Log = report.Health.Log
		}
	}
	if who.May(view.Admin) && h.Registration == nil {
		p.AskKey, p.AskCode = s.asks(r.Context(), name)
	}
	if q := r.FormValue("q"); q != "" {
		p.Before, p.After = s.neighbours(name, q)
	}
	return p, data, nil
}

// byRole sorts what a host has by its roles, first those in which something differs.
func byRole(report *message.Report) []roleItems {
	var roles []roleItems
	at := func(name string) *roleItems {
		i := slices.IndexFunc(roles, func(r roleItems) bool { return r.Name == name })
		if i < 0 {
			i, roles = len(roles), append(roles, roleItems{Name: name})
		}
		return &roles[i]
	}
	differs := map[string]bool{}
	items := fleet.ChangesOf(report)
	for i := range items {
		c := &items[i]
		if c.Severity == drift.SeverityWarn && c.Digest == "" && c.Reason.Code == "" {
			continue
		}
		differs[c.Resource.ID] = true
		role := at(c.Role)
		role.Items = append(role.Items, shownItem{i, c})
	}
	if report.Status != nil {
		for _, ignored := range report.Status.Ignored {
			differs[ignored.Resource] = true // at least, nobody has looked
		}
	}
	for _, name := range slices.Sorted(maps.Keys(report.Resources)) {
		for _, id := range report.Resources[name] {
			if !differs[id] {
				role := at(name)
				role.Same = append(role.Same, id)
			}
		}
	}
	return roles
}

// reportOf returns the newest report of a host. It is nil if there is none, or if the hub does not have it any more.
func (s *Server) reportOf(ctx context.Context, h *fleet.Host) (*message.Report, error) {
	if h.Found == nil {
		return nil, nil
	}
	stored, err := s.Store.Message(ctx, message.Reports, h.Found.Sequence)
	if errors.Is(err, store.ErrNone) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return fleet.Unpack(stored.Body)
}

// neighbours returns the addresses of the hosts before and after one in a list.
func (s *Server) neighbours(name, q string) (before, after string) {
	f, err := filter.Parse(q)
	if err != nil {
		return "", ""
	}
	hosts := s.Fleet.View(f, time.Now()).Hosts
	at := slices.IndexFunc(hosts, func(h view.Host) bool { return h.Name == name })
	address := func(i int) string {
		if at < 0 || i < 0 || i >= len(hosts) {
			return ""
		}
		return "/infra/hosts/" + hosts[i].Name + "?" + url.Values{"q": {q}}.Encode()
	}
	return address(at - 1), address(at + 1)
}
