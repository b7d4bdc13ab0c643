// Package fleet knows the newest state of all hosts. It keeps it in memory, because a fleet has one state and thousands of reports about it.
// What differs in the same way on many hosts is there once:
//
//	f := fleet.New(time.Now(), 30*time.Second)
//	err := f.Follow(ctx, store, conn)
//	<-f.Ready()
//	view := f.View(filter, time.Now())
package fleet

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"

	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/invite"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/compat"
	"gyrum.ai/internal/util/words"
)

const (
	// missed is how many heartbeats a silent host has missed.
	missed = 3
	// maxReport is the largest report after it was unpacked, and maxParts how many values it can have. A few bytes can unpack to very much.
	maxReport, maxParts = message.MaxUnpacked, message.MaxValues
	// maxText is the longest text of a host that the hub keeps for lists, in bytes.
	maxText = 500
)

// Registration is what the hub knows of a host that has joined.
type Registration struct {
	Key      string    `json:"key"`
	JoinedAt time.Time `json:"joined_at"`
	// Renewal is the highest number that a renewal of the credentials had.
	Renewal int64 `json:"renewal"`
	// Until is when the credentials end.
	Until time.Time `json:"until"`
	// Locked says why the host may not connect. It is empty if it may.
	Locked string `json:"locked,omitempty"`
	// Pool is the pool that the host has joined. ExpireAfter is that of the pool at the time, and counts if the catalog drops the pool.
	Pool        string        `json:"pool,omitempty"`
	ExpireAfter time.Duration `json:"expire_after,omitempty"`
	// Recipient is the host's age key.
	Recipient *invite.Recipient `json:"recipient,omitempty"`
}

// Fleet is what the hub knows of all hosts. It is safe for concurrent use.
type Fleet struct {
	mu      sync.RWMutex
	started time.Time
	// Interval is the time between two heartbeats of a host.
	Interval time.Duration
	hosts    map[string]*Host
	// order has the hosts by their names, as words.CompareNames orders them.
	order   []*Host
	changes shared
	// releases has the texts of releases that hosts have. Most hosts have the same one.
	releases map[string]*release.Text
	// pools has the pools of the catalog. tending lets one TendPools run at a time.
	pools   map[string]*Pool
	tending sync.Mutex
	// rollouts has the approvals that can still be used.
	rollouts map[string]*Rollout
	waiting  map[string]bool // what has not been read yet
	ready    chan struct{}
	// results has those of the rollouts that have ended, by their key.
	results map[string]results
	// leftOut has the omissions of rollouts, by their ID.
	leftOut  map[string][]view.Omission
	absent   absences
	silences silenceLog
	troubled troubles
	// restored is the sequence of the last report that came from a backup.
	restored uint64
	// connected reports whether the hub is connected to NATS. It has missed no heartbeat since listening.
	connected func() bool
	listening time.Time
	// allSilent is when the hub last heard no host at all, which points to its proxy or network rather than to the hosts.
	allSilent time.Time
	// sequence is that of the newest report in the store that is known.
	sequence uint64
	// revision grows with each change. news is closed and replaced then.
	revision uint64
	news     chan struct{}
	// ticks counts the completed iterations of Advance.
	ticks atomic.Uint64
}

// New returns a fleet without hosts. interval is the time between two heartbeats.
func New(now time.Time, interval time.Duration) *Fleet {
	return &Fleet{
		started:   now,
		listening: now,
		Interval:  interval,
		hosts:     map[string]*Host{},
		changes:   shared{},
		releases:  map[string]*release.Text{},
		pools:     map[string]*Pool{},
		rollouts:  map[string]*Rollout{},
		results:   map[string]results{},
		leftOut:   map[string][]view.Omission{},
		silences:  silenceLog{byHost: map[string][]view.Silence{}},
		ready:     make(chan struct{}),
		news:      make(chan struct{}),
		waiting: map[string]bool{
			message.Hosts: true, message.Desired: true, message.Approvals: true,
			message.Progress: true, message.Reports: true,
		},
	}
}

// Ready is closed when everything that was stored is known.
func (f *Fleet) Ready() <-chan struct{} { return f.ready }

func (f *Fleet) known(what string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.waiting[what] {
		return
	}
	if delete(f.waiting, what); len(f.waiting) == 0 {
		close(f.ready)
	}
}

