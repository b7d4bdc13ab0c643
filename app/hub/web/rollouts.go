package web

import (
	"cmp"
	"context"
	"fmt"
	"html/template"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"gyrum.ai/app/hub/fleet"
	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/internal/util/words"
)

// rolloutPart is a rollout as pages show it.
type rolloutPart struct {
	view.Rollout
	Sentence string
	Waves    []wave
	Troubles []trouble
	CanStop  bool
	// Need is how many people have to sign.
	Need int
}

// wave is a group of hosts that change together.
type wave struct {
	Number, Hosts, Changed, Good, Busy, Failed int
	// Names has the first of its hosts, and Others the rest.
	Names, Others []string
	// SoakEnds is when the last of its changed hosts can be verified. It is zero once the rollout has ended.
	SoakEnds time.Time
	// From is the earliest time at which it can begin. It is zero if it has begun.
	From time.Time
}

// Soaking reports whether a host of the wave has soak time left.
func (w wave) Soaking() bool { return time.Now().Before(w.SoakEnds) }

// trouble is something that went wrong in the same way on some hosts.
type trouble struct {
	Failed bool
	Why    string
	// Log is from the first host.
	Log   string
	Hosts []string
}

// More returns how many hosts are not shown.
func (t *trouble) More() int { return max(0, len(t.Hosts)-shownHosts) }

// Shown returns the hosts that are shown.
func (t *trouble) Shown() []string { return t.Hosts[:len(t.Hosts)-t.More()] }

// shownHosts is how many hosts a line has.
const shownHosts = 10

func (s *Server) rollout(r *fleet.Rollout, who *view.Session) *rolloutPart {
	part := &rolloutPart{Rollout: s.Fleet.Describe(r, time.Now()), Need: max(1, s.Fleet.People())}
	if signers, err := s.catalogSigners(context.Background()); err == nil {
		part.People = signedBy(signers, r.Record.Signed)
		if r.Record.State == approval.Waiting {
			part.CanSign = slices.DeleteFunc(signers.May(signature.Approval), func(name string) bool { return slices.Contains(part.People, name) })
		}
	}
	if r.Record.State != approval.Waiting && len(r.Record.People) > 0 { // a key may have been removed since
		part.People = r.Record.People
	}
	part.Waves = make([]wave, len(r.Text.Waves)+1)
	for i := range part.Waves {
		part.Waves[i].Number = i + 1
		if i > r.Record.Wave || r.Record.State == approval.Waiting {
			part.Waves[i].From = r.Begins(i)
		}
	}
	counts := map[approval.Result]int{}
	for _, p := range part.Progress {
		counts[p.Result]++
		w := &part.Waves[r.Wave(p.Host)]
		w.Hosts++
		if len(w.Names) < shownHosts {
			w.Names = append(w.Names, p.Host)
		} else {
			w.Others = append(w.Others, p.Host)
		}
		if ends := p.Since.Add(r.SoakTime()); p.Unverified && !r.Record.Ended() && ends.After(w.SoakEnds) {
			w.SoakEnds = ends
		}
		if p.Changed {
			w.Changed++
		}
		switch {
		case p.Result == approval.Began || p.Unverified:
			w.Busy++
		case p.Result == approval.Good:
			w.Good++
		case p.Result == approval.Failed:
			w.Failed++
		}
		if p.Result != approval.Failed && p.Result != approval.Refused {
			continue
		}
		i := slices.IndexFunc(part.Troubles, func(t trouble) bool { return t.Failed == (p.Result == approval.Failed) && t.Why == p.Why })
		if i < 0 {
			i, part.Troubles = len(part.Troubles), append(part.Troubles, trouble{Failed: p.Result == approval.Failed, Why: p.Why, Log: p.Log})
		}
		part.Troubles[i].Hosts = append(part.Troubles[i].Hosts, p.Host)
	}
	slices.SortStableFunc(part.Troubles, func(a, b trouble) int {
		if a.Failed != b.Failed { // failures first
			return map[bool]int{true: -1, false: 1}[a.Failed]
		}
		return len(b.Hosts) - len(a.Hosts)
	})
	part.Sentence = fmt.Sprintf("%d of %s changed", part.Changed(), words.Count(len(part.Progress), "host"))
	soaking := "soaking"
	if r.Record.Ended() {
		soaking = "not verified"
	}
	for _, x := range []struct {
		hosts int
		words string
	}{{counts[approval.Began], "applying"}, {part.Unverified(), soaking}, {counts[approval.Failed], "failed"}, {counts[approval.Gone], "silent"},
		{counts[approval.Refused], "refused"}, {counts[approval.Skipped], "skipped"}} {
		if x.hosts > 0 {
			part.Sentence += fmt.Sprintf(", %d %s", x.hosts, x.words)
		}
	}
	if part.Sentence += "."; len(part.LeftOut) > 0 {
		part.Sentence += " Some hosts or resources were left out."
	}
	part.CanStop = who.May(view.Approver) && !r.Record.Ended()
	return part
}

