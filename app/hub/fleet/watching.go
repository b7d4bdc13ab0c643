package fleet

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/hub/keys"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/internal/drift"
)

// soon is how early people learn that something ends.
const soon = 14 * 24 * time.Hour

// overdue is the remaining lifetime of credentials that should have been renewed a day ago.
const overdue = keys.Valid/2 - 24*time.Hour

// Refresh makes open pages load their content again.
func (f *Fleet) Refresh() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.touch()
}

// Applies returns the last applies that no approval began, and those that need a person.
func (f *Fleet) Applies() []view.Event {
	f.mu.RLock()
	defer f.mu.RUnlock()
	var all []view.Event
	for _, h := range f.order {
		if h.Found == nil || h.Found.Apply == nil {
			continue
		}
		run := h.Found.Apply
		e := view.Event{At: run.At, Host: h.Name}
		if e.At.After(h.Seen) { // its clock is wrong
			e.At = h.Seen
		}
		switch {
		case len(run.Interrupted) > 0:
			e.Kind, e.Text = view.Interrupted, fmt.Sprintf("an apply on %s was interrupted and has not finished %s", h.Name, short(run.Interrupted[0].Resource))
		case run.ExitCode == drift.ExitError:
			e.Kind, e.Text = view.ApplyFailed, "an apply on "+h.Name+" failed"
		case slices.ContainsFunc(h.Found.Approvals, func(a message.Answer) bool { return a.Run == run.ID }):
			continue // the page of the rollout shows it
		default:
			e.Kind, e.Text = view.Applied, "an apply ran on "+h.Name
		}
		all = append(all, e)
	}
	return all
}

// Ending returns what ends soon, the earliest first.
func (f *Fleet) Ending(now time.Time) []view.Ending {
	f.mu.RLock()
	defer f.mu.RUnlock()
	all := []view.Ending{}
	add := func(what string, until time.Time, host string) {
		if until.IsZero() || until.Sub(now) > soon {
			return
		}
		day := until.UTC().Truncate(24 * time.Hour)
		i := slices.IndexFunc(all, func(e view.Ending) bool { return e.What == what && e.Until.Equal(day) })
		if i < 0 {
			i, all = len(all), append(all, view.Ending{What: what, Until: day})
		}
		all[i].Hosts = append(all[i].Hosts, host)
	}
	for _, h := range f.order {
		if h.Registration != nil && h.Registration.Until.Sub(now) < overdue {
			add("host credentials whose renewal is overdue", h.Registration.Until, h.Name)
		}
		if h.Found != nil {
			for _, ignored := range h.Found.Ignored {
				until, _ := time.Parse(time.DateOnly, ignored.Until) // empty if it holds for one run
				add(short(ignored.Resource+" is ignored: "+ignored.Reason), until, h.Name)
			}
		}
	}
	slices.SortFunc(all, func(a, b view.Ending) int {
		if a.Until.Equal(b.Until) {
			return strings.Compare(a.What, b.What)
		}
		return a.Until.Compare(b.Until)
	})
	return all
}

// Read returns the place in the store up to which all reports are known.
func (f *Fleet) Read() uint64 {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.sequence
}