// Follow begins to follow the store and the heartbeats.
func (f *Fleet) Follow(ctx context.Context, s *store.Store, conn *nats.Conn) error {
	f.connected = conn.IsConnected
	approved := func(c store.Change) { f.approved(ctx, s, c) }
	for bucket, do := range map[string]func(store.Change){message.Hosts: f.registered, message.Desired: f.desired, message.Approvals: approved, message.Progress: f.progressed} {
		if err := s.Watch(ctx, bucket, do, func() { f.known(bucket) }); err != nil {
			return err
		}
	}
	if _, err := conn.Subscribe(message.BeatPrefix+"*", func(m *nats.Msg) {
		var beat message.Beat
		if json.Unmarshal(m.Data, &beat) == nil {
			f.beat(message.HostOf(strings.TrimPrefix(m.Subject, message.BeatPrefix)), beat, time.Now())
		}
	}); err != nil {
		return err
	}
	return s.Follow(ctx, message.Reports, message.ReportPrefix+"*", f.reported, func() { f.known(message.Reports) })
}

// host returns a host, which is a new one if nobody knows it yet.
func (f *Fleet) host(name string) *Host {
	h := f.hosts[name]
	if h == nil {
		h = &Host{Name: name}
		f.hosts[name] = h
		at, _ := f.place(name)
		f.order = slices.Insert(f.order, at, h)
	}
	return h
}

// drop forgets a host if neither the catalog has it nor it has joined.
func (f *Fleet) drop(h *Host) {
	if h.Registration == nil {
		f.changes.release(h.differs)
		h.differs, h.Found, h.declared = nil, nil, declared{}
		if h.Release == nil {
			delete(f.hosts, h.Name)
			at, _ := f.place(h.Name)
			f.order = slices.Delete(f.order, at, at+1)
		}
	}
}

// place returns where a host is among the others, or belongs.
func (f *Fleet) place(name string) (at int, there bool) {
	return slices.BinarySearchFunc(f.order, name, func(h *Host, name string) int {
		return words.CompareNames(h.Name, name)
	})
}

// touch tells everybody who waits that something has changed.
func (f *Fleet) touch() {
	f.revision++
	close(f.news)
	f.news = make(chan struct{})
}

// News returns the number of the last change, and a channel that is closed at the next one.
func (f *Fleet) News() (revision uint64, next <-chan struct{}) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.revision, f.news
}

func (f *Fleet) registered(c store.Change) {
	f.mu.Lock()
	defer f.mu.Unlock()
	defer f.touch()
	if c.Value == nil {
		if h := f.hosts[c.Key]; h != nil {
			h.Registration = nil
			f.drop(h)
		}
		return
	}
	r := &Registration{}
	if json.Unmarshal(c.Value, r) == nil {
		f.host(c.Key).Registration = r
	}
}