// Drawing shows how far the waves are.
func (r *rolloutPart) Drawing() template.HTML {
	var b strings.Builder
	good, busy, failed, all := 0, 0, 0, 0
	for _, w := range r.Waves {
		good, busy, failed, all = good+w.Good, busy+w.Busy, failed+w.Failed, all+w.Hosts
	}
	gap, at := float64(max(1, all))/150, 0.0
	for _, w := range r.Waves {
		if w.Hosts == 0 {
			continue
		}
		for _, part := range []struct {
			class string
			hosts int
		}{{"good", w.Good}, {"busy", w.Busy}, {"failed", w.Failed}, {"rest", w.Hosts - w.Good - w.Busy - w.Failed}} {
			if part.hosts > 0 {
				fmt.Fprintf(&b, `<rect class="%s" x="%.2f" width="%d" height="1"/>`, part.class, at, part.hosts)
				at += float64(part.hosts)
			}
		}
		at += gap
	}
	label := fmt.Sprintf("%d of %d verified, %d not verified yet, %d failed", good, all, busy, failed)
	return template.HTML(fmt.Sprintf(`<svg class="waves" role="img" aria-label="%s" viewBox="0 0 %.2f 1" preserveAspectRatio="none">%s</svg>`, label, max(1, at-gap), &b))
}

// Took returns how long the rollout took, or has been running.
func (r *rolloutPart) Took() time.Duration { return r.Duration(time.Now()) }

// StopReason says why the rollout has stopped.
func (r *rolloutPart) StopReason() string {
	if r.Record.StoppedBy != "" {
		return capital(r.Record.Note)
	}
	return "Stopped: " + r.Record.Note
}

// Alarms reports whether the rollout has failed, and has not been undone since.
func (r *rolloutPart) Alarms() bool { return r.Failed() && !r.Undone() }

// Restorations groups the hosts that have undone the rollout, or tried to, by their outcome.
func (r *rolloutPart) Restorations() (groups []trouble) {
	for _, host := range r.Restored {
		outcome := cmp.Or(map[string]string{message.RestoreDone: "Restored", message.RestoreRunning: "Restoring"}[host.State], "Restore failed")
		if host.Why != "" {
			outcome += " (" + host.Why + ")"
		}
		i := slices.IndexFunc(groups, func(t trouble) bool { return t.Why == outcome })
		if i < 0 {
			i, groups = len(groups), append(groups, trouble{Failed: host.State == message.RestoreFailed, Why: outcome})
		}
		groups[i].Hosts = append(groups[i].Hosts, host.Host)
	}
	return groups
}

// Omissions returns what the rollout left out.
func (r *rolloutPart) Omissions() (groups []trouble) {
	for _, o := range r.LeftOut {
		groups = append(groups, trouble{Why: omitted(o), Hosts: o.Hosts})
	}
	return groups
}

// omitted returns the resource of an omission, if any, with the cause.
func omitted(o view.Omission) string { return strings.TrimPrefix(o.Resource+": "+o.Why, ": ") }

// Open reports whether hosts can still begin.
func (r *rolloutPart) Open() bool {
	return r.Record.State == approval.Running || r.Record.State == approval.Waiting
}

type rolloutsPage struct {
	page
	Running, Ended []*rolloutPart
	Back, More     string
	// all has the rollouts of all pages.
	all []*rolloutPart
}

func (s *Server) rolloutsPage(r *http.Request, who *view.Session) (content, any, error) {
	p, data := &rolloutsPage{page: page{Title: "Rollouts"}}, []view.Rollout{}
	running := 0
	for _, ro := range s.Fleet.Rollouts() {
		part := s.rollout(ro, who)
		data, p.all = append(data, part.Rollout), append(p.all, part)
		if part.Open() {
			p.Running = append(p.Running, part)
		} else {
			p.Ended = append(p.Ended, part)
		}
		if ro.Record.State == approval.Running {
			running++
		}
	}
	p.Ended, p.Back, p.More = part(r, p.Ended)
	if p.Sentence = "No rollout is running."; running > 0 {
		p.Sentence = do(running, "rollout is running.", "rollouts are running.")
	}
	return p, data, nil
}

// Rows returns what became of all rollouts, with a row for each host and for each omission on a host.
func (p *rolloutsPage) Rows() [][]string {
	rows := [][]string{{"rollout", "why", "state", "signed by", "host", "wave", "result", "since", "reason", "changed", "verified", "started"}}
	for _, r := range p.all {
		for _, h := range r.Progress {
			rows = append(rows, []string{r.ID, r.Text.Why, string(r.Record.State), strings.Join(r.People, " "), h.Host, strconv.Itoa(r.Text.Wave(h.Host) + 1), string(h.Result), stamp(h.Since), h.Why,
				strconv.FormatBool(h.Changed), strconv.FormatBool(h.Result == approval.Good && !h.Unverified), stamp(h.Started)})
		}
		for _, o := range r.LeftOut {
			for _, host := range o.Hosts {
				rows = append(rows, []string{r.ID, r.Text.Why, string(r.Record.State), strings.Join(r.People, " "), host, "", "left-out", "", omitted(o), "false", "false", ""})
			}
		}
	}
	return rows
}

type rolloutPage struct {
	page
	reviewed
	Rollout *rolloutPart
	// Hosts are the results on this page.
	Hosts      []approval.Progress
	Back, More string
}

// Wave returns the number of a host's wave.
func (p *rolloutPage) Wave(host string) int { return p.Rollout.Text.Wave(host) + 1 }

func (s *Server) rolloutPage(r *http.Request, who *view.Session) (content, any, error) {
	for _, ro := range s.Fleet.Rollouts() {
		if ro.ID == last(r, "id") {
			shown := s.rollout(ro, who)
			p := &rolloutPage{page: page{Title: shown.Title(), Sentence: shown.Sentence}, Rollout: shown}
			p.Hosts, p.Back, p.More = part(r, shown.Progress)
			_ = s.Store.Peek(r.Context(), message.Progress, reviewedPrefix+ro.ID, &p.reviewed) // an older hub kept none
			return p, shown.Rollout, nil
		}
	}
	return nil, nil, store.ErrNone
}
