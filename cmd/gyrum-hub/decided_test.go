package main

import (
	"context"
	"encoding/json"
	"path/filepath"
	"sync/atomic"

	"gyrum.ai/app/fleet/member"
	"gyrum.ai/app/hub/fleet"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/pipe"
	"gyrum.ai/internal/util/poll"
)

// A test that expects nothing to happen first waits until the hub or the host has decided. After a sleep, it would pass on a slow machine
// whatever the code does.

// wire is what a test sees and changes of a host's requests to the hub.
type wire struct {
	// rounds counts how often the host has read its catalog and the approvals, and has acted on both.
	rounds atomic.Int64
	// forged, if set, has the records that the host gets in place of the hub's, by their queries.
	forged atomic.Pointer[map[string]any]
}

// tappedLink connects a wire to a session. A session reads the catalog and the approvals in one goroutine, so a request for the catalog
// shows that the round before has ended.
type tappedLink struct {
	member.Link
	*wire
	name                       string
	readCatalog, readApprovals bool
}

func (l *tappedLink) Request(ctx context.Context, m pipe.Message) (answer []byte, err error) {
	switch m.Subject {
	case message.DesiredSubject(l.name):
		if l.readCatalog && l.readApprovals {
			l.rounds.Add(1)
		}
		answer, err = l.Link.Request(ctx, m)
		l.readCatalog, l.readApprovals = err == nil, false
	case message.ApprovalSubject:
		answer, err = l.approvals(ctx, m)
		l.readApprovals = err == nil && (l.readApprovals || string(m.Body) == string(message.ApprovalQuery(message.OpenApprovals)))
	default:
		return l.Link.Request(ctx, m)
	}
	return answer, err
}

func (l *tappedLink) approvals(ctx context.Context, m pipe.Message) ([]byte, error) {
	forged := l.forged.Load()
	if forged == nil || (*forged)[string(m.Body)] == nil {
		return l.Link.Request(ctx, m)
	}
	data, err := json.Marshal((*forged)[string(m.Body)])
	if err != nil {
		return nil, err
	}
	return json.Marshal(map[string]any{"message": map[string][]byte{"data": data}})
}

// forge offers the host a record as the only open approval, as a stolen hub can. The real hub would correct a stored record within a second.
func (h *testHost) forge(id string, r approval.Record) {
	h.forged.Store(&map[string]any{string(message.ApprovalQuery(id)): r, string(message.ApprovalQuery(message.OpenApprovals)): []string{id}})
}

// decided waits until the host has read what the hub offers now, and has begun whatever it is going to do about it.
func (h *testHost) decided() {
	h.f.t.Helper()
	want := h.rounds.Load() + 2 // the first of them may have begun already
	if !poll.Until(func() bool {
		noError(h.f.t, h.f.broker.Tell(message.NewsPrefix+message.Token(h.joined.Host)))
		return h.rounds.Load() >= want
	}) {
		h.f.t.Fatalf("%s does not read what the hub offers", h.joined.Host)
	}
}

// hostsDecided calls decided for each host that has joined by name.
func (f *testFleet) hostsDecided() {
	f.t.Helper()
	for _, h := range f.hosts {
		h.decided()
	}
}

// reported checks the host, and waits until the hub has stored all its reports.
func (h *testHost) reported() {
	h.f.t.Helper()
	h.check(h.f.t.Context())
	if !poll.Until(func() bool {
		waiting, _ := filepath.Glob(filepath.Join(h.dir, "spool", "*.json.gz"))
		return len(waiting) == 0
	}) {
		h.f.t.Fatalf("the hub does not store the reports of %s", h.joined.Host)
	}
}

// hubDecided waits until the hub, and others that follow its store, have acted on all that is stored now.
func (f *testFleet) hubDecided(others ...*fleet.Fleet) {
	f.t.Helper()
	noError(f.t, f.hub.store.Sync(f.t.Context()))
	want := map[*fleet.Fleet]uint64{}
	for _, hub := range append(others, f.fleet) {
		want[hub] = hub.Ticks() + 2 // the first of them may have begun already
	}
	for hub, ticks := range want {
		if !poll.Until(func() bool { return hub.Ticks() >= ticks }) {
			f.t.Fatal("the hub does not look at its rollouts")
		}
	}
}
