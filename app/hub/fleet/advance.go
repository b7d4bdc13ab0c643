package fleet

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
)

// stalled is the pause between two ticks after which the hub assumes that it has missed heartbeats.
const stalled = 10 * time.Second

// Watch is what a hub does all the time: it moves rollouts on and notices silent hosts. Two hubs can do this at the same time.
type Watch struct {
	Store *store.Store
	// Tell tells the hosts that there is something to read.
	Tell func()
	// ReportAgain asks a host for a report that the hub lacks. It may be nil.
	ReportAgain func(host string)
	// TellHost is Tell for one host.
	TellHost func(host string)
	// Revoke ends the connections of a host's key.
	Revoke func(ctx context.Context, key string) error
	// Gate is asked before each wave but the first. It stops the rollout with an error. It may be nil.
	Gate func(ctx context.Context, approval string, wave int) error
	Log  func(string)
	// name identifies this hub in leases, and gates has its last run of the gate for each rollout.
	name  string
	gates map[string]*gateRun
	// offered has the state of each rollout when the list for the hosts was last updated.
	offered map[string]approval.State
}

// Advance does so until the context ends.
func (f *Fleet) Advance(ctx context.Context, w Watch) {
	select { // a hub that has not read all reports would take hosts for changed that it does not know
	case <-ctx.Done():
		return
	case <-f.Ready():
	}
	w.name, w.gates, w.offered = rand.Text(), map[string]*gateRun{}, map[string]approval.State{}
	log := func(what string, err error) {
		if err != nil && !errors.Is(err, store.ErrChanged) && ctx.Err() == nil {
			w.Log(what + ": " + err.Error())
		}
	}
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for last := time.Now(); ctx.Err() == nil; {
		now := time.Now()
		if !f.connected() || now.Sub(last) > stalled {
			f.interrupted()
		}
		f.showSilenced(last, now)
		last = now
		log("silent hosts", f.notePresence(ctx, w.Store, now))
		log("host errors", f.noteTroubles(ctx, w.Store, now))
		if w.ReportAgain != nil && w.Store.Outage() == nil {
			for _, name := range f.dueReports(now) {
				w.ReportAgain(name)
			}
		}
		for _, r := range f.Rollouts() {
			log("rollout "+r.ID, f.advance(ctx, &w, r))
		}
		changed, err := f.TendPools(ctx, w.Store)
		if log("pools", errors.Join(err, f.expire(ctx, &w))); changed {
			w.Tell()
		}
		f.ticks.Add(1)
		select {
		case <-ctx.Done():
		case <-tick.C:
		}
	}
}

// Ticks returns how often Advance has looked at all hosts, rollouts and pools. It tells a test that the hub has had its chance to act.
func (f *Fleet) Ticks() uint64 { return f.ticks.Load() }

// offer updates the list that hosts read once for each state of a rollout. A hub may have died before it did so.
func (w *Watch) offer(ctx context.Context, r *Rollout, state approval.State) error {
	if w.offered[r.ID] == state || time.Now().After(r.NotAfter) {
		return nil
	}
	changed, err := offer(ctx, w.Store, r.ID)
	if err == nil {
		w.offered[r.ID] = state
	}
	if changed {
		w.Tell()
	}
	return err
}

func (f *Fleet) advance(ctx context.Context, w *Watch, r *Rollout) error {
	if err := w.offer(ctx, r, r.Record.State); err != nil {
		return err
	}
	if r.Record.Ended() {
		delete(w.gates, r.ID)
		return f.settle(ctx, w.Store, r)
	}
	began := time.Now()
	err := w.Store.Sync(ctx) // a report that is stored and not read yet may have a failure
	if err != nil || time.Since(began) > stalled {
		f.interrupted()
		return err
	}
	now := time.Now()
	hosts := f.Progress(r, now)
	next, changed := r.Record.Advance(r.Valid, now, hosts)
	if !changed {
		return nil
	}
	if next.Wave == r.Record.Wave && !next.Ended() {
		return w.admit(ctx, r, next)
	}
	if next.Wave > r.Record.Wave && w.Gate != nil {
		run, err := w.gate(ctx, r.ID, next.Wave+1)
		if run == nil || err != nil { // other rollouts go on meanwhile
			return err
		}
		if run.refusal != nil {
			next.State, next.Wave, next.Note = approval.Stopped, r.Record.Wave, run.refusal.Error()
		}
	}
	text := fmt.Sprintf("wave %d begins", next.Wave+1)
	if next.Ended() {
		text = strings.TrimSuffix(string(next.State)+": "+next.Note, ": ")
		err = end(ctx, w.Store, r, next, hosts)
	} else {
		err = w.Store.Update(ctx, message.Approvals, r.ID, next, r.Revision)
	}
	if err != nil {
		return err
	}
	err = w.offer(ctx, r, next.State)
	w.Tell()
	return errors.Join(err, w.Store.Record(ctx, view.Event{Kind: "rollout-" + string(next.State), Approval: r.ID, Text: Name(r.ID, r.Why) + ": " + text}))
}
