package web

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strconv"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/internal/drift"
)

// planPatch asks a host what a patch would install.
func (s *Server) planPatch(r *http.Request, _ *view.Session, q view.PatchQuery) (any, error) {
	_, host, known := s.Fleet.Host(r.PathValue("host"), time.Now())
	switch {
	case !known:
		return nil, refuse(http.StatusNotFound, "the hub does not know this host")
	case host.State == filter.Silent || host.State == filter.New:
		return view.PatchPlan{Error: host.State.Name()}, nil
	case host.Outdated:
		return view.PatchPlan{Error: "its gyrum is too old; upgrade it, or use gyrum ssh patch"}, nil
	}
	ctx, cancel := context.WithTimeout(r.Context(), planTimeout)
	defer cancel()
	var plan view.PatchPlan
	query, _ := json.Marshal(q)
	raw, err := s.Ask(ctx, message.CheckPrefix+message.Token(host.Name), message.PlanPatch+string(query))
	if err == nil {
		err = json.Unmarshal(raw, &plan)
	}
	if err != nil {
		plan = view.PatchPlan{Error: "no answer: " + err.Error()}
	}
	return plan, nil
}

// Notes groups the patched hosts by what they say besides their result.
func (r *rolloutPart) Notes() (groups []trouble) {
	for _, p := range r.Progress {
		if p.Result != approval.Good || p.Why == "" {
			continue
		}
		i := slices.IndexFunc(groups, func(t trouble) bool { return t.Why == p.Why })
		if i < 0 {
			i, groups = len(groups), append(groups, trouble{Why: p.Why})
		}
		groups[i].Hosts = append(groups[i].Hosts, p.Host)
	}
	return groups
}

// updateCells returns the CSV cells for a host's updates. What is unknown is empty.
func updateCells(u *drift.Updates) []string {
	if u == nil {
		return make([]string, 4)
	}
	cells := []string{"", "", stamp(u.ListsAt), strconv.FormatBool(u.RebootDue != "")}
	if u.Pending != nil {
		cells[0], cells[1] = strconv.Itoa(*u.Pending), strconv.Itoa(*u.Security)
	}
	return cells
}

// measureUpdates adds the patch level of each host. What is unknown has no series.
func measureUpdates(m snapshot, v *view.Fleet) {
	m.gauge("hosts_updates_unknown", "Hosts whose pending updates are unknown.")().Set(float64(v.UpdateTotals().Unknown))
	pending := m.gauge("host_updates_pending", "Pending package updates.", "host")
	security := m.gauge("host_updates_security", "Pending security updates.", "host")
	notes := m.gauge("host_updates_notes", "Reasons why the host may need updates that are not counted.", "host")
	lists := m.gauge("host_package_lists_timestamp_seconds", "When the package lists were fetched.", "host")
	reboot := m.gauge("host_reboot_due", "Whether a reboot is due.", "host")
	for _, h := range v.Hosts {
		u := h.Updates
		if u == nil {
			continue
		}
		if u.Pending != nil {
			pending(h.Name).Set(float64(*u.Pending))
			security(h.Name).Set(float64(*u.Security))
			notes(h.Name).Set(float64(len(u.Notes)))
		}
		if !u.ListsAt.IsZero() {
			lists(h.Name).Set(float64(u.ListsAt.Unix()))
		}
		if g := reboot(h.Name); u.RebootDue != "" {
			g.Set(1)
		}
	}
}
