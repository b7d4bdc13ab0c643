package web

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"gyrum.ai/app/hub/fleet"
	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/internal/drift"
)

// hostPage shows one host.
type hostPage struct {
	page
	Host view.Host
	// Report is the number of the report that the page shows, and At when the host last found what it says.
	Report uint64
	At     time.Time
	// Known is set if the host still reports. Otherwise the page shows what was true once.
	Known bool
	// Patch is the command that installs the updates. It is empty if none would be accepted.
	Patch string
	// HasNoDrift is set if the report says so.
	HasNoDrift bool
	// Roles has what differs, Warnings what is worth knowing besides, and Declared all resources.
	Roles    []roleItems
	Warnings []shownItem
	Declared []roleResources
	Cut      view.Cut
	// resources has those of Declared by their ids.
	resources   map[string]view.Resource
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

// shownRuns is how many rollouts the page of a host has.
const shownRuns = 10

// Knows reports whether the hub still has the rollout of an apply.
func (p *hostPage) Knows(id string) bool {
	return slices.ContainsFunc(p.Rollouts, func(r view.HostRollout) bool { return r.ID == id })
}

// Resource returns a resource with its state, which is unknown if the report does not declare it.
func (p *hostPage) Resource(id string) view.Resource {
	return cmp.Or(p.resources[id], view.NewResource(id, drift.State{}))
}

// roleItems is what differs in a role of a host.
type roleItems struct {
	Name  string
	Items []shownItem
}

// roleResources is what a role declares on a host.
type roleResources struct {
	Name      string
	Resources []view.Resource
	InSync    int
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
	data, err := s.hostData(r.Context(), &h, row)
	if err != nil {
		return nil, nil, err
	}
	report := data.Report
	p := &hostPage{page: page{Title: name}, Host: data.Host, Record: data.Record, Rollouts: data.Rollouts}
	p.Timeline, p.Cut, p.Known = data.Timeline, data.Cut, row.State != filter.Silent && row.State != filter.New
	p.listResources(data.Declared.Resources)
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
		p.Kernel, p.Applies = report.Machine.Kernel, report.Applies[:min(len(report.Applies), message.MaxApplies)]
		p.HasNoDrift = row.Differs == 0 && h.Found.Code == drift.ExitOK
		p.listItems(fleet.ChangesOf(report))
		p.leftByRollout = s.leftOnHost(who, row, report)
		if report.Updates != nil {
			p.Packages = report.Updates.Packages
			p.Patch = s.Fleet.PatchCommand(row, p.Packages, time.Now())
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

// hostData returns everything that the hub knows of a host.
func (s *Server) hostData(ctx context.Context, h *fleet.Host, row view.Host) (view.HostPage, error) {
	data := view.HostPage{Host: row, History: []view.Past{}}
	past, err := s.Store.History(ctx, message.Reports, message.ReportPrefix+message.Token(h.Name), true)
	if err != nil {
		return data, err
	}
	for _, m := range past {
		data.History = append(data.History, view.Past{ID: m.Sequence, At: m.At, Found: m.Header.Get(message.FoundHeader)})
	}
	if len(past) > 0 {
		oldest, _ := strconv.Atoi(past[0].Header.Get(message.NumberHeader))
		data.Cut.History = oldest > 1
	}

	periods, err := s.Fleet.Timeline(ctx, s.Store, h.Name, data.History)
	if err != nil {
		return data, err
	}
	data.Timeline = periods[:min(len(periods), view.MaxPeriods)]
	data.Cut.Timeline = data.Cut.History || len(periods) > view.MaxPeriods

	if data.Report, err = s.reportOf(ctx, h); err != nil {
		return data, err
	}
	data.Declared = h.Declared(&row, data.Report)
	if data.Report != nil {
		data.Cut.NoteReport(data.Report, &row)
	}

	var records map[string]release.Record
	_ = s.Store.Peek(ctx, message.Files, recordsKey, &records) // a catalog need not have any
	data.Record = records[cmp.Or(row.Pool, h.Name)]

	rollouts := s.Fleet.RolloutsOf(h.Name, shownRuns+1)
	data.Rollouts, data.Cut.Rollouts = rollouts[:min(len(rollouts), shownRuns)], len(rollouts) > shownRuns
	return data, nil
}

// listItems divides the items of a report into warnings and the drift of each role.
func (p *hostPage) listItems(items []view.Change) {
	for i := range items {
		item := shownItem{i, &items[i]}
		if item.Change.Severity == drift.SeverityWarn {
			p.Warnings = append(p.Warnings, item)
			continue
		}

		at := slices.IndexFunc(p.Roles, func(r roleItems) bool { return r.Name == item.Change.Role })
		if at < 0 {
			at, p.Roles = len(p.Roles), append(p.Roles, roleItems{Name: item.Change.Role})
		}
		p.Roles[at].Items = append(p.Roles[at].Items, item)
	}
}

// listResources groups resources, which are sorted by role.
func (p *hostPage) listResources(resources []view.Resource) {
	p.resources = map[string]view.Resource{}
	for _, r := range resources {
		p.resources[r.ID] = r
		if len(p.Declared) == 0 || p.Declared[len(p.Declared)-1].Name != r.Role {
			p.Declared = append(p.Declared, roleResources{Name: r.Role})
		}

		role := &p.Declared[len(p.Declared)-1]
		role.Resources = append(role.Resources, r)
		if r.Sync == string(filter.InSync) {
			role.InSync++
		}
	}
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