func (f *Fleet) desired(c store.Change) {
	if name, is := strings.CutPrefix(c.Key, poolPrefix); is {
		f.pooled(name, c)
		return
	}
	var record message.DesiredRecord
	var ticket release.Ticket
	var entry release.Entry
	if c.Value != nil && (json.Unmarshal(c.Value, &record) != nil || json.Unmarshal(record.Ticket, &ticket) != nil || json.Unmarshal(ticket.Entry, &entry) != nil) {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	defer f.touch()
	if c.Value == nil {
		if h := f.hosts[c.Key]; h != nil {
			h.Release, h.interval, h.handout = nil, 0, ""
			f.drop(h)
		}
		return
	}
	text := f.releases[ticket.Text]
	if text == nil {
		if text = (&release.Text{}); json.Unmarshal([]byte(ticket.Text), text) != nil {
			return
		}
		if len(f.releases) > 10 { // only those of hosts that get theirs at this moment matter
			clear(f.releases)
		}
		f.releases[ticket.Text] = text
	}
	h := f.host(c.Key)
	h.interval, h.settings, h.handout = record.Interval, entry.SettingsID(), ""
	if entry.ExpireAfter != "" {
		h.handout = canonical.Digest(c.Value)
	}
	h.Release, h.Digest, h.Roles, h.Labels = text, entry.Digest, entry.Roles, entry.Labels
	h.needs = compat.Needed(entry.Files)
}

// unpackers has gzip readers for reuse. A new one is many times larger than a report.
var unpackers = sync.Pool{New: func() any { return new(gzip.Reader) }}

// Unpack reads a report as a host sends it.
func Unpack(body []byte) (*message.Report, error) {
	r := unpackers.Get().(*gzip.Reader)
	defer unpackers.Put(r)
	if err := r.Reset(bytes.NewReader(body)); err != nil {
		return nil, err
	}
	raw, err := io.ReadAll(io.LimitReader(r, maxReport))
	if err != nil {
		return nil, err
	}
	if len(raw) == maxReport || bytes.Count(raw, []byte(",")) > maxParts {
		return nil, errors.New("the report is too large")
	}
	report := &message.Report{}
	return report, json.Unmarshal(raw, report)
}

// short cuts a text of a host.
func short(text string) string {
	if len(text) <= maxText {
		return text
	}
	return strings.ToValidUTF8(text[:maxText], "") + " …"
}

func (f *Fleet) reported(m store.Stored) {
	defer func() {
		f.mu.Lock()
		f.sequence = max(f.sequence, m.Sequence)
		f.mu.Unlock()
	}()
	name := message.HostOf(strings.TrimPrefix(m.Subject, message.ReportPrefix))
	if name == store.ProbeHost {
		return
	}
	report, err := Unpack(m.Body)
	if err != nil {
		return // only this host suffers from it: it looks as in the last report that can be read
	}
	report.Host = name // the server has checked the subject, and nothing else
	resources := declaredIn(report)
	f.mu.Lock()
	defer f.mu.Unlock()
	h := f.host(name)
	if h.Found != nil && report.Number < h.Found.Number && report.At.Before(h.Found.At) {
		return // it came late
	}
	before := h.differs
	h.Found, h.differs = foundIn(report, m.Sequence), f.changes.add(report)
	h.awaited, h.overdue = time.Time{}, false
	h.declared = resources
	f.changes.release(before)
	if m.At.After(h.Seen) {
		h.Seen = m.At
	}
	f.touch()
}

// beat notes that a host is alive, and when it last found what its newest report says.
func (f *Fleet) beat(name string, beat message.Beat, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	h := f.hosts[name]
	if h == nil {
		return // it was removed a moment ago
	}
	if h.twins.heard(beat.Checked, now, missed*max(h.interval, f.Interval)) {
		beat.CannotCheck = twinsNote
	}
	news, lacked := h.silent(now, f) || h.cannotCheck != short(beat.CannotCheck), h.lacksReport(f)
	h.Seen, h.checked, h.announced, h.cannotCheck = now, beat.Checked, beat.Number, short(beat.CannotCheck)
	if h.noteAnnounced(now, f); news || lacked != h.lacksReport(f) {
		f.touch()
	}
}

// View returns the fleet at a time, as far as the words select it.
func (f *Fleet) View(words filter.Filter, now time.Time) *view.Fleet {
	f.mu.RLock()
	defer f.mu.RUnlock()
	v := &view.Fleet{Total: len(f.hosts), States: map[filter.State]int{}}
	rows := make([]view.Host, 0, len(f.hosts))
	groups := groups{}
	search := f.newSearch(words)
	for _, h := range f.order {
		row := h.row(now, f)
		if search != nil && !search.finds(h, &row, now) || search == nil && !h.matches(words, &row, now) {
			continue
		}
		v.States[row.State]++
		v.Releases = counted(v.Releases, h.Release)
		rows = append(rows, row)
		if row.State != filter.Silent && !h.lacksReport(f) { // nobody knows what it has now
			groups.add(h)
		}
	}
	v.Hosts = make([]view.Host, 0, len(rows))
	for _, state := range filter.States() {
		for i := range rows {
			if rows[i].State == state {
				v.Hosts = append(v.Hosts, rows[i])
			}
		}
	}
	if search != nil {
		v.Search = search.explain(len(rows))
	}
	v.Changes, v.Pools = groups.sorted(), f.poolViews(words, now)
	if general := f.newest(false); general != nil {
		v.Revision, v.ReleasedAt = general.Revision, general.At
	}
	return v
}

// Host returns one host as it is now, with its row. ok is false if there is none.
func (f *Fleet) Host(name string, now time.Time) (h Host, row view.Host, ok bool) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	found := f.hosts[name]
	if found == nil {
		return h, row, false
	}
	return *found, found.row(now, f), true
}

// People returns how many people have to sign an approval, as the newest release says.
func (f *Fleet) People() int {
	if newest := f.Newest(); newest != nil {
		return newest.People
	}
	return 1
}

// Newest returns the newest release. It is nil if there is none.
func (f *Fleet) Newest() *release.Text {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.newest(true)
}
